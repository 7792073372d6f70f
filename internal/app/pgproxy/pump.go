package pgproxy

import (
	"iter"
	"sync"
)

// pump runs the code of a Conn as a coroutine of the goroutines that read its two streams.
//
// A channel would also let a Conn wait for either stream, but the scheduler would then wake a second
// thread for each message, which costs more than the server needs for a simple query.
type pump struct {
	// mu is held while the coroutine runs.
	mu       sync.Mutex
	switched sync.Cond // the coroutine has suspended itself, or has returned
	resume   func() (struct{}, bool)
	suspend  func(struct{}) bool
	returned bool
	done     chan struct{} // closed when returned is set
}

// runPump calls fn as a coroutine, feeds it from the streams, and waits until it returns. The caller
// then closes the streams' connections, which ends the goroutines that read them.
func runPump(fn func(), streams ...*stream) {
	p := &pump{done: make(chan struct{})}
	p.switched.L = &p.mu
	resume, stop := iter.Pull(func(suspend func(struct{}) bool) {
		p.suspend = suspend
		fn()
	})
	defer stop()
	p.resume = resume
	p.mu.Lock()
	for _, s := range streams {
		s.pump = p
		go s.read()
	}
	p.step()
	p.mu.Unlock()
	<-p.done
}

// step runs the coroutine until it waits again or returns. The caller holds mu.
func (p *pump) step() {
	_, suspended := p.resume()
	if !suspended {
		p.returned = true
		close(p.done)
	}
	p.switched.Broadcast()
}

// await suspends the coroutine until one of the streams has received more or has ended, or until a
// call of notify.
func (p *pump) await(streams ...*stream) {
	for _, s := range streams {
		s.awaited = true
	}
	p.suspend(struct{}{})
	for _, s := range streams {
		s.awaited = false
	}
}

// feed passes whole messages to the coroutine, or the end of the stream if batch is nil. It blocks
// until the coroutine waits for the stream, so a fast peer cannot fill the memory. It reports whether
// the coroutine is still running.
func (p *pump) feed(s *stream, batch []byte) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !s.awaited && !p.returned {
		p.switched.Wait()
	}
	switch {
	case p.returned:
		return false
	case batch == nil:
		s.ended = true
	case len(s.received) == 0:
		s.received = batch
	default:
		s.received = append(s.received, batch...)
	}
	p.step()
	return !p.returned
}

// notify sets a flag for which the coroutine is waiting, and resumes it.
func (p *pump) notify(flag *bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	*flag = true
	p.step()
}
