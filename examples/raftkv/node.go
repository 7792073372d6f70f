package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/sim/env"
	"simulacrum/simtest"
)

const (
	tick         = 50 * time.Millisecond // between heartbeats of a leader
	silence      = 6                     // ticks without a leader after which a node campaigns, at least; at most twice as many
	compactAfter = 500                   // commands in the log
	patience     = 5 * time.Second       // with commands whose entry may be lost
)

// Probes are where faults can strike, and what simulate -search steers by.
const (
	probeLeader    env.Probe = env.RolePrefix + "leader"
	probeCampaign  env.Probe = "campaign"
	probeVoted     env.Probe = "vote stored, before it is sent"
	probeAppended  env.Probe = "entries stored, before they are acknowledged"
	probeSnapshot  env.Probe = "snapshot installed"
	probeReadWaits env.Probe = "read waits for its index"
	probeShorten   env.Probe = env.BuggifyPrefix + "shorten-log"
)

var probes = []env.Probe{probeLeader, probeCampaign, probeVoted, probeAppended, probeSnapshot, probeReadWaits, probeShorten}

var voters = []uint64{1, 2, 3} // n1, n2, n3

// node is one incarnation. Its tasks share it: one runs at a time, until it waits.
type node struct {
	e       env.Env
	rng     *rand.Rand
	stale   bool
	calls   *simtest.Calls
	raft    *raft.RawNode
	storage *raft.MemoryStorage
	journal *journal
	loop    env.Task

	values  map[string]int64 // what the log says up to applied
	applied uint64
	compact uint64 // the index up to which the log is a snapshot

	commands map[uint64]*env.Promise[answer] // proposed here, by command.ID; looked up only
	reads    map[uint64]*env.Promise[uint64] // indexes that reads wait for; looked up only
	waiting  []*waiter

	quiet int // ticks without a word of the leader
	limit int // after which a node campaigns
}

// waiter is a read that waits until the node has applied an index.
type waiter struct {
	index uint64
	done  env.Promise[struct{}]
}

// serve is a node from its start to its end.
func serve(t env.Task, e env.Env, stale bool) error {
	n := &node{
		e: e, rng: e.Rand("node"), stale: stale, loop: t, storage: raft.NewMemoryStorage(), values: map[string]int64{},
		commands: map[uint64]*env.Promise[answer]{}, reads: map[uint64]*env.Promise[uint64]{},
	}
	if err := n.start(); err != nil {
		return err
	}
	n.calls = simtest.NewCalls(e, n.receive)
	for next := e.Mono() + tick; ; {
		if err := n.work(t); err != nil {
			return err // the process ends: what a failed write covered is not known
		}
		if e.Mono() >= next {
			next = e.Mono() + tick
			n.tick()
		} else if err := t.Park("raft", next-e.Mono()); err != nil && !errors.Is(err, env.ErrTimeout) {
			return err
		}
	}
}

// start takes up what the disk has. A new node begins with a snapshot that names the voters.
func (n *node) start() error {
	var err error
	if n.journal, err = openJournal(n.e.FS(), n.storage); err != nil {
		return err
	}
	snapshot, err := n.storage.Snapshot()
	if err == nil && snapshot.Metadata.Index == 0 {
		snapshot = raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{ConfState: raftpb.ConfState{Voters: voters}, Index: 1, Term: 1}}
		err = n.storage.ApplySnapshot(snapshot)
		if err == nil {
			err = n.journal.rewrite(n.storage)
		}
	}
	if err == nil {
		err = n.restore(snapshot)
	}
	if err != nil {
		return err
	}
	id, err := strconv.ParseUint(n.e.Name()[1:], 10, 64)
	if err != nil {
		return err
	}
	n.limit = silence + n.rng.IntN(silence)
	n.raft, err = raft.NewRawNode(&raft.Config{
		// The library draws its time-outs from the host's randomness, which no seed reaches. With this many ticks it
		// never campaigns; tick does, by the node's own timer.
		ID: id, ElectionTick: 1 << 30, HeartbeatTick: 1, PreVote: true, ReadOnlyOption: raft.ReadOnlySafe,
		Storage: n.storage, Applied: n.applied, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 64,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	return err
}

func (n *node) tick() {
	n.raft.Tick()
	status := n.raft.BasicStatus()
	if n.quiet++; status.RaftState != raft.StateLeader && n.quiet >= n.limit {
		n.quiet, n.limit = 0, silence+n.rng.IntN(silence)
		n.e.Probe(probeCampaign)
		if err := n.raft.Campaign(); err != nil {
			n.e.Log("campaign: %v", err)
		}
	}
}

// work does what Raft asks for: first to the disk, then to the other nodes and to the values.
func (n *node) work(t env.Task) error {
	for n.raft.HasReady() {
		rd := n.raft.Ready()
		if err := n.keep(rd); err != nil {
			return err
		}
		n.reachProbes(rd)
		for _, m := range rd.Messages {
			n.send(m)
		}
		for _, r := range rd.ReadStates {
			if p := n.reads[binary.BigEndian.Uint64(r.RequestCtx)]; p != nil {
				p.Resolve(r.Index, nil)
			}
		}
		for _, entry := range rd.CommittedEntries {
			if err := n.apply(entry); err != nil {
				return err
			}
		}
		n.raft.Advance(rd)
		n.release()
		if n.applied-n.compact >= compactAfter || n.applied > n.compact && env.Buggify(n.e, probeShorten) {
			if err := n.shorten(); err != nil {
				return err
			}
		}
	}
	return t.Err()
}

func (n *node) reachProbes(rd raft.Ready) {
	if rd.SoftState != nil && rd.RaftState == raft.StateLeader {
		n.e.Probe(probeLeader)
	}
	if slices.ContainsFunc(rd.Messages, func(m raftpb.Message) bool { return m.Type == raftpb.MsgVoteResp && !m.Reject }) {
		n.e.Probe(probeVoted)
	}
	if len(rd.Entries) > 0 {
		n.e.Probe(probeAppended)
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		n.e.Probe(probeSnapshot)
	}
}

// keep writes to the disk, and to the storage that Raft reads.
func (n *node) keep(rd raft.Ready) error {
	r := &record{State: rd.HardState, Entries: rd.Entries}
	if !raft.IsEmptySnap(rd.Snapshot) {
		r.Snapshot = &rd.Snapshot
	}
	if r.Snapshot == nil && len(r.Entries) == 0 && raft.IsEmptyHardState(r.State) {
		return nil
	}
	if err := n.journal.add(r); err != nil {
		return err
	}
	if err := r.into(n.storage); err != nil || r.Snapshot == nil {
		return err
	}
	return n.restore(*r.Snapshot)
}

// restore has the values be those of a snapshot.
func (n *node) restore(s raftpb.Snapshot) error {
	n.applied, n.compact, n.values = s.Metadata.Index, s.Metadata.Index, map[string]int64{}
	if len(s.Data) == 0 {
		return nil
	}
	return json.Unmarshal(s.Data, &n.values)
}

// shorten has a snapshot take the place of all that was applied.
func (n *node) shorten() error {
	data, err := json.Marshal(n.values) // in the order of the keys
	if err == nil {
		_, err = n.storage.CreateSnapshot(n.applied, &raftpb.ConfState{Voters: voters}, data)
	}
	if err == nil {
		err = n.storage.Compact(n.applied)
	}
	n.compact = n.applied
	if err != nil {
		return err
	}
	return n.journal.rewrite(n.storage)
}

// apply carries out a committed command.
func (n *node) apply(entry raftpb.Entry) error {
	n.applied = entry.Index
	if len(entry.Data) == 0 {
		return nil // a new leader's first entry
	}
	var c command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		return err
	}
	a := answer{}
	a.Value, a.Found = n.values[c.Key]
	if c.Do == "put" || c.Do == "cas" && a.Found && a.Value == c.Expect {
		n.values[c.Key], a = c.Value, answer{Found: true, Value: c.Value, Changed: true}
	}
	if p := n.commands[c.ID]; p != nil {
		p.Resolve(a, nil)
	}
	return nil
}

