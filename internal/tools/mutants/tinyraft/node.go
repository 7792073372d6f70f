package main

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim/env"
	"simulacrum/sim/space"
)

const (
	probeLeader    env.Probe = env.RolePrefix + "leader"
	probeCampaign  env.Probe = "campaign"
	probeVoted     env.Probe = "vote granted"
	probeAppended  env.Probe = "entry appended, before it is stored"
	probeTruncated env.Probe = "log truncated"
	probeCommitted env.Probe = "commit index advanced"
)

const follower, candidate, leader = "follower", "candidate", "leader"

var (
	nodeNames = [...]string{1: "n1", 2: "n2", 3: "n3"}
	relations = []string{"lower", "equal", "higher"}
)

// stepSpace classifies the messages that a node receives by comparing their fields with its state.
var stepSpace = &space.Space{Name: "raft steps", Axes: []space.Axis{
	{Name: "role", Values: []string{follower, candidate, leader}},
	{Name: "message", Values: kindNames},
	{Name: "term", Values: relations},
	{Name: "index", Values: relations},
	{Name: "log term", Values: relations},
}}

func relation(a, b int) string { return relations[1+cmp.Compare(a, b)] }

// node is one incarnation of a Raft node.
type node struct {
	e      env.Env
	timing timing
	rng    *rand.Rand
	steps  *space.Counter
	id     int
	peers  []int

	term, vote int
	log        []entry
	commit     int
	role       string
	deadline   time.Duration // of the next heartbeat or election

	// The state of a leader.
	progress [len(nodeNames)]progress
	round    int // counts broadcasts
	pending  []request

	inbox  []request
	outbox []envelope
}

// progress is what a leader knows of a follower.
type progress struct{ next, match, round int }

// request is a received message. A client's request is answered when its index is committed and a
// follower has acknowledged its round.
type request struct {
	message
	conn  env.Conn
	round int
}

type envelope struct {
	to int
	message
}

// serve runs a node. Each step handles a message or a timeout, stores its effects, and then sends.
func serve(t env.Task, e env.Env, tm timing) error {
	j, log, err := openJournal(e.FS())
	if err != nil {
		return err
	}
	n := &node{e: e, timing: tm, rng: e.Rand("node"), steps: space.Of(e).Counter(stepSpace), id: slices.Index(nodeNames[:], e.Name())}
	n.peers = []int{n.id%3 + 1, (n.id+1)%3 + 1}
	n.term, n.vote, n.log, n.role = j.stored.term, j.stored.vote, log, follower
	n.resetElectionTimer()
	net := newTransport(e, func(conn env.Conn, m message) {
		n.inbox = append(n.inbox, request{message: m, conn: conn})
		t.Wake()
	})
	e.Listen(func(env.Conn) env.Handler { return net })
	for {
		switch wait := n.deadline - e.Mono(); {
		case wait <= 0 && n.role == leader:
			n.broadcast()
		case wait <= 0:
			n.campaign()
		case len(n.inbox) > 0:
			n.step(n.inbox[0])
			n.inbox = slices.Delete(n.inbox, 0, 1)
		default:
			if err := t.Park("raft", wait); err != nil && !errors.Is(err, env.ErrTimeout) {
				return err
			}
		}
		if err := j.store(record{n.term, n.vote, n.lastIndex(), n.log[n.lastIndex()]}); err != nil {
			return err
		}
		n.flush(net)
	}
}

func (n *node) lastIndex() int { return len(n.log) - 1 }

func (n *node) lastTerm() int { return n.log[n.lastIndex()].term }

func (n *node) resetElectionTimer() {
	n.deadline = n.e.Mono() + n.timing.election + time.Duration(n.rng.Int64N(int64(n.timing.election)))
}

func (n *node) send(to int, m message) {
	m.from, m.term = n.id, n.term
	n.outbox = append(n.outbox, envelope{to, m})
}

func (n *node) flush(net *transport) {
	for _, out := range n.outbox {
		net.send(nodeNames[out.to], out.message)
	}
	n.outbox = n.outbox[:0]
}

func (n *node) step(r request) {
	if r.kind == msgRead || r.kind == msgWrite {
		n.handleClient(r)
		return
	}
	m := r.message
	n.steps.Fill(n.role, kindNames[m.kind], relation(m.term, n.term), relation(m.index, n.lastIndex()), relation(m.logTerm, n.lastTerm()))
	if m.term > n.term {
		n.term, n.vote = m.term, 0
		n.becomeFollower()
	}
	switch {
	case m.kind == msgVote:
		n.handleVote(m)
	case m.kind == msgAppend:
		n.handleAppend(m)
	case m.term < n.term: // a late response
	case m.kind == msgGranted && n.role == candidate:
		n.becomeLeader() // with its own vote, that is a majority
	case (m.kind == msgAccepted || m.kind == msgRejected) && n.role == leader:
		n.handleAppendResponse(m)
	}
}

