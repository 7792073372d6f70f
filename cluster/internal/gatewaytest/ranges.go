package gatewaytest

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// maxNodes limits the nodes that a history adds, and so its cost.
const maxNodes = 12

// modelRange is the current state of a range. Descriptors are immutable.
type modelRange struct {
	desc  *kv.RangeDescriptor
	lease kv.Lease
}

// node is a node with one store.
type node struct {
	id kv.NodeID
	// replicas are the descriptors that the store has applied. Those of removed replicas are out of date.
	replicas       []*kv.RangeDescriptor
	decommissioned bool
	silent         bool // calls time out instead of being refused, once it is decommissioned
}

// metaRecord is a key of meta1 or meta2. A nil descriptor stands for no value.
type metaRecord struct {
	key       keys.Key
	committed *kv.RangeDescriptor
	// provisional is the value of the intent, and outcome the value after its resolution. Both equal
	// committed if there is no intent.
	provisional, outcome *kv.RangeDescriptor
}

func (m *metaRecord) resolve() { m.committed, m.provisional = m.outcome, m.outcome }

// layout models the ranges of a cluster, their replicas and their meta records.
type layout struct {
	*history
	nodes     []*node
	ranges    []*modelRange // by key
	meta      []*metaRecord // by key
	lastID    kv.RangeID
	splitKeys []keys.Key
	// These are the percentages of intents that stay, of changes that abort, and of removed replicas that stay.
	unresolvedRate, abortRate, leftOverRate int
}

// newLayout returns a cluster with one range, which can split at the given keys and in meta2.
func newLayout(h *history, userKeys []keys.Key) *layout {
	l := &layout{history: h, lastID: 1, splitKeys: slices.Clone(userKeys)}
	for range oneOf(h, 0, 0, 1, 3) {
		l.splitKeys = append(l.splitKeys, keys.Meta2Key(oneOf(h, userKeys...)))
	}
	first := &kv.RangeDescriptor{RangeID: 1, EndKey: keys.Max, NextReplicaID: 1}
	replicas := oneOf(h, 1, 3)
	for i := range 2*replicas + 1 { // enough for a range to leave all its nodes
		n := l.addNode()
		if i < replicas {
			first = withReplica(first, n.id, kv.VoterFull)
		}
	}
	l.ranges = []*modelRange{{desc: first, lease: kv.Lease{Replica: first.Replicas[0], Sequence: 1}}}
	l.commit(l.ranges, first)
	l.unresolvedRate, l.abortRate, l.leftOverRate = oneOf(h, 25, 75, 100), oneOf(h, 0, 0, 20), oneOf(h, 0, 50, 100)
	return l
}

// withReplica returns the next generation of d, in which a node has a replica of the given type.
func withReplica(d *kv.RangeDescriptor, id kv.NodeID, kind kv.ReplicaType) *kv.RangeDescriptor {
	next := withoutReplica(d, id)
	replica, exists := d.Replica(kv.StoreID(id))
	if !exists {
		replica = kv.ReplicaDescriptor{NodeID: id, StoreID: kv.StoreID(id), ReplicaID: next.NextReplicaID}
		next.NextReplicaID++
	}
	replica.Type = kind
	next.Replicas = append(next.Replicas, replica)
	return next
}

// withoutReplica returns the next generation of d, in which a node has no replica.
func withoutReplica(d *kv.RangeDescriptor, id kv.NodeID) *kv.RangeDescriptor {
	next := *d
	next.Generation++
	next.Replicas = slices.DeleteFunc(slices.Clone(d.Replicas), func(r kv.ReplicaDescriptor) bool { return r.NodeID == id })
	return &next
}

func (n *node) isMemberOf(d *kv.RangeDescriptor) bool {
	_, ok := d.Replica(kv.StoreID(n.id))
	return ok
}

// commit runs the transaction that replaces adjacent ranges with others, and reports whether it has committed.
func (l *layout) commit(old []*modelRange, next ...*kv.RangeDescriptor) bool {
	commits := !l.chance(l.abortRate)
	l.log("change to %v commits: %t", next, commits)
	l.writeMeta(old, next, commits)
	if !commits {
		return false
	}
	var ranges []*modelRange
	for _, d := range next {
		ranges = append(ranges, &modelRange{desc: d, lease: old[0].lease})
		for _, n := range l.nodes {
			l.apply(n, d)
		}
	}
	i := slices.Index(l.ranges, old[0])
	l.ranges = slices.Replace(l.ranges, i, i+len(old), ranges...)
	return true
}

