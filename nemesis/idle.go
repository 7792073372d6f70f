package nemesis

import (
	"slices"
	"strings"
)

// parameterReporter is the Effect of a degradation that knows which of its parameters have done nothing.
type parameterReporter interface {
	IdleParameters() []string
}

// idleParameters returns the parameters that have done nothing in any of the effects.
func idleParameters(effects []Effect) (idle []string) {
	for i, e := range effects {
		reporter, ok := e.(parameterReporter)
		if !ok {
			return nil
		}
		names := reporter.IdleParameters()
		if i > 0 {
			names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(idle, name) })
		}
		idle = names
	}
	return idle
}

// idleShortfall returns the shortfall of a degradation that has touched messages, but not with all its
// parameters. It is partial if any parameter had an effect.
func (r Report) idleShortfall() Shortfall {
	s := Shortfall{What: strings.Join(r.idleParameters, " and ") + " had no effect", Remedy: "run more seeds, or make it longer or stronger", ByChance: true}
	if slices.Contains(r.idleParameters, "dup") {
		s.Remedy = "only datagrams arrive twice, since TCP discards duplicates"
	}
	s.Partial = slices.ContainsFunc(params, func(p param) bool {
		return p.get(&r.Fault) != "" && slices.Contains(strings.Fields(kinds[Degrade].params), p.name) && !slices.Contains(r.idleParameters, p.name)
	})
	return s
}
