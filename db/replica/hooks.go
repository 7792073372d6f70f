package replica

import (
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Rare but legal paths that faults can force.
const (
	buggifyDropProposal   env.Probe = env.BuggifyPrefix + "drop-proposal"
	buggifyDropChange     env.Probe = env.BuggifyPrefix + "drop-range-change"
	buggifyRepeatProposal env.Probe = env.BuggifyPrefix + "repeat-proposal"
	buggifyForgetReads    env.Probe = env.BuggifyPrefix + "forget-reads"
	buggifyForgetLocks    env.Probe = env.BuggifyPrefix + "forget-locks"
	buggifyAbandonLease   env.Probe = env.BuggifyPrefix + "abandon-lease"
	buggifyRefuse         env.Probe = env.BuggifyPrefix + "refuse-request"
)

// Forced paths that the simulator draws more often than others.
const (
	BuggifyFutureWrite   env.Probe = env.BuggifyPrefix + "future-write"
	BuggifyForgetCommits env.Probe = env.BuggifyPrefix + "forget-commits"
)

// Forced paths that the simulator implements with an Interceptor.
const (
	BuggifyExtraSnapshot env.Probe = env.BuggifyPrefix + "extra-snapshot"
	BuggifyMissChange    env.Probe = env.BuggifyPrefix + "miss-range-change"
)

// Kinds of messages that faults can hold or drop at their receiver.
const (
	messageVote         env.Probe = env.MessagePrefix + "vote"
	messageAppend       env.Probe = env.MessagePrefix + "append"
	messageAppendAnswer env.Probe = env.MessagePrefix + "append-answer"
	messageHeartbeat    env.Probe = env.MessagePrefix + "heartbeat"
	messageClosed       env.Probe = env.MessagePrefix + "closed-timestamp"
)

// Roles at which faults can aim.
const (
	roleLeader      env.Probe = env.RolePrefix + "leader"
	roleLeaseholder env.Probe = env.RolePrefix + "leaseholder"
	roleLearner     env.Probe = env.RolePrefix + "learner" // the newest one
)

// HookProbes returns the probes of this package's forced paths, kinds of messages and roles.
func HookProbes() []env.Probe {
	return []env.Probe{
		buggifyDropProposal, buggifyDropChange, buggifyRepeatProposal, BuggifyExtraSnapshot, BuggifyMissChange,
		buggifyForgetReads, buggifyForgetLocks, buggifyAbandonLease, buggifyRefuse,
		messageVote, messageAppend, messageAppendAnswer, messageHeartbeat, messageClosed,
		roleLeader, roleLeaseholder, roleLearner,
		BuggifyFutureWrite, BuggifyForgetCommits,
	}
}

// Kind returns the probe by which faults know the message, or "" if they do not.
func (m *Message) Kind() env.Probe {
	if !m.Closed.TS.IsEmpty() {
		return messageClosed
	}
	switch m.Raft.Type {
	case raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote, raftpb.MsgPreVoteResp:
		return messageVote
	case raftpb.MsgApp:
		return messageAppend
	case raftpb.MsgAppResp:
		return messageAppendAnswer
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp:
		return messageHeartbeat
	}
	return ""
}

// enter attributes the probes and waits of the running code to r's range. It returns the argument
// for exit.
func (r *Replica) enter() (previous int64) { return env.SetRange(r.cfg.Env, int64(r.rangeID)) }

func (r *Replica) exit(previous int64) { env.SetRange(r.cfg.Env, previous) }

// announceRoles reaches the probes of the roles that a new replica has.
func (r *Replica) announceRoles() {
	defer r.exit(r.enter())
	if r.self.Type == kv.Learner {
		r.cfg.Env.Probe(roleLearner)
	}
	if r.reads != nil {
		r.cfg.Env.Probe(roleLeaseholder)
	}
}

// buggifyRequest lets faults act before a request is served. The leaseholder may evict its whole
// timestamp cache or lock table at any time, and any replica may refuse. A leaseholder may also need a
// new lease while writes are in flight, as it does when it is elected again.
func (r *Replica) buggifyRequest(ba *kv.BatchRequest) *kv.Error {
	switch p := r.cfg.Env; {
	case r.reads != nil && env.Buggify(p, buggifyForgetReads):
		r.reads.RaiseLowWater(r.cfg.Clock.Now())
	case r.reads != nil && ba.Txn != nil && env.Buggify(p, buggifyForgetLocks):
		// Not for pushes and queries, which have no transaction: each would wake the waiter that sends the next.
		r.requests.Clear()
	case r.reads != nil && r.IsLeader() && env.Buggify(p, buggifyAbandonLease):
		r.lease.revoked = r.state.Lease.Sequence
	case env.Buggify(p, buggifyRefuse):
		return r.errorf(kv.NodeUnavailable, "refused by a fault")
	}
	return nil
}

// buggifyEvaluation lets faults act just before the leaseholder evaluates a batch. The store may forget
// the commit about which a rollback asks, as a busy one does within seconds. A write may land in the future.
func (r *Replica) buggifyEvaluation(ba *kv.BatchRequest) {
	if end := ba.EndTxn(); end != nil && !end.Commit && env.Buggify(r.cfg.Env, BuggifyForgetCommits) {
		r.cfg.commits.dropOldGeneration()
		r.cfg.commits.dropOldGeneration()
	}
	for _, q := range ba.Requests {
		if q.Method().Intents() {
			r.buggifyWrite(q.Span())
			return
		}
	}
}

// buggifyWrite lets a fault mark a span as read in the future, as a transaction does that has written to a
// global table. The write then lands above the mark, and takes its transaction there. No such transaction
// reads system keys.
func (r *Replica) buggifyWrite(span keys.Span) {
	p := r.cfg.Env
	if k, _ := keys.Addr(span.Key); k.Less(keys.SystemEnd) || !env.Buggify(p, BuggifyFutureWrite) {
		return
	}
	// Half of the marks are as far ahead as a global table. The others lie within the uncertainty
	// intervals of readers, and delay the commit less.
	lead := r.cfg.Clock.MaxOffset() + r.cfg.Tunables.ClosedLead
	if random := p.Rand(string(BuggifyFutureWrite)); random.IntN(2) == 0 {
		lead >>= 1 + random.IntN(6)
	}
	now := r.cfg.Clock.Present()
	for lead > 0 && !r.leaseCovers(now.Add(lead)) { // no read is served beyond the lease
		lead = lead * 3 / 4
	}
	r.reads.Add(span, now.Add(lead), keys.TxnID{})
}

// buggifyDrop reports whether a fault drops a proposal, as Raft may. Commands that change the range
// or its lease are so few that they need a path of their own.
func (r *Replica) buggifyDrop(p *proposal) bool {
	if p.kind == KindWrite || p.kind == KindTruncate {
		return env.Buggify(r.cfg.Env, buggifyDropProposal)
	}
	return env.Buggify(r.cfg.Env, buggifyDropChange)
}
