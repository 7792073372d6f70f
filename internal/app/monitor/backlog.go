package monitor

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// batchSize is the number of calls at which a goroutine starts to run them. Calls are cheaper in a
	// batch than between two messages, since the processor's caches stay warm.
	batchSize = 256
	// maxBacklog is the number of calls at which add runs them itself, which bounds their memory.
	maxBacklog = 64 * batchSize
)

// backlog runs calls later, one at a time and in their order. The zero backlog is ready for use.
type backlog struct {
	mu    sync.Mutex
	calls []deferredCall

	// running is held during a batch. It is locked before mu.
	running sync.Mutex
	current atomic.Pointer[deferredCall] // nil between batches
}

type deferredCall struct {
	added time.Time
	run   func()
}

// add queues a call.
func (b *backlog) add(run func()) {
	b.mu.Lock()
	b.calls = append(b.calls, deferredCall{time.Now(), run})
	n := len(b.calls)
	b.mu.Unlock()
	if n >= maxBacklog {
		b.drain()
	} else if n == batchSize {
		go b.drain()
	}
}

// drain returns when all calls that were added before it have run.
func (b *backlog) drain() {
	b.running.Lock()
	defer b.running.Unlock()
	b.mu.Lock()
	calls := b.calls
	b.calls = make([]deferredCall, 0, 2*batchSize)
	b.mu.Unlock()
	for i := range calls {
		b.current.Store(&calls[i])
		calls[i].run()
	}
	b.current.Store(nil)
}

// now returns the time at which the running call was added, or else the present time.
func (b *backlog) now() time.Time {
	if call := b.current.Load(); call != nil {
		return call.added
	}
	return time.Now()
}
