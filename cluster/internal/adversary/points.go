package adversary

import (
	"errors"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rpc"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// pointClass groups points. A round makes most of its moves in one class, so that the few points of the
// commit protocol do not compete with hundreds of probes.
type pointClass uint8

const (
	commitBatch pointClass = iota // before or after any part of a commit
	otherBatch
	commitWait // a wait of a replica that is serving a part of a commit
	otherWait
	probe
	numClasses
)

var classNames = [numClasses]string{"commit batch", "batch", "commit wait", "wait", "probe"}

// point is a place at which a move can be made.
type point struct {
	class pointClass
	name  string
	batch string // see batchKind
}

// batchKind names a batch by its last request. It does not distinguish among the reads or writes of clients.
func batchKind(ba *kv.BatchRequest) string {
	switch m := ba.Requests[len(ba.Requests)-1].Method(); {
	case m.Intents():
		return "a write"
	case m == kv.Get || m == kv.Scan || m == kv.ReverseScan:
		return "a read"
	case m == kv.EndTxn && len(ba.EndTxn().InFlight) > 0:
		return "a staging EndTxn"
	case m == kv.EndTxn && ba.EndTxn().Trigger != nil:
		return "a range change"
	default:
		return m.String()
	}
}

// target is what the code at a point is working on.
type target struct {
	node    kv.NodeID
	rangeID kv.RangeID
	batch   *kv.BatchRequest // may be nil
}

const (
	// maxHold limits how long a task is held. Its move may be waiting for it.
	maxHold = 4 * time.Second
	// holdPoll is the first interval at which a hold checks whether its move has finished.
	holdPoll = 500 * time.Microsecond
)

// atWait is the point of a wait or a probe of code that works on a range of the test's keys.
func (x *Test) atWait(p *sim.Proc, class pointClass, name string) {
	id := kv.RangeID(x.sim.Range())
	if x.movesLeft == 0 || id == 0 {
		return
	}
	node := kv.NodeID(1 + slices.Index(x.Machines, p.Machine()))
	if r := x.replica(node, id); r == nil || !keys.ClientStart.Less(r.Desc().EndKey) {
		return
	}
	at := target{node: node, rangeID: id}
	if i := slices.IndexFunc(x.commits, func(c target) bool { return c.node == node && c.rangeID == id }); i >= 0 && class == otherWait {
		at, class = x.commits[i], commitWait
	}
	x.visit(point{class: class, name: name}, at)
}

// drawSeries returns the moves to make at a visit of a point, which are mostly none. The chance is
// inversely proportional to the point's frequency, so that rare points get as many moves as frequent ones.
// If series are pinned, their points are the focus.
func (x *Test) drawSeries(p point) (series []move) {
	if x.visits[p]++; x.visits[p] == 1 {
		x.points[p.class]++
		x.seriesAt[p] = x.pinnedSeries(p)
	}
	perMille := func(shares, among int) int { return min(500, 1000*x.eagerness*x.rounds*shares/(among*x.visits[p])) }
	pinned, chance := x.seriesAt[p], perMille(1, x.points[p.class])
	switch {
	case len(pinned) > 0:
		chance = perMille(len(pinned), x.pinnedCount)
	case p.class != x.focus:
		chance /= 25
	case x.pinnedCount > 0:
		chance /= 4
	}
	if x.rng.IntN(1000) >= chance {
		return nil
	}
	// A move from another point may only have happened to take effect here, so the others get a chance too.
	if len(pinned) > 0 && x.chance(65) {
		return oneOf(x, pinned...)
	}
	for range min(x.movesLeft, oneOf(x, 1, 1, 2, 3)) {
		series = append(series, oneOf(x, x.moves...))
	}
	return series
}

// mayMove reports whether the round has moves and time left. Checks of liveness expect rounds to end.
func (x *Test) mayMove() bool { return x.movesLeft > 0 && x.sim.Now() <= x.startedAt.Add(2*maxHold) }

// visit may start a series of moves, and hold the running task meanwhile.
func (x *Test) visit(p point, at target) {
	if !x.mayMove() {
		return
	}
	series := x.drawSeries(p)
	if len(series) == 0 {
		return
	}
	for _, m := range series {
		x.log("move %q on n%d, r%d: %s %s", m.name, at.node, at.rangeID, p.name, p.batch)
	}
	x.noteSeries(p, series)
	x.movesLeft = max(0, x.movesLeft-len(series))
	var hold *sim.Hold
	if x.chance(75) {
		hold = x.sim.HoldTask()
	}
	task := x.sim.Go(adversaryTask, func(t env.Task) {
		for _, m := range series {
			if x.readsAhead {
				x.readAhead(t)
			}
			m.do(x, t, at)
		}
		if hold != nil {
			hold.Heal()
		}
		x.healedAt = max(x.healedAt, x.sim.Now())
	})
	x.tasks = append(x.tasks, task.Done)
}

// await waits until done reports true, but not longer than limit.
func (x *Test) await(t env.Task, limit time.Duration, done func() bool) {
	end := x.sim.Now().Add(limit)
	for pause := holdPoll; x.sim.Now() < end && !done() && t.Sleep(pause) == nil; {
		pause += pause / 2
	}
}

// transport intercepts all batches that one node sends, including those of its stores.
type transport struct {
	kvclient.Transport
	x    *Test
	proc *sim.Proc
}

// interceptTransports installs a transport in each node that has started since the last call.
func (x *Test) interceptTransports() {
	for i, m := range x.Machines {
		if s := x.Cluster.ServerOf(kv.NodeID(i + 1)); s != nil && s != x.wrapped[i] {
			x.wrapped[i] = s
			s.Router().(*kvclient.Router).WrapTransport(func(next kvclient.Transport) kvclient.Transport {
				return &transport{next, x, m.Proc()}
			})
		}
	}
}

var errLost = errors.New("lost by the adversary")

// Send implements kvclient.Transport. Routers repeat a batch after an error, so a lost response and a
// late request also cause replays. The transaction of a solo round has faults of its own.
func (tr *transport) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	x := tr.x
	if k, _ := keys.Addr(ba.Requests[0].Span().Key); k.Less(keys.ClientStart) && !k.Less(keys.Meta2End) {
		return tr.Transport.Send(t, to, ba, timeout) // of liveness or SQL
	}
	if x.solo.owns(ba) {
		return x.solo.intercept(t, lateCopy{target{to, ba.RangeID, ba}, tr, timeout})
	}
	p, at, lost := point{otherBatch, "before", batchKind(ba)}, target{to, ba.RangeID, ba}, false
	if end := ba.EndTxn(); end != nil && end.Commit || ba.Txn != nil && x.model.committing(ba.Txn.ID) {
		if p.class = commitBatch; slices.Contains(x.failed, ba.Txn.ID) {
			p.batch += " of a retried commit"
		}
	}
	if x.lossesLeft > 0 && x.chance(x.lossRate) {
		x.lossesLeft--
		switch delay := x.duration(300 * time.Millisecond); x.rng.IntN(3) {
		case 0:
			if err := t.Sleep(delay); err != nil {
				return nil, &rpc.Error{Peer: "a replica", Cause: err}
			}
		case 1:
			x.log("%s arrives %s after its connection broke", ba, delay)
			tr.proc.Go("late request", func(t env.Task) {
				if t.Sleep(delay) == nil {
					_, _ = tr.Transport.Send(t, to, ba, timeout) // the sender has given up
				}
			})
			return nil, &rpc.Error{Peer: "a replica", Sent: true, Cause: errLost}
		default:
			lost = true
		}
	}
	x.visit(p, at)
	t.Yield("before a batch")
	if p.class == commitBatch {
		x.commits = append(x.commits, at)
	}
	br, err := tr.Transport.Send(t, to, ba, timeout)
	x.commits = slices.DeleteFunc(x.commits, func(c target) bool { return c == at })
	switch p.name = "after"; {
	case lost:
		x.log("the response to %s is lost", ba)
		p.name, br, err = "after the lost response to", nil, &rpc.Error{Peer: "a replica", Sent: true, Cause: errLost}
	case err != nil || br.Err != nil:
		p.name = "after the failure of"
	}
	if p.class == commitBatch && (err != nil || br.Err != nil && !br.Err.Refused()) {
		x.failed = append(x.failed, ba.Txn.ID)
	}
	x.visit(p, at)
	t.Yield("after a batch")
	return br, err
}
