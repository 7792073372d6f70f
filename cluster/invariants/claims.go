package invariants

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// A replica draws conclusions from a part of the history: that a command has failed, that a
// transaction has committed, that a value is too new to matter. A wrong one seldom reaches a client,
// which has usually timed out or retried by then. This file compares each with the logs.

var _ replica.ClaimObserver = (*Watcher)(nil)

// proposed identifies a command within its range.
type proposed struct {
	leaseIndex    uint64
	leaseSequence int64
	id            replica.CommandID
}

// outcomes has the commands of a range whose fate is known.
type outcomes struct {
	applied []proposed          // by lease index
	denied  map[proposed]uint64 // the event in which the proposer gave each up. Looked up only
}

// commandApplied checks that the proposer has not reported a command as failed.
func (w *Watcher) commandApplied(l *rangeLog, c *replica.Command) {
	if c.MaxLeaseIndex == 0 {
		return
	}
	p := proposed{c.MaxLeaseIndex, c.LeaseSequence, c.ID}
	l.outcomes.applied = append(l.outcomes.applied, p)
	if event, ok := l.outcomes.denied[p]; ok {
		w.problem("r%d: the command with lease index %d applied after its proposer reported it as failed (event %d)", l.id, p.leaseIndex, event)
	}
}

// NeverApplies implements replica.ClaimObserver.
func (w *Watcher) NeverApplies(r *replica.Replica, id replica.CommandID, leaseSequence int64, leaseIndex uint64) {
	w.commandDenied(w.rangeLog(r.RangeID()), proposed{leaseIndex, leaseSequence, id})
}

func (w *Watcher) commandDenied(l *rangeLog, p proposed) {
	o := &l.outcomes
	i, found := slices.BinarySearchFunc(o.applied, p, func(a, b proposed) int { return cmp.Compare(a.leaseIndex, b.leaseIndex) })
	if found && o.applied[i] == p {
		w.problem("r%d: the proposer reports the command with lease index %d as failed, but it has applied", l.id, p.leaseIndex)
	}
	if o.denied == nil {
		o.denied = map[proposed]uint64{}
	}
	o.denied[p] = w.presentEvent()
}

// committedVersion is the newest version of a key, and the leaseholder that committed it.
type committedVersion struct {
	ts    hlc.Timestamp
	local hlc.Timestamp // an upper bound of the writer's clock when it wrote the value
	node  kv.NodeID
	event uint64
}

// lastWrite describes the latest write of a key, committed or not.
type lastWrite struct {
	local  hlc.Timestamp // as in committedVersion
	intent keys.TxnID    // the owner of the key's intent, if it has one
}

// commitLog has the commits of all ranges. Its maps are looked up only.
type commitLog struct {
	keys   []keys.Key // of newest, sorted
	txns   map[keys.TxnID]hlc.Timestamp
	newest map[string]committedVersion
	writes map[string]lastWrite

	observer func(keys.Key, hlc.Timestamp, kv.TxnID, history.Value) // see ObserveVersions; may be nil
}

func newCommitLog() commitLog {
	return commitLog{txns: map[keys.TxnID]hlc.Timestamp{}, newest: map[string]committedVersion{}, writes: map[string]lastWrite{}}
}

// keysIn returns the keys of a span that have had a committed version.
func (c *commitLog) keysIn(s keys.Span) []keys.Key {
	from, _ := slices.BinarySearchFunc(c.keys, s.Key, keys.Key.Compare)
	n, _ := slices.BinarySearchFunc(c.keys[from:], s.End(), keys.Key.Compare)
	return c.keys[from : from+n]
}

// versionsCommitted checks that a command resolves intents only at the timestamps at which their
// transactions have committed. versions are those that it commits.
func (w *Watcher) versionsCommitted(l *rangeLog, c *replica.Command, versions []stand) {
	for _, commit := range c.Commits {
		w.committed.txns[commit.ID] = commit.At
	}
	w.reportVersions(l, c)
	for _, t := range w.ledger.touched {
		// Resolving an intent in place writes no value, so the clock reading of the intent is kept.
		local := w.committed.writes[string(t.at)].local.Forward(w.ledger.local)
		w.committed.writes[string(t.at)] = lastWrite{local, w.ledger.provisional[t.key].by}
	}
	for _, v := range versions {
		if at, ok := w.committed.txns[v.by]; v.by != (keys.TxnID{}) && (!ok || at != v.ts) {
			w.problem("r%d: the intent of %s on %s is committed at %s, but no log has that commit", l.id, kv.FormatTxnID(v.by), v.key, v.ts)
		}
		if n := len(l.leases); n > 0 {
			if i, found := slices.BinarySearchFunc(w.committed.keys, v.key, keys.Key.Compare); !found {
				w.committed.keys = slices.Insert(w.committed.keys, i, v.key.Clone())
			}
			w.committed.newest[string(v.key)] = committedVersion{v.ts, w.committed.writes[string(v.key)].local, l.leases[n-1].Replica.NodeID, w.presentEvent()}
		}
	}
}

