// Package spec defines the scenario file, which is the same for every system under test.
//
//	TOML ── Parse ──> Scenario ── Resolve, Draw… ──> Resolved
//	                     ^   the common sections,       │   topology, clocks, knobs and
//	                     │   and a system's Sections    │   plan of one seed
//	                     └──────────── Pin ─────────────┘
//
// A Scenario says what a seed may draw, and a Resolved holds what it drew. Pin turns a Resolved back
// into a Scenario that resolves to the same run, so that the run can be stored, edited and shrunk,
// and still replays after the generators have changed.
//
// The common sections are [topology], [faults], [clocks], [checks], [disk], [network], [knobs] and
// [slo]. They mean the same for every system; only their defaults differ. A system adds its own keys and
// tables with a Section.
//
// Bad input is an *Error with the line and a remedy. No key is ignored.
package spec
