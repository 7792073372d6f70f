package replica

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"

	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/internal/fieldrule"
	"simulacrum/db/kv"
)

// RuleObserver is an Observer that has the rules for the fields of replicas, stores and transaction
// coordinators checked after each of their steps.
type RuleObserver interface {
	// RuleBroken receives a description of the object and the rule.
	RuleBroken(description string)
}

// checkStep checks how r has changed since the previous call. Most steps apply no command, and skip
// the rules of the applied state.
func (r *Replica) checkStep() {
	if r.cfg.ruleObserver() == nil {
		return
	}
	isFirst := r.checked == nil
	if isFirst {
		r.checked = new(*r)
	}
	if isFirst || r.state != r.checked.state {
		checkRules(r, "", stepRules, r.checked)
	} else {
		checkRules(r, "", volatileRules, r.checked)
	}
	*r.checked = *r
}

// checkRules reports the first rule of a table that does not hold from another replica to r.
// As a method, it would make every importer compile the generic table again.
func checkRules(r *Replica, when string, rules fieldrule.Table[Replica], from *Replica) {
	if o := r.cfg.ruleObserver(); o != nil {
		if broken := rules.Broken(from, r); broken != "" {
			o.RuleBroken(fmt.Sprintf("r%d: replica %s%s: %s", r.rangeID, r.self, when, broken))
		}
	}
}

func (c *Config) ruleObserver() RuleObserver {
	o, _ := c.Observer.(RuleObserver)
	return o
}

// stepRules say how a replica may change from the end of one Drain to the end of the next.
var stepRules = slices.Concat(volatileRules, stateRules, leaseStateRules)

// volatileRules are those that read more than the applied state.
var volatileRules = slices.Concat(identityRules, raftRules, leaseRules, servingRules)

var identityRules = fieldrule.Table[Replica]{
	fieldrule.Constant("cfg", func(r *Replica) *Config { return r.cfg }),
	fieldrule.Always("engine", "is that of the store", func(r *Replica) bool { return r.engine == r.cfg.Engine }),
	fieldrule.Constant("rangeID", func(r *Replica) kv.RangeID { return r.rangeID }),
	fieldrule.Constant("self.ReplicaID", func(r *Replica) kv.ReplicaID { return r.self.ReplicaID }),
	fieldrule.Always("self.StoreID self.NodeID", "is that of the store", func(r *Replica) bool {
		return r.self.StoreID == r.cfg.StoreID && r.self.NodeID == r.cfg.NodeID
	}),
	fieldrule.Always("self.Type", "is that of the descriptor", func(r *Replica) bool {
		d, ok := r.state.Desc.ReplicaByID(r.self.ReplicaID)
		return r.gone || ok && d == r.self
	}),
	fieldrule.Sticky("gone", func(r *Replica) bool { return r.gone }),
	fieldrule.Always("removed", "implies gone", func(r *Replica) bool { return r.gone || !r.removed }),
	fieldrule.Monotonic("ticks", func(r *Replica) int { return r.ticks }),
	fieldrule.Always("lastUse", "is at most ticks", func(r *Replica) bool { return r.lastUse <= r.ticks }),
	fieldrule.Free[Replica]("checked", "it is the previous value for these rules"),
	fieldrule.Free[Replica]("queued ackedEarly quiesced election held holding dropStaleAt", "they decide only when work is done"),
	fieldrule.Free[Replica]("newcomers lagged load sample", "they are hints and statistics, and any value is safe"),
	fieldrule.Free[Replica]("parked", "it decides only when requests are refused"),
	fieldrule.Free[Replica]("recovering", "it decides only whether the range is idle"),
	fieldrule.Free[Replica]("interceptor", "it belongs to the simulator"),
}