// ObserveVersions makes the watcher call fn for each version of a client's key that is committed from now
// on. writer is zero for a write without a transaction.
func (w *Watcher) ObserveVersions(fn func(key keys.Key, ts hlc.Timestamp, writer kv.TxnID, value history.Value)) {
	w.committed.observer = fn
}

// reportVersions passes the versions that a command has just added to l to the observer.
func (w *Watcher) reportVersions(l *rangeLog, c *replica.Command) {
	if w.committed.observer == nil {
		return
	}
	added := l.versions[len(l.versions)-len(w.ledger.committed):]
	for i, v := range w.ledger.committed {
		if v.by == (kv.TxnID{}) && len(c.Commits) > 0 { // written by the command that commits it
			v.by = c.Commits[0].ID
		}
		w.committed.observer(v.key, v.ts, v.by, added[i].Value)
	}
}

// CommitTimestamp returns the timestamp at which a log has explicitly committed a transaction.
func (w *Watcher) CommitTimestamp(id kv.TxnID) (ts hlc.Timestamp, ok bool) {
	ts, ok = w.committed.txns[id]
	return ts, ok
}

// NotUncertain implements replica.ClaimObserver.
func (w *Watcher) NotUncertain(r *replica.Replica, reader keys.TxnID, s keys.Span, ts, limit hlc.Timestamp) {
	if !w.ClocksAlwaysWithin {
		return
	}
	for _, key := range w.committed.keysIn(s) {
		w.checkCertain(r.Self().NodeID, reader, key, ts, limit)
	}
}

// checkCertain checks that a node has ignored no version in a read's uncertainty interval that
// another node wrote. Its own clock proves nothing about when that happened. A version is certainly
// newer than the read only if the writer's clock had passed the limit.
func (w *Watcher) checkCertain(node kv.NodeID, reader keys.TxnID, key keys.Key, ts, limit hlc.Timestamp) {
	if reader != (keys.TxnID{}) && reader == w.committed.writes[string(key)].intent {
		return // the reader's own write hides all versions
	}
	if v, ok := w.committed.newest[string(key)]; ok && v.node != node && ts.Less(v.ts) && v.ts.LessEq(limit) && v.local.LessEq(limit) {
		w.problem("n%d served a read of %s at %s that is uncertain up to %s, and ignored the version at %s that n%d committed (event %d)",
			node, key, ts, limit, v.ts, v.node, v.event)
	}
}

// Unchanged implements replica.ClaimObserver.
func (w *Watcher) Unchanged(r *replica.Replica, s keys.Span, from, to hlc.Timestamp) {
	w.checkRetained(r.RangeID(), s, from, r.State().GCThreshold)
	w.checkUnchanged(r.RangeID(), s, from, to)
}

// checkUnchanged checks a refresh against the newest committed version of each key. Clients notice a
// wrong refresh only if the transaction then commits.
func (w *Watcher) checkUnchanged(id kv.RangeID, s keys.Span, from, to hlc.Timestamp) {
	for _, key := range w.committed.keysIn(s) {
		if v := w.committed.newest[string(key)]; from.Less(v.ts) && v.ts.LessEq(to) {
			w.problem("r%d: a refresh from %s to %s missed the version of %s at %s (event %d)", id, from, to, key, v.ts, v.event)
		}
	}
}

// checkRetained checks that a response does not depend on history that may have been collected. The
// response itself is wrong only if one of its keys had garbage.
func (w *Watcher) checkRetained(id kv.RangeID, s keys.Span, since, threshold hlc.Timestamp) {
	if since.Less(threshold) {
		w.problem("r%d: a response depends on the versions of %s at %s, below the GC threshold %s", id, s, since, threshold)
	}
}
