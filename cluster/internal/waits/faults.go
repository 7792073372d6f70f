package waits

import (
	"errors"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/replica"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// excuse makes a fault a reason to wait for the next d.
func (x *Test) excuse(d time.Duration) {
	now := x.sim.Now()
	x.disturbed = true
	x.recoveredAt = max(x.recoveredAt, now.Add(d))
	x.requeues = append(x.requeues, period{now, now.Add(d + x.prompt)})
}

// excuseDuring makes a fault a reason to wait while run runs, and for d afterwards. run must limit its own duration.
func (x *Test) excuseDuring(d time.Duration, run func()) {
	began := x.sim.Now()
	x.disturbed = true
	x.openFaults++
	run()
	x.openFaults--
	x.requeues = append(x.requeues, period{began, x.sim.Now()})
	x.excuse(d)
}

// crashClient crashes the client of a running session. It prefers one in a call, whose cleanup is harder.
func (x *Test) crashClient(env.Task) {
	running := slices.DeleteFunc(slices.Clone(x.sessions), func(s *session) bool { return s.client == "" || s.task == nil || s.done })
	if len(running) == 0 {
		return
	}
	s := oneOf(x, running...)
	if s.pending == nil {
		s = oneOf(x, running...)
	}
	x.log("the client of %s crashes", s.name)
	s.clientCrashed, s.mayHandOver, s.done = true, true, true
	s.activeUntil = x.sim.Now().Add(x.disconnect)
	x.Cluster.Crash(s.client)
}

// changeRange transfers the lease of the range that was locked last, splits it or merges it. The
// database may refuse each of these.
func (x *Test) changeRange(t env.Task) {
	at := x.lockedKey
	node, r := x.leaseholder(at)
	if r == nil {
		return
	}
	db := x.Cluster.ServerOf(node).DB()
	change := oneOf(x, "lease transfer", "lease transfer", "split", "merge")
	x.log("%s of r%d at %s", change, r.RangeID(), at)
	x.excuseDuring(0, func() {
		done := x.goOn(node, func(t env.Task) {
			t.SetDeadline(x.Cluster.ServerOf(node).Env().Mono() + x.failover)
			switch change {
			case "split":
				_, _ = db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: at, SplitKey: at})
			case "merge":
				_, _ = db.Batch(t, kv.Header{}, &kv.AdminMergeRequest{Key: at})
			default:
				_, _ = r.TransferLease(t, oneOf(x, r.Desc().Replicas...).StoreID)
			}
		})
		x.require(t, 2*x.failover, "a "+change+" has not returned", done)
	})
	// Leadership follows the lease within an election's time. The waiters are back in their queues sooner.
	x.recoveredAt = max(x.recoveredAt, x.sim.Now().Add(x.election))
}

// leaseholdersLead reports whether each leaseholder is also the Raft leader of its range.
func (x *Test) leaseholdersLead() bool {
	lead := true
	for _, n := range x.healthyNodes() {
		x.Cluster.ServerOf(n).VisitReplicas(func(r *replica.Replica) bool {
			lead = lead && (r.IsLeader() || !r.HoldsLease())
			return lead
		})
	}
	return lead
}

// leaseholder returns the replica that holds the lease of a key, or nil.
func (x *Test) leaseholder(k keys.Key) (node kv.NodeID, found *replica.Replica) {
	for _, n := range x.healthyNodes() {
		x.Cluster.ServerOf(n).VisitReplicas(func(r *replica.Replica) bool {
			if r.Desc().ContainsKey(k) && r.HoldsLease() {
				node, found = n, r
			}
			return true
		})
	}
	return node, found
}

// requestFault is a fault that hits one attempt of a batch.
type requestFault int

const (
	noRequestFault requestFault = iota
	// dropMessage loses the request or its response, and the sender gets no error.
	dropMessage
	// failAttempt loses the request or its response, and the sender gets an error.
	failAttempt
	// resetConnections breaks all connections between the receiver and other nodes while it serves the request.
	resetConnections
)

var errLost = errors.New("lost by a fault")

// transport injects the round's fault into the attempts of one gateway.
type transport struct {
	kvclient.Transport
	x     *Test
	clock *hlc.Clock
}

// interceptTransports wraps the transports of the nodes that have started since the last call.
func (x *Test) interceptTransports() {
	for _, n := range x.healthyNodes() {
		if s := x.Cluster.ServerOf(n); s != x.wrapped[n-1] {
			x.wrapped[n-1] = s
			s.Router().(*kvclient.Router).WrapTransport(func(next kvclient.Transport) kvclient.Transport { return transport{next, x, s.Clock()} })
		}
	}
}

