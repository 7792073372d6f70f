package world

import (
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// Program is what an endpoint runs: it is called in a task of each incarnation. An error ends the process, as env.Fatal does.
type Program func(t env.Task, e env.Env) error

// Config is what a world is made of.
type Config struct {
	Topology nemesis.Topology
	Network  network.Config
	Disk     disk.Config // of each node
	Cores    int         // of each machine; 0: 4
	Memory   int64       // that a node's process may account as held, in bytes; 0: no limit
	// Hardware describes the nodes by region, in place of Cores and Memory. It may be nil.
	Hardware map[string]NodeHardware
	// Offsets are the nodes' wall clocks at the beginning less true time, in the order of Topology.All. Missing ones are 0.
	Offsets []time.Duration
	// DiskSizes are the capacities of the nodes' disks, in the same order; missing or 0: that of Disk.
	DiskSizes []int64
	// Node and Client are what nodes and clients run.
	Node, Client Program
	// Stop ends a node's program in order, before its process ends; nil: a node that is stopped is killed.
	Stop func(t env.Task, e env.Env)
	// AwaitsProbe reports whether the nemesis still needs the visits of a probe; nil: it needs all.
	AwaitsProbe func(env.Probe) bool
	// FaultInjected reports whether any fault of the plan has begun; nil: there is no plan.
	FaultInjected func() bool
	// Patterns are the log lines and syncs that the plan waits for.
	Patterns nemesis.Patterns
}

// World runs one program on each machine of a simulation. It implements nemesis.Target.
type World struct {
	*Machines
	cfg            Config
	backend        *Backend // nil unless NewApplication made the world
	backendStarted bool     // set once the backend has started
	all            []*endpoint
	endpoints      map[string]*endpoint // looked up only
	shared         map[string]any       // by Shared; looked up only
	dataLosses     []DataLoss
	fatalExits     []FatalExit
}

var _ nemesis.Target = (*World)(nil)

// endpoint is a machine and what runs there.
type endpoint struct {
	machine *Machine
	program Program
	joined  bool // it is part of the system: a spare is not until it joins
	left    bool // it was decommissioned
	wiped   bool // it has not run since its disks were lost
	damaged bool // by DamageFile
	version int  // of its next incarnation, from 0
	env     *procEnv
	deaths  []string
	output  output
}

// procEnv is the environment of a program, with a way back to its world.
type procEnv struct {
	*Env
	world    *World
	endpoint *endpoint
	version  int
	diskLost bool // since the previous incarnation
}

// New creates a world in which nothing runs yet.
func New(s *sim.Sim, cfg Config) *World {
	w := &World{cfg: cfg, endpoints: map[string]*endpoint{}, shared: map[string]any{}}
	w.Machines = NewMachines(s, Hardware{
		Topology: cfg.Topology, Network: cfg.Network, Disk: cfg.Disk, DiskSizes: cfg.DiskSizes,
		Offsets: cfg.Offsets, Cores: cfg.Cores, ClientCores: cfg.Cores, Memory: cfg.Memory, Regions: cfg.Hardware,
	})
	for i, p := range cfg.Topology.All() {
		w.addEndpoint(p.Name, cfg.Node, i < len(cfg.Topology.Nodes))
	}
	for _, p := range cfg.Topology.Clients {
		w.addEndpoint(p.Name, cfg.Client, true)
	}
	return w
}

func (w *World) addEndpoint(name string, program Program, joined bool) {
	e := &endpoint{machine: w.Machine(name), program: program, joined: joined}
	w.all, w.endpoints[name] = append(w.all, e), e
}

// Boot starts everything that is there from the beginning.
func (w *World) Boot() {
	for _, e := range w.all {
		if e.joined {
			w.start(e)
		}
	}
}

// start boots an incarnation on what is left of the disk.
func (w *World) start(e *endpoint) {
	if e.program != nil {
		w.run(e, e.machine.StartProcess("process"))
	}
}

// run starts the endpoint's program in a new process.
func (w *World) run(e *endpoint, process *Env) {
	x := &procEnv{Env: process, world: w, endpoint: e, version: e.version, diskLost: e.wiped}
	e.env, e.wiped = x, false
	x.OnDeath(func() {
		e.deaths = append(e.deaths, x.Reason())
		if reason, fatal := strings.CutPrefix(x.Reason(), "fatal: "); fatal {
			w.fatalExits = append(w.fatalExits, FatalExit{e.machine.Place.Name, reason, w.sim.Now(), w.sim.Events()})
		}
	})
	x.Go("main", func(t env.Task) {
		if w.awaitBackend(t) != nil {
			return
		}
		if err := e.program(t, x); err != nil {
			x.Fatal(err)
		}
	})
}

// FatalExit is the end of a process that called Fatal, or whose program returned an error.
type FatalExit struct {
	Machine, Reason string
	At              sim.Time
	Event           uint64
}

// FatalExits returns those so far, in order.
func (w *World) FatalExits() []FatalExit { return w.fatalExits }

// Deaths tells why each process ended so far, by endpoint in the topology's order: "n3: crashed by nemesis".
func (w *World) Deaths() []string {
	var all []string
	for _, e := range w.all {
		for _, why := range e.deaths {
			all = append(all, e.machine.Place.Name+": "+why)
		}
	}
	return all
}

func (w *World) endpoint(name string) *endpoint { return w.endpoints[w.Machine(name).Place.Name] }

// AwaitsProbe reports whether a process must still report a probe: see nemesis.Runner.Awaits.
func AwaitsProbe(e env.Env, p env.Probe) bool {
	awaits := of(e).world.cfg.AwaitsProbe
	return awaits == nil || awaits(p)
}
