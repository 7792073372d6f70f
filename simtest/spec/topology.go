package spec

import (
	"fmt"
	"slices"
	"strconv"

	"simulacrum/nemesis"
	"simulacrum/sim/disk"
)

// RangeCounter is implemented by the Section of a system with ranges, which plans may name.
type RangeCounter interface {
	// InitialRanges returns the number of ranges at the start of a run.
	InitialRanges() int
}

// Clientless is implemented by the Section of a system that can be judged without clients.
type Clientless interface {
	// NeedsNoClients reports whether the scenario may have none.
	NeedsNoClients() bool
}

func needsNoClients(s Section) bool {
	c, ok := s.(Clientless)
	return ok && c.NeedsNoClients()
}

// Places assigns nodes n1, n2, … and clients c1, c2, … to the zones. Spares are numbered after
// all nodes. The nodes of a zone, and then its spares, fill its racks round-robin.
func (s *Scenario) Places() nemesis.Topology {
	var t nemesis.Topology
	if counter := SectionOf[RangeCounter](s); counter != nil {
		t.Ranges = counter.InitialRanges()
	}
	for _, r := range s.Topology.Regions {
		for _, z := range r.Zones {
			for i := range r.Nodes {
				t.Nodes = append(t.Nodes, nemesis.Place{Name: fmt.Sprint("n", len(t.Nodes)+1), Region: r.Name, Zone: z, Rack: r.rack(i), Disks: r.Disks})
			}
		}
		for i := range r.Clients {
			t.Clients = append(t.Clients, nemesis.Place{Name: fmt.Sprint("c", len(t.Clients)+1), Region: r.Name, Zone: r.Zones[i%len(r.Zones)]})
		}
	}
	for _, r := range s.Topology.Regions {
		for i := range r.Spares * len(r.Zones) {
			name := fmt.Sprint("n", len(t.Nodes)+len(t.Spares)+1)
			t.Spares = append(t.Spares, nemesis.Place{Name: name, Region: r.Name, Zone: r.Zones[i/r.Spares], Rack: r.rack(r.Nodes + i%r.Spares), Disks: r.Disks})
		}
	}
	for _, section := range s.Sections {
		section.AssignNodes(&t)
	}
	return t
}

// rack returns the rack of the i-th node of a zone, or "" if there are no racks.
func (r *Region) rack(i int) string {
	if r.Racks == 0 {
		return ""
	}
	return strconv.Itoa(i%r.Racks + 1)
}

// Clients returns the number of clients in all regions.
func (t *Topology) Clients() (n int) {
	for _, r := range t.Regions {
		n += r.Clients
	}
	return n
}

// locations returns the names of all regions, zones and racks.
func (t *Topology) locations() []string {
	var regions, zones, racks []string
	for _, r := range t.Regions {
		regions = append(regions, r.Name)
		for _, z := range r.Zones {
			zones = append(zones, r.Name+"/"+z)
			for i := range r.Racks {
				racks = append(racks, r.Name+"/"+z+"/"+r.rack(i))
			}
		}
	}
	return slices.Concat(regions, zones, racks)
}

// DiskSizes returns the disk capacity of each node in order; 0 stands for the default.
func (s *Scenario) DiskSizes() []int64 {
	var sizes []int64
	for _, n := range s.Places().All() {
		i := slices.IndexFunc(s.Topology.Regions, func(r Region) bool { return r.Name == n.Region })
		sizes = append(sizes, int64(s.Topology.Regions[i].Disk))
	}
	return sizes
}

// DiskConfig returns the system's own disk configuration with the scenario's profile.
func (s *Scenario) DiskConfig(base disk.Config) disk.Config {
	if profile, ok := diskProfile(s.Disk.Profile); ok {
		base.Profile = profile
	}
	if s.Disk.Names != "" {
		base.Ordered = s.Disk.Names == NamesOrdered
	}
	return base
}

func diskProfile(name string) (p disk.Profile, ok bool) {
	switch name {
	case "nvme":
		return disk.NVMe(), true
	case "ssd":
		return disk.SSD(), true
	case "spinning":
		return disk.Spinning(), true
	}
	return p, false
}
