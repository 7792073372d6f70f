package placement

import "slices"

// needsSpare reports whether a voter should avoid a move to the target, because that is on its own
// node and another node is as good a place. A move within a node removes before it adds. If at most
// two voters remain, the loss of either makes the range permanently unavailable.
//
// spare is a store of such a node. It is -1 if none can take the voter now.
func (v *view) needsSpare(source *replica, target int) (spare int, needed bool) {
	if source.role != Voter || source.node != v.c.stores[target].Node {
		return -1, false
	}
	if voters, _ := v.count(Voter, (*replica).current); voters > 3 {
		return -1, false
	}
	before, limit := v.score(v.replicas), v.c.Settings.FullEven
	for i := range v.c.stores {
		hasRoom := v.c.balance.fullness(i, v.c.balance.held[i][Bytes]+v.r.Size) <= limit
		if !hasRoom || v.c.stores[i].Status.leaves() || v.heldOnNode(i, nil) != nil || v.score(v.replaced(source, i)).Compare(before) > 0 {
			continue
		}
		if v.asTarget(i, Voter, source, limit) == NotExcluded {
			return i, true
		}
		needed = true
	}
	return -1, needed
}

// replaced returns the replicas after one of them has moved to a store that has none.
func (v *view) replaced(source *replica, target int) []replica {
	return v.place(without(slices.Clone(v.replicas), source), target, source.role)
}
