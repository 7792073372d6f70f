package survey

import (
	"time"

	"simulacrum/nemesis"
)

// Failovers returns the moments at which nodes acquired leases, for nemesis.AbortedFailovers.
func (s *Survey) Failovers() []nemesis.Failover {
	var all []nemesis.Failover
	for _, a := range s.w.Acquisitions() {
		if n := s.c.MachineOf(a.Node); n != nil {
			all = append(all, nemesis.Failover{Node: n.Name(), At: time.Duration(a.At)})
		}
	}
	return all
}
