package race

// epoch is a point in the execution of a goroutine. A slot is an index into vector clocks. Slots
// are never reused, and a goroutine whose time would overflow continues in a new one.
type epoch struct {
	slot uint32
	time uint16 // from 1; the zero epoch stands for none
}

const (
	nodeSlots    = 16
	nodeChildren = 4
)

// vector is an immutable vector clock; nil is all zeros. Its nodes form a tree that is numbered
// like a heap, and node n has the slots from n*nodeSlots on.
//
// A server starts goroutines without end, so flat vectors would keep getting slower. Vectors share
// the subtrees in which they agree, which makes a copy free and a join as costly as the difference.
type vector struct {
	times    [nodeSlots]uint16
	children [nodeChildren]*vector
}

// pathTo returns the children that lead to a slot's node, as digits from the lowest on, below a 1.
func pathTo(slot uint32) uint64 {
	path := uint64(1)
	for n := slot / nodeSlots; n > 0; n = (n - 1) / nodeChildren {
		path = path*nodeChildren + uint64((n-1)%nodeChildren)
	}
	return path
}

func (v *vector) includes(e epoch) bool {
	for path := pathTo(e.slot); v != nil; path /= nodeChildren {
		if path == 1 {
			return v.times[e.slot%nodeSlots] >= e.time
		}
		v = v.children[path%nodeChildren]
	}
	return e.time == 0
}

// with returns the least vector that includes v and e.
func (v *vector) with(e epoch) *vector {
	if v.includes(e) {
		return v
	}
	for link, path := &v, pathTo(e.slot); ; path /= nodeChildren {
		node := new(vector)
		if *link != nil {
			*node = **link
		}
		if *link = node; path == 1 {
			node.times[e.slot%nodeSlots] = e.time
			return v
		}
		link = &node.children[path%nodeChildren]
	}
}

// join returns the elementwise maximum. Among equal nodes it prefers other's, so that goroutines
// that communicate come to share them.
func (v *vector) join(other *vector) *vector {
	if v == other || v == nil {
		return other
	}
	if other == nil {
		return v
	}
	sum := *other
	if v.times != other.times {
		for i := range sum.times {
			sum.times[i] = max(sum.times[i], v.times[i])
		}
	}
	for i, child := range &v.children {
		if child != sum.children[i] {
			sum.children[i] = child.join(sum.children[i])
		}
	}
	switch sum {
	case *other:
		return other
	case *v:
		return v
	}
	return new(sum)
}

// clock is all that happens before an epoch, and the epoch itself. Without an epoch it is only the
// vector, as after several goroutines have merged their clocks.
//
// A goroutine's time advances whenever it publishes its clock. A clock that includes the epoch of
// a published one therefore includes all of it, and most acquisitions need no join.
type clock struct {
	past *vector
	now  epoch
}

func (c *clock) includes(e epoch) bool {
	return e.slot == c.now.slot && e.time <= c.now.time || c.past.includes(e)
}

// covers reports whether c is known to include all of a published clock.
func (c *clock) covers(other clock) bool {
	if other.now == (epoch{}) {
		return other.past == nil
	}
	return c.includes(other.now)
}

// acquire makes all of a published clock happen before c.
func (c *clock) acquire(other clock) {
	if !c.covers(other) {
		c.past = c.past.join(other.past).with(other.now)
	}
}

// merge returns the union of two published clocks.
func (c clock) merge(other clock) clock {
	if c.covers(other) {
		return c
	}
	return clock{past: other.past.join(c.past).with(other.now).with(c.now)}
}
