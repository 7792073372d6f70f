package txn

import (
	"simulacrum/checker"
	"simulacrum/checker/graph"
)

// Agreement compares the two deciders of a run. They can differ without a bug of a
// checker in two ways: the graph alone knows real time and sessions, and the
// witness alone knows what order the database claims (and what the store holds). But
// data dependencies that form a cycle cannot be explained by the order of
// timestamps: if the witness passes them, one of the checkers is wrong.
func Agreement(g graph.Result, witness checker.Verdict) checker.Verdict {
	v := checker.Verdict{Check: "transactions-agreement", Valid: checker.OK}
	contradiction := ""
	for _, a := range g.Anomalies {
		if !graph.Timed(a.Name) && !a.Warning && contradiction == "" {
			contradiction = a.Name
		}
	}
	switch {
	case g.Verdict.Valid == checker.Unknown || witness.Valid == checker.Unknown:
		v.Valid, v.Summary = checker.Unknown, "one of the two checks was undecided"
	case g.Verdict.Valid == checker.Vacuous || witness.Valid == checker.Vacuous:
		v.Valid, v.Summary = checker.Vacuous, "one of the two checks had nothing to check"
	case witness.Valid == checker.OK && contradiction != "":
		v.Valid = checker.Violation
		v.Summary = "the timestamp order explains every read, but the dependency graph reports " + contradiction + ": a bug in a checker"
	case witness.Valid == checker.OK && g.Verdict.Valid == checker.Violation:
		v.Summary = "serializable in timestamp order, which contradicts real time"
	case witness.Valid == checker.Violation && g.Verdict.Valid == checker.OK:
		v.Summary = "a serial order exists, but it is not the timestamp order: the timestamps are wrong"
	case witness.Valid == checker.Violation:
		v.Summary = "both checks find a violation"
	default:
		v.Summary = "both checks find a serial order"
	}
	return v
}
