package plant

import (
	"iter"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Check describes a check of a history. It may have several verdicts on one property.
type Check struct {
	// Judge runs the check. If key is not empty, h is an excerpt with only that key.
	Judge func(h *history.History, key string) []checker.Verdict
	// Anomalies are tried in order. Later ones serve histories without a place for the first.
	Anomalies []Anomaly
	Scope     Scope
	// Narrowed is set if the user has allowed anomalies, which may include the planted ones. A miss
	// is then reported as untested, and only a history without a place is vacuous.
	Narrowed bool
}

// Anomaly is a way to corrupt a history.
type Anomaly struct {
	name string
	// needs describes what a history must contain to have a place for the anomaly.
	needs  string
	places func(*Index, Scope) []place
	// durability is set if the check promises to reject the loss of every covered write.
	durability bool
}

// place is one way to plant an anomaly.
type place struct {
	apply func(*draft)
	// proof is the read that shows the anomaly; nil if it takes more than one key to show it.
	proof *read
}

// maxPlaces bounds the places at which one anomaly is tried.
const maxPlaces = 6

// spread returns the places of at most maxPlaces evenly spaced candidates, with the first and last.
func spread[T any](candidates []T, at func(T) place) []place {
	places := make([]place, min(len(candidates), maxPlaces))
	for i := range places {
		places[i] = at(candidates[i*(len(candidates)-1)/max(1, len(places)-1)])
	}
	return places
}

// Run runs a check on the history, and verifies a pass.
func (x *Index) Run(c Check) []checker.Verdict {
	return x.Verify(c, c.Judge(x.history, "")...)
}

// Verify returns the verdicts that c gave on the history. If they are a pass, they get a
// Sensitivity, or the first becomes vacuous.
func (x *Index) Verify(c Check, verdicts ...checker.Verdict) []checker.Verdict {
	if !Passed(verdicts) {
		return verdicts
	}
	verdicts = slices.Clone(verdicts)
	noticed, missed := run(verdicts, x.trials(c))
	switch {
	case noticed:
	case len(c.Anomalies) == 0:
		makeVacuous(&verdicts[0], nil, "the check has no anomaly to plant, which is a bug in the simulator")
	case c.Narrowed && len(missed) > 0:
		verdicts[0].Sensitivity = &checker.Sensitivity{Untested: "whether the check can fail on this history; as configured, it accepts " + strings.Join(missed, " and ")}
	case len(missed) > 0 && c.Anomalies[0].durability && missed[0] == c.Anomalies[0].name:
		makeVacuous(&verdicts[0], missed, "this is a bug in the checker; report it with the history")
	default:
		makeVacuous(&verdicts[0], missed, "the history needs "+c.Anomalies[0].needs)
	}
	return verdicts
}

// trials returns the trials of a check, for each anomaly the cheap ones first.
func (x *Index) trials(c Check) iter.Seq[Trial] {
	return func(yield func(Trial) bool) {
		x.build()
		var writes, covered int
		var survivals []checker.Window
		for _, a := range c.Anomalies {
			if a.durability {
				writes, covered = x.acknowledged, len(x.coveredLosses())
				survivals = x.survivals()
			}
			try := func(p place, scope Scope) bool {
				t := x.trial(c, p, scope)
				t.Anomaly, t.Writes, t.Covered, t.Survivals = a.name, writes, covered, survivals
				return yield(t)
			}
			places := a.places(x, c.Scope)
			if len(places) == 0 {
				continue
			}
			for _, p := range places {
				if !try(p, c.Scope) {
					return
				}
			}
			// Only the whole history can prove a miss.
			if c.Scope != Whole && places[0].proof != nil && !try(places[0], Whole) {
				return
			}
			// A check that misses a certain loss must not pass by finding a cruder anomaly.
			if a.durability {
				return
			}
		}
	}
}

func (x *Index) trial(c Check, p place, scope Scope) Trial {
	if scope == Whole || p.proof == nil {
		return Trial{Planted: func() []checker.Verdict { return c.Judge(x.draft(p).whole(), "") }}
	}
	judge := func(d *draft) []checker.Verdict { return c.Judge(d.excerpt(scope, p.proof), p.proof.key.name) }
	return Trial{
		Planted: func() []checker.Verdict { return judge(x.draft(p)) },
		Control: func() []checker.Verdict { return judge(&draft{base: x.history}) },
	}
}
