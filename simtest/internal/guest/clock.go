package guest

import (
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/api"
)

const (
	// monoBase is the program's monotonic time when the machine's is 0, which Go takes for "not set".
	monoBase = time.Second
	// readingCost is the least difference between two readings of a clock.
	readingCost = 20 * time.Nanosecond
	// maxLead bounds how far the program's clocks are ahead of the machine's.
	maxLead = 10 * time.Microsecond
	// timerSlack delays the end of each timed wait, as Linux does by default. Timers that were set
	// a few readings apart then fire together, and the seed orders their goroutines.
	timerSlack = 50 * time.Microsecond
)

// clocks makes the program's clocks advance with each reading. The machine's clocks stand still
// during an event, and an event for each reading would be too slow.
type clocks struct {
	mono, machineMono time.Duration // at the last reading
	wall, machineWall int64
	extraCost         time.Duration // of a reading on this machine
	frozen            bool          // a fault has stopped the machine's wall clock
}

// read advances the program's clocks, given those of the machine.
func (c *clocks) read(mono time.Duration, wall int64) {
	cost := readingCost + c.extraCost
	if mono != c.machineMono || wall != c.machineWall {
		c.frozen = wall == c.machineWall
	}
	switch {
	case wall < c.machineWall: // a fault has set the clock back
		c.wall = wall
	case !c.frozen:
		c.wall = max(wall, c.wall+int64(cost))
	}
	c.mono, c.machineMono, c.machineWall = max(mono, c.mono+cost), mono, wall
}

const (
	clockCall = "clock_time_get"
	// freeReading is the precision that the runtime passes when it reads the clock for itself.
	freeReading = 1 << 40
)

// clockTime(clock, precision, *time) reads the wall clock (0) or the monotonic clock. Readings by
// the runtime and for output do not advance them.
func clockTime(g *guest, m api.Memory, a []uint64) errno {
	free := a[1] == freeReading || g.isQuiet()
	mono := g.env.Mono()
	if lead := g.clocks.mono - mono; lead >= maxLead && !free {
		g.spend(lead)
		mono = g.env.Mono()
	}
	c := g.clocks
	if free {
		c.extraCost = -readingCost
	}
	c.read(mono, g.env.Wall())
	if !free {
		g.clocks = c
	}
	now := c.wall
	if a[0] != 0 {
		now = int64(c.mono + monoBase)
	}
	binary.LittleEndian.PutUint64(view(m, a[2], 8), uint64(now))
	return 0
}

const (
	// throttleStep is how much sustained computation raises the factor of its cost by one.
	throttleStep = 100 * time.Millisecond
	// maxThrottle makes a virtual second of computation take the host one or two.
	maxThrottle = 16
	// callWork is the work that the throttle counts for a host call.
	callWork = time.Microsecond
)

// throttle slows down a program that computes more than it waits. The runtime counts low costs, so
// that short work meets its deadlines. At those costs, a stress test that loops for half a minute
// would keep the host busy for many minutes.
type throttle struct {
	excess time.Duration // of counted work over idle time
}

// cost returns the virtual time that some counted work takes.
func (t *throttle) cost(work time.Duration) time.Duration {
	t.excess = min(t.excess+work, (maxThrottle-1)*throttleStep)
	return work * (1 + t.excess/throttleStep)
}

// idle records a time in which no goroutine was runnable.
func (t *throttle) idle(d time.Duration) { t.excess = max(0, t.excess-d) }

// compute(nanoseconds) lets the time pass that the runtime has counted for the program's work.
func compute(g *guest, _ api.Memory, a []uint64) errno {
	g.spend(time.Duration(a[0]))
	return 0
}

// spend lets time pass in which no goroutine runs: d, that of the host calls, and the throttle's delay.
func (g *guest) spend(d time.Duration) {
	work := d + time.Duration(g.calls)*callWork
	d += g.throttle.cost(work) - work
	g.chargeCalls()
	g.waiting(func() { _ = g.task.Sleep(d) })
}
