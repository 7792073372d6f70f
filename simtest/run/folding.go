package run

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/internal/pattern"
)

// sameIncident is the time within which two related anomalies count as one incident.
const sameIncident = time.Second

// invalidResponse is the kind of an error that no fault explains.
const invalidResponse checker.AnomalyKind = "invalid-response"

// fold orders anomalies by when they began, and makes each a consequence of the first that explains it.
// It drops repetitions, and orders the findings by their first evidence. The argument must be in the
// order of the checks.
func fold(anomalies []Finding) []Finding {
	anomalies = mergeHistoryChecks(anomalies)
	slices.SortStableFunc(anomalies, func(a, b Finding) int { return cmp.Compare(a.began(), b.began()) })
	// An outage is dated from the first request that waits, which can be older than its cause. So
	// violations of safety get their places first.
	incidents := foldBurst(attachAll(nil, anomalies, ExitSafety))
	incidents = attachAll(incidents, anomalies, ExitLiveness)

	var findings []Finding
	for _, in := range incidents {
		findings = append(findings, in.finding())
	}
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(a.Earliest().evident(), b.Earliest().evident()) })
	return findings
}

// incident is a finding while a run's anomalies are folded.
type incident struct {
	Finding
	// occurrences are the finding and its consequences, with their repetitions. Each can explain a
	// later anomaly.
	occurrences []Finding
	isBurst     bool
}

// attachAll adds each anomaly with an exit code to the incident that it repeats, or else to the first
// that explains it, or else as a new incident.
func attachAll(incidents []*incident, anomalies []Finding, exit int) []*incident {
	for _, a := range anomalies {
		if a.Exit != exit {
			continue
		}
		if i := slices.IndexFunc(incidents, func(in *incident) bool { return in.has(&a) }); i >= 0 {
			incidents[i].occurrences = append(incidents[i].occurrences, a)
		} else if i := slices.IndexFunc(incidents, func(in *incident) bool { return in.canExplain(&a) }); i >= 0 {
			incidents[i].addConsequence(a)
		} else {
			incidents = append(incidents, &incident{Finding: a, occurrences: []Finding{a}})
		}
	}
	return incidents
}

// has reports whether an anomaly repeats the finding or one of its consequences.
func (in *incident) has(a *Finding) bool {
	return slices.ContainsFunc(in.occurrences, func(o Finding) bool { return o.Name == a.Name && o.Exit == a.Exit })
}

// canExplain reports whether an anomaly is probably a consequence of the incident.
func (in *incident) canExplain(a *Finding) bool {
	if in.isBurst && a.Exit == ExitLiveness && in.isInTimeFor(a) {
		return true
	}
	return slices.ContainsFunc(in.occurrences, func(o Finding) bool { return o.explains(a) })
}

// addConsequence adds an anomaly and its own consequences.
func (in *incident) addConsequence(a Finding) {
	if slices.ContainsFunc(in.occurrences, func(o Finding) bool { return o.Name == in.Name && o.isSameIncident(&a) }) {
		in.addAliases(a.Name)
		in.addAliases(a.Aliases...)
	}
	others := a.Consequences
	a.Consequences, a.Aliases = nil, nil
	in.Consequences = slices.Concat(in.Consequences, []Finding{a}, others)
	in.occurrences = append(in.occurrences, a)
}

// finding returns the result of folding.
func (in *incident) finding() Finding {
	f := in.Finding
	f.Aliases = slices.DeleteFunc(f.Aliases, func(name string) bool { return name == f.Name })
	// A wrong state shows in any way, so its symptoms do not identify it in other runs.
	if len(f.Aliases) == 0 || f.scope() == guarantee.Replicas {
		f.Aliases = nil
	}
	return f
}

func (f *Finding) addAliases(names ...string) {
	f.Aliases = slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.Aliases, names))))
}

// isSameIncident reports whether an anomaly that f can explain is rather another view of f.
func (f *Finding) isSameIncident(other *Finding) bool {
	// Several checks judge the data, and progress. Some of them do so only at the end of the run.
	scope := f.scope()
	isJudgedTwice := scope == other.scope() && (scope == guarantee.Data || scope == guarantee.Progress)
	return f.Exit == other.Exit && (isJudgedTwice || f.isNear(other))
}

// isNear reports whether a later anomaly became evident within the time of one incident.
func (f *Finding) isNear(later *Finding) bool {
	return later.evident()-f.evident() <= int64(sameIncident)
}

// mergeHistoryChecks makes the anomalies of the history consequences of the first of them. Several checks
// see the same wrong operations, and which of them is a moment earlier varies between runs with one cause.
func mergeHistoryChecks(anomalies []Finding) (merged []Finding) {
	first := -1
	for _, a := range anomalies {
		switch {
		case !guarantee.Describe(a.Kind, a.Check).IsOfHistory():
			merged = append(merged, a)
		case first < 0:
			first = len(merged)
			merged = append(merged, a)
		default:
			f := &merged[first]
			f.addAliases(a.Aliases...)
			a.Aliases = nil
			if a.Name != f.Name && !slices.ContainsFunc(f.Consequences, func(c Finding) bool { return c.Name == a.Name && c.Check == a.Check }) {
				f.Consequences = append(f.Consequences, a)
			}
		}
	}
	return merged
}

// explains reports whether another anomaly is probably a consequence of f, or f seen by another check.
// Among violations of safety, the other one must not have begun before f.
func (f *Finding) explains(other *Finding) bool {
	cause, effect := f.scope(), other.scope()
	if f.Kind == other.Kind && f.Subject != other.Subject {
		return false
	}
	if f.Event > 0 && f.Event == other.Event {
		return true
	}
	if other.Exit == ExitLiveness && effect == guarantee.Progress {
		// A wrong result is still a response, but a request that fails makes no progress.
		isServed := (cause == guarantee.Data || cause == guarantee.Feature) && f.Kind != invalidResponse
		return (f.Exit == ExitLiveness || !isServed) && f.isInTimeFor(other)
	}
	if effect == guarantee.Process || f.began() > other.evident() {
		return false // an exit has a message of its own, which must not be hidden
	}
	switch cause {
	case guarantee.Replicas:
		return true
	case guarantee.Internal:
		return other.Check != f.Check || f.isNear(other) || sharePlace(f.Message, other.Message)
	case guarantee.Data:
		return effect == guarantee.Data && other.Check != f.Check
	}
	return other.Kind == f.Kind && (other.At == f.At || f.isNear(other) && other.Check != f.Check)
}

// isInTimeFor reports whether f began early enough to cause an outage, whose first request may have
// been sent a little earlier.
func (f *Finding) isInTimeFor(outage *Finding) bool {
	return f.began()-int64(sameIncident) <= outage.evident()
}

// sharePlace reports whether two messages begin with the same range or node.
func sharePlace(a, b string) bool {
	first, second := pattern.Names(a), pattern.Names(b)
	return len(first) > 0 && len(second) > 0 && first[0] == second[0]
}
