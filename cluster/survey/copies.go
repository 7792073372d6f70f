package survey

import (
	"fmt"
	"slices"

	"simulacrum/checker/history"
	"simulacrum/db/kv"
	"simulacrum/sim"
)

// copies are those of one range, in the order of time.
type copies struct {
	id     kv.RangeID
	stands []stand
}

// stand is how the copies of a range stood from one look to another.
type stand struct {
	// after is the last look that saw it otherwise, until the first that did again, or the last
	// of all.
	after, from, until sim.Time
	desc               *kv.RangeDescriptor
	// on are the nodes of desc.Replicas by name, "lost ..." where a disk is lost; up says of
	// each whether the copy lived.
	on []string
	up []bool
	// full are those of the nodes whose disks have next to no space.
	full []string
}

const lostDisk = "lost disk of node "

// remember notes where the copies of a range are at this look.
func (s *Survey) remember(d *kv.RangeDescriptor, at sim.Time) {
	now := stand{from: at, until: at, desc: d, on: make([]string, 0, len(d.Replicas)), up: make([]bool, 0, len(d.Replicas))}
	if n := len(s.Moments); n > 0 {
		now.after = s.Moments[n-1].At
	}
	for _, rd := range d.Replicas {
		var name string
		if n := s.c.NodeOf(rd.NodeID); n != nil {
			name = n.Name()
		} else {
			name = fmt.Sprint(lostDisk, rd.NodeID)
		}
		now.on, now.up = append(now.on, name), append(now.up, s.replica(d, rd) != nil)
		if s.isFull(rd) {
			now.full = append(now.full, name)
		}
	}
	i := slices.IndexFunc(s.copies, func(c copies) bool { return c.id == d.RangeID })
	if i < 0 {
		i = len(s.copies)
		s.copies = append(s.copies, copies{id: d.RangeID})
	}
	c := &s.copies[i]
	if n := len(c.stands); n > 0 {
		last := &c.stands[n-1]
		last.until = at
		sameState := slices.Equal(last.up, now.up) && slices.Equal(last.full, now.full)
		if slices.Equal(last.desc.Replicas, d.Replicas) && last.desc.EndKey.Equal(d.EndKey) && slices.Equal(last.on, now.on) && sameState {
			return
		}
	}
	c.stands = append(c.stands, now)
}

// Restored is when the copies that were on these nodes at a moment, and ceased to live after
// it, all lived again or had been replaced by others: the first look that saw it, in ns. 0: none
// was seen to cease; history.Never: not before the last look, or the end of its range.
func (s *Survey) Restored(nodes []string, after sim.Time) int64 {
	last := int64(0)
	for i := range s.copies {
		last = max(last, s.copies[i].restored(nodes, after))
	}
	return last
}

// restored is Restored for one range.
func (c *copies) restored(nodes []string, after sim.Time) int64 {
	i := 0
	for i < len(c.stands) && c.stands[i].until < after { // a look at that very moment sees the loss
		i++
	}
	if i == len(c.stands) || c.stands[i].after > after {
		return 0 // it ended before, or began later
	}
	was := &c.stands[i]
	lacking := false
	for _, now := range c.stands[i+1:] {
		switch whole := now.makesUpFor(was, nodes); {
		case !whole:
			lacking = true
		case lacking:
			return int64(now.from)
		}
	}
	if lacking {
		return history.Never
	}
	return 0
}

// makesUpFor reports whether each copy that lived on the nodes lives, or has given way to
// another: then the range has as many voters as it had.
func (st *stand) makesUpFor(was *stand, nodes []string) bool {
	for i, rd := range was.desc.Replicas {
		if !was.up[i] || !slices.Contains(nodes, was.on[i]) {
			continue
		}
		at := slices.IndexFunc(st.desc.Replicas, func(o kv.ReplicaDescriptor) bool { return o.ReplicaID == rd.ReplicaID })
		if at >= 0 && !st.up[at] || at < 0 && voters(st.desc) < voters(was.desc) {
			return false
		}
	}
	return true
}

func voters(d *kv.RangeDescriptor) int {
	n := 0
	for _, rd := range d.Replicas {
		if rd.Type == kv.VoterFull {
			n++
		}
	}
	return n
}
