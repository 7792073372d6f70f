package guarantee

import (
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/graph"
)

// Anomaly is a kind of violation, with the guarantees that it refutes.
type Anomaly struct {
	Kind           checker.AnomalyKind
	Title, Meaning string

	// checks are those whose violations are of this kind, unless they name another.
	checks []string
	// refutes has the names of the guarantees that it violates.
	refutes []string
	// models are the weakest consistency models that it rules out. All stronger ones fall with them.
	models []string
	// ofModel is set if it also violates the model that its check has applied.
	ofModel bool
	// doubts has the guarantees that it may violate, so that their checks' passes do not count.
	doubts []string
}

// anyModel stands for all consistency models in Anomaly.doubts.
const anyModel = "any model"

// failedCheck is the kind of a violation that a user's own check has not named.
const failedCheck checker.AnomalyKind = "failed-check"

func names(all ...string) []string { return all }

// anomalies lists the guarantees that each anomaly refutes. Those of transactions follow Adya and Elle.
var anomalies = []Anomaly{
	{Kind: "G0", Title: "G0 (dirty write)", ofModel: true, models: names("read-uncommitted")},
	{Kind: checker.AbortedRead, Title: "G1a (aborted read)", ofModel: true, models: names("read-committed"),
		Meaning: "A read returned a write that had been reported as failed."},
	{Kind: "G1b", Title: "G1b (intermediate read)", ofModel: true, models: names("read-committed")},
	{Kind: "G1c", Title: "G1c (circular information flow)", ofModel: true, models: names("read-committed")},
	{Kind: "G-single", Title: "G-single (read skew)", ofModel: true, models: names("consistent-view", "repeatable-read")},
	{Kind: "G-nonadjacent", Title: "G-nonadjacent (cycle of anti-dependencies)", ofModel: true, models: names("snapshot-isolation", "repeatable-read")},
	{Kind: "G2-item", Title: "G2-item (write skew)", ofModel: true, models: names("repeatable-read")},
	{Kind: checker.LostUpdate, Title: "Lost update", ofModel: true, models: names("cursor-stability", "rola", "linearizable"), doubts: names(durability)},
	{Kind: "dirty-update", Title: "Dirty update", ofModel: true, models: names("read-committed")},
	{Kind: "aborted-write", Title: "Aborted write that took effect", ofModel: true, models: names("read-committed"), doubts: names(correctContents)},
	{Kind: "future-read", Title: "Read of a transaction's own later write", ofModel: true, models: names("read-committed")},
	{Kind: "internal", Title: "Internal inconsistency of a transaction", ofModel: true, models: names("read-atomic", "repeatable-read")},
	{Kind: "incompatible-order", Title: "Incompatible orders of versions", ofModel: true, models: names("read-committed"), doubts: names(durability)},
	{Kind: checker.DuplicateWrite, Title: "Duplicate write", ofModel: true, models: names("read-uncommitted", "linearizable"), doubts: names(correctContents)},
	{Kind: checker.GarbageRead, Title: "Read of a value that was never written", ofModel: true, models: names("read-uncommitted", "linearizable"),
		doubts: names(durability, correctContents), Meaning: "A read returned a value that no client had written."},
	{Kind: checker.LostWrite, Title: "Lost write", ofModel: true, models: names("read-uncommitted", "linearizable"), refutes: names(durability),
		doubts: names(correctContents), checks: names("final-reads"), Meaning: "A write was acknowledged, but the system did not keep it."},
	{Kind: checker.StaleRead, Title: "Stale read", ofModel: true, models: names("linearizable"), doubts: names(durability),
		Meaning: "An operation missed a write that had been acknowledged before it began. The history does not show whether that write was lost."},
	{Kind: checker.NotLinearizable, Title: "No linearization", ofModel: true, doubts: names(durability), checks: names("register", "porcupine"),
		Meaning: "No order of the operations agrees with both their results and real time."},
	{Kind: "forbidden-history", Title: "History that the consistency model forbids", ofModel: true, doubts: names(durability),
		checks:  names("list-append", "rw-register", "strict", "programs", "levels", "snapshot-isolation", "monotonic-atomic-view"),
		Meaning: "The results contradict the model or isolation level that was checked."},
	{Kind: "read-before-write", Title: "Read of a later write", refutes: names(requestedIsolation), doubts: names(anyModel), checks: names("future-read"),
		Meaning: "A read returned a value whose write began only after the read had ended."},
	{Kind: "G2", Title: "G2 (write skew on a predicate)", refutes: names(consistentOrder), models: names("serializable"), checks: names("g2"),
		Meaning: "Two transactions each inserted a row that the other's query should have found."},
	{Kind: "long-fork", Title: "Long fork", refutes: names(consistentOrder), models: names("snapshot-isolation"), checks: names("long-fork"),
		Meaning: "Two readers saw two writes in opposite orders."},
	{Kind: "reordered-writes", Title: "Writes seen out of order", refutes: names(consistentOrder), doubts: names(anyModel),
		checks: names("sequential", "comments", "revisions"), Meaning: "A response contradicts the order in which operations followed each other."},
	{Kind: checker.WrongTimestamps, Title: "Wrong timestamps", refutes: names(consistentOrder), doubts: names(anyModel, linearizableWrites, durability),
		checks: names("witness", "transaction-witness", "monotonic"), Meaning: "The order that the system's own timestamps give does not explain the results. Another order might."},
	{Kind: "wrong-contents", Title: "Wrong contents", refutes: names(correctContents), doubts: names(durability, anyModel),
		checks: names("kept", "set", "set-full", "counter", "pn-counter", "total-queue"), Meaning: "A set, a counter, a queue or the final state differs from the acknowledged writes."},
	{Kind: "data-loss", Title: "Data lost with its disks", refutes: names(durability), checks: names("data-loss"),
		Meaning: "The faults destroyed so many replicas of some data that it cannot be recovered."},
	{Kind: "inconsistent-attempt", Title: "Inconsistent reads within an attempt", refutes: names(consistentAttempts), checks: names("attempt-reads"),
		Meaning: "An attempt of a transaction contradicted its own writes or earlier reads. It need not have committed."},
	{Kind: "needless-restart", Title: "Needless restart", refutes: names(noNeedlessRestarts), checks: names("needless-restarts", "restarts"),
		Meaning: "A transaction had to start again, although no conflict required that."},

	{Kind: "wrong-balance", Title: "Wrong balances", refutes: names(invariants), models: names("serializable"), checks: names("bank"),
		Meaning: "A read of the accounts saw a state that no series of transfers can produce."},
	{Kind: checker.BrokenInvariant, Title: "Broken invariant", refutes: names(invariants), checks: names("always", "tpcc", "sysbench", "graph"),
		Meaning: "A condition that the workload states about its data was false."},
	{Kind: checker.LostUpdateRace, Title: "Lost update in the application", refutes: names(noRaces),
		Meaning: "A request overwrote a change that another had made after the first one's read. The database may permit this."},
	{Kind: checker.WriteSkewRace, Title: "Write skew in the application", refutes: names(noRaces),
		Meaning: "Two requests each changed what the other had read. The database may permit this."},
	{Kind: checker.PossibleRace, Title: "Possible race", refutes: names(noRaces), checks: names("races", "interleavings"),
		Meaning: "Two requests overlapped in a way that may be harmful."},
	{Kind: "duplicate-commit", Title: "Duplicate commit", refutes: names(noDuplicates), checks: names("duplicates"),
		Meaning: "A retry committed a transaction whose first commit had succeeded."},
	{Kind: "failed-test", Title: "Failed test", refutes: names(ownTests), checks: names("command", "check", "test", "history"),
		Meaning: "A test or a check that the user supplied has failed."},
	{Kind: checker.TestTimeout, Title: "Test that timed out", refutes: names(ownTests), Meaning: "A test that the user supplied did not end within its time limit."},
	{Kind: "failed-program-assertion", Title: "Failed assertion of the program", refutes: names(programAssertions), checks: names("assertions"),
		Meaning: "An Always or Unreachable assertion in the program has failed."},

	{Kind: "wrong-sql-result", Title: "Wrong SQL result", refutes: names(correctSQL), doubts: names(anyModel),
		checks:  names("serial-replay", "corpus", "sqlstates", "queries", "known-answers", "frontend", "session-responses", "session-rows"),
		Meaning: "A statement ended otherwise than a model or a reference predicts."},
	{Kind: "shared-lock", Title: "Conflicting locks held at once", refutes: names(mutualExclusion), checks: names("mutual-exclusion")},
	{Kind: "repeated-identifier", Title: "Repeated or misordered identifier", refutes: names(uniqueIdentifiers), checks: names("sequence", "unique-ids", "transaction-ids")},
	{Kind: "wrong-delivery", Title: "Missing, repeated or misordered message", refutes: names(orderedDelivery),
		checks: names("watch", "watch-agreement", "watch-order", "watch-delivery", "kafka")},
	{Kind: "wrong-lease", Title: "Lease or its keys ended at the wrong time", refutes: names(leaseExpiry),
		checks: names("lease", "lease-keys", "lease-ttl", "lease-renewal", "lease-expiry")},
	{Kind: "wrong-access", Title: "Access wrongly granted or denied", refutes: names(accessControl), checks: names("logins", "hidden-data")},
	{Kind: "misplaced-row", Title: "Row stored outside of its region", refutes: names(domiciling), checks: names("domiciling")},
	{Kind: "incompatible-versions", Title: "Incompatible versions", refutes: names(compatibleUpgrades), checks: names("versions")},
	{Kind: "wrong-component", Title: "Component that differs from its model", refutes: names(correctComponents),
		checks: names("engine", "mvcc", "evaluation", "concurrency", "raft-log", "adversary")},
	{Kind: "missed-objective", Title: "Missed objective", refutes: names(objectives), checks: names("slo")},
	{Kind: "broken-schema", Title: "Data that contradicts its schema", refutes: names(schemaIntegrity),
		checks: names("indexes", "constraints", "stored-data", "descriptors", "tables", "jobs", "set-null", "localities")},
	{Kind: "invalid-response", Title: "Invalid response or unexplained error", refutes: names(validResponses), checks: names("well-formed", "statements", "scripts", "excuses")},

	{Kind: checker.DivergentReplicas, Title: "Divergent replicas", refutes: names(replicaAgreement), checks: names("replicas"),
		Meaning: "Two replicas differ at the same position of their log."},
	{Kind: checker.FailedAssertion, Title: "Failed internal assertion", refutes: names(internalAssertions), checks: names("invariants", "commands"),
		Meaning: "A rule about the system's internal state was broken. That alone does not show that a client saw a wrong result."},
	{Kind: "data-race", Title: "Data race", refutes: names(noDataRaces), checks: names("data-races")},
	{Kind: "leaked-goroutine", Title: "Leaked goroutine", refutes: names(noLeaks), checks: names("goroutines")},
	// A system that does not come back may have lost all of its data, although no read was wrong.
	{Kind: "unexpected-exit", Title: "Panic or unexpected exit", refutes: names(noExits), doubts: names(durability), checks: names("panics", "deaths", "exit")},
	{Kind: "no-recovery", Title: "No progress after healing", refutes: names(recovery), doubts: names(durability), checks: names("liveness"),
		Meaning: "Some requests were not served within the bound, although all faults had healed."},
	{Kind: "slow-failover", Title: "Slow failover", refutes: names(failover), checks: names("recovery"),
		Meaning: "A fault kept requests waiting or slow for longer than its bound, although a majority was healthy."},
	{Kind: "needless-outage", Title: "Outage with a healthy majority", refutes: names(failover), checks: names("unserved"),
		Meaning: "Requests were not served for longer than their bound, although a majority was healthy."},
	{Kind: "no-convergence", Title: "Replicas that did not converge", refutes: names(convergence), checks: names("convergence", "catch-up")},
	{Kind: "misplaced-replicas", Title: "Misplaced replicas", refutes: names(placement), checks: names("placement")},
	{Kind: "deadlock", Title: "Lasting deadlock", refutes: names(boundedWaits), checks: names("deadlocks")},
	{Kind: "needless-wait", Title: "Needless or misordered wait", refutes: names(boundedWaits), checks: names("waits")},
	{Kind: "stuck-operation", Title: "Administrative operation that did not finish", refutes: names(administration), checks: names("operations", "finalization")},
}

