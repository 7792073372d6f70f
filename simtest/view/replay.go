package view

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"simulacrum/simtest/harness"
)

// replay is an execution of a recorded run that is paused between two events. It has one user at a time.
type replay struct {
	event    uint64 // the last one executed
	requests chan replayRequest
	results  chan error // closed when the execution has ended
}

type replayRequest struct {
	ctx   context.Context
	event uint64
	visit func(*harness.Run, Database)
}

var errDiverged = errors.New("the run differs when it is repeated: -check-determinism finds the first difference")

func newReplay(rec *recording, attach Attach) *replay {
	p := &replay{requests: make(chan replayRequest, 1), results: make(chan error, 1)}
	go func() {
		defer close(p.results)
		if err := p.execute(rec, attach); err != nil {
			p.results <- err
		}
	}()
	return p
}

// execute runs the simulation, and serves requests between its events. It pauses inside AfterEvent,
// so that the harness drives the run exactly as it did for the recording.
func (p *replay) execute(rec *recording, attach Attach) (err error) {
	defer func() { // a broken state must not end the server
		if value := recover(); value != nil {
			err = fmt.Errorf("panic while reading the state: %v", value)
		}
	}()
	request, open := <-p.requests
	r, err := harness.Start(rec.outcome.Setup, optionsOf(rec.request))
	if err != nil {
		return err
	}
	defer r.Close()
	db := attach(r)
	r.AfterEvent = func() bool {
		for open && (r.Sim.Events() >= request.event || request.ctx.Err() != nil) {
			err := request.ctx.Err()
			if p.event = r.Sim.Events(); p.event == request.event && !rec.matches(r.Sim) {
				err = errDiverged
			}
			if err == nil && request.visit != nil {
				request.visit(r, db)
			}
			p.results <- err
			request, open = <-p.requests
		}
		return !open
	}
	r.Work()
	r.Finish()
	return nil
}

// advance executes the run up to an event and calls visit, which may be nil. For event 0 it stays
// where it is. If ctx ends first, the replay pauses there and remains usable; after any other error
// it must be closed.
func (p *replay) advance(ctx context.Context, event uint64, visit func(*harness.Run, Database)) error {
	p.requests <- replayRequest{ctx, event, visit}
	if err, ok := <-p.results; ok {
		return err
	}
	return errDiverged
}

// close ends the execution and waits for it. It does nothing on a nil replay.
func (p *replay) close() {
	if p != nil {
		close(p.requests)
		<-p.results
	}
}

// anchors is the number of replays that wait at evenly spaced events. Each costs the memory of a run.
const anchors = 3

// replayPool keeps replays paused, so that a seek executes only a part of the run.
type replayPool struct {
	rec    *recording
	attach Attach
	ctx    context.Context
	cancel context.CancelFunc
	taken  chan struct{} // wakes refill
	filler sync.WaitGroup

	mu sync.Mutex
	// paused holds the anchors, and last the replay that was used most recently. Any may be nil.
	paused [anchors + 1]*replay
}

func newReplayPool(rec *recording, attach Attach) *replayPool {
	pool := &replayPool{rec: rec, attach: attach, taken: make(chan struct{}, 1)}
	pool.ctx, pool.cancel = context.WithCancel(context.Background())
	pool.filler.Go(pool.refill)
	return pool
}

// refill replaces missing anchors until the pool is closed. It starts with the last, which saves most.
func (pool *replayPool) refill() {
	for pool.ctx.Err() == nil {
		for i := anchors - 1; i >= 0; i-- {
			pool.mu.Lock()
			missing := pool.paused[i] == nil
			pool.mu.Unlock()
			if !missing {
				continue
			}
			p := newReplay(pool.rec, pool.attach)
			if p.advance(pool.ctx, pool.rec.lastEvent()*uint64(i+1)/(anchors+1), nil) != nil {
				p.close()
				return // a seek reports the error
			}
			pool.put(i, p)
		}
		select {
		case <-pool.taken:
		case <-pool.ctx.Done():
		}
	}
}

// take removes the closest replay at or before an event from the pool, or starts a new one.
func (pool *replayPool) take(event uint64) *replay {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	best := -1
	for i, p := range pool.paused {
		if p == nil || p.event > event { // a replay cannot go back
			continue
		}
		if best < 0 || p.event >= pool.paused[best].event {
			best = i
		}
	}
	if best < 0 {
		return newReplay(pool.rec, pool.attach)
	}
	p := pool.paused[best]
	pool.paused[best] = nil
	return p
}

// put stores a replay in a slot and closes the previous one. A closed pool closes the new one.
func (pool *replayPool) put(slot int, p *replay) {
	pool.mu.Lock()
	if pool.ctx.Err() == nil || p == nil {
		p, pool.paused[slot] = pool.paused[slot], p
	}
	pool.mu.Unlock()
	p.close()
}

// visit calls fn on the run just after an event. fn must not change the run.
func (pool *replayPool) visit(ctx context.Context, event uint64, fn func(*harness.Run, Database)) error {
	p := pool.take(event)
	err := p.advance(ctx, event, fn)
	if err == nil || errors.Is(err, context.Canceled) {
		pool.put(anchors, p)
	} else {
		p.close()
	}
	select { // only now, so that the refill does not slow the seek
	case pool.taken <- struct{}{}:
	default:
	}
	return err
}

func (pool *replayPool) close() {
	pool.cancel()
	pool.filler.Wait()
	for slot := range anchors + 1 {
		pool.put(slot, nil)
	}
}
