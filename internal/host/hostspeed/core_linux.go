package hostspeed

import (
	"time"

	"golang.org/x/sys/unix"
)

// FirstCore returns the set with the lowest core of all. Real nodes that share a core run there.
func FirstCore(all unix.CPUSet) (first unix.CPUSet) {
	for i := 0; all.Count() > 0 && first.Count() == 0; i++ {
		if all.IsSet(i) {
			first.Set(i)
		}
	}
	return first
}

// firstCoreTimer returns a function that moves its thread to the first core, calls fn, and returns
// the processor time of that call. If the kernel refuses affinities, it measures any core.
func firstCoreTimer() func(fn func()) time.Duration {
	var all unix.CPUSet
	_ = unix.SchedGetaffinity(0, &all)
	first := FirstCore(all)
	return func(fn func()) time.Duration {
		_ = unix.SchedSetaffinity(0, &first) // each time, because a real run moves all threads away
		var before, after unix.Timespec
		_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &before)
		fn()
		_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &after)
		return time.Duration(after.Nano() - before.Nano())
	}
}
