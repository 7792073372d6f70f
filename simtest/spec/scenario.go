package spec

import (
	"fmt"
	"reflect"
	"strings"

	"simulacrum/checker"
	"simulacrum/nemesis"

	"github.com/BurntSushi/toml"
)

// Scenario describes a run before its seed is known. Keys that a file omits keep the defaults of
// the system under test.
//
// Changing a key must change the run, cause a warning, or be refused. Where that depends on the run, the
// tag "effect" gives the reason: see Key.Condition.
type Scenario struct {
	Name string `toml:"name" effect:"label"`         // lower-case letters, digits and dashes
	Doc  string `toml:"doc" effect:"label"`          // its purpose, in a sentence or two
	Seed uint64 `toml:"seed,omitzero" effect:"draw"` // of a recorded run

	Duration Duration `toml:"duration"`              // how long clients work
	Settle   Duration `toml:"settle" effect:"limit"` // how long the final operations may take after that

	Topology Topology  `toml:"topology"`
	Faults   Faults    `toml:"faults"`
	Clocks   Clocks    `toml:"clocks"`
	Checks   Checks    `toml:"checks"`
	Disk     Disk      `toml:"disk"`
	Network  Network   `toml:"network"`
	Knobs    Knobs     `toml:"knobs"`
	Vary     Variation `toml:"vary,omitempty" effect:"draw"`
	SLO      *SLO      `toml:"slo,omitempty"`      // nil: there are no objectives
	Hardware *Hardware `toml:"hardware,omitempty"` // nil: four cores with sim.DefaultPriceTable

	// Require maps probes and other counted events to how often each run must see them. A run with
	// fewer is vacuous.
	Require map[string]int64 `toml:"require,omitempty"`
	// Known names the findings that fail no sweep: see run.Known.
	Known []string `toml:"known,omitempty" effect:"sweep"`
	// Waive names the topics that may stay unjudged in a run that passes.
	Waive checker.Waivers `toml:"waive,omitempty" effect:"verdict"`
	// Origin is set in the file of a stored run.
	Origin *Origin `toml:"origin,omitempty"`

	// Sections hold the keys that the system under test adds.
	Sections []Section `toml:"-"`
	// Warnings name the values of the file that have no effect, or another one than they state.
	Warnings []string `toml:"-"`
	// Comment is printed at the end of the file. Parse does not read it back.
	Comment string `toml:"-"`
}

// Section is a pointer to a struct whose TOML keys a system adds to the scenario. A table that the
// Scenario has too, such as [checks], is merged with it.
type Section interface {
	// Complete fills in the defaults that depend on other keys, after a file has been decoded.
	Complete(s *Scenario, given Given)
	// Validate returns the first key that is wrong, and an error with the remedy. It is called only
	// if the common sections are valid.
	Validate(s *Scenario) (toml.Key, error)
	// AssignNodes sets Program and Versions of the nodes, and adds the machines of an application.
	AssignNodes(t *nemesis.Topology)
	// WarnOfUnusedKeys calls Scenario.Warn for each such key of a valid file.
	WarnOfUnusedKeys(s *Scenario, given Given)
}

// Given reports whether a file sets a key, such as ("faults", "to").
type Given func(key ...string) bool

// SectionOf returns the scenario's section of type T, or the zero T if it has none.
func SectionOf[T any](s *Scenario) (section T) {
	for _, each := range s.Sections {
		if found, ok := each.(T); ok {
			return found
		}
	}
	return section
}

// Topology says where machines are.
type Topology struct {
	Regions []Region `toml:"region"`
}

// Region is a location with zones of equal size.
type Region struct {
	Name    string   `toml:"name"`
	Zones   []string `toml:"zones"`                          // omitted: one zone, "a"
	Nodes   int      `toml:"nodes"`                          // per zone
	Racks   int      `toml:"racks,omitzero" effect:"event"`  // per zone, filled round-robin; omitted: none
	Spares  int      `toml:"spares,omitzero" effect:"event"` // per zone; they join by the fault add-node
	Clients int      `toml:"clients"`                        // per region, spread over its zones round-robin
	Disk    Bytes    `toml:"disk,omitzero" effect:"limit"`   // size of each node's disk; omitted: 1 TiB
	Disks   int      `toml:"disks,omitzero"`                 // per node, each with its own store; omitted: 1

	Hardware *Hardware `toml:"hardware,omitempty"` // replaces keys of the scenario's
}

