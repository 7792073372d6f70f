package world

import (
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// Backend is a system, such as the database, that runs in the same simulation as an application
// which uses it.
type Backend struct {
	// Target and Machines are those of the backend. It starts the processes of the clients.
	Target   nemesis.Target
	Machines *Machines
	// Ready reports whether it has begun to serve requests.
	Ready func() bool
	// Port is where its nodes accept the application's connections.
	Port uint16
	// URL returns the connection string for a program at the given place.
	URL func(from nemesis.Place) string
	// Connect returns the function with which a process opens streams to the nodes.
	Connect func(e env.Env) func(node string, first []byte) (Stream, error)
}

// Stream is an ordered byte stream to a node of a Backend: see guest.Stream.
type Stream interface {
	Send(t env.Task, data []byte) error
	Recv(t env.Task) ([]byte, error)
	Close()
}

// NewApplication creates the machines of cfg.Topology.Applications beside those of a backend. They
// are the nodes of the returned world, whose clients are those of the backend. Of the hardware in
// cfg, only Disk, Cores and Memory apply.
func NewApplication(b *Backend, cfg Config) *World {
	cfg.Topology = nemesis.Topology{Nodes: cfg.Topology.Applications, Clients: cfg.Topology.Clients}
	w := &World{Machines: b.Machines, backend: b, cfg: cfg, endpoints: map[string]*endpoint{}, shared: map[string]any{}}
	for _, p := range cfg.Topology.Nodes {
		m := w.add(p, sim.MachineConfig{Cores: cfg.Cores, Memory: cfg.Memory})
		m.diskConfig = cfg.Disk
		m.ReplaceDisk(p.Name)
		w.addEndpoint(p.Name, cfg.Node, true)
	}
	for _, p := range cfg.Topology.Clients {
		w.addEndpoint(p.Name, cfg.Client, false)
	}
	return w
}

// StartClient runs the client's program in a process that the backend has started.
func (w *World) StartClient(e *Env) { w.run(w.endpoint(e.Name()), e) }

// backendPoll is how often a program that waits for the backend checks it.
const backendPoll = 50 * time.Millisecond

// awaitBackend delays the first start of a program until the backend is ready, as a deployment
// would. Many programs exit if their first connection fails, and only a fault may cause that.
func (w *World) awaitBackend(t env.Task) error {
	for w.backend != nil && !w.backendStarted {
		if w.backend.Ready() || w.cfg.FaultInjected != nil && w.cfg.FaultInjected() {
			w.backendStarted = true
		} else if err := t.Sleep(backendPoll); err != nil {
			return err
		}
	}
	return nil
}

// BackendOf returns the backend of a program's world, or nil.
func BackendOf(e env.Env) *Backend { return of(e).world.backend }

// Target returns what faults act on: the world, together with its backend if it has one.
func (w *World) Target() nemesis.Target {
	if w.backend == nil {
		return w
	}
	return &combined{Target: w.backend.Target, application: w}
}

// combined routes each fault to the system that owns its machine. The two share their Machines, so
// faults of links, clocks and processors need no routing.
type combined struct {
	nemesis.Target // the backend
	application    *World
}

func (c *combined) isApplication(name string) bool {
	e := c.application.endpoints[name]
	return e != nil && e.machine.Disk != nil
}

func (c *combined) owner(name string) nemesis.Target {
	if c.isApplication(name) {
		return c.application
	}
	return c.Target
}

func (c *combined) Stop(name string) bool                   { return c.owner(name).Stop(name) }
func (c *combined) Drain(name string) bool                  { return c.owner(name).Drain(name) }
func (c *combined) Start(name string) bool                  { return c.owner(name).Start(name) }
func (c *combined) Join(name string) bool                   { return c.owner(name).Join(name) }
func (c *combined) LoseDisk(name string) string             { return c.owner(name).LoseDisk(name) }
func (c *combined) Decommission(name string) nemesis.Effect { return c.owner(name).Decommission(name) }
func (c *combined) Replicas(name string) []string           { return c.owner(name).Replicas(name) }
func (c *combined) Leases(name string) []string             { return c.owner(name).Leases(name) }

func (c *combined) Disk(name string, f nemesis.DiskFault) nemesis.Effect {
	return c.owner(name).Disk(name, f)
}

// SetVersion implements nemesis.Target.
func (c *combined) SetVersion(name string, version int) bool {
	return c.isApplication(name) && c.application.SetVersion(name, version)
}

// Machine returns the machine with the given name.
func (c *combined) Machine(name string) *Machine { return c.application.Machine(name) }

// Network returns the network between all machines.
func (c *combined) Network() *network.Network { return c.application.Network() }

// PowerLosses returns the power losses of all machines that discarded something.
func (c *combined) PowerLosses() []disk.Loss { return c.application.PowerLosses() }
