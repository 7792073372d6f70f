package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// asked names what nemesis asked of a range. While somebody is at it, to ask again
// would only form a line.
type asked struct {
	id   kv.RangeID
	kind nemesis.RangeKind
}

// rangeEffect is what came of asking a range for something.
type rangeEffect struct{ done int64 }

// Heal implements nemesis.Effect: what was done is not undone.
func (e *rangeEffect) Heal() {}

// Count implements nemesis.Effect.
func (e *rangeEffect) Count() int64 { return e.done }

// These bound what a range that was asked for something may take over it.
const (
	askLimit  = 2 * time.Second       // shorter than any lease: who holds a lease is not held up for longer
	moveLimit = 20 * time.Second      // whoever moves copies has to carry them first
	askEvery  = 10 * time.Millisecond // how often it is looked at who won an election, or can take a lease
	askTries  = 20                    // to hand a lease to somebody who has caught up
)

// Leases implements nemesis.Target.
func (c *Cluster) Leases(name string) []string {
	return c.rangesOn(name, func(r Replica) bool {
		if own, ok := r.(*replica.Replica); ok {
			return own.HoldsLease()
		}
		return c.HasValidLease(r)
	})
}

// rangesOn returns the names of the ranges whose replicas on a node match.
func (c *Cluster) rangesOn(name string, matches func(Replica) bool) []string {
	var all []string
	if n, ok := c.byName[name].(*Node); ok {
		for _, r := range n.OnlineReplicas() {
			if matches(r) {
				all = append(all, fmt.Sprintf("r%d", r.RangeID()))
			}
		}
	}
	return all
}

// Range implements nemesis.Target. The request is carried out by a task of the node
// that can do it, and never inside the event that asked: that may be a probe in the
// middle of that very replica's work.
func (c *Cluster) Range(name string, f nemesis.RangeFault) nemesis.Effect {
	e := &rangeEffect{}
	n, err := strconv.Atoi(strings.TrimPrefix(name, "r"))
	if err != nil {
		panic(fmt.Sprintf("cluster: no range %q", name)) // plans are checked before
	}
	ask := asked{kv.RangeID(n), f.Kind}
	node, do := c.carryOut(ask, f.To)
	if node == nil {
		return e
	}
	p, srv := node.machine.Proc(), node.operated()
	if by := c.asked[ask]; by != nil && by.Alive() {
		return e
	}
	c.asked[ask] = p
	p.Go("nemesis: asks "+name, func(t env.Task) {
		limit := askLimit
		if f.Kind >= nemesis.Unite {
			limit = moveLimit
		}
		t.SetDeadline(p.Mono() + limit)
		srv.Guard(func() {
			if do(t) {
				e.done++
			}
		})
		delete(c.asked, ask)
	})
	return e
}

// carryOut returns the node that can execute a fault on a range, or nil, and the function that does so.
// That function reports whether it has succeeded.
func (c *Cluster) carryOut(ask asked, to string) (*Node, func(t env.Task) bool) {
	holder, leader := c.find(ask.id, (*replica.Replica).HoldsLease), c.find(ask.id, (*replica.Replica).IsLeader)
	if ask.kind == nemesis.MoveLeader || ask.kind == nemesis.Campaign {
		return c.election(ask, to, leader, holder)
	}
	if holder == nil {
		return c.carryOutOnOld(ask, to)
	}
	r := holder.server.Replica(ask.id)
	switch ask.kind {
	case nemesis.MoveLease:
		return holder, c.moveLease(r, to, holder, func(t env.Task, store kv.StoreID) bool {
			_, err := r.TransferLease(t, store)
			return err == nil
		})
	case nemesis.Divide:
		st := holder.server.StoreOf(ask.id)
		return holder, func(t env.Task) bool {
			_, err := st.Split(t, r, nil)
			return err == nil
		}
	case nemesis.CutLog:
		return holder, func(t env.Task) bool { return r.TruncateLog(t) == nil }
	}
	if q := c.rearrangement(ask, r.Desc(), to, holder); q != nil {
		return holder, holder.request(ask.id, q)
	}
	return nil, nil
}

// moveLease returns a function that offers r's lease to the other replicas. It retries, since a distant
// replica usually lags a little.
func (c *Cluster) moveLease(r Replica, to string, holder *Node, transfer func(env.Task, kv.StoreID) bool) func(env.Task) bool {
	others := c.others(r.Desc(), to, holder)
	return func(t env.Task) bool {
		for range askTries {
			for _, n := range others {
				if transfer(t, n.storeFor(r.Desc())) {
					return true
				}
			}
			if t.Sleep(askEvery) != nil {
				break
			}
		}
		return false
	}
}

// election makes the named node lead, or stand for election, or else the next one
// that neither leads nor holds the lease: leader and leaseholder are apart then, until
// one follows the other.
func (c *Cluster) election(ask asked, to string, leader, holder *Node) (*Node, func(t env.Task) bool) {
	if leader == nil {
		return nil, nil
	}
	r := leader.server.Replica(ask.id)
	for _, n := range c.others(r.Desc(), to, leader) {
		if n == holder && to == "" || n.server == nil {
			continue
		}
		next := n.server.Replica(ask.id)
		if next == nil {
			continue // it has not applied the split
		}
		if ask.kind == nemesis.Campaign { // the leader must agree, or its lease would overlap with the next
			return leader, func(env.Task) bool { return r.Resign(next.Self()) }
		}
		return leader, func(t env.Task) bool {
			for ok := r.Resign(next.Self()); ok && !next.IsLeader(); {
				ok = t.Sleep(askEvery) == nil
			}
			return next.IsLeader()
		}
	}
	return nil, nil
}

// find is the first node whose replica of a range is such, or nil.
func (c *Cluster) find(id kv.RangeID, is func(*replica.Replica) bool) *Node {
	for _, n := range c.nodes {
		if n.server == nil {
			continue
		}
		if r := n.server.Replica(id); r != nil && is(r) {
			return n
		}
	}
	return nil
}

// others lists the nodes with replicas of a range, beginning after the given one;
// only the named one if there is a name.
func (c *Cluster) others(d *kv.RangeDescriptor, name string, than *Node) []*Node {
	var before, after []*Node
	passed := false
	for _, rd := range d.Replicas {
		n := c.NodeOf(rd.NodeID)
		switch {
		case n == nil: // its disk is lost
		case n == than:
			passed = true
		case name != "" && n.Name() != name:
		case passed:
			after = append(after, n)
		default:
			before = append(before, n)
		}
	}
	return append(after, before...)
}