// Send implements kvclient.Transport. It may inject a fault, and reports the outcome to the model.
func (tr transport) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	x := tr.x
	if x.trips.covers(ba) {
		defer x.trips.begin()()
		_ = t.Sleep(minTrip)
	}
	if ba.Txn == nil {
		return tr.Transport.Send(t, to, ba, timeout)
	}
	if k := ba.Span().Key; ba.Locks() && keys.TablePrefix(keys.FirstUserTable).Less(k) {
		x.lockedKey = k.Clone()
	}
	if x.violation != nil {
		// The run continues, and a livelock would make its remaining minutes expensive.
		_ = t.Sleep(pollInterval)
	}
	x.bypassesLease = x.bypassesLease || locksVersion(ba)
	sender := x.senderOf(ba)
	x.stallSchemaChange(t, ba)
	switch m := x.drawRequestFault(ba); m {
	case dropMessage, failAttempt:
		return nil, tr.lose(t, to, ba, timeout, m == dropMessage)
	case resetConnections:
		const replicationTime = 3 * time.Millisecond
		x.excuse(replicationTime)
		x.sim.Schedule(x.uniform(replicationTime), "reset connections", func() { x.reset(to) })
	}
	sent := x.sim.Now()
	br, err := tr.Transport.Send(t, to, ba, timeout)
	if err == nil && br.Err != nil && sender != nil {
		x.noteInterruptedWait(sender, period{sent, x.sim.Now()}, ba.LockTimeout, br.Err)
	}
	if err == nil && br.Err == nil {
		if x.WeakLevels && sender != nil && ba.ReadsOnly() && !ba.Locks() {
			x.noteAnsweredRead(sender, period{sent, x.sim.Now()})
		}
		x.watchCatalog(ba, br)
		x.watchTimestamp(br.Txn, tr.clock)
	}
	if err != nil || br.Err != nil && br.Err.Kind != kv.LockConflict {
		// A waiter is not in its queue until the gateway has sent it again. A lock conflict does not
		// count, because most statements begin with an attempt that does not wait.
		x.requeues = append(x.requeues, period{x.sim.Now(), x.sim.Now().Add(x.prompt)})
	}
	return br, err
}

// reset breaks the connections between a node and the others.
func (x *Test) reset(node kv.NodeID) {
	x.log("the connections of n%d are reset", node)
	before := x.leaders()
	x.excuse(x.retry)
	x.Cluster.Reset([]string{x.nodeName(node)}, x.otherNodes(node))
	// A quiesced follower that wakes without a connection to its leader campaigns at once.
	x.sim.Schedule(x.retry, "look for elections", func() {
		if !slices.Equal(before, x.leaders()) {
			x.log("the reset has caused an election")
			x.excuse(x.failover)
		}
	})
}

// leadership is what a replica knows about its Raft leader.
type leadership struct {
	leader kv.ReplicaID
	term   uint64
}

func (x *Test) leaders() (all []leadership) {
	for _, n := range x.healthyNodes() {
		x.Cluster.ServerOf(n).VisitReplicas(func(r *replica.Replica) bool {
			leader, term := r.Leader()
			all = append(all, leadership{leader, term})
			return true
		})
	}
	return all
}

// drawRequestFault returns what happens to an attempt. The faults do not overlap, so back-offs do not grow.
func (x *Test) drawRequestFault(ba *kv.BatchRequest) requestFault {
	recovering := x.openFaults > 0 || x.sim.Now() < x.recoveredAt.Add(x.prompt)
	if x.requestFaultsLeft == 0 || recovering {
		return noRequestFault
	}
	// Reads and periodic heartbeats are frequent, but few clients depend on each of them.
	percent := 5
	if ba.Locks() || ba.EndTxn() != nil || ba.Patient && !ba.ReadsOnly() {
		percent = 40
	}
	if x.requestFault == dropMessage && !hasAttemptTimeout(ba) || !x.chance(percent) {
		return noRequestFault
	}
	x.requestFaultsLeft--
	return x.requestFault
}

// hasAttemptTimeout reports whether a batch writes a transaction's record and waits for no lock. The
// loss of another batch looks like a wait for a lock, so it may take the whole deadline.
func hasAttemptTimeout(ba *kv.BatchRequest) bool {
	writesRecord := ba.EndTxn() != nil || ba.Requests[0].Method() == kv.HeartbeatTxn
	return writesRecord && (!ba.Locks() || ba.WaitPolicy == kv.WaitError)
}

// lose loses the request or the response of an attempt, and returns the sender's error.
func (tr transport) lose(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration, silently bool) error {
	x, began := tr.x, tr.x.sim.Now()
	lost := oneOf(x, "request", "response")
	if lost == "response" {
		_, _ = tr.Transport.Send(t, to, ba, timeout)
	}
	x.log("the %s of %s is lost (silently: %t)", lost, ba.String(), silently)
	if silently {
		// If the sender gives up, its transaction has to expire.
		x.excuse(min(x.request, maxCommitAttempt) + x.expiration)
		_ = t.Sleep(max(0, timeout-time.Duration(x.sim.Now()-began)))
	} else {
		x.excuse(x.retry)
	}
	return &rpc.Error{Peer: "a replica", Sent: true, Cause: errLost}
}
