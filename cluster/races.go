package cluster

import (
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

var (
	_ nemesis.EventCauser = (*Cluster)(nil)
	_ nemesis.Isolator    = (*causing)(nil)
)

// raceEvent is an event of the database that races can cause.
type raceEvent struct {
	name string
	// step checks the real state and reports whether the event has happened. If not, it makes the next
	// request that leads to it. Requests are refused for many reasons, so it is called repeatedly.
	step func(*causing) bool
	// onStore is set if the event concerns the engine, and needs no leaseholder.
	onStore bool
}

func raceEvents() []raceEvent {
	return []raceEvent{
		{name: "split", step: (*causing).split},
		{name: "merge", step: (*causing).merge},
		{name: "lease-transfer", step: (*causing).transferLease},
		{name: "lease-expiry", step: (*causing).expireLease},
		{name: "remove-replica", step: (*causing).removeReplica},
		{name: "snapshot", step: (*causing).applySnapshot},
		{name: "gc", step: (*causing).collectGarbage},
		{name: "flush", step: (*causing).flush, onStore: true},
		{name: "compaction", step: (*causing).compact, onStore: true},
		{name: "truncate-log", step: (*causing).truncateLog},
	}
}

// RaceEvents returns the events that races can cause in a cluster with these timeouts.
func RaceEvents(lease, election time.Duration) []nemesis.RaceEvent {
	events := nemesis.RaceEventsOf(nil, election)
	for _, e := range raceEvents() {
		if events = append(events, nemesis.RaceEvent{Name: e.name, Limit: election}); !e.onStore {
			events[len(events)-1].Limit = 2*lease + 2*election // a lease may have to expire first
		}
	}
	return events
}

const (
	// causePoll is how often the step of an event is called.
	causePoll = 5 * time.Millisecond
	// causeRetry is the pause after a refused request.
	causeRetry = 50 * time.Millisecond
	// requestPatience is how long a request may take before the held task is assumed to block it.
	requestPatience = 700 * time.Millisecond
	// oneWayTime is how long a node may still send after it has stopped receiving.
	oneWayTime = 300 * time.Millisecond
)

// causing is an event on its way. It implements nemesis.Effect.
type causing struct {
	*Cluster
	event raceEvent
	// node and subject are the replica that the event is to happen to.
	node    *Node
	subject *replica.Replica
	before  replica.State // of the subject, when the race began

	// abrupt is set if the subject loses its lease by isolation rather than by a transfer.
	abrupt bool

	logStart uint64 // the subject's log started after this index
	needed   uint64 // the subject's log lacks this entry, and the leader's does too; 0: not yet

	busy                 *sim.Proc // that is carrying out a request
	requestedAt, retryAt sim.Time
	succeeded, refused   int // requests
	faults               []nemesis.Effect
	cutOff               *Node // the leaseholder that is or was isolated, or nil
	deposing             bool  // the subject is isolated until another replica has the lease
	happened             bool
	healed               bool
}

// Cause implements nemesis.EventCauser. The event happens to the node's replica of the range. If the
// node has none, as a gateway or a node that is starting may not, it happens to another replica. Flushes and compactions always
// happen on the node.
func (c *Cluster) Cause(event, node string, rangeID int64) nemesis.Effect {
	events := raceEvents()
	e := &causing{Cluster: c, node: c.node(node), abrupt: c.sim.Rand("races").IntN(2) == 0}
	e.event = events[slices.IndexFunc(events, func(e raceEvent) bool { return e.name == event })] // plans are checked before
	e.poll(kv.RangeID(rangeID))
	return e
}

// Count implements nemesis.Effect.
func (e *causing) Count() int64 {
	if e.happened {
		return 1
	}
	return 0
}

// Isolated implements nemesis.Isolator.
func (e *causing) Isolated() string {
	if !slices.Contains(e.isolations, e) {
		return ""
	}
	return e.cutOff.Name()
}

// Heal implements nemesis.Effect. A request that has begun is completed.
func (e *causing) Heal() {
	e.healed = true
	e.healFaults()
}

func (e *causing) healFaults() {
	for _, f := range e.faults {
		f.Heal()
	}
	e.faults = nil
	e.isolations = slices.DeleteFunc(e.isolations, func(other *causing) bool { return other == e })
}

func (e *causing) poll(id kv.RangeID) {
	if e.healed {
		return
	}
	if e.subject == nil && e.node.server == nil && !e.event.onStore { // the node is starting
		e.node = e.nodes[e.sim.Rand("races").IntN(len(e.nodes))]
	}
	if e.subject == nil && e.node.server != nil {
		e.chooseSubject(id)
	}
	if e.subject != nil && (e.node.server == nil || e.node.server.Replica(e.subject.RangeID()) != e.subject && !e.subject.Gone()) {
		return // its process has ended, or its store has failed
	}
	if e.happened = e.subject != nil && !e.deposeIfBlocked() && e.event.step(e); !e.happened {
		e.sim.Schedule(causePoll, "cause an event", func() { e.poll(id) })
	}
}

// deposeIfBlocked isolates the subject if it has the lease and a request to it makes no progress, and
// reports whether it is still isolated. The held task may have latches that the request needs. The event
// then happens under another replica's lease, and reaches the subject through Raft.
func (e *causing) deposeIfBlocked() bool {
	id := e.subject.RangeID()
	if e.cutOff == nil && !e.event.onStore && e.busy != nil && e.sim.Now() > e.requestedAt.Add(requestPatience) &&
		e.subject.State().Lease.Replica.ReplicaID == e.subject.Self().ReplicaID {
		if e.isolate(e.node); e.cutOff != nil {
			e.deposing, e.busy = true, nil
		}
	}
	if !e.deposing {
		return false
	}
	if e.find(id, func(r *replica.Replica) bool { return r != e.subject && r.HoldsLease() }) == nil {
		e.acquireLease(id)
		return true
	}
	e.healFaults()
	e.deposing = false
	return false
}

// chooseSubject selects the replica. Without a range it draws one of the node's replicas, and prefers
// those with the lease and with clients' data.
func (e *causing) chooseSubject(id kv.RangeID) {
	e.subject = e.node.server.Replica(id)
	if e.subject == nil && !e.event.onStore {
		if other := e.find(id, (*replica.Replica).HoldsLease); other != nil {
			e.node, e.subject = other, other.server.Replica(id)
		}
	}
	if e.subject == nil {
		var candidates []*replica.Replica
		e.node.server.VisitReplicas(func(r *replica.Replica) bool {
			weight := 1
			if r.HoldsLease() {
				weight *= 3
			}
			if !r.Desc().StartKey.Less(keys.ClientStart) {
				weight *= 8
			}
			candidates = append(candidates, slices.Repeat([]*replica.Replica{r}, weight)...)
			return true
		})
		if len(candidates) == 0 {
			return
		}
		e.subject = candidates[e.sim.Rand("races").IntN(len(candidates))]
	}
	e.before = *e.subject.State()
	e.logStart, _ = e.subject.LogBounds()
}

// request calls do in a task of a node, unless the previous request is in progress or was just refused.
func (e *causing) request(n *Node, do func(t env.Task, s *server.Server) bool) {
	if n == nil || e.busy != nil && e.busy.Alive() || e.sim.Now() < e.retryAt {
		return
	}
	p, s := n.machine.Proc(), n.server
	e.busy, e.requestedAt = p, e.sim.Now()
	p.Go("admin request", func(t env.Task) {
		t.SetDeadline(p.Mono() + moveLimit)
		ok := false
		s.Guard(func() { ok = do(t, s) })
		if e.busy = nil; ok {
			e.succeeded++
		} else {
			e.refused++
			e.retryAt = e.sim.Now().Add(causeRetry)
		}
	})
}

// atLeaseholder calls do with the replica of a range that holds the lease. If there is none, it has the
// leader acquire one.
func (e *causing) atLeaseholder(id kv.RangeID, do func(t env.Task, s *server.Server, r *replica.Replica) bool) {
	n := e.find(id, (*replica.Replica).HoldsLease)
	if n == nil {
		e.acquireLease(id)
		return
	}
	r := n.server.Replica(id)
	e.request(n, func(t env.Task, s *server.Server) bool { return !r.Gone() && do(t, s, r) })
}

// acquireLease asks another node for the statistics of the subject's range or of a neighbour, which
// wakes the range and makes it acquire a lease, as any client's request would.
func (e *causing) acquireLease(id kv.RangeID) {
	n := e.find(id, func(r *replica.Replica) bool { return r != e.subject })
	if n == nil {
		return
	}
	key := n.server.Replica(id).Desc().StartKey
	e.request(n, func(t env.Task, s *server.Server) bool {
		t.SetDeadline(s.Env().Mono() + requestPatience)
		_, _ = s.DB().Batch(t, kv.Header{}, &kv.RangeStatsRequest{Key: key}) // the next step sees the outcome
		return false
	})
}

// sendAdmin sends an administrative request to the leaseholder of a range.
func (e *causing) sendAdmin(id kv.RangeID, q kv.Request) {
	e.atLeaseholder(id, func(t env.Task, _ *server.Server, r *replica.Replica) bool {
		return e.NodeOf(r.Self().NodeID).request(id, q)(t)
	})
}

// newestDesc returns the descriptor with the highest generation among the replicas that match, or nil.
func (e *causing) newestDesc(match func(*kv.RangeDescriptor) bool) (newest *kv.RangeDescriptor) {
	for _, n := range e.nodes {
		if n.server != nil {
			n.server.VisitReplicas(func(r *replica.Replica) bool {
				if d := r.Desc(); match(d) && (newest == nil || d.Generation > newest.Generation) {
					newest = d
				}
				return true
			})
		}
	}
	return newest
}

// rangeDesc returns the newest descriptor of the subject's range.
func (e *causing) rangeDesc() *kv.RangeDescriptor {
	if d := e.newestDesc(func(d *kv.RangeDescriptor) bool { return d.RangeID == e.subject.RangeID() }); d != nil {
		return d
	}
	return e.subject.Desc()
}

// isolate cuts a node off from the other nodes until the race ends. Clients still reach it. Half of
// the time its own messages get through for a little longer, so that its last proposals commit
// without its knowledge.
//
// It does nothing while a race isolates another node, since ranges would lose their quorum.
func (e *causing) isolate(n *Node) {
	if slices.ContainsFunc(e.isolations, func(other *causing) bool { return other.cutOff != n }) {
		return
	}
	e.cutOff, e.isolations = n, append(e.isolations, e)
	var others []string
	for _, other := range e.nodes {
		if other != n {
			others = append(others, other.Name())
		}
	}
	alone := []string{n.Name()}
	e.faults = append(e.faults, e.Cut(others, alone, nemesis.Drop))
	e.sim.Schedule(time.Duration(e.sim.Rand("races").IntN(2))*oneWayTime, "cause an event", func() {
		if slices.Contains(e.isolations, e) {
			e.faults = append(e.faults, e.Cut(alone, others, nemesis.Drop))
		}
	})
}
