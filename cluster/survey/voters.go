package survey

import (
	"slices"
	"strings"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/internal/verdict/availability"
	"simulacrum/sim/disk"
)

// Voters returns where the voters of all ranges were. A change between two looks counts as made at either.
func (s *Survey) Voters() (all []availability.Voters) {
	for _, c := range s.copies {
		for _, st := range c.stands {
			v := availability.Voters{
				Period: availability.Period{From: time.Duration(st.after), To: time.Duration(st.until)},
				Range:  int64(c.id), Start: string(st.desc.StartKey), End: string(st.desc.EndKey),
				System: st.desc.StartKey.Less(keys.TablePrefix(keys.FirstUserTable)),
			}
			for half := range 2 {
				v.Nodes, v.Absent = nil, slices.Clone(st.full)
				for i, rd := range st.desc.Replicas {
					if rd.Type.VotesIn(half) {
						v.Nodes = append(v.Nodes, st.on[i])
					}
					if strings.HasPrefix(st.on[i], lostDisk) {
						v.Absent = append(v.Absent, st.on[i])
					}
				}
				if half == 0 || !slices.Equal(v.Nodes, all[len(all)-1].Nodes) {
					all = append(all, v)
				}
			}
		}
	}
	return all
}

// isFull reports whether a simulated disk of a replica's node has under an eighth of its size left. It does
// not ask the store, whose opinion may be the bug.
func (s *Survey) isFull(rd kv.ReplicaDescriptor) bool {
	n := s.c.NodeOf(rd.NodeID)
	return n != nil && slices.ContainsFunc(n.Disks(), func(d *disk.Disk) bool { return d.Size() > 0 && d.Size()-d.Used() < d.Size()/8 })
}
