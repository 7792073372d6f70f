package fanout

import (
	"errors"
	"testing"

	"simulacrum/sim"
	"simulacrum/sim/env"
)

func TestOnePartFails(t *testing.T) {
	const groups, parts = 100, 3
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	m := s.Machine("n1", sim.MachineConfig{})
	p := m.Start("test")
	type failure struct {
		part int
		err  error
	}
	seen := map[failure]bool{}
	run := func(task env.Task, path env.Probe) (failed int) {
		g := New(p, path, parts)
		for i := range parts {
			ran, start := false, p.Mono()
			hasResult, err := Do(task, g, i, func() (bool, error) {
				ran = true
				return true, nil
			})
			if hasResult != (err == nil) || ran == errors.Is(err, ErrNotSent) {
				t.Errorf("part %d: ran %t, has a result %t, error %v", i, ran, hasResult, err)
			}
			if waited := p.Mono() > start; waited != (err != nil) {
				t.Errorf("part %d: waited %t, error %v", i, waited, err)
			}
			if err != nil {
				failed++
				seen[failure{i, err}] = true
			}
		}
		return failed
	}
	fault := m.Buggify(Batch, 1_000_000)
	task := p.Go("test", func(task env.Task) {
		for range groups {
			if forced, other := run(task, Batch), run(task, Query); forced != 1 || other != 0 {
				t.Errorf("%d parts failed on the forced path and %d on another, want 1 and 0", forced, other)
			}
		}
	})
	for !task.Done() && s.Step() {
	}
	if len(seen) != 2*parts || fault.Count() != groups {
		t.Errorf("%d failures: %v; want %d, with both errors for each part", fault.Count(), seen, groups)
	}
}
