package server

import (
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/keys"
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
		return b
	}
	urgent, rest := &store.RaftBatch{From: b.From}, &store.RaftBatch{From: b.From}
	for i := range b.Messages {
		if m := &b.Messages[i]; tr.isUrgent(m) {
			urgent.Messages = append(urgent.Messages, *m)
		} else {
			rest.Messages = append(rest.Messages, *m)
		}
	}
	if len(urgent.Messages) > 0 {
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
