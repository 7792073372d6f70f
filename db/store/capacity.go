package store

import (
	"simulacrum/db/gossip"
	"simulacrum/db/rules"
)

// Capacity is what the store tells others of itself: how much it holds and, if it counts
// that, what it has done of late. It looks at every replica.
func (s *Store) Capacity() gossip.StoreCapacity {
	c := gossip.StoreCapacity{Ranges: int64(len(s.replicas))}
	m := s.cfg.Engine.Metrics()
	c.Used = m.TableBytes + max(m.MemtableBytes, m.LogBytes) // what is in no table yet lies in the log
	var err error
	if c.Capacity, c.Available, err = s.cfg.Engine.Disk(); err != nil {
		s.cfg.Env.Log("store: the disk does not say how full it is: %v", err)
	}
	for _, r := range s.replicas {
		c.LogicalBytes += r.State().Stats.LiveBytes
		load := r.Load()
		c.Load.Writes += load.Writes
		if !r.HoldsLease() {
			continue
		}
		c.Leases++
		c.Load.Requests += load.Requests
		c.Load.CPU += load.CPU
	}
	return c
}

// reclaim has what was removed leave a disk that is nearly full. Until it has, the store seems as
// full as before, and would shed all that it holds.
func (s *Store) reclaim() {
	capacity, available, err := s.cfg.Engine.Disk()
	if err == nil && !s.stopped && capacity-available > capacity/1000*s.allocator.set.FullEven {
		s.cfg.Env.Probe(rules.SpaceReclaimed)
		s.cfg.Engine.Reclaim()
	}
}
