package server

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rpc"
	"simulacrum/db/rules"
	"simulacrum/db/store"
)

// raftFrameBytes limits the entries of a frame with several messages. Nothing can overtake a part of a frame.
const raftFrameBytes = 128 << 10

// cutRaftBatch returns the messages of b that make the next frame, and the others or nil.
func cutRaftBatch(b *store.RaftBatch) (first, rest *store.RaftBatch) {
	size := 0
	for i := range b.Messages {
		for _, e := range b.Messages[i].Raft.Entries {
			size += len(e.Data)
		}
		if i > 0 && size > raftFrameBytes {
			return &store.RaftBatch{From: b.From, Messages: b.Messages[:i]}, &store.RaftBatch{From: b.From, Messages: b.Messages[i:]}
		}
	}
	return b, nil
}

// sendUrgent sends the urgent messages of b on the system connection if the Raft connection has a
// backlog, and returns the others. Without a backlog the batch stays whole, which saves messages.
func (tr *transport) sendUrgent(address string, b *store.RaftBatch) (rest *store.RaftBatch) {
	if !tr.rpc.Backlogged(address, rpc.Raft) || !tr.rpc.Healthy(address) {
		tr.bulky = slices.DeleteFunc(tr.bulky, func(x bulkyRange) bool { return x.address == address })
		tr.noteBulky(address, b)
		return b
	}
	tr.noteBulky(address, b)
	urgent, rest := &store.RaftBatch{From: b.From, Heartbeats: b.Heartbeats}, &store.RaftBatch{From: b.From}
	for i := range b.Messages {
		if m := &b.Messages[i]; tr.isUrgent(m) || tr.passesBulk(address, m) {
			urgent.Messages = append(urgent.Messages, *m)
		} else {
			rest.Messages = append(rest.Messages, *m)
		}
	}
	if len(urgent.Messages)+len(urgent.Heartbeats) > 0 {
		tr.env.Probe(rules.RaftBacklogBypassed)
		if tr.rollback != nil { // a position must arrive before the votes that it covers
			tr.rpc.SendUrgent(address, positionKind, tr.rollback.position())
		}
		tr.rpc.SendUrgent(address, raftKind, urgent)
	}
	return rest
}

// isUrgent reports whether a leader or a node's liveness depends on the timely arrival of m.
func (tr *transport) isUrgent(m *replica.Message) bool {
	switch m.Raft.Type {
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgPreVote, raftpb.MsgPreVoteResp, raftpb.MsgVote, raftpb.MsgVoteResp:
		return true
	}
	r := (*Server)(tr).Replica(m.RangeID)
	if r == nil {
		return false
	}
	// A range that also has user data may be the cause of the backlog.
	desc := r.Desc()
	return !keys.ClientStart.Less(desc.EndKey) && desc.StartKey.Less(keys.NodeLivenessSpan().EndKey)
}

// backlogged reports whether Raft entries, snapshots or batches wait for the link to a node.
func (tr *transport) backlogged(n kv.NodeID) bool {
	address := tr.peers.address(n)
	return tr.rpc.Backlogged(address, rpc.Raft) || tr.rpc.Backlogged(address, rpc.Default)
}

// bulkyRange is a range with a large entry in the backlog of the Raft connection to an address.
type bulkyRange struct {
	address string
	id      kv.RangeID
}

func (tr *transport) noteBulky(address string, b *store.RaftBatch) {
	for i := range b.Messages {
		if m := &b.Messages[i]; len(m.Raft.Entries) > 0 && m.Raft.Size() > 2*raftFrameBytes && !slices.Contains(tr.bulky, bulkyRange{address, m.RangeID}) {
			tr.bulky = append(tr.bulky, bulkyRange{address, m.RangeID})
		}
	}
}

// passesBulk reports whether a small message may overtake the large entries of other ranges. Those of its
// own range must keep their order, or Raft would send them again.
func (tr *transport) passesBulk(address string, m *replica.Message) bool {
	const small = 4 << 10
	isBlocked := slices.ContainsFunc(tr.bulky, func(x bulkyRange) bool { return x.address == address })
	return isBlocked && m.Size() <= small && !slices.Contains(tr.bulky, bulkyRange{address, m.RangeID})
}
