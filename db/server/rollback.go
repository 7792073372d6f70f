package server

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/internal/fanout"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// rollbackGuard detects a store that was replaced as a whole by an older copy. Such a store is
// consistent, but has forgotten votes and log entries, and only its peers can know that.
//
// A node sends its position ahead of its Raft messages, and each peer stores the last one. Before
// a new process exchanges Raft messages with a peer, it asks for that position, and exits unless its
// engines have passed through it. Sequence numbers alone would not show that, because the copy
// reaches the same numbers with other commits. So each run of the node has a random ID, and an
// engine records where each of its runs ended.
//
// A node does not wait for peers that are down, or one failure would block every restart. If all
// peers that know the position are down, the copy therefore serves until one of them returns.
type rollbackGuard struct {
	s     *Server
	run   uint64
	known []kv.NodeID                // the nodes that the store knew at the start
	peers map[kv.NodeID]*guardedPeer // looked up only

	// Buffers of remember.
	batch storage.Batch
	value []byte
}

// guardedPeer is the state of a rollbackGuard about one other node.
type guardedPeer struct {
	checked bool     // it knows no position that this node has lost
	asking  bool     // a task is asking it
	held    []func() // Raft traffic that waits for the answer
	sent    uint64   // the sum of the sequence numbers that it was last sent
	key     keys.Key // under which its own position is stored
	latest  position // the last one that this process has stored
}

const (
	// recallTimeout is how long a peer may take to answer, and so may delay a start.
	recallTimeout = time.Second
	// maxHeldBatches limits guardedPeer.held. Raft repeats what is dropped.
	maxHeldBatches = 64
)

// ErrDuplicateNode is returned by Start if another process runs on a copy of the same store.
var ErrDuplicateNode = errors.New("the store is a copy of that of a running node")

// runKey holds the ID of the engine's latest run.
var runKey = keys.StoreKey("run")

// runEndKey holds the last sequence number of an earlier run.
func runEndKey(run uint64) keys.Key { return keys.StoreKey(fmt.Sprintf("run-end/%x", run)) }

// startRollbackGuard records a new run, and checks the store with all peers that answer. Without
// storage.WatermarkKnob it leaves s.rollback nil.
func (s *Server) startRollbackGuard(t env.Task) error {
	if !storage.WatermarkEnabled(s.env) {
		return nil
	}
	g := &rollbackGuard{s: s, run: s.env.Rand("run").Uint64(), peers: map[kv.NodeID]*guardedPeer{}}
	s.rollback = g
	var stored peers
	stored.init(s.cfg.NodeID, s.env.Name(), nil)
	for _, d := range s.disks {
		if err := stored.load(d.engine, s.cfg.NodeID); err != nil {
			return err
		}
		if err := g.beginRun(t, d.engine); err != nil {
			return err
		}
	}
	g.known = stored.ids
	return g.askAll(t, slices.Concat(s.cfg.Join, stored.addresses()))
}

// beginRun durably ends an engine's previous run at its recovered state.
func (g *rollbackGuard) beginRun(t env.Task, engine *storage.Engine) error {
	previous, _, err := engine.Get(runKey)
	if err != nil {
		return err
	}
	var b storage.Batch
	if len(previous) == 8 {
		b.Put(runEndKey(binary.BigEndian.Uint64(previous)), binary.BigEndian.AppendUint64(nil, engine.Seq()))
	}
	b.Put(runKey, binary.BigEndian.AppendUint64(nil, g.run))
	return engine.CommitDurably(t, &b, "server: run")
}

// askAll asks the addresses in parallel for this node's position, before the node joins gossip.
func (g *rollbackGuard) askAll(t env.Task, addresses []string) error {
	s := g.s
	client := rpc.New(s.env, nil) // the clock may not be used yet
	defer client.Stop()
	asked := []string{"", s.env.Name()}
	var replies []*env.Promise[*recollection]
	fan := fanout.New(s.env, fanout.Broadcast, len(addresses))
	ask := func(address string) {
		if slices.Contains(asked, address) {
			return
		}
		i := len(replies)
		reply := new(env.Promise[*recollection])
		asked = append(asked, address)
		replies = append(replies, reply)
		s.env.Go("server: recall", func(t env.Task) {
			// A silent peer is asked again by whenChecked.
			r, _ := fanout.Do(t, fan, i, func() (*recollection, error) { return g.recall(t, client, address) })
			reply.Resolve(r, nil)
		})
	}
	for _, address := range addresses {
		ask(address)
	}
	var lost error
	for i := 0; i < len(replies); i++ {
		switch r, err := replies[i].Wait(t, "server: recall", -1); {
		case err != nil:
			return err
		case r == nil:
		case r.From == s.cfg.NodeID:
			return fmt.Errorf("%w: n%d answers at %s", ErrDuplicateNode, r.From, r.Address)
		default:
			ask(r.Address) // the original of a copied store may still run there
			if lost == nil {
				lost = g.check(r)
			}
		}
	}
	return lost
}

