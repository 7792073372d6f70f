package survey

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/nemesis"
)

// Failovers returns the moments at which nodes won elections or acquired leases, in order of time,
// for nemesis.AbortedFailovers. A range needs both, and a fault can strike between the two.
func (s *Survey) Failovers() []nemesis.Failover {
	var all []nemesis.Failover
	for _, a := range slices.Concat(s.w.Elections(), s.w.Acquisitions()) {
		if n := s.c.MachineOf(a.Node); n != nil {
			all = append(all, nemesis.Failover{Node: n.Name(), At: time.Duration(a.At)})
		}
	}
	slices.SortStableFunc(all, func(a, b nemesis.Failover) int { return cmp.Compare(a.At, b.At) })
	return all
}
