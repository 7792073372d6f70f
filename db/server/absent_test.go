package server

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/db/store"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// splitWithout is a world in which r2 has been divided, and n3 has not heard of it: r4 is
// to the right, and led by n1.
func splitWithout(t *testing.T) (*world, network.Effect) {
	w := newWorld(t, nil, nil)
	w.lease(1, 1) // the index is not on the other side
	cut := w.net.Cut([]string{endpoint(1), endpoint(2)}, []string{endpoint(3)}, network.Drop)
	n := w.node(5)
	n.proc.Go("split", func(t env.Task) {
		_, _ = n.db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: dialogueKey("c"), SplitKey: dialogueKey("c")})
	})
	w.until(time.Minute, "r4 does not begin", func() bool {
		r := w.node(1).server.Store().Replica(4)
		return r != nil && r.IsLeader() && w.node(2).server.Store().Replica(4) != nil
	})
	return w, cut
}

// askVote is a message by which a replica stands for election at another.
func askVote(kind raftpb.MessageType, id kv.RangeID, from, to kv.ReplicaID, term uint64) replica.Message {
	at := func(id kv.ReplicaID) kv.ReplicaDescriptor {
		return kv.ReplicaDescriptor{NodeID: kv.NodeID(id), StoreID: kv.StoreID(id), ReplicaID: id}
	}
	return replica.Message{RangeID: id, From: at(from), To: at(to),
		Raft: raftpb.Message{Type: kind, From: uint64(from), To: uint64(to), Term: term, Index: replica.InitialIndex, LogTerm: replica.InitialTerm}}
}

// A snapshot has taken n3 past a split, and the leader of the right side dies before it
// has made the replica there. Two of three nodes are up, and there is a leader.
func TestAbsentVotes(t *testing.T) {
	w, cut := splitWithout(t)
	s := w.node(3).server.Store()
	if reply := s.HandleSnapshot(nil, snapshotOf(t, w.node(1), 2, 3)); !reply.Accepted || s.Replica(4) != nil {
		t.Fatalf("n3 answers %+v, and has %v", reply, s.Replica(4))
	}
	w.node(1).kill()
	cut.Heal()
	w.until(time.Minute, "r4 has no leader", w.node(2).server.Store().Replica(4).IsLeader)
	w.until(time.Minute, "n3 gets no replica", func() bool { return s.Replica(4) != nil })
	w.wantProbes("store: vote of a replica that is not there synced, before it is told", "store: snapshot made a replica")
}

// A replica that has voted before the split that begins it begins in that term.
func TestBornWithItsVote(t *testing.T) {
	w, cut := splitWithout(t)
	s := w.node(3).server.Store()
	s.HandleRaft(&store.RaftBatch{From: 1, Messages: []replica.Message{askVote(raftpb.MsgVote, 4, 1, 3, 50)}})
	cut.Heal()
	w.until(time.Minute, "n3 does not apply the split", func() bool { return s.Replica(4) != nil })
	if _, term := s.Replica(4).Leader(); term < 50 {
		t.Errorf("%s has voted in term 50", s.Replica(4))
	}
	w.until(time.Minute, "r4 has no leader that n3 follows", func() bool {
		leader, term := s.Replica(4).Leader()
		return leader != 0 && term > 50
	})
}

// Who votes without a replica has one vote in each term, also after a restart, and tells
// others the term.
func TestAbsentKeepsItsWord(t *testing.T) {
	w := newWorld(t, nil, nil)
	w.node(5).server.Store().HandleRaft(&store.RaftBatch{From: 1, Messages: []replica.Message{askVote(raftpb.MsgVote, 9, 1, 5, 8)}})
	w.run(time.Second)
	w.node(5).kill()
	w.node(5).boot()
	w.until(time.Minute, "n5 does not start", func() bool { return w.node(5).server != nil })
	for _, c := range []struct {
		kind     raftpb.MessageType
		from     kv.ReplicaID
		term     uint64
		answer   string
		promises bool
	}{
		{raftpb.MsgPreVote, 2, 7, "r9 5->2 MsgPreVoteResp term 8 index 0/0 commit 0 rejected, hint 0", false},
		{raftpb.MsgVote, 2, 8, "r9 5->2 MsgVoteResp term 8 index 0/0 commit 0 rejected, hint 0", false},
		{raftpb.MsgVote, 1, 8, "r9 5->1 MsgVoteResp term 8 index 0/0 commit 0", true},
		{raftpb.MsgPreVote, 2, 9, "r9 5->2 MsgPreVoteResp term 9 index 0/0 commit 0", false},
		{raftpb.MsgVote, 2, 9, "r9 5->2 MsgVoteResp term 9 index 0/0 commit 0", true},
	} {
		var b storage.Batch
		m := askVote(c.kind, 9, c.from, 5, c.term)
		answer, err := replica.VoteAbsent(&b, w.node(5).server.Engine(), &m)
		if err != nil || answer.String() != c.answer || b.Empty() == c.promises {
			t.Errorf("%s is answered with %s, %v, promising %t", &m, &answer, err, !b.Empty())
		}
	}
}
