package bubble

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"simulacrum/internal/host/cputime"
)

// The monitor counts polls instead of measuring time, so that a stop in a debugger is harmless.
const (
	slowPoll = 20 * time.Millisecond
	fastPoll = time.Millisecond // once a stall has been seen
	// confirmStall is how long the first wait at some place must last. The holder of that mutex could be
	// a goroutine of a parallel test, which releases it unaided.
	confirmStall = 300 * time.Millisecond
	// externalLimit is how long a goroutine may wait for something outside of the bubble.
	externalLimit = 10 * time.Second
	// A bubble is in a busy loop if it has run for busyLimit without becoming idle. The process must
	// also have used busyProcessorTime, so that an overloaded machine does not look like one.
	busyLimit         = 10 * time.Second
	busyProcessorTime = 4 * time.Second
)

// Monitor watches one bubble at a time, in real time.
type Monitor struct {
	t         *testing.T
	abandoned chan error
	never     chan struct{}

	mu     sync.Mutex
	bubble *Bubble

	lastWaits  uint64
	blocked    time.Duration   // for how long no goroutine of the bubble has run
	running    time.Duration   // for how long the bubble has not been idle
	usedBefore time.Duration   // the processor time at the start of that
	lockSites  map[string]bool // where stalls were confirmed
}

// Watch runs body on a new goroutine until it returns or exits. It returns an error if a bubble of
// body was abandoned. It must be called outside of a bubble.
func Watch(t *testing.T, body func(*Monitor)) error {
	m := &Monitor{t: t, abandoned: make(chan error), never: make(chan struct{}), lockSites: map[string]bool{}}
	done := make(chan struct{})
	go func() {
		defer close(done)
		body(m)
	}()
	for {
		interval := slowPoll
		if len(m.lockSites) > 0 && m.running < slowPoll { // frequent dumps would stretch busyLimit
			interval = fastPoll
		}
		select {
		case <-done:
			return nil
		case err := <-m.abandoned:
			return err
		case <-time.After(interval):
			if err := m.poll(interval); err != nil {
				return err
			}
		}
	}
}

func (m *Monitor) setBubble(b *Bubble) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.bubble = b
	m.lastWaits = 0
}

// poll examines the bubble if its driver has been waiting since the last call.
func (m *Monitor) poll(elapsed time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	b := m.bubble
	if b == nil {
		return nil
	}
	waits := b.waits.Load()
	if waits != m.lastWaits || waits%2 == 0 {
		m.lastWaits, m.blocked, m.running = waits, 0, 0
		return nil
	}
	busy := slices.DeleteFunc(goroutinesOf(b.id), goroutine.isDurablyBlocked)
	if len(busy) == 0 || b.waits.Load() != waits {
		m.blocked = 0
		return nil
	}
	if slices.ContainsFunc(busy, goroutine.isRunning) {
		m.blocked = 0
		return m.checkBusyLoop(busy, elapsed)
	}
	m.blocked += elapsed
	if slices.ContainsFunc(busy, goroutine.waitsOutside) {
		if m.blocked < externalLimit {
			return nil
		}
		return fmt.Errorf("virtual time cannot advance, because a goroutine has waited %v for a real socket, or for a channel from outside of the case. "+
			"Use in-memory connections, and create channels inside the case.\n%s", externalLimit, describe(busy))
	}
	if m.blocked < confirmStall && slices.ContainsFunc(busy, func(g goroutine) bool { return !m.lockSites[g.site()] }) {
		return nil
	}
	for _, g := range busy {
		m.lockSites[g.site()] = true
	}
	m.wakeDriver(b)
	return nil
}

// checkBusyLoop returns an error once goroutines have kept the clock from advancing for too long.
func (m *Monitor) checkBusyLoop(busy []goroutine, elapsed time.Duration) error {
	if m.running == 0 {
		m.usedBefore = cputime.Used()
	}
	m.running += elapsed
	if m.running < busyLimit || cputime.Used()-m.usedBefore < busyProcessorTime {
		return nil
	}
	return fmt.Errorf("a busy loop has run for %v of real time. Virtual time advances only while all goroutines wait, so no deadline can end it. "+
		"Sleep between attempts, and do not retry on a closed connection.\n%s", busyLimit, describe(busy))
}

// wakeDriver notifies the driver of a stall. The runtime forbids the use of a bubble's channels from
// outside, but its coroutines can be resumed. It counts such a coroutine as running only if the
// caller is in some bubble too.
func (m *Monitor) wakeDriver(b *Bubble) {
	// A wait for this outer channel is not durable, so the second bubble does not look deadlocked.
	done := make(chan struct{})
	synctest.Test(m.t, func(*testing.T) {
		go func() {
			defer close(done)
			b.signalStall()
		}()
		<-done
	})
}