var raftRules = fieldrule.Table[Replica]{
	fieldrule.Constant("rn", func(r *Replica) *raft.RawNode { return r.rn }),
	fieldrule.Monotonic("term", func(r *Replica) uint64 { return r.term }),
	fieldrule.Monotonic("hard.Term", func(r *Replica) uint64 { return r.hard.Term }),
	fieldrule.Step("hard.Vote", "is cast once in a term", func(a, b *Replica) bool {
		return a.hard.Term != b.hard.Term || a.hard.Vote == 0 || a.hard.Vote == b.hard.Vote
	}),
	fieldrule.Monotonic("hard.Commit", func(r *Replica) uint64 { return r.hard.Commit }),
	fieldrule.Always("hard.Commit", "is within the log", func(r *Replica) bool { return r.gone || r.hard.Commit <= r.log.last.index }),
	fieldrule.Step("leader", "is the same throughout a term", func(a, b *Replica) bool {
		return a.term != b.term || a.leader == 0 || b.leader == 0 || a.leader == b.leader
	}),
	fieldrule.Always("role", "is leader only if leader names the replica", func(r *Replica) bool { return !r.IsLeader() || r.leader == r.self.ReplicaID }),
	fieldrule.Monotonic("log.truncated.index", func(r *Replica) uint64 { return r.log.truncated.index }),
	fieldrule.Monotonic("log.truncated.term", func(r *Replica) uint64 { return r.log.truncated.term }),
	fieldrule.Step("log.last", "changes only by appends while the replica leads in one term", func(a, b *Replica) bool {
		return !a.IsLeader() || a.term != b.term || a.log.last.index <= b.log.last.index
	}),
	fieldrule.Always("log.last", "has a term from that of the truncated entry to the present one", func(r *Replica) bool {
		return r.log.truncated.term <= r.log.last.term && r.log.last.term <= r.hard.Term
	}),
	fieldrule.Always("log.cache", "is a suffix of the log", func(r *Replica) bool {
		c := r.log.cache
		return len(c) == 0 || c[len(c)-1].Index == r.log.last.index && c[len(c)-1].Term == r.log.last.term && c[0].Index == r.log.last.index+1-uint64(len(c))
	}),
	fieldrule.Always("log.cacheBytes log.bytes", "is not negative", func(r *Replica) bool { return r.log.cacheBytes >= 0 && r.log.bytes >= 0 }),
	fieldrule.Constant("log.cacheLimit", func(r *Replica) int64 { return r.log.cacheLimit }),
	fieldrule.Constant("log.r", func(r *Replica) *Replica { return r.log.r }),
	fieldrule.Always("truncations", "cover only applied entries", func(r *Replica) bool {
		return !slices.ContainsFunc(r.truncations, func(t truncation) bool { return t.to.index > r.state.AppliedIndex })
	}),
	fieldrule.Always("state.AppliedIndex", "lies from the truncated index to the commit index", func(r *Replica) bool {
		return r.gone || r.log.truncated.index <= r.state.AppliedIndex && r.state.AppliedIndex <= r.hard.Commit
	}),
	fieldrule.Free[Replica]("log.key incoming", "they are valid only within a step"),
	fieldrule.Free[Replica]("appends", "the observer's Synced and Promised check what their completion promises"),
}

