package explain

import (
	"cmp"
	"slices"

	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/explain/counters"
	"simulacrum/simtest/harness"
)

// phase is the relation of an event to a run's violation.
type phase int

const (
	outside   phase = iota // before the window, or in a passing run
	unrelated              // in the window
	related                // in the window, and work for the violation's operations or among its causes
	ignored                // after the window
)

// maxRelatedEvents limits the events that a profile counts as related, since each costs two readings
// of all counters. Earlier ones count as unrelated.
const maxRelatedEvents = 1500

// profile counts what one run executed, by phase.
type profile struct {
	events [ignored]uint64
	blocks [ignored][]uint64 // indexed like counters.Reader.Blocks
	probes [ignored]map[env.Probe]uint64
}

// profileFailure repeats a failing run up to the end of its window.
func profileFailure(t trial, a anomaly, w window, cover *counters.Reader) (*profile, error) {
	events := t.workFor(a, w)
	if len(events) == 0 && a.located {
		recorded, err := t.record(w)
		if err != nil {
			return nil, err
		}
		events = causesOfLast(recorded)
	}
	events = events[max(0, len(events)-maxRelatedEvents):]
	opt := t.outcome.Options
	opt.Until = t.log.timeOf(w.to) + 1
	return runProfile(t.outcome.Setup, opt, cover, func(event uint64) phase {
		switch _, isRelated := slices.BinarySearch(events, event); {
		case event < w.from:
			return outside
		case event > w.to:
			return ignored
		case isRelated:
			return related
		}
		return unrelated
	})
}

// runProfile executes a run without judging it. cover may be nil. No other run may execute meanwhile.
func runProfile(setup *harness.Setup, opt harness.Options, cover *counters.Reader, phaseOf func(event uint64) phase) (*profile, error) {
	r, err := harness.Start(setup, opt)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	p := &profile{}
	for i := range p.probes {
		if p.probes[i] = map[env.Probe]uint64{}; cover != nil {
			p.blocks[i] = make([]uint64, len(cover.Blocks))
		}
	}
	current, counted := ignored, uint64(0)
	enter := func(next phase) {
		var blocks []uint64
		if current != ignored {
			blocks = p.blocks[current]
			p.events[current] += r.Sim.Events() - counted
		}
		if cover != nil {
			err = cmp.Or(err, cover.Drain(blocks))
		}
		current, counted = next, r.Sim.Events()
	}
	r.Sim.OnProbe(func(_ *sim.Proc, probe env.Probe, _ int64) {
		if current != ignored {
			p.probes[current][probe]++
		}
	})
	r.AfterEvent = func() bool {
		if next := phaseOf(r.Sim.Events() + 1); next != current {
			enter(next)
		}
		return false
	}
	enter(phaseOf(1))
	r.Work()
	r.Finish()
	enter(ignored)
	return p, err
}
