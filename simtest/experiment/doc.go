// Package experiment implements simulate compare, experiment and survive. All run several variants
// of a scenario with the same seeds. The first two report means with confidence intervals.
//
//	scenarios ───────────────────┐
//	                             ├─> sweep.Collect ─> samples ─> report ─> table, JSON, CSV, page
//	experiment ─> variant files ─┘
//
// The runs are those of an ordinary sweep: they are judged, stored, resumed and sharded in the same
// way. A comparison also checks that its scenarios have the same workload and faults. An experiment
// generates its variants from the keys that it varies, and checks its expectations on the means.
//
// survive generates one variant for each failure of each scenario, with the objectives in its [slo],
// and reports the worst figure of all seeds.
//
// Only seeds that every variant has measured enter the statistics, so a sweep that was interrupted
// does not compare different seeds.
//
// # Further keys of an experiment
//
// docs/reference/scenarios.md describes the main keys. [[published]] selects a value as [[expect]] does, and
// shows it beside a figure with its source; min and max say which values reproduce the figure. A
// miss shows in the headline, but does not change the exit code. notes is text for the page, and
// chart names up to 8 measures or timelines for chart.svg. last = "5s" measures only the end of
// each variant.
//
// [quick] is the form for -quick. It has seeds, the labels to keep (only = { disk = ["fast"] }) and
// keys of the scenario. Expectations that need other variants are skipped.
//
// A [[vary.case]] with real = true runs on real nodes, one run at a time. The simulated variants
// then get this machine's round trip and sync time, and the speed that a core had during the real
// variant with the most labels in common. Such an experiment cannot be sharded or resumed.
//
// Metrics leave out the probes of the liveness check, which are up to one operation in 40, so the
// throughput of an open loop can be 2.5 % below its rate.
package experiment
