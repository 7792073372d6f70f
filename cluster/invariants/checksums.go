package invariants

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"syscall"

	"github.com/cespare/xxhash/v2"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// CompareReplicas compares, range by range, all living replicas that have applied
// the same index. What is replicated must be the same, byte for byte.
// It returns how many versions and records it has read.
func (w *Watcher) CompareReplicas() (entries int64) {
	w.CheckTiling()
	for _, desc := range w.Ranges() {
		entries += w.compareRange(desc)
	}
	return entries
}

// compareRange compares the logs and the contents of a range's living replicas, and returns the
// number of versions and records that it has read.
func (w *Watcher) compareRange(desc *kv.RangeDescriptor) (entries int64) {
	type seen struct {
		index uint64
		sum   uint64
		who   kv.ReplicaDescriptor
	}
	var all []seen
	var living []cluster.Replica
	for _, d := range desc.Replicas {
		r := w.cluster.ReplicaAt(desc.RangeID, d)
		if r == nil {
			continue
		}
		living = append(living, r)
		sum, n, err := checksum(r)
		entries += n
		if err != nil {
			w.unread(err, d.NodeID, fmt.Sprintf("r%d: contents of %s", desc.RangeID, d))
			continue
		}
		all = append(all, seen{r.State().AppliedIndex, sum, d})
	}
	w.checkLogsMatch(living)
	for i := range all {
		for j := i + 1; j < len(all); j++ {
			if all[i].index != all[j].index {
				continue
			}
			w.sums++
			if all[i].sum != all[j].sum {
				w.foundToDiffer()
				// The first line becomes the signature, and one bug can leave many kinds of differences.
				w.divergence("r%d: %s and %s differ at applied index %d\n%s", desc.RangeID, all[i].who, all[j].who, all[i].index,
					w.difference(desc.RangeID, all[i].who, all[j].who))
			}
		}
	}
	return entries
}

// difference says what the first key in which two replicas differ holds at each.
func (w *Watcher) difference(id kv.RangeID, a, b kv.ReplicaDescriptor) string {
	var sides [2][]byte
	for i, d := range []kv.ReplicaDescriptor{a, b} {
		var err error
		if sides[i], err = appendContents(nil, w.cluster.ReplicaAt(id, d)); err != nil {
			return err.Error()
		}
	}
	return firstDifference(sides[0], sides[1]).between(a, b)
}

// unread tells what could not be read of a node. A disk that fails to read at all, under a
// fault, says nothing of what is on it, and one that has rotted is refused by its engine as it
// should be: the node ends itself when it notices.
func (w *Watcher) unread(err error, id kv.NodeID, what string) {
	n := w.cluster.NodeOf(id)
	rotten := n != nil && n.Rotten() && cluster.FoundRot(err.Error())
	if !rotten && !errors.Is(err, syscall.EIO) {
		w.problem("%s cannot be read: %v", what, err)
	}
}

// checksum hashes everything that the replicas of a range have in common, and counts it.
func checksum(r cluster.Replica) (sum uint64, entries int64, err error) {
	for _, span := range replica.ReplicatedSpans(r.Desc()) {
		err := cluster.ScanEngine(r, span, func(key, value []byte) {
			// Each step is a bijection of sum, so one differing key or value changes the result.
			// Hashing short slices whole is several times faster than streaming them.
			const odd = 0x9e3779b97f4a7c15
			sum = bits.RotateLeft64((sum^xxhash.Sum64(key))*odd, 29)
			sum = bits.RotateLeft64((sum^xxhash.Sum64(value))*odd, 29)
			entries++
		})
		if err != nil {
			return 0, entries, err
		}
	}
	return sum, entries, nil
}

// Goal is how far a range has come on the replica that is ahead of the others.
type Goal struct {
	Range kv.RangeID
	Index uint64
}

// Goals tells how far each range has come at this moment.
func (w *Watcher) Goals() []Goal {
	var all []Goal
	for _, desc := range w.Ranges() {
		g := Goal{Range: desc.RangeID}
		w.visitStaying(desc, func(r cluster.Replica) bool {
			if r != nil {
				g.Index = max(g.Index, r.State().AppliedIndex)
			}
			return true
		})
		all = append(all, g)
	}
	return all
}

// Reached reports whether all replicas of all ranges live and have come as far as a range
// had when the goals were set. A range that is written to without pause (the first one,
// where each node says that it is alive, when its log is slow) may not be at one index
// on all replicas at any moment. Replicas on nearly full disks may stay behind.
func (w *Watcher) Reached(goals []Goal) bool {
	for _, desc := range w.Ranges() {
		i := slices.IndexFunc(goals, func(g Goal) bool { return g.Range == desc.RangeID })
		withSpace := *desc
		withSpace.Replicas = w.replicasWithSpace(desc)
		if !w.visitStaying(&withSpace, func(r cluster.Replica) bool {
			return r != nil && (i < 0 || r.State().AppliedIndex >= goals[i].Index)
		}) {
			return false
		}
	}
	return true
}

// visitStaying calls fn with each replica of a range whose node has not left for good,
// nil if it is not there, until fn returns false, and reports whether it never did.
func (w *Watcher) visitStaying(desc *kv.RangeDescriptor, fn func(cluster.Replica) bool) bool {
	for _, d := range desc.Replicas {
		if n := w.cluster.NodeOf(d.NodeID); n == nil || n.Left() {
			continue
		}
		if !fn(w.cluster.ReplicaAt(desc.RangeID, d)) {
			return false
		}
	}
	return true
}

// CaughtUp reports whether all replicas of all ranges live and have applied the same
// index as their peers. Those whose disk is lost or whose node has left never will, and
// are not waited for.
func (w *Watcher) CaughtUp() bool {
	for _, desc := range w.Ranges() {
		var index uint64
		first := true
		if !w.visitStaying(desc, func(r cluster.Replica) bool {
			if r == nil || !first && r.State().AppliedIndex != index {
				return false
			}
			index, first = r.State().AppliedIndex, false
			return true
		}) {
			return false
		}
	}
	return true
}

// LeftOver names a replica on a living node that its range does not have, or not any more; "" if
// there is none. Whoever was removed while it was down learns of it only when it asks. A leader that
// was removed in its sleep does not ask, by design, until somebody comes to it.
func (w *Watcher) LeftOver() string {
	var found string
	for _, n := range w.cluster.Nodes() {
		if n.Server() == nil || n.Left() {
			continue
		}
		n.Server().VisitReplicas(func(r *replica.Replica) bool {
			if r.IsLeader() && r.Quiesced() {
				return true
			}
			i := w.space.find(r.RangeID())
			if i < 0 {
				found = fmt.Sprintf("%s has %s of r%d, which was merged into another range", n.Name(), r.Self(), r.RangeID())
			} else if _, has := w.space.ranges[i].ReplicaByID(r.Self().ReplicaID); !has {
				found = fmt.Sprintf("%s has %s, which is not in %s", n.Name(), r.Self(), w.space.ranges[i])
			}
			return found == ""
		})
		if found != "" {
			break
		}
	}
	return found
}
