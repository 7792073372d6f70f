package checker

import "slices"

// AnomalyKind classifies a violation. Reports derive the violated guarantees from it. The kinds of
// transactions are those of graph.Names. A check of your own may use any other name.
type AnomalyKind string

// The kinds that several checks report, or that one check must distinguish.
const (
	// LostWrite is an acknowledged write that was never applied, or that the final reads lack.
	LostWrite AnomalyKind = "lost-write"
	// StaleRead is a read that missed an acknowledged write, which may still exist.
	StaleRead AnomalyKind = "stale-read"
	// AbortedRead is a read of a write that had failed.
	AbortedRead AnomalyKind = "G1a"
	// GarbageRead is a read of a value that no client had written.
	GarbageRead AnomalyKind = "garbage-read"
	// DuplicateWrite is a write that took effect twice.
	DuplicateWrite AnomalyKind = "duplicate-elements"
	// LostUpdate is a write that overwrote an update which it had not read.
	LostUpdate AnomalyKind = "lost-update"
	// NotLinearizable is a key whose operations have no valid order, for none of the reasons above.
	NotLinearizable AnomalyKind = "not-linearizable"
	// WrongTimestamps means that the system's timestamps do not explain a history. Another order may.
	WrongTimestamps AnomalyKind = "wrong-timestamps"
	// DivergentReplicas are replicas that differ at the same position of their log.
	DivergentReplicas AnomalyKind = "divergent-replicas"
	// FailedAssertion is a broken rule about the system's internal state.
	FailedAssertion AnomalyKind = "failed-assertion"
	// BrokenInvariant is a condition of the application that its data does not meet.
	BrokenInvariant AnomalyKind = "broken-invariant"
	// LostUpdateRace and WriteSkewRace are races of an application that the database may permit.
	LostUpdateRace AnomalyKind = "lost-update-race"
	WriteSkewRace  AnomalyKind = "write-skew-race"
	// PossibleRace is an overlap of requests that is known to be neither harmful nor harmless.
	PossibleRace AnomalyKind = "possible-race"
	// TestTimeout is an outside test that did not end in time.
	TestTimeout AnomalyKind = "test-timeout"
)

// Anomaly is the first occurrence of a kind in one verdict.
type Anomaly struct {
	Kind AnomalyKind `json:"kind"`
	// At is when it became evident, in virtual nanoseconds, or 0 if that is not known.
	At int64 `json:"at_ns,omitempty"`
	// Subject identifies the violated property, if one kind covers several. An example is the query of an
	// invariant. It has no times, and no names of nodes. A check that sets it has one detail for each anomaly.
	Subject string `json:"subject,omitempty"`
}

// AddAnomaly records an anomaly, unless the verdict already has one of its kind.
func (v *Verdict) AddAnomaly(kind AnomalyKind, at int64) {
	if !slices.ContainsFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind == kind }) {
		v.Anomalies = append(v.Anomalies, Anomaly{Kind: kind, At: at})
	}
}
