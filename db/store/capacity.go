package store

import (
	"simulacrum/db/gossip"
	"simulacrum/db/rules"
)

// Capacity returns the size and the recent load that the store gossips. It visits every replica.
func (s *Store) Capacity() gossip.StoreCapacity {
	c := gossip.StoreCapacity{Ranges: int64(len(s.replicas))}
	m := s.cfg.Engine.Metrics()
	c.Used = m.TableBytes + max(m.MemtableBytes, m.LogBytes) // what is in no table yet lies in the log
	var err error
	if c.Capacity, c.Available, err = s.diskSpace(); err != nil {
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

// diskSpace returns the size of the disk, and the free bytes that flushing the memtables will not need.
func (s *Store) diskSpace() (capacity, available int64, err error) {
	capacity, available, err = s.cfg.Engine.Disk()
	return capacity, max(available-s.cfg.Engine.MemtableBytes(), 0), err
}

// Fullness returns the level of the store's disk when it was last measured.
func (s *Store) Fullness() Fullness { return s.space.fullnessOf(s.cfg.StoreID) }

// reclaim starts to compact removed data away if the disk is nearly full. Until then, the store seems
// as full as before, and would shed all its replicas.
func (s *Store) reclaim() {
	capacity, available, err := s.diskSpace()
	if err != nil || s.stopped || available == 0 { // without space, the flush would end the process
		return
	}
	usable := capacity - s.space.reserve.Bytes(capacity)
	if capacity-available > usable/1000*s.allocator.set.FullEven {
		s.cfg.Env.Probe(rules.SpaceReclaimed)
		s.cfg.Engine.Reclaim()
	}
}
