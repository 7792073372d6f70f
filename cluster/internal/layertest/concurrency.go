package layertest

import (
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/db/concurrency"
	"simulacrum/db/keys"
	"simulacrum/sim/env"
)

// Concurrency tests the latches, the lock table, the queue of waiting pushes and the timestamp cache in each round.
type Concurrency struct{}

// Round implements Test.
func (Concurrency) Round(t env.Task, e env.Env, rng *rand.Rand) (calls int, err error) {
	for _, check := range []func(*bench){checkLatches, checkTimestampCache, checkWaitQueue, checkLocks, checkLocks, checkLocks} {
		b := &bench{task: t, env: e, rng: rng, letters: 1 + rng.IntN(6)}
		check(b)
		if calls += b.calls; b.err != nil {
			return calls, b.err
		}
	}
	return calls, nil
}

// bench is what the checks of Concurrency share.
type bench struct {
	callLog
	task    env.Task
	env     env.Process
	rng     *rand.Rand
	letters int // the number of keys in use
	calls   int
}

// run makes drawn calls, and calls check after each.
func (b *bench) run(actions []action, check func()) {
	mix := drawMix(b.rng.IntN, actions)
	for n := 1 + b.rng.IntN(maxLogged); b.calls < n && b.err == nil; b.calls++ {
		mix[b.rng.IntN(len(mix))]()
		check()
	}
}

// settle lets other tasks run until ok reports true. It gives up after about a second.
func (b *bench) settle(ok func() bool) bool {
	for pause := time.Microsecond; pause < time.Second && b.task.Sleep(pause) == nil; pause *= 2 {
		if ok() {
			return true
		}
	}
	return false
}

func letter(i int) keys.Key { return append(keys.ClientStart.Clone(), 'a'+byte(i)) }

// points returns each letter and its successor. Any two drawn spans that overlap share one of them.
func (b *bench) points() (all []keys.Key) {
	for i := range b.letters {
		all = append(all, letter(i), letter(i).Next())
	}
	return all
}

func (b *bench) drawSpan() keys.Span {
	lo := b.rng.IntN(b.letters)
	s := keys.Span{Key: letter(lo)}
	if b.rng.IntN(3) == 0 {
		s.EndKey = letter(lo + 1 + b.rng.IntN(b.letters-lo))
	}
	switch b.rng.IntN(12) {
	case 0:
		s.Key = s.Key.Next()
	case 1:
		s.EndKey = letter(lo + b.rng.IntN(b.letters-lo)).Next()
	}
	return s
}

// overlap is keys.Span.Overlaps, written independently: one of two overlapping spans has the other's start.
func overlap(a, b keys.Span) bool { return a.ContainsKey(b.Key) || b.ContainsKey(a.Key) }

// latchRequest is a call of concurrency.Manager.Acquire.
type latchRequest struct {
	id      int
	latches []concurrency.Latch
	task    env.Task
	guard   *concurrency.Guard // nil while it waits
}

func (r *latchRequest) conflicts(o *latchRequest) bool {
	return slices.ContainsFunc(r.latches, func(a concurrency.Latch) bool {
		return slices.ContainsFunc(o.latches, func(b concurrency.Latch) bool {
			return (a.Access == concurrency.Write || b.Access == concurrency.Write) && overlap(a.Span, b.Span)
		})
	})
}

// checkLatches checks that a request holds its latches exactly if no earlier request conflicts with it.
func checkLatches(b *bench) {
	var m concurrency.Manager
	var open []*latchRequest
	end := func() {
		if len(open) == 0 {
			return
		}
		i := b.rng.IntN(len(open))
		if b.log("request %d ends", open[i].id); open[i].guard != nil {
			m.Release(open[i].guard)
		} else {
			open[i].task.Cancel(env.ErrCanceled)
		}
		open = slices.Delete(open, i, i+1)
	}
	acquire := func() {
		if len(open) == 8 {
			end()
			return
		}
		r := &latchRequest{id: b.calls}
		for range 1 + b.rng.IntN(4) {
			r.latches = append(r.latches, concurrency.Latch{Span: b.drawSpan(), Access: concurrency.Access(b.rng.IntN(2))})
		}
		b.log("request %d acquires %v", r.id, r.latches)
		r.task = b.env.Go("latch request", func(t env.Task) { r.guard, _ = m.Acquire(t, r.latches) }) // nil if it is canceled
		open = append(open, r)
	}
	agrees := func() bool {
		for i, r := range open {
			if waits := slices.ContainsFunc(open[:i], r.conflicts); waits != (r.guard == nil) {
				return false
			}
		}
		return m.Len() == len(open)
	}
	check := func() {
		if !b.settle(agrees) {
			b.fail("the holders of latches are not those without an earlier conflicting request:\n%s", &m)
		}
	}
	for b.run([]action{{3, acquire}, {2, end}}, check); len(open) > 0 && b.err == nil; check() {
		end()
	}
}