// stateRules and leaseStateRules must hold if the applied state has not changed.
var stateRules = fieldrule.Table[Replica]{
	fieldrule.Monotonic("state.AppliedIndex", func(r *Replica) uint64 { return r.state.AppliedIndex }),
	fieldrule.Step("state", "changes only with the applied index", func(a, b *Replica) bool {
		return b.gone || a.state.AppliedIndex != b.state.AppliedIndex || a.state == b.state
	}),
	fieldrule.Monotonic("state.AppliedTerm", func(r *Replica) uint64 { return r.state.AppliedTerm }),
	fieldrule.Monotonic("state.LeaseAppliedIndex", func(r *Replica) uint64 { return r.state.LeaseAppliedIndex }),
	fieldrule.MonotonicTime("state.Closed", func(r *Replica) hlc.Timestamp { return r.state.Closed }),
	fieldrule.MonotonicTime("state.GCThreshold", func(r *Replica) hlc.Timestamp { return r.state.GCThreshold }),
	fieldrule.Always("state.Stats", "are not negative, and count no more live keys than keys, or keys than versions", func(r *Replica) bool {
		s := &r.state.Stats
		return min(s.Live, s.LiveBytes, s.KeyBytes, s.ValBytes, s.Intents, s.IntentBytes, s.Locks, s.RecordBytes, s.LocalBytes) >= 0 && s.Live <= s.Keys && s.Keys <= s.Versions
	}),
	fieldrule.Always("state.Desc.RangeID", "is that of the replica", func(r *Replica) bool { return r.state.Desc.RangeID == r.rangeID }),
	fieldrule.Step("state.Desc.StartKey", "stays the same", func(a, b *Replica) bool {
		return a.state.Desc == b.state.Desc || a.state.Desc.StartKey.Equal(b.state.Desc.StartKey)
	}),
	fieldrule.Step("state.Desc.Generation state.Desc.EndKey state.Desc.Replicas", "increases with each change of the bounds or the replicas", func(a, b *Replica) bool {
		x, y := a.state.Desc, b.state.Desc
		return x == y || x.Generation < y.Generation || x.Generation == y.Generation && x.EndKey.Equal(y.EndKey) && slices.Equal(x.Replicas, y.Replicas)
	}),
	fieldrule.Monotonic("state.Desc.NextReplicaID", func(r *Replica) kv.ReplicaID { return r.state.Desc.NextReplicaID }),
	fieldrule.Step("state.Desc.NextReplicaID", "is above all IDs, and new replicas get unused ones", func(a, b *Replica) bool {
		return a.state.Desc == b.state.Desc || !slices.ContainsFunc(b.state.Desc.Replicas, func(d kv.ReplicaDescriptor) bool {
			old, existed := a.state.Desc.ReplicaByID(d.ReplicaID)
			return d.ReplicaID >= b.state.Desc.NextReplicaID || existed && old.StoreID != d.StoreID || !existed && d.ReplicaID < a.state.Desc.NextReplicaID
		})
	}),
}

func isSameLease(a, b *Replica) bool { return a.state.Lease.Sequence == b.state.Lease.Sequence }

var leaseStateRules = append(fieldrule.While("within one lease", isSameLease,
	fieldrule.Constant("state.Lease.Replica", func(r *Replica) kv.ReplicaID { return r.state.Lease.Replica.ReplicaID }),
	fieldrule.Constant("state.Lease.Start", func(r *Replica) hlc.Timestamp { return r.state.Lease.Start }),
	fieldrule.MonotonicTime("state.Lease.Expiration", func(r *Replica) hlc.Timestamp { return r.state.Lease.Expiration }),
	fieldrule.MonotonicTime("state.Lease.ProposedTS", func(r *Replica) hlc.Timestamp { return r.state.Lease.ProposedTS }),
),
	fieldrule.Monotonic("state.Lease.Sequence", func(r *Replica) int64 { return r.state.Lease.Sequence }),
)

var leaseRules = append(fieldrule.While("within one lease", isSameLease,
	fieldrule.Monotonic("proposals.assigned", func(r *Replica) uint64 { return r.proposals.assigned }),
),
	fieldrule.Monotonic("lease.revoked", func(r *Replica) int64 { return r.lease.revoked }),
	fieldrule.Always("lease.revoked", "is at most the applied lease", func(r *Replica) bool { return r.lease.revoked <= r.state.Lease.Sequence }),
	fieldrule.MonotonicTime("lease.served", func(r *Replica) hlc.Timestamp { return r.lease.served }),
	fieldrule.Always("lease.splits", "is not negative", func(r *Replica) bool { return r.lease.splits >= 0 }),
	fieldrule.Step("lease.handover", "keeps its successor while the replica leads in one term", func(a, b *Replica) bool {
		return a.term != b.term || !b.IsLeader() || a.lease.successor == 0 || a.lease.successor == b.lease.successor
	}),
	fieldrule.Always("bound", "is none in a leader", func(r *Replica) bool { return !r.IsLeader() || r.bound.epoch == 0 }),
	fieldrule.Always("supporters", "are none unless the replica leads", func(r *Replica) bool { return r.IsLeader() || len(r.supporters.epochs) == 0 }),
	fieldrule.Free[Replica]("state.Lease.Epoch", "only stored leases have one, and nothing reads it"),
	fieldrule.Free[Replica]("lease.request", "it decides only when a lease is requested"),
)

