package adversary

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// version is a value that a Raft log has committed.
type version struct {
	ts     hlc.Timestamp
	value  int64    // 0 for a deletion
	writer kv.TxnID // zero without a transaction
	source *attempt // that has written it according to the model; nil until that is judged
}

// model checks that the committed versions are exactly the writes of the committed attempts, and that
// each response follows from those versions.
type model struct {
	keys     []keys.Key
	versions map[string][]*version // ascending. Looked up only
	commitOf func(kv.TxnID) (hlc.Timestamp, bool)
	open     []*attempt // not judged yet
	// inDoubt have been judged as uncommitted, but a late request may still commit them.
	inDoubt []*attempt
	horizon hlc.Timestamp // of the last check
}

func newModel(commitOf func(kv.TxnID) (hlc.Timestamp, bool)) model {
	return model{keys: testKeys(), versions: map[string][]*version{}, commitOf: commitOf}
}

func (m *model) add(a *attempt) *attempt {
	m.open = append(m.open, a)
	return a
}

func (m *model) addVersion(k keys.Key, v version) {
	m.versions[string(k)] = append(m.versions[string(k)], &v)
}

// newest returns the last committed value of a key.
func (m *model) newest(k keys.Key) int64 {
	if all := m.versions[string(k)]; len(all) > 0 {
		return all[len(all)-1].value
	}
	return 0
}

// committing reports whether a client has sent the commit of a transaction, and has no outcome.
func (m *model) committing(id kv.TxnID) bool {
	return slices.ContainsFunc(m.open, func(a *attempt) bool { return a.outcome == unknown && a.txn.ID == id })
}

// splitAt returns the versions of a key at or below ts, and those above.
func (m *model) splitAt(k keys.Key, ts hlc.Timestamp) (below, above []*version) {
	all := m.versions[string(k)]
	i, _ := slices.BinarySearchFunc(all, ts.Next(), func(v *version, ts hlc.Timestamp) int { return v.ts.Compare(ts) })
	return all[:i], all[i:]
}

// check judges the attempts at or below horizon. All versions up to there must have been added, and no
// client may be running. An empty horizon checks nothing.
func (m *model) check(horizon hlc.Timestamp) error {
	if horizon.IsEmpty() {
		return nil
	}
	m.inDoubt = slices.DeleteFunc(m.inDoubt, func(a *attempt) bool { return m.findCommit(a) && m.add(a) != nil })
	var due []*attempt
	m.open = slices.DeleteFunc(m.open, func(a *attempt) bool {
		if m.findCommit(a); horizon.Less(a.highestTimestamp()) {
			return false
		}
		if due = append(due, a); a.outcome == unknown {
			m.inDoubt = append(m.inDoubt, a)
		}
		return true
	})
	for _, check := range []func(*attempt) error{m.checkOutcome, m.checkReads} {
		for _, a := range due {
			err := check(a)
			if contradicted, ok := errors.AsType[replayError](err); ok {
				return fmt.Errorf("%s\n%s: %w", contradicted.kind, a, err)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", a, err)
			}
		}
	}
	return m.checkSources(horizon)
}

// findCommit looks up a transaction with an unknown outcome in the logs, and reports whether it has committed.
func (m *model) findCommit(a *attempt) bool {
	if ts, ok := m.commitOf(a.txn.ID); ok && a.outcome == unknown {
		a.outcome, a.commitTS = committed, ts
	}
	return a.outcome == committed
}

// checkOutcome replays a committed attempt at its commit timestamp, and finds the versions of its writes.
func (m *model) checkOutcome(a *attempt) error {
	switch ts, logged := m.commitOf(a.txn.ID); {
	case logged && a.outcome == uncommitted:
		return fmt.Errorf("it committed at %s, but its client saw it fail or roll back", ts)
	case a.outcome != committed:
		return nil
	case logged && ts != a.commitTS:
		return fmt.Errorf("it committed at %s, but its commit returned %s", ts, a.commitTS)
	case !a.deadline.IsEmpty() && a.deadline.LessEq(a.commitTS):
		return fmt.Errorf("it committed at %s, but its deadline was %s", a.commitTS, a.deadline)
	case !a.fixed.IsEmpty() && a.fixed != a.commitTS:
		return fmt.Errorf("it committed at %s, but its timestamp was fixed at %s", a.commitTS, a.fixed)
	}
	r := replay{model: m, attempt: a, atCommit: true}
	if err := r.run(); err != nil {
		return fmt.Errorf("it committed at %s, but %w", a.commitTS, err)
	}
	for _, k := range m.keys {
		if value, ok := r.ownWrite(k, allBatches); ok {
			below, _ := m.splitAt(k, a.commitTS)
			if len(below) == 0 || *below[len(below)-1] != (version{ts: a.commitTS, value: value, writer: a.txn.ID}) {
				return fmt.Errorf("it committed at %s, but %s has no version with its value %d there", a.commitTS, k, value)
			}
			below[len(below)-1].source = a
		}
	}
	return nil
}

// checkReads replays each batch at its own read timestamp, whether or not the attempt has committed.
func (m *model) checkReads(a *attempt) error { return (&replay{model: m, attempt: a}).run() }

// checkSources checks that some attempt has written each version up to horizon.
func (m *model) checkSources(horizon hlc.Timestamp) error {
	for _, k := range m.keys {
		_, recent := m.splitAt(k, m.horizon)
		for _, v := range recent {
			if v.source == nil && v.ts.LessEq(horizon) && !m.findPlainSource(k, v) {
				return fmt.Errorf("%s has the value %d at %s from %s, which no committed attempt has written", k, v.value, v.ts, kv.FormatTxnID(v.writer))
			}
		}
	}
	m.horizon = m.horizon.Forward(horizon)
	return nil
}

// findPlainSource reports whether a write without a transaction and with an unknown outcome explains v.
// Each such write explains at most one version.
func (m *model) findPlainSource(k keys.Key, v *version) bool {
	for i, a := range m.inDoubt {
		if !a.plain() || !a.batches[0].requests[0].Span().Key.Equal(k) {
			continue
		}
		guess := *a
		if guess.outcome, guess.commitTS = committed, v.ts; m.checkOutcome(&guess) == nil && v.source != nil {
			m.inDoubt = slices.Delete(m.inDoubt, i, i+1)
			return true
		}
	}
	return false
}
