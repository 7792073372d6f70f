package scenarios

import (
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"simulacrum/internal/host/cputime"
	"simulacrum/nemesis"
)

// BenchmarkUnderFaults measures which share of whole runs' processor time passes between their first
// fault and their healing, and which while some fault is in force.
func BenchmarkUnderFaults(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // about as seldom as simulate collects
	for _, name := range []string{"default", "append", "sql-bank", "everything"} {
		b.Run(name, func(b *testing.B) {
			var inWindow, inForce time.Duration
			start := cputime.Used()
			for seed := uint64(1); b.Loop(); seed++ {
				window, force := timeUnderFaults(prepared(b, name, seed, nil))
				inWindow += window
				inForce += force
			}
			total := cputime.Used() - start
			b.ReportMetric(100*float64(inWindow)/float64(total), "%-under-faults")
			b.ReportMetric(100*float64(inForce)/float64(total), "%-in-force")
		})
	}
}

// timeUnderFaults makes a run, and returns the two processor times of BenchmarkUnderFaults.
func timeUnderFaults(x *run) (inWindow, inForce time.Duration) {
	defer x.life.Close()
	const interval = 100 * time.Millisecond
	var used []time.Duration // at each multiple of the interval
	x.life.AfterEvent = func() bool {
		for time.Duration(len(used))*interval <= time.Duration(x.sim.Now()) {
			used = append(used, cputime.Used())
		}
		return false
	}
	x.life.Work()
	x.life.Finish()
	var faults []nemesis.Report
	for _, f := range judged(x).Faults {
		if f.Done > 0 {
			faults = append(faults, f.Each()...)
		}
	}
	for i := 1; i < len(used) && time.Duration(i)*interval <= x.Healed; i++ {
		at := time.Duration(i)*interval - interval/2
		if slices.ContainsFunc(faults, func(f nemesis.Report) bool { return f.Start <= at }) {
			inWindow += used[i] - used[i-1]
		}
		if slices.ContainsFunc(faults, func(f nemesis.Report) bool { return f.Start <= at && at < f.End }) {
			inForce += used[i] - used[i-1]
		}
	}
	return inWindow, inForce
}
