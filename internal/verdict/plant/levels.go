package plant

import (
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// separator is an anomaly that a consistency level forbids and a next weaker one allows.
type separator struct {
	shapes    []shape
	allowedBy string
}

// separators returns the anomalies that test a level. One of them is enough. It returns nil for
// read-uncommitted, which has no weaker level.
func separators(level string) []separator {
	const committed, snapshot = "read-committed", "snapshot-isolation"
	sessions := slices.Concat(missedOwnWrite(), regressingRead(), swappedWrites(inSession), skippedWrite(inSession))
	realTime := slices.Concat(staleRead(), swappedWrites(otherSession), skippedWrite(otherSession))
	switch level {
	case "strict-serializable", "linearizable":
		return []separator{{causalReverse(), "no-stale-reads"}}
	case "no-stale-reads":
		return []separator{{realTime, "strong-session-serializable"}}
	case "strong-session-serializable", "session-serializable", "sequential":
		return []separator{{sessions, "serializable"}}
	case "strong-snapshot-isolation":
		return []separator{{realTime, "strong-session-snapshot-isolation"}}
	case "strong-session-snapshot-isolation":
		return []separator{{sessions, snapshot}}
	case "strong-read-committed", "strong-read-uncommitted":
		return []separator{{swappedWrites(otherSession), strings.Replace(level, "strong-", "strong-session-", 1)}}
	case "strong-session-read-committed", "strong-session-read-uncommitted":
		return []separator{{swappedWrites(inSession), strings.TrimPrefix(level, "strong-session-")}}
	case "serializable":
		return []separator{{writeSkew(), snapshot}}
	case "update-serializable":
		return []separator{{writeSkew(), "forward-consistent-view"}}
	case "repeatable-read":
		return []separator{{slices.Concat(fracturedRead(laterReads), lostUpdate(), writeSkew(), forkedReads()), "monotonic-atomic-view"}}
	case snapshot:
		return []separator{{lostUpdate(), "prefix"}, {forkedReads(), "parallel-snapshot-isolation"}, {fracturedRead(laterReads), "monotonic-snapshot-read"}}
	case "parallel-snapshot-isolation":
		return []separator{{lostUpdate(), "causal-cerone"}, {causeInTransaction(), "rola"}}
	case "consistent-view", "forward-consistent-view":
		return []separator{{slices.Concat(fracturedRead(laterReads), causeInTransaction()), "cursor-stability"}, {lostUpdate(), "monotonic-view"}}
	case "prefix":
		return []separator{{forkedReads(), "causal-cerone"}}
	case "causal-cerone":
		return []separator{{causeInTransaction(), "read-atomic"}}
	case "rola":
		return []separator{{lostUpdate(), "read-atomic"}}
	case "read-atomic":
		return []separator{{fracturedRead(laterReads), "monotonic-atomic-view"}}
	case "strong-session-read-atomic":
		return []separator{{fracturedRead(laterReads), "strong-session-monotonic-atomic-view"}, {missedOwnWrite(), "read-atomic"}}
	case "monotonic-atomic-view", "strong-session-monotonic-atomic-view":
		return []separator{{fracturedRead(firstRead), committed}}
	case "monotonic-view", "monotonic-snapshot-read":
		return []separator{{slices.Concat(fracturedRead(firstRead), causeInTransaction(), forkedReads()), committed}}
	case "cursor-stability":
		return []separator{{lostUpdate(), committed}}
	case committed:
		return []separator{{dirtyRead(), "read-uncommitted"}}
	case "causal":
		return []separator{{slices.Concat(causeInSession(), causeInTransaction()), "pram"}}
	case "pram":
		return []separator{{missedOwnWrite(), "monotonic-reads"}, {sessions, "read-your-writes"}}
	case "writes-follow-reads":
		return []separator{{slices.Concat(causeInSession(), causeInTransaction()), committed}}
	case "monotonic-writes":
		return []separator{{slices.Concat(skippedWrite(inSession), swappedWrites(inSession)), committed}}
	case "monotonic-reads":
		return []separator{{slices.Concat(regressingRead(), fracturedRead(firstRead)), committed}}
	case "read-your-writes":
		return []separator{{missedOwnWrite(), committed}}
	}
	return nil
}

// Needs describes what a history needs to test a consistency level, or returns "" if any anomaly
// tests it.
func Needs(level string) string {
	all := separators(level)
	if all == nil {
		return ""
	}
	return all[0].shapes[0].describeNeeds()
}

// Levels finds out which consistency levels a history of transactions tests.
//
// It looks for a few transactions that fit the shape of a level's anomaly, and gives them the
// answers of that anomaly, as if they had run alone. The shapes only guide the search. An excerpt
// counts if the check rejects it at that level and accepts it at the weaker one.
type Levels struct {
	Index *Index
	// Lists is set if the transactions append to lists.
	Lists bool
	// Session is that of graph.Options.
	Session func(*history.Op) string
	// Decide checks an excerpt at a level. Its keys start absent, and it has no timestamps.
	Decide func(excerpt *history.History, level string) checker.Valid

	txns   []*transaction // by call
	loaded int            // operations of the history that txns covers
}

// Test returns the name of an anomaly that tests the level in this history, or "".
func (l *Levels) Test(level string) string {
	// Linearizability is local, so without transactions on several keys these levels are the same.
	if (level == "strict-serializable" || level == "linearizable") && !slices.ContainsFunc(l.Index.history.Ops, spansKeys) {
		level = "no-stale-reads"
	}
	for _, e := range efforts() {
		for _, sep := range separators(level) {
			separates := func(excerpt *history.History) bool {
				if l.Decide(excerpt, level) != checker.Violation {
					return false
				}
				weaker := l.Decide(excerpt, sep.allowedBy)
				return weaker == checker.OK || weaker == checker.Vacuous // its only write may have failed
			}
			for _, s := range sep.shapes {
				if l.find(s, e, separates) {
					return s.name
				}
			}
		}
	}
	return ""
}

func spansKeys(op history.Op) bool {
	return slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F == history.Scan || a.Key != op.Actions[0].Key })
}

