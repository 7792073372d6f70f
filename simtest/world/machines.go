package world

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// Hardware describes the machines of a simulation and the network between them.
type Hardware struct {
	Topology nemesis.Topology
	Network  network.Config
	Disk     disk.Config // of each node
	// DiskSizes are the capacities of the nodes' disks in bytes, in the order of Topology.All.
	// Where one is missing or 0, Disk.Capacity applies.
	DiskSizes []int64
	// Offsets are the nodes' initial wall clocks minus true time, in the order of Topology.All.
	// Missing ones are 0.
	Offsets            []time.Duration
	Cores, ClientCores int   // 0: 4
	Memory             int64 // that a node's process may hold, in bytes; 0: no limit
	// Regions replaces Cores, Memory and the bandwidth for the nodes of the regions that it names.
	Regions map[string]NodeHardware
}

// NodeHardware describes the machines of the nodes in one region.
type NodeHardware struct {
	Cores     int
	Memory    int64         // bytes
	Bandwidth int64         // bytes per second, of each link
	Disk      *disk.Profile // nil: that of Hardware.Disk
	// PriceTable is the cost of each class of work; nil makes all work free.
	PriceTable *sim.PriceTable
	// Shared puts the nodes on one core with all others that have it set.
	Shared bool
}

// Machines is the machines, disks, clocks and links of one simulation. It implements the part of
// nemesis.Target that is the same for every system. A system embeds it and adds how its processes
// start and stop, and what membership and ranges mean to it.
type Machines struct {
	sim     *sim.Sim
	net     *network.Network
	byName  map[string]*Machine // looked up only
	onProbe func(name string, p env.Probe)
	roles   map[env.Probe]string // the last node to reach the probe of each; nil without an operator
	losses  []disk.Loss
	// holdGoroutine is set while a guest's goroutine reports a pattern.
	holdGoroutine func() nemesis.Effect
}

// Machine is the host of a node or of a client.
type Machine struct {
	*sim.Machine
	Place nemesis.Place
	Disk  *disk.Disk // the first one; nil for a client

	moreDisks     []*disk.Disk
	owner         *Machines
	diskConfig    disk.Config
	pausedByFault bool      // a stalled disk pauses the machine too, independently
	stopping      *sim.Proc // the incarnation that was asked to stop
}

// Env is the env.Env of one incarnation of a process.
type Env struct {
	*sim.Proc
	*network.Endpoint
	fs vfs.FS
	// MoreDisks are the file systems of the machine's disks after the first.
	MoreDisks []vfs.FS
}

var _ env.Env = (*Env)(nil)

// FS implements env.Env.
func (e *Env) FS() vfs.FS { return e.fs }

// NewMachines creates the machines. Nothing runs on them yet.
func NewMachines(s *sim.Sim, hw Hardware) *Machines {
	if hw.Regions != nil {
		hw.Network.RegionBandwidth = map[string]int64{}
		for _, p := range hw.Topology.All() {
			hw.Network.RegionBandwidth[p.Region] = hw.Regions[p.Region].Bandwidth
		}
	}
	ms := &Machines{sim: s, net: network.New(s, hw.Network), byName: map[string]*Machine{}}
	var core sim.SharedCore
	for i, p := range hw.Topology.All() {
		cfg := sim.MachineConfig{Cores: hw.Cores, Memory: hw.Memory}
		node, ok := hw.Regions[p.Region]
		if ok {
			cfg = sim.MachineConfig{Cores: node.Cores, Memory: node.Memory, PriceTable: cmp.Or(node.PriceTable, new(sim.PriceTable))}
		}
		if node.Shared {
			cfg.Cores, cfg.Shared = 1, &core
		}
		m := ms.add(p, cfg)
		if m.diskConfig = hw.Disk; node.Disk != nil {
			m.diskConfig.Profile = *node.Disk
		}
		if i < len(hw.DiskSizes) && hw.DiskSizes[i] > 0 {
			m.diskConfig.Capacity = hw.DiskSizes[i]
		}
		m.ReplaceDisk(p.Name)
		if i < len(hw.Offsets) {
			m.Clock().SetOffset(hw.Offsets[i])
		}
	}
	for _, p := range hw.Topology.Clients {
		ms.add(p, sim.MachineConfig{Cores: hw.ClientCores})
	}
	s.OnProbe(func(p *sim.Proc, probe env.Probe, _ int64) {
		if ms.roles != nil && strings.HasPrefix(string(probe), env.RolePrefix) {
			ms.roles[probe] = p.Name()
		}
		if ms.onProbe != nil {
			ms.onProbe(p.Name(), probe)
		}
	})
	return ms
}

func (ms *Machines) add(p nemesis.Place, cfg sim.MachineConfig) *Machine {
	cfg.Region, cfg.Zone = p.Region, p.Zone
	m := &Machine{Machine: ms.sim.Machine(p.Name, cfg), Place: p, owner: ms}
	ms.byName[p.Name] = m
	return m
}

// Machine returns the machine with the given name. It panics on a name that is not in the
// topology, since plans are validated before they run.
func (ms *Machines) Machine(name string) *Machine {
	m, ok := ms.byName[name]
	if !ok {
		panic(fmt.Sprintf("world: no endpoint %q", name))
	}
	return m
}

// Network returns the network between the machines.
func (ms *Machines) Network() *network.Network { return ms.net }

// StartProcess starts an incarnation, attaches it to the network and mounts the disk. A client has
// no disk, and gets a file system in memory that is lost when it dies.
func (m *Machine) StartProcess(label string) *Env {
	p := m.Start(label)
	at := network.Location{Region: m.Place.Region, Zone: m.Place.Zone, Rack: m.Place.Rack}
	e := &Env{Proc: p, Endpoint: m.owner.net.Attach(p, at)}
	if m.Disk != nil {
		e.fs = m.Disk.Mount(p)
		for _, d := range m.moreDisks {
			e.MoreDisks = append(e.MoreDisks, d.Mount(p))
		}
	} else {
		e.fs = vfs.NewMem()
	}
	return e
}

// Stopping reports whether the process is down or has been asked to stop.
func (m *Machine) Stopping() bool { return m.Proc() == nil || m.Proc() == m.stopping }

// StopProcess runs shutdown in a task of the process and then kills the process. A nil shutdown
// kills it at once. StopProcess reports false if the process is down or already stopping.
func (m *Machine) StopProcess(label string, shutdown func(env.Task)) bool {
	if m.Stopping() {
		return false
	}
	m.stopping = m.Proc()
	if shutdown == nil {
		m.Kill(stopped)
		return true
	}
	m.Proc().Go(label, func(t env.Task) {
		shutdown(t)
		m.Kill(stopped)
	})
	return true
}
