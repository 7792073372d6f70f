package bubble

import (
	"iter"
	"sync/atomic"
	"testing/synctest"
	"time"
)

// Bubble is the driver's handle of a synctest bubble. Only one goroutine may use it at a time.
type Bubble struct {
	monitor *Monitor
	id      string
	// waits is incremented before and after each wait of the driver, so it is odd during one.
	waits atomic.Uint64

	request, idle chan struct{} // to and from the goroutine that calls synctest.Wait
	requested     bool          // that call has not returned
	stall         chan struct{}
	stalled       bool

	// signalStall resumes a coroutine inside of the bubble, which sends on stall.
	signalStall func() (struct{}, bool)
	stopSignals func()
}

// Enter starts watching the bubble of the calling goroutine. The caller must call Leave.
func (m *Monitor) Enter() *Bubble {
	b := &Bubble{monitor: m, id: current().bubble, request: make(chan struct{}), idle: make(chan struct{}), stall: make(chan struct{})}
	go func() {
		for range b.request {
			synctest.Wait()
			b.idle <- struct{}{}
		}
	}()
	b.signalStall, b.stopSignals = iter.Pull(func(yield func(struct{}) bool) {
		for yield(struct{}{}) {
			select {
			case b.stall <- struct{}{}:
			default:
			}
		}
	})
	b.signalStall() // runs to the first yield
	m.setBubble(b)
	return b
}

// Leave stops watching. The bubble must not be stalled.
func (b *Bubble) Leave() {
	b.monitor.setBubble(nil)
	b.stopSignals()
	close(b.request)
}

// Settle waits until all other goroutines are durably blocked or wait for mutexes.
func (b *Bubble) Settle() {
	if !b.requested {
		b.request <- struct{}{}
		b.requested = true
	}
	b.waits.Add(1)
	select {
	case <-b.idle:
		b.requested, b.stalled = false, false
	case <-b.stall:
		b.stalled = true
	}
	b.waits.Add(1)
}

// Stalled reports whether a goroutine waits for a mutex, so that the clock cannot advance.
func (b *Bubble) Stalled() bool { return b.stalled }

// Sleep advances the clock to a time, and then settles. It stops early if wake is ready or the bubble
// stalls. The bubble must not be stalled at the start.
func (b *Bubble) Sleep(until time.Time, wake <-chan struct{}) {
	timer := time.NewTimer(time.Until(until))
	b.waits.Add(1)
	select {
	case <-timer.C:
	case <-wake:
	case <-b.stall:
	}
	b.waits.Add(1)
	timer.Stop()
	b.Settle()
}

// Abandon makes Watch return err. It never returns, and the bubble's clock stops permanently.
func (b *Bubble) Abandon(err error) {
	b.monitor.abandoned <- err
	<-b.monitor.never
}

// Describe lists where the goroutines of the application wait. It may be called after the bubble has
// ended. The text has no addresses or goroutine IDs, because rapid compares messages.
func (b *Bubble) Describe() string { return describe(goroutinesOf(b.id)) }