// apply notifies a store of a new descriptor. A replica that has been removed may never learn of that.
func (l *layout) apply(n *node, d *kv.RangeDescriptor) {
	if !n.isMemberOf(d) && l.chance(l.leftOverRate) {
		return
	}
	n.replicas = slices.DeleteFunc(n.replicas, func(old *kv.RangeDescriptor) bool { return old.Span().Overlaps(d.Span()) })
	if n.isMemberOf(d) {
		n.replicas = append(n.replicas, d)
	}
}

// writeMeta writes the intents of a change. Like a store, it first resolves those of earlier changes of the
// same keys, so each record is at most one change behind.
func (l *layout) writeMeta(old []*modelRange, next []*kv.RangeDescriptor, commits bool) {
	for _, span := range keys.MetaWithin(next[0].StartKey, next[len(next)-1].EndKey) {
		l.resolveSpan(span)
	}
	var written []*metaRecord
	write := func(of, value *kv.RangeDescriptor) {
		for _, k := range keys.MetaKeys(of.StartKey, of.EndKey) {
			m := l.record(k)
			if !slices.Contains(written, m) {
				m.resolve()
				written = append(written, m)
			}
			m.provisional = value
		}
	}
	for _, r := range old {
		write(r.desc, nil)
	}
	for _, d := range next {
		write(d, d)
	}
	for _, m := range written {
		if commits {
			m.outcome = m.provisional
		}
		// A commit resolves the intents in its own range atomically.
		isLocal := old[0].desc.ContainsKey(m.key) || next[0].ContainsKey(m.key)
		if commits && isLocal || !l.chance(l.unresolvedRate) {
			m.resolve()
		} else {
			l.log("%s remains an intent", m.key)
		}
	}
}

// record returns the meta record of a key, which it creates if necessary.
func (l *layout) record(k keys.Key) *metaRecord {
	i, found := slices.BinarySearchFunc(l.meta, k, func(m *metaRecord, k keys.Key) int { return m.key.Compare(k) })
	if !found {
		l.meta = slices.Insert(l.meta, i, &metaRecord{key: k})
	}
	return l.meta[i]
}

func (l *layout) resolveSpan(span keys.Span) {
	for _, m := range l.meta {
		if span.ContainsKey(m.key) {
			m.resolve()
		}
	}
}

// indexOf returns the position of the range that has a key.
func (l *layout) indexOf(k keys.Key) int {
	return slices.IndexFunc(l.ranges, func(r *modelRange) bool { return r.desc.ContainsKey(k) })
}

// changes returns all kinds of changes. Each does nothing if it is impossible at the place that it draws.
func (l *layout) changes() []func() {
	return []func(){l.split, l.split, l.merge, l.rebalance, l.transferLease, l.resolveRecord, l.replaceNodes}
}

func (l *layout) split() { l.splitAt(oneOf(l.history, l.splitKeys...)) }

func (l *layout) splitAt(k keys.Key) {
	i := l.indexOf(k)
	left := *l.ranges[i].desc
	if left.StartKey.Equal(k) {
		return
	}
	left.Generation++
	l.lastID++
	right := left
	left.EndKey, right.StartKey, right.RangeID = k, k, l.lastID
	l.commit(l.ranges[i:i+1], &left, &right)
}

// merge moves a range to the stores of its left neighbour, and merges the two.
func (l *layout) merge() {
	i := l.rng.IntN(len(l.ranges))
	if i == 0 {
		return
	}
	left := l.ranges[i-1].desc
	l.relocate(i, l.membersOf(left))
	if right := l.ranges[i].desc; kv.CheckMerge(left, right) == nil {
		l.commit(l.ranges[i-1:i+1], new(kv.Merged(left, right)))
	}
}

// rebalance moves a range to drawn nodes.
func (l *layout) rebalance() {
	targets := slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return n.decommissioned })
	l.rng.Shuffle(len(targets), func(i, j int) { targets[i], targets[j] = targets[j], targets[i] })
	l.relocate(l.rng.IntN(len(l.ranges)), targets[:min(len(targets), oneOf(l.history, 1, 3))])
}