var servingRules = fieldrule.Table[Replica]{
	fieldrule.Always("reads counters", "exist only at the leaseholder", func(r *Replica) bool {
		return r.state.Lease.Replica.ReplicaID == r.self.ReplicaID || r.reads == nil && len(r.counters.all) == 0
	}),
	fieldrule.Step("reads", "is kept as long as the lease is", func(a, b *Replica) bool {
		return b.gone || a.reads == nil || a.state.Lease.Sequence != b.state.Lease.Sequence || a.reads == b.reads
	}),
	fieldrule.Step("requests", "stays the same", func(a, b *Replica) bool { return a.requests == b.requests }),
	fieldrule.Always("proposals.pending", "is empty once the replica is gone", func(r *Replica) bool { return !r.gone || len(r.proposals.pending) == 0 }),
	fieldrule.Free[Replica]("proposals.dropped", "it decides only when a command is proposed again"),
	fieldrule.Free[Replica]("proposals.audit", "it is the state of a check"),
	fieldrule.MonotonicTime("closing.promised", func(r *Replica) hlc.Timestamp { return r.closing.promised }),
	fieldrule.Step("closing.promised", "advances only under the replica's own lease, until that is revoked", func(a, b *Replica) bool {
		l := &a.state.Lease
		return l.Sequence != b.state.Lease.Sequence || a.closing.promised == b.closing.promised || l.Replica.ReplicaID == a.self.ReplicaID && l.Sequence != a.lease.revoked
	}),
	fieldrule.MonotonicTime("closing.heard", func(r *Replica) hlc.Timestamp { return r.closing.heard }),
	fieldrule.Free[Replica]("closing.evaluating closing.early", "the observer's Closes and KnowsClosed check what is derived from them"),
	fieldrule.Free[Replica]("closing.ahead closing.listed closing.followers closing.asked", "they decide only how far and how often timestamps are closed"),
	fieldrule.Step("frozen", "stays once its merge has committed", func(a, b *Replica) bool { return b.gone || !a.Merged() || b.Merged() }),
	fieldrule.MonotonicTime("observable", func(r *Replica) hlc.Timestamp { return r.observable }),
	fieldrule.Step("observable", "is set when the range has grown", func(a, b *Replica) bool {
		return a.state.Desc == b.state.Desc || !a.state.Desc.EndKey.Less(b.state.Desc.EndKey) || !b.observable.IsEmpty()
	}),
	fieldrule.Free[Replica]("allSince", "each snapshot sets it from the wall clock, which may step back"),
}

// splitRules relate the left side of a split to the new right side. Every field that limits what a
// replica may serve must be inherited.
var splitRules = fieldrule.Table[Replica]{
	inheritedTime("state.GCThreshold", func(r *Replica) hlc.Timestamp { return r.state.GCThreshold }),
	inheritedTime("state.Closed", func(r *Replica) hlc.Timestamp { return r.state.Closed }),
	fieldrule.Step("state.Lease", "is one that the left side has had in this step", func(left, right *Replica) bool {
		l := &right.state.Lease
		return *l == left.state.Lease || l.Sequence <= left.state.Lease.Sequence && l.ProposedTS.LessEq(left.state.Lease.ProposedTS) &&
			(left.checked == nil || left.checked.state.Lease.Sequence <= l.Sequence && left.checked.state.Lease.ProposedTS.LessEq(l.ProposedTS))
	}),
	fieldrule.Step("state.Desc", "starts where the left side ends, on the same stores", func(left, right *Replica) bool {
		l, r := left.state.Desc, right.state.Desc
		return l.Generation > r.Generation || l.EndKey.Equal(r.StartKey) && slices.EqualFunc(l.Replicas, r.Replicas,
			func(a, b kv.ReplicaDescriptor) bool { return a.StoreID == b.StoreID && a.Type == b.Type })
	}),
	fieldrule.Constant("lease.revoked", func(r *Replica) int64 { return r.lease.revoked }),
	fieldrule.MonotonicTime("closing.promised", func(r *Replica) hlc.Timestamp { return r.closing.promised }),
	fieldrule.Constant("closing.heard", func(r *Replica) hlc.Timestamp { return r.closing.heard }),
	fieldrule.Constant("closing.ahead", func(r *Replica) bool { return r.closing.ahead }),
	fieldrule.Constant("reads", func(r *Replica) bool { return r.reads != nil }),
	fieldrule.MonotonicTime("observable", func(r *Replica) hlc.Timestamp { return r.observable }),
	fieldrule.MonotonicTime("allSince", func(r *Replica) hlc.Timestamp { return r.allSince }),
	fieldrule.Always("frozen", "is nil", func(r *Replica) bool { return r.frozen == nil }),
	fieldrule.Free[Replica]("rangeID self rn log hard role term leader appends truncations incoming state.AppliedIndex state.AppliedTerm "+
		"state.LeaseAppliedIndex proposals", "the right side is a new Raft group"),
	fieldrule.Free[Replica]("state.Stats requests counters", "they are divided by key"),
	fieldrule.Free[Replica]("bound supporters lease.served lease.splits lease.handover", "the lease's minimum covers what was served until the right side has a leader"),
	fieldrule.Free[Replica](transientFields+" lease.request", "they limit nothing that is served"),
}