// recall asks the node at an address what it knows of this one.
func (g *rollbackGuard) recall(t env.Task, via *rpc.Node, address string) (*recollection, error) {
	m, err := via.Call(t, address, recallKind, &position{Node: g.s.cfg.NodeID}, recallTimeout)
	r, _ := m.(*recollection)
	return r, err
}

// check marks a peer as checked, or returns an error if the engines lack commits that it knows of.
func (g *rollbackGuard) check(r *recollection) error {
	for i, seq := range r.Position.Seqs {
		if r.Position.Run == g.run {
			break
		}
		var end []byte
		if i < len(g.s.disks) {
			d := g.s.disks[i]
			if d.failure != nil {
				continue
			}
			var err error
			end, _, err = d.engine.Get(runEndKey(r.Position.Run))
			if err != nil {
				return err
			}
		}
		if len(end) != 8 || binary.BigEndian.Uint64(end) < seq {
			return fmt.Errorf("%w: n%d has seen a later state of n%d", storage.ErrRolledBack, r.From, g.s.cfg.NodeID)
		}
	}
	g.peer(r.From).checked = true
	return nil
}

func (g *rollbackGuard) peer(n kv.NodeID) *guardedPeer {
	p := g.peers[n]
	if p == nil {
		p = &guardedPeer{checked: n == g.s.cfg.NodeID, key: keys.StoreKey(fmt.Sprintf("position/%d", n))}
		g.peers[n] = p
	}
	return p
}

// blocks reports whether Raft traffic with a node must go through whenChecked. g may be nil.
func (g *rollbackGuard) blocks(n kv.NodeID) bool { return g != nil && !g.peer(n).checked }

// whenChecked asks a peer, and calls fn if its answer shows no loss. If it does not answer, fn is
// dropped like a lost message.
func (g *rollbackGuard) whenChecked(n kv.NodeID, address string, fn func()) {
	p := g.peer(n)
	if len(p.held) < maxHeldBatches {
		p.held = append(p.held, fn)
	}
	if p.asking {
		return
	}
	p.asking = true
	g.s.env.Go("server: recall", func(t env.Task) {
		switch r, err := g.recall(t, g.s.rpc, address); {
		case g.s.closing:
			return
		case errors.Is(err, rpc.ErrUnknownKind): // its knobs keep no positions
			p.checked = true
		case err == nil:
			if err := g.check(r); err != nil {
				g.s.env.Fatal(err)
			}
		}
		held := p.held
		p.held, p.asking = nil, false
		if p.checked {
			for _, fn := range held {
				fn()
			}
		}
	})
}

// announce sends the node's position to a checked peer if it has changed. It uses the connection of
// Raft, so it arrives before the acknowledgements that it covers. g may be nil.
func (g *rollbackGuard) announce(to kv.NodeID, address string) {
	if g == nil {
		return
	}
	var sum uint64
	for _, d := range g.s.disks {
		sum += d.engine.DurableSeq()
	}
	p := g.peer(to)
	if sum == p.sent {
		return
	}
	p.sent = sum
	g.s.rpc.Send(address, positionKind, g.position())
}

// position returns the node's durable position.
func (g *rollbackGuard) position() *position {
	m := &position{Node: g.s.cfg.NodeID, Run: g.run}
	for _, d := range g.s.disks {
		m.Seqs = append(m.Seqs, d.engine.DurableSeq())
	}
	return m
}

// serve registers the handlers with which this node guards its peers. g may be nil.
func (g *rollbackGuard) serve() {
	if g != nil {
		g.s.rpc.HandleOneway(positionKind, func(_ string, m env.Message) { g.remember(m.(*position)) })
		g.s.rpc.Handle(recallKind, g.serveRecall)
	}
}

// remember stores a peer's position, unless a later one has overtaken it on the system connection.
// It becomes durable with the next sync of the engine.
func (g *rollbackGuard) remember(m *position) {
	if g.s.closing {
		return
	}
	p := g.peer(m.Node)
	if p.latest.Run == m.Run && slices.Compare(m.Seqs, p.latest.Seqs) < 0 {
		return
	}
	p.latest = position{Run: m.Run, Seqs: append(p.latest.Seqs[:0], m.Seqs...)}
	g.value = m.Encode(g.value[:0])
	g.batch.Reset()
	g.batch.Put(p.key, g.value)
	for _, d := range g.s.disks {
		if d.failure == nil {
			d.engine.Commit(&g.batch, false, nil)
		}
	}
}

// serveRecall returns what this node knows of the caller, or nil if it cannot read that.
func (g *rollbackGuard) serveRecall(_ env.Task, _ string, m env.Message) env.Message {
	n := m.(*position).Node
	reply := &recollection{From: g.s.cfg.NodeID, Address: g.s.peers.address(n)}
	if g.s.closing {
		return nil
	}
	stored, found, err := g.s.Engine().Get(g.peer(n).key)
	if found {
		r := codec.NewReader(stored)
		reply.Position = *decodePosition(r)
		err = r.Done()
	}
	if err != nil {
		return nil
	}
	return reply
}
