package cluster

import (
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/nemesis"
)

// FoundRot reports that a process ended because its engine met bytes on the disk that are not
// what had been written: it names the file and the place.
func FoundRot(death string) bool {
	return strings.Contains(death, "storage: ") && strings.Contains(death, " is corrupt at offset ")
}

// BecauseOfRot ends the reason of a death that the rot of the node's disk accounts for.
const BecauseOfRot = " (its disk had rotted)"

// EndedByRot reports that a node ended itself since the disk that it had then had rotted.
func EndedByRot(death string) bool { return strings.HasSuffix(death, BecauseOfRot) }

// rot is a disk that has rotted. Its node may work on it for as long as it reads nothing that is
// damaged. No other disk is lost before it is replaced.
type rot struct {
	cluster *Cluster
	node    *Node
	id      kv.NodeID      // that goes with the disk
	damage  nemesis.Effect // nil if the disk was spared
	healed  bool
}

// rotDisk lets a disk corrupt or lose data, if all ranges can do without its node.
func (c *Cluster) rotDisk(n *Node, f nemesis.DiskFault) nemesis.Effect {
	r := &rot{cluster: c, node: n, id: n.id}
	if !n.Joined() || !c.complete() || c.bereaves(n) != "" {
		return r
	}
	// Bit rot happens at once, or not at all. The other faults hit later operations.
	if damage := c.Machines.Disk(n.Name(), f); f.Kind != nemesis.DiskRot || damage.Count() > 0 {
		r.damage, n.rotten = damage, n.id
	}
	return r
}

// Count implements nemesis.Effect: the sectors or operations that were hit.
func (r *rot) Count() int64 {
	if r.damage == nil {
		return 0
	}
	return r.damage.Count()
}

// Heal implements nemesis.Effect: an operator who knows that a disk has gone bad replaces it,
// whether its node has noticed or not.
func (r *rot) Heal() {
	if !r.healed && r.damage != nil {
		r.healed = true
		r.damage.Heal()
		r.replace()
	}
}

// replaceEvery is how often it is looked whether a rotten disk can be done without. It could be
// when it rotted, but copies may have been moved there since.
const replaceEvery = time.Second

// replace takes the disk away, unless that has happened. Whoever starts what is down begins on the
// empty one.
func (r *rot) replace() {
	if n := r.node; n.id == r.id && n.Joined() && r.cluster.LoseDisk(n.Name()) != "" {
		r.cluster.sim.Schedule(replaceEvery, "nemesis: the disk of "+n.Name()+" is replaced", r.replace)
	}
}

// Rotten reports that the present disk has rotted.
func (n *Node) Rotten() bool { return n.rotten == n.id }

// refuses reports that nobody starts the node again with the disk that it has: it has ended itself
// for what it read there.
func (n *Node) refuses() bool {
	return n.Rotten() && len(n.deaths) > 0 && FoundRot(n.deaths[len(n.deaths)-1])
}