// inheritedTime returns the rule that the right side of a split has an applied timestamp of the left
// side. The left side may have applied further commands in the same batch, so only bounds are known.
func inheritedTime(field string, get func(*Replica) hlc.Timestamp) fieldrule.Rule[Replica] {
	return fieldrule.Step(field, "is one that the left side has had in this step", func(left, right *Replica) bool {
		return get(right).LessEq(get(left)) && (left.checked == nil || get(left.checked).LessEq(get(right)))
	})
}

// transientFields are those that neither a split nor a merge has to pass on.
const transientFields = "cfg engine checked election queued ackedEarly quiesced ticks lastUse gone removed newcomers lagged interceptor held holding " +
	"parked recovering sample dropStaleAt load closing.evaluating closing.early closing.listed closing.followers closing.asked"

// mergeRules relate the right side of a merge to the left side that has absorbed it, by a command or
// by a snapshot.
var mergeRules = fieldrule.Table[Replica]{
	fieldrule.MonotonicTime("state.GCThreshold", func(r *Replica) hlc.Timestamp { return r.state.GCThreshold }),
	fieldrule.Step("state.Desc", "has a higher generation", func(right, left *Replica) bool { return right.state.Desc.Generation < left.state.Desc.Generation }),
	// The start of the right side's lease is no bound: it may have been acquired after the freeze.
	fieldrule.Always("observable", "is set", func(left *Replica) bool { return !left.observable.IsEmpty() }),
	fieldrule.Step("reads state.Closed closing.promised closing.heard", "covers what the right side had closed", func(right, left *Replica) bool {
		span := right.state.Desc.Span()
		if left.reads == nil || !left.state.Desc.ContainsSpan(span) {
			return true
		}
		return right.state.Closed.Forward(right.closing.heard).LessEq(left.reads.Max(span).TS)
	}),
	fieldrule.Step("allSince", "covers that of the right side, unless a snapshot has set it from the clock", func(right, left *Replica) bool {
		return right.allSince.LessEq(left.allSince) || left.log.truncated.index == left.state.AppliedIndex
	}),
	fieldrule.Free[Replica]("rangeID self rn log hard role term leader appends truncations incoming state.AppliedIndex state.AppliedTerm "+
		"state.LeaseAppliedIndex state.Lease proposals lease bound supporters frozen", "the right side's Raft group and lease end"),
	fieldrule.Free[Replica]("state.Stats", "the comparison of replicas recomputes them"),
	fieldrule.Free[Replica]("requests counters closing.ahead", "waiting requests are sent again, and the left side keeps its configuration"),
	fieldrule.Free[Replica](transientFields, "they limit nothing that is served"),
}

