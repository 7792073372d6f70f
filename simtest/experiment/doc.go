// Package experiment implements simulate compare and simulate experiment. Both run several variants
// of a scenario with the same seeds, and report means with confidence intervals.
//
//	scenarios ───────────────────┐
//	                             ├─> sweep.Collect ─> samples ─> report ─> table, JSON, CSV, page
//	experiment ─> variant files ─┘
//
// The runs are those of an ordinary sweep: they are judged, stored, resumed and sharded in the same
// way. A comparison also checks that its scenarios have the same workload and faults. An experiment
// generates its variants from the keys that it varies, and checks its expectations on the means.
//
// Only seeds that every variant has measured enter the statistics, so a sweep that was interrupted
// does not compare different seeds.
package experiment