// AnomaliesOf returns the anomalies of a verdict. A violation has at least one: if its check lists
// none, they follow from its examples, or else from the check's name.
func AnomaliesOf(v *checker.Verdict) []checker.Anomaly {
	if len(v.Anomalies) > 0 || v.Valid != checker.Violation {
		return v.Anomalies
	}
	var found checker.Verdict
	for _, f := range v.Figures {
		if f.Name != v.Check && graph.Doc(f.Name) != "" {
			found.AddAnomaly(checker.AnomalyKind(f.Name), v.Since)
		}
	}
	if reportsLoss(v) {
		found.AddAnomaly(checker.LostWrite, v.Since)
	}
	if found.Anomalies == nil {
		found.AddAnomaly(usualAnomaly(v).Kind, v.Since)
	}
	return found.Anomalies
}

// reportsLoss reports whether a check of package recorded has found that a collection lost an element.
func reportsLoss(v *checker.Verdict) bool {
	neverDequeued := func(detail string) bool { return strings.Contains(detail, " was never dequeued.") }
	return v.Check == "set-full" && v.Count("lost") > 0 || v.Check == "total-queue" && slices.ContainsFunc(v.Details, neverDequeued)
}

// usualAnomaly returns the anomaly that a check finds unless it names another.
func usualAnomaly(v *checker.Verdict) Anomaly {
	if i := slices.IndexFunc(anomalies, func(a Anomaly) bool { return slices.Contains(a.checks, v.Check) }); i >= 0 {
		return anomalies[i]
	}
	if v.Consistency != nil {
		return describe("forbidden-history", v.Check)
	}
	return describe(failedCheck, v.Check)
}

// describe returns the row of a kind that a check has reported.
func describe(kind checker.AnomalyKind, check string) Anomaly {
	name := string(kind)
	if i := slices.IndexFunc(anomalies, func(a Anomaly) bool { return a.Kind == kind }); i >= 0 {
		a := anomalies[i]
		if a.Meaning == "" {
			a.Meaning = sentence(graph.Doc(name))
		}
		return a
	}
	switch {
	case kind == failedCheck:
		return Anomaly{Kind: kind, Title: "Failed check " + check}
	case graph.Doc(name) == "":
		return Anomaly{Kind: kind, Title: name}
	}
	// The transactions of a cycle that needs an edge of time may have a serial order. The check knows
	// which edges of real time its model has.
	a := Anomaly{Kind: kind, Title: name, Meaning: sentence(graph.Doc(name)), ofModel: true, models: names("strict-serializable"), doubts: names(durability)}
	if strings.HasSuffix(name, "-session") {
		a.models = names("strong-session-serializable")
	}
	return a
}

func sentence(phrase string) string {
	if phrase == "" {
		return ""
	}
	return strings.ToUpper(phrase[:1]) + phrase[1:] + "."
}
