package admission

import (
	"errors"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// overloadResult is what happened on a node that was offered twice its capacity.
type overloadResult struct {
	done, rejected [numPriorities]int
	longestDelay   time.Duration // of a timer, which stands for a heartbeat
}

// overload offers one request of each priority every 2 ms for 5 s. A request takes four steps of
// 250 µs, so the node can serve half of them.
func overload(t *testing.T, enabled int64) (r overloadResult) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{knobEnabled.Name: enabled}})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{Cores: 1}).Start("node")
	q := New(p)
	for i := range 10_000 {
		priority, due := Priority(i)%numPriorities, time.Duration(i)*500*time.Microsecond
		p.Schedule(due, "request", func() {
			r.longestDelay = max(r.longestDelay, time.Duration(s.Now())-due)
			p.Go("request", func(task env.Task) {
				if err := q.Admit(task, priority); err != nil {
					if !errors.Is(err, ErrOverloaded) {
						t.Error(err)
					}
					r.rejected[priority]++
					return
				}
				for range 4 {
					p.Busy(250 * time.Microsecond)
					_ = task.Sleep(0)
				}
				r.done[priority]++
			})
		})
	}
	s.RunUntil(sim.Time(5 * time.Second))
	return r
}

func TestOverload(t *testing.T) {
	soak.Slow(t)
	with, without := overload(t, 1), overload(t, 0)
	if with.longestDelay > 50*time.Millisecond || without.longestDelay < 10*with.longestDelay {
		t.Errorf("timers were up to %v late with admission control, and %v without", with.longestDelay, without.longestDelay)
	}
	if with.done[Started] < 2400 || with.rejected[Started] > 0 || with.done[High] < 2300 {
		t.Errorf("high priorities were not served: %+v", with)
	}
	if with.rejected[Low] < 2000 || with.rejected[Normal] < 2000 {
		t.Errorf("low priorities were not rejected: %+v", with)
	}
}

// 32 requests of 30 ms would make each round of the run queue last a second.
func TestExpensiveRequestsDoNotDelayHeartbeats(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{Cores: 1}).Start("node")
	q, done := New(p), 0
	for range 400 {
		p.Go("request", func(task env.Task) {
			if q.Admit(task, Started) == nil && task.Sleep(0) == nil {
				p.Busy(30 * time.Millisecond)
				done++
			}
		})
		p.Busy(time.Microsecond)
	}
	var longest time.Duration
	for due := 3 * time.Second; due < 10*time.Second; due += 100 * time.Millisecond {
		p.Schedule(due, "heartbeat", func() { longest = max(longest, time.Duration(s.Now())-due) })
	}
	s.RunUntil(sim.Time(13 * time.Second))
	if done != 400 || longest > 300*time.Millisecond {
		t.Errorf("%d requests were served, and a heartbeat was %v late", done, longest)
	}
}

// A few requests wait out a long stall, and one whose deadline passes leaves the queue.
func TestStallRejectsNothing(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{knobRunnable.Name: 4}})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{Cores: 1}).Start("node")
	q := New(p)
	p.Busy(time.Millisecond)
	for range 8 {
		p.Go("background", func(task env.Task) {
			for range 30 {
				p.Busy(100 * time.Millisecond)
				_ = task.Sleep(0)
			}
		})
	}
	var admitted, expired int
	for i := range minWaiters {
		p.After(time.Second, "request", func() {
			p.Go("request", func(task env.Task) {
				if i == 0 {
					task.SetDeadline(p.Mono())
				}
				switch err := q.Admit(task, Normal); {
				case err == nil:
					admitted++
				case errors.Is(err, env.ErrDeadline):
					expired++
				}
			})
		})
	}
	s.RunUntil(sim.Time(time.Minute))
	if want := (Stats{Admitted: minWaiters - 1, Queued: minWaiters}); admitted != minWaiters-1 || expired != 1 || q.Stats() != want {
		t.Errorf("%d admitted, %d expired, %+v", admitted, expired, q.Stats())
	}
}