// release lets those reads go on for which enough is applied.
func (n *node) release() {
	n.waiting = slices.DeleteFunc(n.waiting, func(w *waiter) bool {
		if w.index <= n.applied {
			w.done.Resolve(struct{}{}, nil)
		}
		return w.index <= n.applied
	})
}

// send hands a message to another node. Raft sends again what is lost.
func (n *node) send(m raftpb.Message) {
	n.e.Go("send", func(t env.Task) {
		b, err := m.Marshal()
		if err == nil {
			_, err = n.calls.Call(t, fmt.Sprintf("n%d", m.To), b, time.Second)
		}
		if err != nil {
			n.raft.ReportUnreachable(m.To)
		}
		if m.Type == raftpb.MsgSnap {
			status := raft.SnapshotFinish
			if err != nil {
				status = raft.SnapshotFailure
			}
			n.raft.ReportSnapshot(m.To, status)
		}
		n.loop.Wake()
	})
}

// receive takes messages of other nodes, and the commands of clients.
func (n *node) receive(t env.Task, from string, b []byte) ([]byte, error) {
	defer n.loop.Wake()
	if from[0] == 'n' {
		var m raftpb.Message
		if err := m.Unmarshal(b); err != nil {
			return nil, err
		}
		if m.Type == raftpb.MsgApp || m.Type == raftpb.MsgHeartbeat || m.Type == raftpb.MsgSnap {
			n.quiet = 0
		}
		return nil, n.raft.Step(m)
	}
	var c command
	if err := json.Unmarshal(b, &c); err != nil {
		return nil, err
	}
	c.ID = n.rng.Uint64()
	a, err := n.answer(t, c)
	if err != nil {
		return nil, err
	}
	return json.Marshal(a)
}

func (n *node) answer(t env.Task, c command) (a answer, err error) {
	if c.Do == "get" {
		if !n.stale {
			err = n.catchUp(t, c.ID)
		}
		a.Value, a.Found = n.values[c.Key]
		return a, err
	}
	b, err := json.Marshal(c)
	if err != nil {
		return a, err
	}
	p := &env.Promise[answer]{}
	n.commands[c.ID] = p
	defer delete(n.commands, c.ID)
	if err := n.raft.Propose(b); err != nil {
		return a, err // not proposed: no leader is known
	}
	n.loop.Wake()
	a, err = p.Wait(t, "command", patience)
	if errors.Is(err, env.ErrTimeout) {
		return answer{Unknown: true}, nil
	}
	return a, err
}

// catchUp waits until the node has applied all that was committed when it was called. The leader knows how far that is, once a
// majority has said that it still leads.
func (n *node) catchUp(t env.Task, id uint64) error {
	p := &env.Promise[uint64]{}
	n.reads[id] = p
	defer delete(n.reads, id)
	n.raft.ReadIndex(binary.BigEndian.AppendUint64(nil, id))
	n.loop.Wake()
	index, err := p.Wait(t, "read index", patience)
	if err != nil || index <= n.applied {
		return err
	}
	n.e.Probe(probeReadWaits)
	w := &waiter{index: index}
	n.waiting = append(n.waiting, w)
	_, err = w.done.Wait(t, "applied", patience)
	return err
}
