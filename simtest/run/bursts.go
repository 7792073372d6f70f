package run

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/internal/verdict/guarantee"
)

// A burst is burstSize different anomalies that clients first see within burstTime. Independent bugs
// seldom begin so close together, but a wrong state breaks many promises at once. The samples of the
// replicas miss such a state if it heals before two replicas are seen at one position.
const (
	burstSize = 4
	burstTime = 3 * time.Second
	// burstName is the same for all bursts, since the anomaly that comes first is a matter of chance.
	burstName = "Several anomalies at once, as if replicas differed"
)

// isSymptom reports whether the anomaly is a wrong result that a client saw at a known time.
func (f *Finding) isSymptom() bool {
	scope := f.scope()
	return f.Exit == ExitSafety && f.At > 0 && (scope == guarantee.Data || scope == guarantee.Feature)
}

// firstBurst returns the first burstSize symptoms that form a burst, or nil.
func firstBurst(anomalies []Finding) []Finding {
	symptoms := slices.DeleteFunc(slices.Clone(anomalies), func(a Finding) bool { return !a.isSymptom() })
	slices.SortStableFunc(symptoms, func(a, b Finding) int { return cmp.Compare(a.At, b.At) })
	beginsBurst := func(i int) bool {
		last := i + burstSize - 1
		return last < len(symptoms) && symptoms[last].At-symptoms[i].At <= int64(burstTime)
	}
	for i := range symptoms {
		// An unrelated anomaly can precede a burst by chance.
		standsApart := beginsBurst(i+1) && !symptoms[i].isNear(&symptoms[i+1])
		if beginsBurst(i) && !standsApart {
			return symptoms[i : i+burstSize]
		}
	}
	return nil
}

// foldBurst makes the first incident of a burst the cause of all later symptoms. The incidents must be
// in the order in which they began.
func foldBurst(incidents []*incident) (folded []*incident) {
	var findings []Finding
	for _, in := range incidents {
		findings = append(findings, in.Finding)
	}
	burst := firstBurst(findings)
	if burst == nil {
		return incidents
	}
	var cause *incident
	for _, in := range incidents {
		switch {
		case in.Name == burst[0].Name:
			// The first anomaly stays a consequence under its own name, which may be known.
			cause = &incident{Finding: in.Finding, isBurst: true}
			cause.Name, cause.Consequences, cause.Aliases = burstName, nil, nil
			cause.addConsequence(in.Finding)
			folded = append(folded, cause)
		case cause != nil && in.isSymptom():
			cause.addConsequence(in.Finding)
		default:
			folded = append(folded, in)
		}
	}
	return folded
}

// WrongBy returns a time by which the state was certainly wrong, in ns. Samples can find a divergence
// long after a burst of its consequences. One consequence proves less, since it may have another cause.
func (f *Finding) WrongBy() int64 {
	if burst := firstBurst(f.Consequences); burst != nil {
		return min(f.evident(), burst[burstSize-1].At)
	}
	return f.evident()
}
