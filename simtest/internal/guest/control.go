package guest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// Strategy is a way to choose the goroutine that runs next.
type Strategy uint32

const (
	// Drawn has the seed choose one of the others for each process.
	Drawn Strategy = iota
	// Uniform picks any runnable goroutine.
	Uniform
	// Priority runs the goroutine with the highest of random priorities, and demotes it at each
	// switch, as in probabilistic concurrency testing (PCT).
	Priority
	// Starve is Uniform with rare and long pauses of single goroutines.
	Starve
)

func strategyNames() []string { return []string{"drawn", "uniform", "priority", "starve"} }

func (s Strategy) String() string { return strategyNames()[s] }

// ParseStrategy returns the strategy with the given name.
func ParseStrategy(name string) (Strategy, error) {
	i := slices.Index(strategyNames(), name)
	if i < 0 {
		return 0, fmt.Errorf("unknown scheduler %q: use one of %s", name, strings.Join(strategyNames(), ", "))
	}
	return Strategy(i), nil
}

// Schedule configures the scheduler of a program's goroutines.
type Schedule struct {
	Strategy Strategy
	// NoPauses forbids stopping a goroutine for some virtual time. Goroutines still switch.
	NoPauses bool
}

// The longest pauses of a goroutine.
const (
	shortPause = 8 * time.Millisecond
	longPause  = 128 * time.Millisecond
)

// draw returns the settings of one process. gap is the mean number of executions of a scheduling
// point between its first switches.
func (s Schedule) draw(r *rand.Rand) (strategy Strategy, gap uint32, maxPause time.Duration) {
	if strategy = s.Strategy; strategy == Drawn {
		strategy = []Strategy{Uniform, Uniform, Priority, Priority, Starve}[r.IntN(5)]
	}
	gap = 1 << r.IntN(6)
	switch {
	case s.NoPauses:
	case strategy == Starve:
		maxPause = longPause
	case r.IntN(4) != 0:
		maxPause = shortPause
	}
	return strategy, gap, maxPause
}

// Offsets of the fields of simControlBlock in overlay/std/runtime.
const (
	controlStrategy = 4 * iota
	controlGap
	controlMaxPause
	controlSignal
	controlGoroutines
	controlWaitReasons
	controlStatus
	controlID
	controlSP
	controlPC
	controlCreator
	controlWaitReason
	controlRunning
	controlHold
	controlReleased
)

// controlBlock is the memory that the program's runtime shares with the host.
type controlBlock struct {
	memory api.Memory // nil until the program has attached
	at     uint64

	// The call layout sets these.
	locks    uint64 // the offset of simLocks in a g
	funcData uint64 // the address to which the offsets of functions' data are relative

	// The call machine sets these.
	quiet    uint64 // the offset in a g of the word that is not 0 during output
	switches uint64 // the address of simSwitches

	clock *sharedClock // nil until the call share_clock
}

// attach(*control block) gives the runtime its schedule.
func attach(g *guest, m api.Memory, a []uint64) errno {
	g.control = controlBlock{memory: m, at: a[0]}
	strategy, gap, maxPause := g.cfg.Schedule.draw(g.rand)
	putUint32(m, a[0]+controlStrategy, uint32(strategy))
	putUint32(m, a[0]+controlGap, gap)
	putUint32(m, a[0]+controlMaxPause, uint32(maxPause))
	g.env.Log("scheduler: %s, a switch every %d executions, pauses of at most %v", strategy, gap, maxPause)
	return 0
}

// layout(locks, funcData) completes the control block. The shared memory has no version, so a new
// field needs a new call in startupCalls.
func layout(g *guest, _ api.Memory, a []uint64) errno {
	g.control.locks, g.control.funcData = a[0], a[1]
	return 0
}

// census() is called when the runtime has marked the leaked goroutines.
func census(g *guest, _ api.Memory, _ []uint64) errno {
	if g.cfg.Census != nil {
		g.cfg.Census(g.goroutines())
	}
	return 0
}

// sigterm is the number of SIGTERM.
const sigterm = 15

// TerminatedStatus is the exit status of a program that SIGTERM has ended.
const TerminatedStatus = 128 + sigterm

// deliverSignal passes the pending signal to the runtime, and reports whether there was one.
func (g *guest) deliverSignal(m api.Memory) bool {
	if g.signal == 0 {
		return false
	}
	putUint32(m, g.control.at+controlSignal, g.signal)
	g.signal = 0
	return true
}

// Control provides access to a running program. Its zero value is ready for Config.Control.
type Control struct{ guest *guest }

func (c *Control) attached() bool { return c.guest != nil && c.guest.control.memory != nil }

// Terminate sends SIGTERM. It reports false if the program is not running or cannot receive signals.
func (c *Control) Terminate() bool {
	if !c.attached() {
		return false
	}
	c.guest.signal = sigterm
	c.guest.task.Wake()
	return true
}

// Goroutines lists the program's goroutines, or returns nil if it is not running. It reads the
// program's memory, so it works on a paused program and does not change the run.
func (c *Control) Goroutines() []Goroutine {
	if !c.attached() {
		return nil
	}
	return c.guest.goroutines()
}

// RunningGoroutine returns the ID of the goroutine that is in a host call, or 0 if there is none.
func (c *Control) RunningGoroutine() uint64 {
	if c.guest == nil || c.guest.control.at == 0 || !c.guest.inHost {
		return 0
	}
	_, id := c.guest.control.running()
	return id
}
