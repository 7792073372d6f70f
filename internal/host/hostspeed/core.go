package hostspeed

import (
	"fmt"
	"runtime"
	"slices"
	"time"
)

const (
	// referenceWork is the processor time of one sample on the core for which sim.MeasuredPriceTable holds.
	referenceWork = 8400 * time.Microsecond
	// sampleInterval leaves about 98 % of the core to others.
	sampleInterval = 500 * time.Millisecond
)

// CoreSpeed calls work, and returns the mean speed of the first core meanwhile, relative to that of
// sim.MeasuredPriceTable. A core of a shared machine can lose half of its speed from one minute to
// the next, so a measurement before the work would say little.
func CoreSpeed(work func()) float64 {
	timed, compute := firstCoreTimer(), newComputation()
	done, speed := make(chan struct{}), make(chan float64, 1)
	go func() {
		runtime.LockOSThread() // the thread and its affinity end with the goroutine
		var used time.Duration
		for samples := 1.0; ; samples++ {
			used += timed(compute)
			select {
			case <-done:
				speed <- samples * float64(referenceWork) / float64(max(used, 1))
				return
			case <-time.After(sampleInterval):
			}
		}
	}()
	work()
	close(done)
	return <-speed
}

// newComputation returns a function that sorts and hashes a fixed list of keys. It allocates nothing,
// so that the state of the garbage collector does not matter.
func newComputation() func() {
	keys, counts := make([]string, 20_000), map[string]int{}
	for i := range keys {
		keys[i] = fmt.Sprint("key ", i*7919%len(keys))
		counts[keys[i]] = 0
	}
	sorted := make([]string, len(keys))
	return func() {
		copy(sorted, keys)
		slices.Sort(sorted)
		for _, key := range sorted {
			counts[key]++
		}
	}
}