// relocate moves the range at a position to the targets, one replica at a time. It stops if a step aborts.
func (l *layout) relocate(i int, targets []*node) {
	change := func(next *kv.RangeDescriptor) bool { return l.commit(l.ranges[i:i+1], next) }
	for _, n := range targets {
		for _, kind := range []kv.ReplicaType{kv.Learner, kv.VoterFull} {
			replica, exists := l.ranges[i].desc.Replica(kv.StoreID(n.id))
			if exists && (replica.Type == kind || replica.Type == kv.VoterFull) {
				continue
			}
			if !change(withReplica(l.ranges[i].desc, n.id, kind)) {
				return
			}
		}
	}
	for _, n := range l.nodes {
		r := l.ranges[i]
		if !n.isMemberOf(r.desc) || slices.Contains(targets, n) {
			continue
		}
		if r.lease.Replica.NodeID == n.id {
			l.setLeaseholder(r, targets[0].id)
		}
		if !change(withoutReplica(r.desc, n.id)) {
			return
		}
	}
}

func (l *layout) transferLease() {
	r := oneOf(l.history, l.ranges...)
	if to := oneOf(l.history, r.desc.Replicas...); to.Type == kv.VoterFull {
		l.setLeaseholder(r, to.NodeID)
	}
}

func (l *layout) setLeaseholder(r *modelRange, id kv.NodeID) {
	l.log("n%d gets the lease of r%d", id, r.desc.RangeID)
	r.lease.Replica, _ = r.desc.Replica(kv.StoreID(id))
	r.lease.Sequence++
}

func (l *layout) resolveRecord() {
	m := oneOf(l.history, l.meta...)
	l.log("%s is resolved", m.key)
	m.resolve()
}

// replaceNodes decommissions some or all nodes of a range.
func (l *layout) replaceNodes() {
	replicas := oneOf(l.history, l.ranges...).desc.Replicas
	for _, r := range replicas[l.rng.IntN(len(replicas)):] {
		if len(l.nodes) < maxNodes {
			l.decommission(l.nodes[r.NodeID-1])
		}
	}
}

// decommission moves the replicas of a node to a new one. It removes the node unless a move aborts.
func (l *layout) decommission(old *node) {
	added := l.addNode()
	for i := range l.ranges {
		if d := l.ranges[i].desc; old.isMemberOf(d) {
			l.relocate(i, append(l.membersOf(withoutReplica(d, old.id)), added))
		}
		if old.isMemberOf(l.ranges[i].desc) {
			return
		}
	}
	l.log("n%d is decommissioned", old.id)
	old.decommissioned = true
}

func (l *layout) addNode() *node {
	n := &node{id: kv.NodeID(len(l.nodes) + 1), silent: l.chance(75)}
	l.nodes = append(l.nodes, n)
	return n
}

func (l *layout) membersOf(d *kv.RangeDescriptor) []*node {
	return slices.DeleteFunc(slices.Clone(l.nodes), func(n *node) bool { return !n.isMemberOf(d) })
}

// refusal returns the error with which a store refuses a batch, or nil if it serves it.
func (l *layout) refusal(n *node, ba *kv.BatchRequest) *kv.Error {
	err := &kv.Error{Kind: kv.RangeNotFound, Index: -1, RangeID: ba.RangeID}
	if i := slices.IndexFunc(n.replicas, func(d *kv.RangeDescriptor) bool { return d.RangeID == ba.RangeID }); i >= 0 {
		d := n.replicas[i]
		current := l.ranges[l.indexOf(d.StartKey)]
		err.Kind, err.Descs = kv.NotLeaseholder, []*kv.RangeDescriptor{d}
		switch {
		case !d.ContainsSpan(ba.Span()):
			err.Kind = kv.RangeKeyMismatch
		case d != current.desc: // a removed replica knows no valid lease
			return err
		case current.lease.Replica.NodeID != n.id:
			err.Lease = new(current.lease)
			return err
		default:
			return nil
		}
	}
	for _, d := range n.replicas { // as in Store.AddNeighbours
		hasKey := func(q kv.Request) bool { return d.ContainsKey(q.Span().Key) }
		if d.RangeID != ba.RangeID && slices.ContainsFunc(ba.Requests, hasKey) {
			err.Descs = append(err.Descs, d)
		}
	}
	return err
}

// metaRows returns the meta records that a batch reads. Only the policies of lookups leave intents alone.
func (l *layout) metaRows(ba *kv.BatchRequest) (rows []kv.KeyValue) {
	span := ba.Span()
	if ba.WaitPolicy != kv.WaitCommitted && ba.WaitPolicy != kv.WaitProvisional {
		l.resolveSpan(span)
	}
	for _, m := range l.meta {
		d := m.committed
		if ba.WaitPolicy == kv.WaitProvisional {
			d = m.provisional
		}
		if d != nil && span.ContainsKey(m.key) {
			rows = append(rows, kv.KeyValue{Key: m.key, Value: d.Encode(nil)})
		}
	}
	return rows
}
