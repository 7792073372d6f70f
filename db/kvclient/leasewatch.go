package kvclient

import (
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

const (
	// slowAttempt is the age from which an attempt is checked. No lease expires faster.
	slowAttempt = 2 * time.Second
	// leaseCheckInterval is the time between two checks of a range with slow attempts.
	leaseCheckInterval = 500 * time.Millisecond
)

// leaseWatch ends attempts that wait at a replica which has lost the lease without noticing, for
// example because its disk hangs. Its node still answers pings. A time-out would not do, since an
// attempt may rightly wait for a lock for any time. So the watch sends a read to the other voters, and
// acts only if one of them serves it. The read also makes a new Raft leader acquire the lease.
//
// Such a node loses all its leases at about the same time. So one attempt that has waited in vain casts
// doubt on the whole node, or else a client would wait again at each of its ranges.
type leaseWatch struct {
	r           *Router
	first, last *watchedAttempt // a list, oldest first
	armed       bool
}

// watchedAttempt is an attempt that waits for its response.
type watchedAttempt struct {
	prev, next *watchedAttempt
	task       env.Task
	key        keys.Key
	repeatable bool
	entry      *entry
	to         kv.NodeID
	proxyTo    []kv.NodeID
	began      time.Duration
	doubted    bool // another attempt has waited in vain at the same node
	superseded bool // a check has found another leaseholder
	abandoned  bool
}

// transmit sends one attempt of o, and returns an error if the watch abandons it. If the attempt is slow
// and is not served, it casts doubt on the node.
func (w *leaseWatch) transmit(o *op, e *entry, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	r := w.r
	if !r.cfg.WatchLeases || ba.Admin() { // an admin request may move the lease itself
		return r.transmit(o.t, to, ba, timeout)
	}
	a := &o.watched
	*a = watchedAttempt{task: o.t, key: o.span.Key, repeatable: o.safe, entry: e, to: to, proxyTo: ba.ProxyTo, began: r.p.Mono()}
	w.add(a)
	defer w.remove(a) // a failing store unwinds its tasks
	deadline := env.DeadlineBy(o.t, 0)
	br, err := r.transmit(o.t, to, ba, timeout)
	if w.isSlow(a) && (a.abandoned || err != nil || br.Err != nil && br.Err.Kind == kv.NotLeaseholder) {
		w.doubtNode(to)
	}
	if !a.abandoned {
		return br, err
	}
	o.t.SetDeadline(deadline)
	if err == nil && br.Err != nil && br.Err.Kind == kv.Timeout {
		return nil, &rpc.Error{Peer: "a replica", Cause: br.Err} // not Sent: the store has executed nothing
	}
	return br, err
}

func (w *leaseWatch) isSlow(a *watchedAttempt) bool { return w.r.p.Mono()-a.began >= slowAttempt }

// doubtNode has the attempts at n checked whatever their age, and sends later ones to another voter
// first. If n still holds a lease, that costs one redirect.
func (w *leaseWatch) doubtNode(n kv.NodeID) {
	for a := w.first; a != nil; a = a.next {
		a.doubted = a.doubted || a.to == n
	}
	for _, e := range w.r.cache.entries {
		if holder, ok := e.desc.ReplicaByID(e.holder); !ok || holder.NodeID != n {
			continue
		}
		replicas := e.desc.Replicas
		if i := w.r.nearest(e, func(i int) bool { return replicas[i].Type.Votes() && replicas[i].NodeID != n }); i >= 0 {
			e.holder = replicas[i].ReplicaID
		}
	}
}

func (w *leaseWatch) add(a *watchedAttempt) {
	a.prev = w.last
	if w.last == nil {
		w.first = a
	} else {
		w.last.next = a
	}
	w.last = a
	w.arm(slowAttempt)
}

func (w *leaseWatch) remove(a *watchedAttempt) {
	if a.prev == nil {
		w.first = a.next
	} else {
		a.prev.next = a.next
	}
	if a.next == nil {
		w.last = a.prev
	} else {
		a.next.prev = a.prev
	}
	*a = watchedAttempt{}
}

// arm schedules a check unless one is scheduled. All attempts share one timer, and an idle router has none.
func (w *leaseWatch) arm(wait time.Duration) {
	if !w.armed {
		w.armed = true
		w.r.p.After(wait, "router: slow attempts", w.check)
	}
}

// check looks for another leaseholder of each range that has a slow or doubted attempt.
func (w *leaseWatch) check() {
	r := w.r
	checked := map[kv.RangeID]bool{}
	for a := w.first; a != nil; a = a.next {
		desc, key := a.entry.desc, a.key
		if !w.isSlow(a) && !a.doubted || checked[desc.RangeID] {
			continue
		}
		checked[desc.RangeID] = true
		for _, d := range desc.Replicas {
			if d.Type.Votes() && !a.mayWaitAt(d.NodeID) && reaches(r.tr, d.NodeID) {
				r.p.Go("router: lease check", func(t env.Task) { w.ask(t, desc.RangeID, key, d) })
			}
		}
	}
	w.armed = false
	if len(checked) > 0 {
		w.arm(leaseCheckInterval)
	} else if w.first != nil {
		w.arm(w.first.began + slowAttempt - r.p.Mono())
	}
}

// mayWaitAt reports whether the attempt was sent to a node, or may have been forwarded to it.
func (a *watchedAttempt) mayWaitAt(n kv.NodeID) bool {
	return a.to == n || slices.Contains(a.proxyTo, n)
}

// ask sends a read that only a leaseholder serves, and that neither waits for locks nor affects
// writers. If d serves it, the range's earlier attempts at other replicas are superseded.
func (w *leaseWatch) ask(t env.Task, id kv.RangeID, key keys.Key, d kv.ReplicaDescriptor) {
	r := w.r
	asked := r.p.Mono()
	header := kv.Header{RangeID: id, Gateway: r.cfg.Self, WaitPolicy: kv.WaitCommitted, Deadline: answerIn(slowAttempt)}
	br, err := r.tr.Send(t, d.NodeID, &kv.BatchRequest{Header: header, Requests: []kv.Request{&kv.GetRequest{Key: key}}}, slowAttempt)
	if err != nil || br.Err != nil {
		return
	}
	for a := w.first; a != nil && a.began < asked; a = a.next {
		if a.entry.desc.RangeID == id && !a.mayWaitAt(d.NodeID) {
			a.entry.holder = d.ReplicaID
			w.supersede(a)
		}
	}
}

// supersede abandons an attempt by making its task's deadline expire. That leaves a batch which is not
// repeatable in doubt, so it gets until the next check: after a lease transfer, its response is on the way.
func (w *leaseWatch) supersede(a *watchedAttempt) {
	if a.repeatable || a.superseded {
		w.r.p.Probe(rules.AttemptAbandoned)
		a.abandoned = true
		a.task.SetDeadline(w.r.p.Mono())
		a.task.Wake()
	}
	a.superseded = true
}