func (n *node) becomeFollower() {
	if n.role == leader {
		n.resetElectionTimer()
	}
	n.role, n.pending = follower, nil
}

func (n *node) campaign() {
	n.e.Probe(probeCampaign)
	n.term, n.vote, n.role = n.term+1, n.id, candidate
	n.resetElectionTimer()
	for _, peer := range n.peers {
		n.send(peer, message{kind: msgVote, index: n.lastIndex(), logTerm: n.lastTerm()})
	}
}

func (n *node) handleVote(m message) {
	upToDate := m.logTerm > n.lastTerm() || m.logTerm == n.lastTerm() && m.index >= n.lastIndex()
	if m.term < n.term || n.vote != 0 && n.vote != m.from || !upToDate {
		n.send(m.from, message{kind: msgDenied})
		return
	}
	n.e.Probe(probeVoted)
	n.vote = m.from
	n.resetElectionTimer()
	n.send(m.from, message{kind: msgGranted})
}

func (n *node) becomeLeader() {
	n.e.Probe(probeLeader)
	n.role = leader
	for _, peer := range n.peers {
		n.progress[peer] = progress{next: len(n.log)}
	}
	n.appendEntry(entry{term: n.term})
	n.broadcast()
}

func (n *node) appendEntry(e entry) {
	n.log = append(n.log, e)
	n.e.Probe(probeAppended)
}

func (n *node) broadcast() {
	n.round++
	n.deadline = n.e.Mono() + n.timing.heartbeat
	for _, peer := range n.peers {
		n.sendAppend(peer)
	}
}

func (n *node) sendAppend(peer int) {
	next := n.progress[peer].next
	m := message{kind: msgAppend, index: next - 1, logTerm: n.log[next-1].term, commit: n.commit, id: n.round}
	if next < len(n.log) {
		m.entry = n.log[next]
	}
	n.send(peer, m)
}

func (n *node) handleAppend(m message) {
	if m.term < n.term {
		n.send(m.from, message{kind: msgDenied})
		return
	}
	if n.role == leader {
		panic("two leaders in one term")
	}
	n.becomeFollower()
	n.resetElectionTimer()
	if m.index > n.lastIndex() || n.log[m.index].term != m.logTerm {
		n.send(m.from, message{kind: msgRejected, index: min(m.index-1, n.lastIndex()), id: m.id})
		return
	}
	match := m.index
	if m.entry.term != 0 {
		if match++; match < len(n.log) && n.log[match].term != m.entry.term {
			n.truncate(match)
		}
		if match == len(n.log) {
			n.appendEntry(m.entry)
		}
	}
	n.commit = max(n.commit, min(m.commit, match))
	n.send(m.from, message{kind: msgAccepted, index: match, logTerm: n.log[match].term, id: m.id})
}

// truncate removes the entries from index on.
func (n *node) truncate(index int) {
	if index <= n.commit {
		panic("a committed entry is overwritten")
	}
	n.log = n.log[:index]
	n.e.Probe(probeTruncated)
}

func (n *node) handleAppendResponse(m message) {
	p := &n.progress[m.from]
	p.round = max(p.round, m.id)
	next := max(p.match, min(p.next-1, m.index)) + 1
	if m.kind == msgAccepted {
		p.match = max(p.match, m.index)
		next = p.match + 1
	}
	if p.match > n.commit && n.log[p.match].term == n.term {
		n.commit = p.match
		n.e.Probe(probeCommitted)
	}
	if next != p.next {
		if p.next = next; next < len(n.log) {
			n.sendAppend(m.from)
		}
	}
	n.pending = slices.DeleteFunc(n.pending, func(r request) bool {
		done := r.index <= n.commit && r.round <= p.round
		if done {
			r.conn.Send(&message{kind: msgDone, id: r.id, entry: entry{value: n.committedValue()}})
		}
		return done
	})
}

// handleClient starts a write or a read. A read waits for the whole log, which includes the leader's
// no-op, and for a round of appends that confirms the leadership.
func (n *node) handleClient(r request) {
	if n.role != leader {
		r.conn.Send(&message{kind: msgNotLeader, id: r.id})
		return
	}
	if r.kind == msgWrite {
		n.appendEntry(entry{n.term, r.id})
	}
	n.broadcast()
	r.index, r.round = n.lastIndex(), n.round
	n.pending = append(n.pending, r)
}

func (n *node) committedValue() int {
	for _, e := range slices.Backward(n.log[:n.commit+1]) {
		if e.value != 0 {
			return e.value
		}
	}
	return 0
}
