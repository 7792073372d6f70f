package guest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero/api"
)

// The layout of simLockState in overlay/std/runtime, and its simLockPatience.
const (
	lockSemaphore, lockSeconds, lockReading = 0, 4, 8
	maxReadLocks                            = 4
	lockPatience                            = 10
)

// Offsets of the semaphores in a sync.Mutex and a sync.RWMutex. Both begin with the ID of the
// goroutine that holds the mutex, which the overlay adds.
const mutexSemaphore, writerSemaphore, readerSemaphore = 8, 12, 16

// lockState is what a goroutine holds and waits for. Locks are identified by their addresses.
type lockState struct {
	reading   [maxReadLocks]uint64
	holder    uint64 // the goroutine that holds the awaited lock exclusively, or 0
	readersOf uint64 // the RWMutex whose readers it waits for, or 0
	seconds   uint64 // ticks of a timer of one second during the wait, up to lockPatience
}

// lockState reads the simLockState at an address, of a goroutine in the given state.
func (t lineTable) lockState(at uint64, state string) (s lockState) {
	for i := range s.reading {
		s.reading[i] = t.uint32(at + lockReading + 4*uint64(i))
	}
	s.seconds = t.uint32(at + lockSeconds)
	switch semaphore := t.uint32(at + lockSemaphore); state {
	case "sync.Mutex.Lock":
		s.holder = t.uint32(semaphore - mutexSemaphore)
	case "sync.RWMutex.RLock":
		s.holder = t.uint32(semaphore - readerSemaphore)
	case "sync.RWMutex.Lock":
		s.readersOf = semaphore - writerSemaphore
	}
	return s
}

// Deadlock is a cycle of goroutines, each of which waits for a lock that the next one holds.
type Deadlock []Goroutine

// FindDeadlock returns a lock cycle among the goroutines, or nil. Go lets any goroutine unlock a
// mutex, so only those count that are leaked or have waited for ten seconds.
func FindDeadlock(all []Goroutine) Deadlock {
	return FindLockCycle(slices.DeleteFunc(slices.Clone(all), func(g Goroutine) bool { return !g.Leaked && g.locks.seconds < lockPatience }))
}

// handoffPatience is for how many seconds a goroutine must wait for its own mutex to be a likely deadlock.
// Some programs use a mutex as a semaphore. It is below the usual time from SIGTERM to the kill.
const handoffPatience = 4

// FindLikelyDeadlock is like FindLockCycle, but omits the cycles that correct programs have. Those are
// brief, include a read lock, or last while a delayed goroutine is about to unlock a mutex for another.
// For example, etcd begins and ends bbolt's transactions in different goroutines.
func FindLikelyDeadlock(all []Goroutine) Deadlock {
	if slices.ContainsFunc(all, Goroutine.isDelayed) {
		return nil
	}
	return FindLockCycle(slices.DeleteFunc(slices.Clone(all), func(g Goroutine) bool {
		isBrief := g.locks.seconds == 0 || g.locks.holder == g.ID && g.locks.seconds < handoffPatience
		return isBrief || g.locks.readersOf != 0
	}))
}

// isDelayed reports whether a goroutine waits only for the scheduler, a fault or the disk.
func (g Goroutine) isDelayed() bool {
	switch g.State {
	case "running", "runnable", "paused by the scheduler", "held by a fault":
		return true
	case "IO wait":
		return !slices.ContainsFunc(g.Frames, func(frame string) bool { return strings.HasPrefix(frame, "net.") })
	}
	return false
}

// FindLockCycle is like FindDeadlock, but also returns a cycle that is too recent to be a deadlock.
func FindLockCycle(all []Goroutine) Deadlock {
	byID, readers := map[uint64][]Goroutine{}, map[uint64][]Goroutine{} // looked up only
	for _, g := range all {
		byID[g.ID] = []Goroutine{g}
		for _, lock := range g.locks.reading {
			if lock != 0 {
				readers[lock] = append(readers[lock], g)
			}
		}
	}
	visited := map[uint64]bool{} // looked up only
	var search func(path Deadlock, next []Goroutine) Deadlock
	search = func(path Deadlock, next []Goroutine) Deadlock {
		for _, g := range next {
			if !visited[g.ID] {
				visited[g.ID] = true
				if cycle := search(append(path, g), slices.Concat(byID[g.locks.holder], readers[g.locks.readersOf])); cycle != nil {
					return cycle
				}
			} else if i := slices.IndexFunc(path, func(o Goroutine) bool { return o.ID == g.ID }); i >= 0 {
				return path[i:]
			}
		}
		return nil
	}
	return search(nil, all)
}

// Summary describes the cycle in one line.
func (d Deadlock) Summary() string {
	var waits []string
	for i, g := range d {
		waits = append(waits, fmt.Sprintf("%d waits for %d at %s", g.ID, d[(i+1)%len(d)].ID, position(append(slices.Clip(g.Frames), g.Creator))))
	}
	return "deadlock: goroutines wait for each other's mutexes: " + strings.Join(waits, ", ")
}

// Stacks returns the stacks of the goroutines in the format of Go's tracebacks.
func (d Deadlock) Stacks() string {
	var b strings.Builder
	for _, g := range d {
		fmt.Fprintf(&b, "goroutine %d [%s]:\n", g.ID, g.State)
		for _, frame := range g.Frames {
			function, place := splitFrame(frame)
			fmt.Fprintf(&b, "%s(...)\n\t%s\n", function, place)
		}
		if function, place := splitFrame(g.Creator); function != "" {
			fmt.Fprintf(&b, "created by %s\n\t%s\n", function, place)
		}
	}
	return b.String()
}

// withoutHandoffs removes the goroutines that wait for their own mutex, unless they are leaked. Another
// goroutine or a timer may still unlock it for them.
func withoutHandoffs(all []Goroutine) []Goroutine {
	return slices.DeleteFunc(all, func(g Goroutine) bool { return g.locks.holder == g.ID && !g.Leaked })
}

// deadlocked() prints a deadlock as a fatal error of the runtime, and returns 1 if there is one.
func deadlocked(g *guest, _ api.Memory, _ []uint64) errno {
	all := g.goroutines()
	if g.cfg.Testing != nil { // unlike a server, tests end or time out, and are judged again then
		all = withoutHandoffs(all)
	}
	d := FindDeadlock(all)
	if d == nil {
		return 0
	}
	if g.cfg.Output != nil {
		g.cfg.Output(2, []byte("fatal error: ")) // in a write of its own, like the runtime
		g.cfg.Output(2, []byte("sync: "+d.Summary()+"\n\n"+d.Stacks()))
		g.cfg.Output(2, fmt.Appendf(nil, "\nAfter %d s, the simulator assumes that no other goroutine will unlock these mutexes.\n", lockPatience))
	}
	return 1
}