// Faults say which faults are injected.
type Faults struct {
	Families     []string `toml:"families" effect:"draw"`          // that a seed draws from; empty: only the plan
	Strength     int      `toml:"strength" effect:"draw"`          // 1 (few) to 5 (many)
	From         Duration `toml:"from" effect:"draw"`              // start of the fault window
	To           Duration `toml:"to" effect:"limit"`               // its end, when all faults heal
	MaxDown      int      `toml:"max-down" effect:"draw"`          // nodes down at one time; 0: no limit
	MaxActive    int      `toml:"max-active" effect:"draw"`        // faults active at one time; 0: no limit
	MinAvailable Percent  `toml:"min-available" effect:"draw"`     // of the window in which there is a quorum
	Beyond       bool     `toml:"beyond-max-offset" effect:"draw"` // clock faults may exceed max-offset
	Probes       bool     `toml:"probes" effect:"draw"`            // faults may be triggered by probes
	Plan         []string `toml:"plan"`                            // faults that happen for every seed
	// Expect is "available" if every seed must leave a quorum at all times, or "safe" if faults may
	// take it away.
	Expect string `toml:"expect" effect:"limit"`
	// Kinds restricts what a seed draws from its families to these kinds of faults; empty: all.
	Kinds []string `toml:"kinds,omitempty" effect:"draw"`
	// Always names those of Families of which each seed draws a fault at a fixed time.
	Always []string `toml:"always,omitempty" effect:"draw"`
	// Shape is "storm", "one-at-a-time" or "lasting"; "": each seed draws one that fits the window.
	Shape string `toml:"shape,omitempty" effect:"draw"`
	// StrictFrom makes drawn faults at probes wait for From too. They then spare the first start.
	StrictFrom bool `toml:"strict-from,omitempty" effect:"draw"`
	// Races is the number of races that each seed draws, in addition to the faults of its families.
	Races int `toml:"races,omitzero" effect:"draw"`
	// Storm repeats those races throughout the fault window, among repeated holds and forced paths.
	Storm bool `toml:"storm,omitempty" effect:"draw"`
	// Forks, in order of time, change the random choices of the run. A search adds them.
	Forks []Fork `toml:"forks,omitempty" effect:"event"`
	// Original, if not nil, is the plan from which Plan was derived: see nemesis.Options. It is a
	// pointer because an empty original plan differs from none.
	Original *[]string `toml:"original-plan,omitempty" effect:"event"`
	// MarksDrawn is set in a stored run whose plan marks its drawn faults. Earlier releases stored runs
	// without marks, and Parse adds them.
	MarksDrawn bool `toml:"marks-drawn,omitempty" effect:"label"`
}

// The values of Faults.Expect.
const (
	ExpectAvailable = "available"
	ExpectSafe      = "safe"
)

// Clocks say how far apart the wall clocks are before any fault.
type Clocks struct {
	MaxOffset Duration `toml:"max-offset" effect:"limit"` // how far apart two clocks may be
	// Spread is the share of max-offset by which the initial clocks differ at most.
	Spread Percent `toml:"spread" effect:"draw"`
	// Offsets, if given, are the initial offsets of the nodes in order.
	Offsets []Duration `toml:"offsets,omitempty" effect:"event"`
}

// Checks hold the bounds of the checks that all systems have.
type Checks struct {
	// Liveness is the time after healing within which requests must succeed again.
	Liveness Duration `toml:"liveness" effect:"limit"`
}

// Disk names a latency profile: nvme, ssd or spinning.
type Disk struct {
	Profile string `toml:"profile,omitempty" effect:"program"` // "": the system's own
	// Names selects whether the sync of a file makes its name durable; "": the system's default.
	Names string `toml:"names,omitempty" effect:"event"`
}

// The values of Disk.Names.
const (
	// NamesStrict requires a sync of the directory, which is all that POSIX promises.
	NamesStrict = "strict"
	// NamesOrdered makes a name durable with its file, as ext4 usually does.
	NamesOrdered = "ordered"
	// NamesDrawn has each seed choose one of the two.
	NamesDrawn = "drawn"
)

// Network says how messages travel while no fault is active.
type Network struct {
	Decode bool `toml:"decode" effect:"event"` // always encode and decode messages
	// Regions is the round trip between two regions that are neither known cloud regions nor listed
	// in RoundTrips. Omitted: 150 ms.
	Regions Duration `toml:"between-regions,omitzero"`
	Zones   Duration `toml:"between-zones,omitzero"`                // within a region; omitted: 1 to 1.4 ms
	Racks   Duration `toml:"between-racks,omitzero" effect:"event"` // within a zone; omitted: 0.1 ms
	Local   Duration `toml:"within-zone,omitzero" effect:"event"`   // and within a rack, if there are racks; omitted: 0.1 ms
	// RoundTrips are those between specific regions, zones or racks, keyed by "us-east|europe-west"
	// or "us-east/a|us-east/b".
	RoundTrips map[string]Duration `toml:"round-trips,omitempty" effect:"event"`
}

// Knobs are the tunables of the system under test.
type Knobs struct {
	Perturb bool `toml:"perturb" effect:"draw"` // each seed draws the knobs that are not set
	// Only restricts Perturb to the knobs whose names start with one of these prefixes.
	Only []string           `toml:"only,omitempty" effect:"draw"`
	Set  map[string]Setting `toml:"set" effect:"event"`
}

// Clone returns a deep copy of the scenario. Unexported fields of sections are copied shallowly.
func (s *Scenario) Clone() *Scenario { return deepCopy(reflect.ValueOf(s)).Interface().(*Scenario) }

// String returns the scenario as a file that parses back to it.
func (s *Scenario) String() string {
	var b strings.Builder
	e := toml.NewEncoder(&b)
	e.Indent = ""
	if err := e.Encode(newDocument(s, s.Sections).value.Interface()); err != nil {
		panic(fmt.Sprintf("spec: cannot encode a scenario: %v", err)) // all its types can be encoded
	}
	for line := range strings.Lines(s.Comment) {
		b.WriteString("# " + strings.TrimRight(line, "\n") + "\n")
	}
	return b.String()
}
