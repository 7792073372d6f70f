package hunt

import (
	"slices"
	"time"

	"simulacrum/internal/tools/change/trial"
	"simulacrum/simtest/run"
)

// Measure is a figure of a run that a change can make worse.
type Measure struct {
	Name string
	of   func(trial.Service) float64
	// A difference counts if the cost grows by this factor, and by this amount.
	factor, amount float64
	isGood         bool // more is better
}

var measures = []Measure{
	{"availability in percent", func(s trial.Service) float64 { return s.Available }, 1, 3, true},
	{"answered requests", func(s trial.Service) float64 { return s.Answered }, 1.2, 10, true},
	{"longest excused outage in seconds", func(s trial.Service) float64 { return s.Excused }, 1.5, 3, false},
	{"messages for each request", func(s trial.Service) float64 { return s.Messages }, 1.2, 1, false},
	{"restarts for each request", func(s trial.Service) float64 { return s.Restarts }, 1.5, 0.05, false},
}

// isWorse reports whether one value is clearly worse than another.
func (m Measure) isWorse(changed, base float64) bool {
	if m.isGood {
		changed, base = base, changed
	}
	return changed > m.factor*base && changed > base+m.amount
}

// allWorse reports whether each of some values is worse than each of the base's, by however little.
func (m Measure) allWorse(changed, base []float64) bool {
	if m.isGood {
		changed, base = base, changed
	}
	return slices.Min(changed) > slices.Max(base)
}

const (
	// Futures is how many futures of each version confirm a regression.
	Futures = 6
	// ChanceOneIn is in how many cases chance alone makes all futures of one version worse: 12 choose 6.
	ChanceOneIn = 924
)

// Regression is a measure that is worse with the change in all futures of a run.
type Regression struct {
	trial.Trial
	Measure Measure
	// Event is the one from which the futures differ. Both versions have the same run before it.
	Event         uint64
	Changed, Base []float64
	// Hunks are those without which a future is about as good as on the base. It is empty if no single one is.
	Hunks []int

	triggered []int
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// nextComparison returns a task that repeats one of a target's runs without it, if one is due. It takes the run
// with the worst service, which a regression would have caused.
func (h *hunt) nextComparison(t *target) func() error {
	if t.comparing.Seconds() > compareShare*t.spent.Seconds() {
		return nil
	}
	var worst *hit
	var from *source
	for _, s := range t.sources {
		for _, x := range s.hits {
			if !x.compared && !x.result.Cut && (worst == nil || x.result.Service.Available < worst.result.Service.Available) {
				worst, from = x, s
			}
		}
	}
	if worst == nil {
		return nil
	}
	old := []int{t.hunk}
	if t.entangled || !h.Lab.Switches() || !h.Change.Hunks[t.hunk].CanLeaveOut() {
		old = h.base()
	}
	worst.compared, t.comparing = true, t.comparing+max(worst.result.CPU, time.Millisecond)
	return func() error { return h.compare(t, from, worst, old) }
}

// compare repeats a run with some old hunks, and follows up on a difference.
func (h *hunt) compare(t *target, s *source, x *hit, old []int) error {
	control, err := h.run(t, x.Trial, old)
	if err != nil {
		return err
	}
	if control.Failed() || control.Cut {
		h.update(func() { t.entangled = t.entangled || control.Failed() })
		return nil
	}
	isSame := control.Trace == x.result.Trace
	h.update(func() {
		if h.Compared++; isSame {
			t.same++
		} else {
			t.differed, h.Differed, s.differed = t.differed+1, h.Differed+1, true
			x.differsBy = divergence(x.result, control) + x.result.Spacing
		}
	})
	i := slices.IndexFunc(measures, func(m Measure) bool { return m.isWorse(m.of(x.result.Service), m.of(control.Service)) })
	if i < 0 {
		return nil
	}
	if len(old) < len(h.Change.Hunks) { // other hunks may make the base diverge earlier
		if control, err = h.run(t, x.Trial, h.base()); err != nil {
			return err
		}
	}
	g := &Regression{Trial: x.Trial, Measure: measures[i], Event: max(divergence(x.result, control), 1)}
	for hunk := range h.Change.Hunks {
		if h.isTriggered(hunk, x.result) {
			g.triggered = append(g.triggered, hunk)
		}
	}
	return h.confirm(t, g)
}

// divergence returns the last checkpoint, as an event, that two runs share.
func divergence(a, b *trial.Result) uint64 {
	shared := 0
	for shared < min(len(a.Checkpoints), len(b.Checkpoints)) && a.Checkpoints[shared] == b.Checkpoints[shared] {
		shared++
	}
	return uint64(shared) * a.Spacing
}

func (g *Regression) future(n int) trial.Trial {
	x := g.Trial
	x.Fork = &run.Fork{Event: g.Event, Seed: uint64(n + 1)}
	return x
}

// confirm runs futures of both versions, and records the regression if they all agree. The run that has raised the
// suspicion does not count, since it was chosen for being bad.
func (h *hunt) confirm(t *target, g *Regression) error {
	for n := range Futures {
		changed, err := h.run(t, g.future(n), nil)
		if err != nil {
			return err
		}
		if changed.Failed() {
			return h.try(t, g.future(n))
		}
		base, err := h.run(t, g.future(n), h.base())
		if err != nil || changed.Cut || base.Cut || base.Problem != "" {
			return err
		}
		g.Changed, g.Base = append(g.Changed, g.Measure.of(changed.Service)), append(g.Base, g.Measure.of(base.Service))
		if !g.Measure.allWorse(g.Changed, g.Base) || !g.Measure.isWorse(median(g.Changed), median(g.Base)) {
			return nil
		}
	}
	h.update(func() { h.Regression = g })
	return nil
}
