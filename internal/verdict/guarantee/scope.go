package guarantee

import (
	"slices"

	"simulacrum/checker"
)

// Scope is the part of a system in which an anomaly shows. It decides which later anomalies of the same
// run the anomaly can explain.
type Scope uint8

// The scopes.
const (
	// Feature is a promise with checks of its own, such as that of watches or leases.
	Feature Scope = iota
	// Data is what clients read and write. Several checks judge it by different methods.
	Data
	// Replicas means that stored state is lost or differs between nodes.
	Replicas
	// Internal is a rule of the system's own code.
	Internal
	// Process is the exit of a process.
	Process
	// Progress is an outage, or work that never ends.
	Progress
)

// Scope returns the anomaly's scope, which follows from the guarantees that it refutes.
func (a Anomaly) Scope() Scope {
	refutesAny := func(guarantees ...string) bool {
		return slices.ContainsFunc(a.refutes, func(name string) bool { return slices.Contains(guarantees, name) })
	}
	switch {
	case refutesAny(replicaAgreement), a.Kind == "data-loss":
		return Replicas
	case refutesAny(internalAssertions, correctComponents, noDataRaces):
		return Internal
	case refutesAny(noExits):
		return Process
	case refutesAny(recovery, failover, convergence, placement, administration, objectives):
		return Progress
	case a.IsOfHistory(), refutesAny(correctSQL, schemaIntegrity, validResponses, consistentAttempts, invariants):
		return Data
	}
	return Feature
}

// IsUnspecific reports whether a kind says only that a history is impossible, and not why.
func IsUnspecific(kind checker.AnomalyKind) bool {
	return kind == checker.NotLinearizable || kind == checker.WrongTimestamps || kind == "forbidden-history"
}

// IsOfHistory reports whether the anomaly is an impossible order of operations. Its kind then describes
// it fully, and the check's message only counts its occurrences.
func (a Anomaly) IsOfHistory() bool {
	return a.ofModel || len(a.models) > 0 || slices.Contains(a.refutes, consistentOrder) || a.Kind == "wrong-contents" || a.Kind == "read-before-write"
}

// Describe returns the anomaly of a kind that a check has reported.
func Describe(kind checker.AnomalyKind, check string) Anomaly { return describe(kind, check) }