// Strongest returns the first of the levels that the history tests, or "".
func (l *Levels) Strongest(levels ...string) string {
	for _, level := range levels {
		if l.Test(level) != "" {
			return level
		}
	}
	return ""
}

// ObservesWrite reports whether some read returned what another operation wrote. If none did, the
// history is that of a store which discards all writes, and levels that allow stale reads accept it.
func (x *Index) ObservesWrite() bool {
	x.build()
	for _, k := range x.keys {
		writers := map[int64]*history.Op{}
		for _, w := range k.writes {
			for _, n := range elements(w.value) {
				writers[n] = w.op
			}
		}
		for _, r := range k.reads {
			if slices.ContainsFunc(elements(r.value), func(n int64) bool { return writers[n] != nil && writers[n] != r.op }) {
				return true
			}
		}
	}
	return false
}

// FindsValue reports whether some read returned a value or an element. Its write need not be recorded.
func (x *Index) FindsValue() bool {
	x.build()
	return slices.ContainsFunc(x.keys, func(k *key) bool {
		return slices.ContainsFunc(k.reads, func(r *read) bool { return len(elements(r.value)) > 0 })
	})
}

// SetLinearizable records that a verdict is about the linearizability of each key. A read that must
// show a write tests real time only if another client made that write.
func (x *Index) SetLinearizable(v *checker.Verdict, skewed bool) {
	if skewed {
		v.SetChecked("")
		return
	}
	v.SetChecked("linearizable")
	if v.Valid != checker.OK || v.Sensitivity == nil || v.Sensitivity.Noticed != LostWrite().name {
		return
	}
	v.Consistency.Tested = "sequential"
	if slices.ContainsFunc(x.coveredLosses(), (*loss).crossesClients) {
		v.Consistency.Tested = "linearizable"
	}
}

// crossesClients reports whether the loss would change a later read of another client.
func (l *loss) crossesClients() bool {
	return slices.ContainsFunc(l.witnesses, func(r *read) bool {
		return r.isCurrent() && r.op.Call > l.op.Return && r.op.Client != l.op.Client
	})
}
