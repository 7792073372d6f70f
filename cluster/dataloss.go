package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/simtest/world"
)

// lostRange is a range that has lost the disks of too many voters to have a quorum ever again. Its
// remaining replicas may lack acknowledged writes.
type lostRange struct {
	world.DataLoss
	desc *kv.RangeDescriptor
}

// DestroyDisk implements nemesis.Target. It records the ranges that are lost with the disk.
func (c *Cluster) DestroyDisk(name string) (spared string) {
	n := c.node(name)
	if !n.Joined() {
		return name + " was not there"
	}
	// This node may be the last that knows a range's descriptor, or the name of a table.
	ranges := c.newest()
	if len(ranges) == 0 && len(c.lost) == 0 { // no node has booted yet
		ranges = c.ranges
	}
	for _, s := range c.Namer().servers {
		if !slices.Contains(c.lostNames.servers, s) {
			c.lostNames.servers = append(c.lostNames.servers, s)
		}
	}
	c.replaceDisk(n)
	for _, d := range ranges {
		known := slices.ContainsFunc(c.lost, func(l lostRange) bool { return l.desc.Span().Overlaps(d.Span()) })
		if !known && !(c.majorityHasDisks(d.Voters(0)) && c.majorityHasDisks(d.Voters(1))) {
			loss := world.DataLoss{At: time.Duration(c.sim.Now()), Event: c.sim.Events(), Data: c.lostNames.contents(d.Span())}
			c.lost = append(c.lost, lostRange{loss, d})
		}
	}
	return ""
}

func (c *Cluster) majorityHasDisks(voters []kv.ReplicaDescriptor) bool {
	return len(voters)-len(c.destroyed(voters)) > len(voters)/2
}

// destroyed returns the machines of those replicas whose disks are lost.
func (c *Cluster) destroyed(replicas []kv.ReplicaDescriptor) (names []string) {
	for _, rd := range replicas {
		if c.NodeOf(rd.NodeID) == nil {
			names = append(names, c.MachineOf(rd.NodeID).Name())
		}
	}
	slices.Sort(names)
	return names
}

// DataLosses implements world.LossReporter.
func (c *Cluster) DataLosses() (all []world.DataLoss) {
	for _, l := range c.lost {
		voters := slices.DeleteFunc(slices.Clone(l.desc.Replicas), func(rd kv.ReplicaDescriptor) bool { return !rd.Type.Votes() })
		if gone := c.destroyed(l.desc.Replicas); len(gone) == len(l.desc.Replicas) {
			l.Why = fmt.Sprintf("r%d lost all its replicas (%s)", l.desc.RangeID, strings.Join(gone, ", "))
		} else {
			gone = c.destroyed(voters)
			l.Why = fmt.Sprintf("r%d lost %d of its %d voters (%s): it cannot regain a quorum, and its other replicas may lack acknowledged writes",
				l.desc.RangeID, len(gone), len(voters), strings.Join(gone, ", "))
		}
		all = append(all, l.DataLoss)
	}
	return all
}

// contents returns the names of the tables that overlap a span, and what else it holds.
func (n Namer) contents(span keys.Span) (names []string) {
	for id, last := uint64(keys.FirstUserTable), uint64(keys.FirstUserTable); id < last+maxTableGap; id++ {
		name, ok := n.tableName(id)
		if !ok {
			continue
		}
		last = id
		if span.Overlaps(keys.Span{Key: keys.TablePrefix(id), EndKey: keys.TablePrefix(id + 1)}) {
			names = append(names, "table "+name)
		}
	}
	switch {
	case span.Key.Less(keys.TablePrefix(keys.FirstUserTable)):
		return append(names, "system data")
	case len(names) > 0:
		return names
	case !span.Key.Less(keys.ClientStart):
		return []string{"key-value data"}
	}
	return []string{"keys from " + n.Readable(span.Key.String())}
}
