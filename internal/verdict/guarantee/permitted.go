package guarantee

import (
	"slices"

	"simulacrum/checker"
)

// PermittedAnomaly is a behavior that the checks count, and that the system's guarantees permit.
type PermittedAnomaly struct {
	Name, Meaning string
	// RulesOut is the weakest consistency model that forbids it.
	RulesOut string

	counts []string // its names in checker.Verdict.Counts
}

var permitted = []PermittedAnomaly{
	{Name: "causal reverse", RulesOut: "strict-serializable", counts: []string{"causal reverse", "reversed"},
		Meaning: "Two transactions without a common key took effect in the opposite of their order in real time. " +
			"Serializability permits this. The database prevents it only for transactions that wait out the clocks' uncertainty when they commit."},
	{Name: "stale reads with clocks out of bounds", RulesOut: "linearizable", counts: []string{"stale reads"},
		Meaning: "A read missed an acknowledged write, in a run whose clocks differed by more than the configured maximum. " +
			"The database promises fresh reads only within that bound."},
	{Name: "lost update under READ COMMITTED", RulesOut: "cursor-stability", counts: []string{"a lost update under READ COMMITTED"},
		Meaning: "Two transactions read a row, and one overwrote the other's change. They had asked for a level that permits this."},
	{Name: "read skew under READ COMMITTED", RulesOut: "consistent-view", counts: []string{"a read skew under READ COMMITTED"},
		Meaning: "Two statements of one transaction saw different states. It had asked for a level that permits this."},
	{Name: "write skew under REPEATABLE READ", RulesOut: "repeatable-read", counts: []string{"a write skew under REPEATABLE READ"},
		Meaning: "Two transactions each changed what the other had read. As in PostgreSQL, this level is snapshot isolation, which permits it."},
}

// PermittedAnomalies returns all permitted anomalies.
func PermittedAnomalies() []PermittedAnomaly { return slices.Clone(permitted) }

// CountPermitted returns how often each permitted anomaly occurred, for those that a passing check
// has looked for. Two checks may count the same occurrences, so the larger count is taken.
func CountPermitted(verdicts []checker.Verdict) (counts []checker.Count) {
	for _, anomaly := range permitted {
		var found []int64
		for _, v := range verdicts {
			for _, c := range v.Counts {
				if v.Valid == checker.OK && slices.Contains(anomaly.counts, c.Name) {
					found = append(found, c.N)
				}
			}
		}
		if len(found) > 0 {
			counts = append(counts, checker.Count{Name: anomaly.Name, N: slices.Max(found)})
		}
	}
	return counts
}
