package cluster

import (
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/db/storage/crypt"
	"simulacrum/nemesis"
)

// FoundRot reports whether a process ended because it found its store damaged.
func FoundRot(death string) bool {
	for _, err := range []error{storage.ErrRolledBack, crypt.ErrWrongKey, crypt.ErrNotEncrypted} {
		if strings.Contains(death, err.Error()) {
			return true
		}
	}
	return strings.Contains(death, "storage: ") && strings.Contains(death, " is corrupt at offset ")
}

// BecauseOfRot ends the reason of a death that the rot of the node's disk accounts for.
const BecauseOfRot = " (its disk had rotted)"

// EndedByRot reports that a node ended itself since the disk that it had then had rotted.
func EndedByRot(death string) bool { return strings.HasSuffix(death, BecauseOfRot) }

// rot is a corrupt disk. Its node may use it until it reads damaged data. No drawn fault loses another
// disk before it is replaced.
type rot struct {
	cluster *Cluster
	node    *Node
	id      kv.NodeID // that goes with the disk
	damage  nemesis.Effect
	forced  bool // see nemesis.DiskFault.Force
	healed  bool
}

// rotDisk lets a disk corrupt or lose data. Unless the fault is forced, it spares a disk that a range needs.
func (c *Cluster) rotDisk(n *Node, f nemesis.DiskFault) nemesis.Effect {
	if why := c.whySpared(n, f.Force); why != "" {
		return nemesis.Spared(why)
	}
	// Bit rot happens at once, or not at all. The other faults hit later operations.
	damage := c.Machines.Disk(n.Name(), f)
	if f.Kind == nemesis.DiskRot && damage.Count() == 0 {
		return nemesis.Spared("the disk of " + n.Name() + " was empty")
	}
	n.rotten = n.id
	return &rot{cluster: c, node: n, id: n.id, damage: damage, forced: f.Force}
}

// whySpared returns the reason for which a node's disk must not be damaged, or "".
func (c *Cluster) whySpared(n *Node, force bool) string {
	switch {
	case !n.Joined():
		return n.Name() + " was not there"
	case force:
		return ""
	case !c.complete():
		return "the disk was spared, because a range was under-replicated"
	}
	if why := c.bereaves(n); why != "" {
		return "the disk was spared: " + why
	}
	return ""
}

// Count implements nemesis.Effect: the sectors or operations that were hit.
func (r *rot) Count() int64 { return r.damage.Count() }

// Heal implements nemesis.Effect. An operator replaces the bad disk, whether or not its node has noticed.
func (r *rot) Heal() {
	if !r.healed {
		r.healed = true
		r.damage.Heal()
		r.replace()
	}
}

// replaceEvery is how often it is looked whether a rotten disk can be done without. It could be
// when it rotted, but copies may have been moved there since.
const replaceEvery = time.Second

// replace swaps in an empty disk, unless that has happened. If the fault was not forced, it waits
// until no range needs the old one.
func (r *rot) replace() {
	switch n := r.node; {
	case n.id != r.id || !n.Joined():
	case r.forced:
		r.cluster.DestroyDisk(n.Name())
	case r.cluster.LoseDisk(n.Name()) != "":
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
