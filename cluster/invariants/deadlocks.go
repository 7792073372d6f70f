package invariants

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim"
)

// waitEdge is one transaction that waits for another.
type waitEdge struct{ pusher, pushee kv.TxnID }

// deadlocks follows which transactions wait for each other in a circle, over all nodes
// at once, as no node can. The database finds such circles by messages and breaks them;
// one that stays is one that it did not find.
type deadlocks struct {
	since map[waitEdge]moment // of edges that were in a circle at every look since
	looks int64
	seen  int64 // circles' edges, summed over looks
	worst time.Duration
	what  waitEdge
	at    sim.Time
	event uint64 // in which that circle was first seen
}

// moment is a time, and the event that was then.
type moment struct {
	at    sim.Time
	event uint64
}

// LookForDeadlocks takes notice of who waits for whom at this moment. It is for times at
// which all nodes can reach each other.
func (w *Watcher) LookForDeadlocks() {
	d, now := &w.deadlocks, w.cluster.Sim().Now()
	d.looks++
	before := d.since
	d.since = map[waitEdge]moment{}
	for _, e := range circular(w.waits()) {
		d.seen++
		from, known := before[e]
		if !known {
			from = moment{now, w.cluster.Sim().Events()}
		}
		d.since[e] = from
		if lasts := time.Duration(now - from.at); lasts > d.worst {
			d.worst, d.what, d.at, d.event = lasts, e, now, from.event
		}
	}
}

// waits returns the waits at locks, at transaction records and at ranges that a merge has frozen.
// The pushes at records would not be enough: a deadlock may last because one of them is missing.
func (w *Watcher) waits() (edges []waitEdge) {
	for _, n := range w.cluster.Nodes() {
		s := n.Server()
		if s == nil {
			continue
		}
		s.VisitReplicas(func(r *replica.Replica) bool {
			note := func(pusher, pushee kv.TxnID) { edges = append(edges, waitEdge{pusher, pushee}) }
			r.Requests().Waits().Visit(note)
			r.VisitFrozen(note)
			for _, w := range r.Requests().Waiters(keys.Span{EndKey: keys.Max}) {
				note(w.Waiter.ID, w.Blocker.ID)
			}
			return true
		})
	}
	return edges
}

// circular are the edges from whose end one comes back to their beginning.
func circular(edges []waitEdge) (in []waitEdge) {
	slices.SortFunc(edges, func(a, b waitEdge) int {
		if c := bytes.Compare(a.pusher[:], b.pusher[:]); c != 0 {
			return c
		}
		return bytes.Compare(a.pushee[:], b.pushee[:])
	})
	edges = slices.Compact(edges)
	first := func(id kv.TxnID) int {
		i, _ := slices.BinarySearchFunc(edges, id, func(e waitEdge, id kv.TxnID) int { return bytes.Compare(e.pusher[:], id[:]) })
		return i
	}
	reaches := func(from, to kv.TxnID) bool {
		visited, stack := map[kv.TxnID]bool{from: true}, []kv.TxnID{from}
		for len(stack) > 0 {
			at := stack[len(stack)-1]
			stack = stack[:len(stack)-1]
			if at == to {
				return true
			}
			for i := first(at); i < len(edges) && edges[i].pusher == at; i++ {
				if next := edges[i].pushee; !visited[next] {
					visited[next] = true
					stack = append(stack, next)
				}
			}
		}
		return false
	}
	for _, e := range edges {
		if reaches(e.pushee, e.pusher) {
			in = append(in, e)
		}
	}
	return in
}

// Deadlocks is the verdict: no two transactions wait for each other, directly or not, for
// longer than the bound.
func (w *Watcher) Deadlocks(bound time.Duration) checker.Verdict {
	d := &w.deadlocks
	v := checker.Verdict{Check: "deadlocks", Valid: checker.OK, Counts: []checker.Count{
		{Name: "looks", N: d.looks}, {Name: "waits in a circle", N: d.seen}, {Name: "longest, ms", N: d.worst.Milliseconds()},
	}}
	if d.worst > bound {
		v.Valid, v.Event = checker.Violation, d.event
		v.Summary = fmt.Sprintf("transactions %s and %s waited for each other for at least %s", kv.FormatTxnID(d.what.pusher), kv.FormatTxnID(d.what.pushee), d.worst)
		v.Details = []string{fmt.Sprintf("last seen at %s; a deadlock must be broken within %s", d.at, bound)}
		return v
	}
	v.Summary = fmt.Sprintf("no wait cycle lasted longer than %s", d.worst)
	return v
}