// checkCounter checks a counter against the one in memory that it replaces. Counting in memory
// involves no Drain.
func (r *Replica) checkCounter(next batcheval.Counter) {
	o, before := r.cfg.ruleObserver(), r.counters.Lookup(next.Key)
	if o == nil || before.Version.IsEmpty() || before.Version != next.Version {
		return
	}
	if broken := counterRules.Broken(&before, &next); broken != "" {
		o.RuleBroken(fmt.Sprintf("r%d: the counter %s of replica %s: %s", r.rangeID, next.Key, r.self, broken))
	}
}

// counterRules say how a counter may change within one reserve.
var counterRules = fieldrule.Table[batcheval.Counter]{
	fieldrule.Constant("Limit", func(c *batcheval.Counter) int64 { return c.Limit }),
	fieldrule.Step("Value", "does not pass the limit", func(a, b *batcheval.Counter) bool {
		return cmp.Compare(a.Value, a.Limit)*cmp.Compare(b.Value, b.Limit) >= 0
	}),
	fieldrule.Free[batcheval.Counter]("Key Version", "they identify the reserve"),
}

// CheckTxnRecord describes the first rule that a transaction record breaks by replacing another, or
// returns "". For a new record, before is the record itself.
func CheckTxnRecord(before, after *kv.Txn) string { return recordRules.Broken(before, after) }

var recordRules = append(fieldrule.While("once the transaction has committed", func(a, _ *kv.Txn) bool { return a.Status == kv.Committed },
	fieldrule.Constant("TxnMeta.WriteTS", func(t *kv.Txn) hlc.Timestamp { return t.WriteTS }),
	fieldrule.Constant("TxnMeta.Epoch", func(t *kv.Txn) int32 { return t.Epoch }),
	fieldrule.Step("IgnoredSeqs", "stay the same", func(a, b *kv.Txn) bool { return slices.Equal(a.IgnoredSeqs, b.IgnoredSeqs) }),
),
	fieldrule.Constant("TxnMeta.ID", func(t *kv.Txn) kv.TxnID { return t.ID }),
	fieldrule.Step("TxnMeta.Key", "is set, and stays the same", func(a, b *kv.Txn) bool { return b.IsLocking() && a.Key.Equal(b.Key) }),
	fieldrule.Monotonic("TxnMeta.Epoch", func(t *kv.Txn) int32 { return t.Epoch }),
	// A rollback writes the coordinator's timestamp, which does not know of a push.
	fieldrule.Step("TxnMeta.WriteTS", "never decreases, except by an abort", func(a, b *kv.Txn) bool { return b.Status == kv.Aborted || a.WriteTS.LessEq(b.WriteTS) }),
	fieldrule.Step("TxnMeta.MinTS", "never increases", func(a, b *kv.Txn) bool { return b.MinTS.LessEq(a.MinTS) }),
	fieldrule.Constant("TxnMeta.Isolation", func(t *kv.Txn) kv.Isolation { return t.Isolation }),
	fieldrule.Constant("TxnMeta.MixedLevels", func(t *kv.Txn) bool { return t.MixedLevels }),
	fieldrule.Monotonic("TxnMeta.Priority", func(t *kv.Txn) int32 { return t.Priority }),
	fieldrule.MonotonicTime("LastHeartbeat", func(t *kv.Txn) hlc.Timestamp { return t.LastHeartbeat }),
	fieldrule.Step("Status", "stays once it is final", func(a, b *kv.Txn) bool { return !a.Status.Finalized() || a.Status == b.Status }),
	fieldrule.Step("Status", "returns from staging to pending only with a later epoch or timestamp", func(a, b *kv.Txn) bool {
		return a.Status != kv.Staging || b.Status != kv.Pending || a.Epoch < b.Epoch || a.WriteTS.Less(b.WriteTS)
	}),
	fieldrule.Always("InFlight", "is empty unless the transaction is staging", func(t *kv.Txn) bool { return t.Status == kv.Staging || len(t.InFlight) == 0 }),
	fieldrule.Free[kv.Txn]("LockSpans", "locks that a record forgets are resolved by the requests that meet them"),
	fieldrule.Free[kv.Txn]("Name TxnMeta.Sequence ReadTS GlobalLimit Observed ReadTSFixed CommitWait DeadlockTimeout", "only the coordinator's values are used"),
)
