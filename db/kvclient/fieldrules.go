package kvclient

import (
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/internal/fieldrule"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// CheckRules has the rules for the fields of each coordinator checked after each of its calls. report
// receives a description of the transaction and the broken rule.
func (s *Txns) CheckRules(report func(description string)) { s.ruleBroken = report }

// checkedState is a copy of a coordinator at the end of its previous call.
type checkedState struct {
	coordinator
	ownTxn kv.Txn
}

// unlock ends a call, and checks how it has changed the coordinator.
func (c *coordinator) unlock() {
	c.busy.Release()
	if c.s.ruleBroken == nil {
		return
	}
	if c.checked == nil {
		c.checked = new(checkedState)
		c.checked.copyFrom(c)
	}
	if broken := stepRules.Broken(&c.checked.coordinator, c); broken != "" {
		c.s.ruleBroken(fmt.Sprintf("the coordinator of %s on n%d: %s", c.txn, c.s.gateway, broken))
	}
	c.checked.copyFrom(c)
}

// maxCheckedSpans limits the lists that are compared, which takes quadratic time.
const maxCheckedSpans = 32

// copyFrom copies a coordinator. Of its lists only the writes in flight are changed in place.
func (s *checkedState) copyFrom(c *coordinator) {
	inFlight := append(s.pipe.inFlight[:0], c.pipe.inFlight[:min(len(c.pipe.inFlight), maxCheckedSpans)]...)
	s.coordinator, s.ownTxn = *c, *c.txn
	s.txn, s.pipe.inFlight = &s.ownTxn, inFlight
}

// stepRules say how a coordinator may change from the end of one call to the end of the next.
var stepRules = slices.Concat(coordinatorRules,
	fieldrule.While("under one ID", func(a, b *coordinator) bool { return a.txn.ID == b.txn.ID }, sameIDRules...),
	fieldrule.While("once a batch was sent", func(a, b *coordinator) bool { return a.txn.ID == b.txn.ID && (a.sent || a.txn.Epoch > 0) }, timestampRules...),
	fieldrule.While("once a serializable batch was sent", func(a, b *coordinator) bool {
		return a.txn.ID == b.txn.ID && (a.sent || a.txn.Epoch > 0) && !a.txn.Isolation.Weak()
	}, readTimestampRules...),
	fieldrule.While("within an epoch", func(a, b *coordinator) bool { return a.txn.ID == b.txn.ID && a.txn.Epoch == b.txn.Epoch }, sameEpochRules...),
)

var coordinatorRules = fieldrule.Table[coordinator]{
	fieldrule.Step("state", "never leaves ended, and leaves failed only for ended", func(a, b *coordinator) bool { return a.state < txnFailed || a.state <= b.state }),
	fieldrule.Always("err", "is set while a retry is due or the transaction has failed", func(c *coordinator) bool {
		return c.err != nil || c.state == txnActive || c.state == txnEnded
	}),
	fieldrule.Step("txn.TxnMeta.ID", "changes only for a retry, which is reported to the client", func(a, b *coordinator) bool {
		return a.txn.ID == b.txn.ID || b.state == txnRetry && b.txn.Epoch == 0 && a.txn.Status != kv.Committed
	}),
	fieldrule.Step("clean", "names a transaction that had locks and was replaced", func(a, b *coordinator) bool {
		return a.txn.ID == b.txn.ID || !a.txn.IsLocking() || b.clean == a.txn.ID
	}),
	fieldrule.Constant("txn.Name", func(c *coordinator) string { return c.txn.Name }),
	fieldrule.Sticky("txn.CommitWait", func(c *coordinator) bool { return c.txn.CommitWait }),
	fieldrule.Constant("txn.TxnMeta.MixedLevels", func(c *coordinator) bool { return c.txn.MixedLevels }),
	fieldrule.Step("txn.TxnMeta.Isolation", "changes only when the timestamp is fixed", func(a, b *coordinator) bool {
		return a.txn.Isolation == b.txn.Isolation || !a.sent && !b.txn.Isolation.Weak()
	}),
	fieldrule.Always("weak", "pins a snapshot only at REPEATABLE READ, and reads no earlier", func(c *coordinator) bool {
		return c.weak.pinned.IsEmpty() || c.txn.Isolation == kv.RepeatableRead && c.weak.pinned.LessEq(c.txn.ReadTS)
	}),
	fieldrule.Always("released", "is used only with MixedLevels", func(c *coordinator) bool { return c.txn.MixedLevels || c.released.segments == nil }),
	fieldrule.Always("sending", "is empty between calls", func(c *coordinator) bool { return c.sending == nil }),
	fieldrule.Constant("awaitRollback", func(c *coordinator) bool { return c.awaitRollback }),
	fieldrule.Sticky("accessed", func(c *coordinator) bool { return c.accessed }),
	fieldrule.Always("txn.ReadTS", "is at most the write timestamp", func(c *coordinator) bool { return c.txn.ReadTS.LessEq(c.txn.WriteTS) }),
	fieldrule.Always("txn.InFlight txn.LockSpans", "is empty, since the pipeliner tracks writes", func(c *coordinator) bool {
		return len(c.txn.InFlight)+len(c.txn.LockSpans) == 0
	}),
	fieldrule.Always("txn.IgnoredSeqs", "are ascending, and at most the last sequence number", func(c *coordinator) bool {
		end := int32(0)
		for _, r := range c.txn.IgnoredSeqs {
			if r.Start <= end || r.End < r.Start {
				return false
			}
			end = r.End
		}
		return end <= c.seq.last
	}),
	fieldrule.Always("seq.seen", "is at most the last sequence number", func(c *coordinator) bool { return c.seq.seen <= c.seq.last }),
	fieldrule.Always("seq.pins", "end at or below the last sequence number", func(c *coordinator) bool {
		return len(c.seq.pins) == 0 || c.seq.pins[len(c.seq.pins)-1] <= c.seq.last
	}),
	fieldrule.Always("pipe.inFlight", "has only writes that are numbered and not rolled back", func(c *coordinator) bool {
		return !slices.ContainsFunc(c.pipe.inFlight[:min(len(c.pipe.inFlight), maxCheckedSpans)], func(w kv.SequencedWrite) bool {
			return w.Sequence > c.seq.last || c.txn.SeqIgnored(w.Sequence)
		})
	}),
	fieldrule.Always("pipe.abandoned", "is empty without locks", func(c *coordinator) bool { return c.pipe.abandoned.empty() || !c.pipe.footprint.empty() }),
	fieldrule.Always("pipe.bytes pipe.proven reads.leaves", "is not negative", func(c *coordinator) bool { return min(c.pipe.bytes, c.pipe.proven, c.reads.leaves) >= 0 }),
	fieldrule.Always("busy", "has one permit", func(c *coordinator) bool { return c.busy.Free <= 1 }),
	fieldrule.Always("heart.beat", "is empty or the present ID", func(c *coordinator) bool { return c.heart.beat == kv.TxnID{} || c.heart.beat == c.txn.ID }),
	fieldrule.Free[coordinator]("txn.TxnMeta.Priority txn.DeadlockTimeout", "the client may set it at any time"),
	fieldrule.Free[coordinator]("txn.TxnMeta.MinTS", "it moves when the anchor is chosen; the rules of the record bind it from then on"),
	fieldrule.Free[coordinator]("txn.TxnMeta.Sequence", "each request has its own, from seq.last"),
	fieldrule.Free[coordinator]("heart.due heart.recorded heart.took", "they decide only when the next heartbeat is sent, and its deadline"),
	fieldrule.Free[coordinator]("s watch attempts began heart.c heart.next seq.next pipe.c pipe.next reads.c reads.next commit last", "only newCoordinator sets them"),
	fieldrule.Free[coordinator]("failedAttempts", "it only raises the priority"),
	fieldrule.Free[coordinator]("locker", "it only adds locks to reads, which are still refreshed"),
	fieldrule.MonotonicTime("guard", func(c *coordinator) hlc.Timestamp { return c.guard.record.confirmed }),
	fieldrule.Free[coordinator]("checked", "it is the previous value for these rules"),
}

var sameIDRules = fieldrule.Table[coordinator]{
	fieldrule.Step("txn.TxnMeta.Key", "is set once", func(a, b *coordinator) bool { return !a.txn.IsLocking() || a.txn.Key.Equal(b.txn.Key) }),
	fieldrule.Step("txn.TxnMeta.Epoch", "changes only for a retry, which is reported to the client", func(a, b *coordinator) bool {
		return a.txn.Epoch == b.txn.Epoch || a.txn.Epoch < b.txn.Epoch && b.state == txnRetry
	}),
	fieldrule.Step("txn.Status", "stays once it is final", func(a, b *coordinator) bool { return !a.txn.Status.Finalized() || a.txn.Status == b.txn.Status }),
	fieldrule.MonotonicTime("txn.LastHeartbeat", func(c *coordinator) hlc.Timestamp { return c.txn.LastHeartbeat }),
	fieldrule.Step("txn.Observed", "keeps each node's earliest reading", func(a, b *coordinator) bool {
		return !slices.ContainsFunc(a.txn.Observed, func(o kv.ObservedTimestamp) bool {
			ts, ok := b.txn.ObservedAt(o.NodeID)
			return !ok || o.TS.Less(ts)
		})
	}),
	fieldrule.Step("pipe.footprint", "keeps all locks, and takes the writes that are no longer in flight", func(a, b *coordinator) bool {
		if b.state == txnEnded || len(b.pipe.inFlight)+len(b.pipe.footprint.spans) > maxCheckedSpans {
			return true
		}
		return covers(b.pipe.footprint.spans, a.pipe.footprint.spans) && !slices.ContainsFunc(a.pipe.inFlight, func(w kv.SequencedWrite) bool {
			return !slices.ContainsFunc(b.pipe.inFlight, func(o kv.SequencedWrite) bool { return o.Key.Equal(w.Key) }) &&
				!covers(b.pipe.footprint.spans, []keys.Span{{Key: w.Key}})
		})
	}),
}

var timestampRules = fieldrule.Table[coordinator]{
	fieldrule.MonotonicTime("txn.TxnMeta.WriteTS", func(c *coordinator) hlc.Timestamp { return c.txn.WriteTS }),
}

// readTimestampRules do not bind weak transactions, which return to the snapshots of outer statements.
var readTimestampRules = fieldrule.Table[coordinator]{
	fieldrule.MonotonicTime("txn.ReadTS", func(c *coordinator) hlc.Timestamp { return c.txn.ReadTS }),
	fieldrule.MonotonicTime("txn.GlobalLimit", func(c *coordinator) hlc.Timestamp { return c.txn.GlobalLimit }),
}

var sameEpochRules = fieldrule.Table[coordinator]{
	fieldrule.Sticky("sent", func(c *coordinator) bool { return c.sent }),
	fieldrule.Sticky("reads.saved", func(c *coordinator) bool { return c.reads.saved }),
	fieldrule.Sticky("seq.stepping", func(c *coordinator) bool { return c.seq.stepping }),
	fieldrule.Monotonic("seq.last", func(c *coordinator) int32 { return c.seq.last }),
	fieldrule.Step("txn.ReadTSFixed", "stays, and keeps the read timestamp", func(a, b *coordinator) bool {
		return !a.txn.ReadTSFixed || b.txn.ReadTSFixed && (!a.sent || a.txn.ReadTS == b.txn.ReadTS)
	}),
	fieldrule.Step("txn.IgnoredSeqs", "only grow", func(a, b *coordinator) bool {
		// A rollback changes the end of the list. Comparing all of it at each step would take cubic time.
		newest := a.txn.IgnoredSeqs[max(0, len(a.txn.IgnoredSeqs)-maxCheckedSpans):]
		return !slices.ContainsFunc(newest, func(r kv.SeqRange) bool { return !b.txn.SeqIgnored(r.Start) || !b.txn.SeqIgnored(r.End) })
	}),
	fieldrule.Step("reads.reads", "keeps all spans", func(a, b *coordinator) bool {
		return b.state == txnEnded || covers(b.reads.reads.spans, a.reads.reads.spans)
	}),
	fieldrule.Step("pipe.inFlight pipe.proofs", "loses only writes that are proven or rolled back", keepsUnprovenWrites),
}

// keepsUnprovenWrites reports whether a call has a proof for each valid write that it removes from
// inFlight. A forgotten write does harm only if it is also lost, which is too rare to wait for.
func keepsUnprovenWrites(before, after *coordinator) bool {
	removed := 0
	for _, w := range before.pipe.inFlight {
		i := after.pipe.from(w.Key)
		inFlight := i < len(after.pipe.inFlight) && after.pipe.inFlight[i].Key.Equal(w.Key)
		if !inFlight && !after.txn.SeqIgnored(w.Sequence) {
			removed++
		}
	}
	return after.state == txnEnded || removed <= after.pipe.proofs-before.pipe.proofs
}

// covers reports whether each inner span lies within an outer one. Long lists are not compared.
func covers(outer, inner []keys.Span) bool {
	if len(inner) > maxCheckedSpans || len(outer) > maxCheckedSpans {
		return true
	}
	for i, s := range inner {
		if (i >= len(outer) || !outer[i].Contains(s)) && !slices.ContainsFunc(outer, func(o keys.Span) bool { return o.Contains(s) }) {
			return false
		}
	}
	return true
}
