// Package roomy tunes the Go heap for simulations, in every program or test that imports it for
// its effect. It changes speed and memory use only, never the result of a run.
//
// A simulation holds some tens of megabytes and allocates hundreds a second. With GOGC=100 the
// collector would take a third of the processor time, so a small heap may grow by 400 percent
// between collections. A large heap grows by less, down to 50 percent, so that peak memory
// follows the live data. Setting GOGC turns this policy off.
//
// On Linux the heap also asks for transparent huge pages: see hugepages_linux.go.
package roomy

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	minPercent = 50
	maxPercent = 400
	// garbagePerProc is how much garbage may accumulate for each processor, as far as the
	// percentages allow. A sweep runs one simulation on each. At least two processors are counted.
	garbagePerProc = 80 << 20
)

func init() {
	useHugePages()
	if os.Getenv("GOGC") == "" {
		adjust()
	}
}

// gcPercent returns the collector's setting for a heap with the given number of live bytes.
func gcPercent(live uint64, procs int) int {
	garbage := uint64(max(procs, 2)) * garbagePerProc
	return int(min(max(100*garbage/max(live, 1), minPercent), maxPercent))
}

// adjust sets the collector's percentage from the last collection, and arranges to be called again
// after the next one.
func adjust() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	debug.SetGCPercent(gcPercent(live[0].Value.Uint64(), runtime.GOMAXPROCS(0)))
	// An object without pointers could share its block with others and outlive the collection.
	runtime.AddCleanup(new(*byte), func(struct{}) { adjust() }, struct{}{})
}
