package cluster

import (
	"fmt"
	"time"

	"simulacrum/cluster/fixture"
	"simulacrum/cluster/internal/forced"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/base/swarm"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/simtest/world"
)

// Config is what a cluster is made of.
type Config struct {
	Topology nemesis.Topology
	// Splits are the clients' keys at which the key space is cut at the start. Range 1,
	// which holds the index of all others, comes on top.
	Splits [][]byte
	// Fixture, if not nil, is the SQL data that the cluster starts with; see ItemsSchema. Its further
	// ranges are numbered after those of Splits.
	Fixture *fixture.Fixture
	// Placement is what is wanted of all ranges at the start. The zero Layout is three copies
	// of each, as far apart as can be.
	Placement placement.Layout
	Network   network.Config
	Disk      disk.Config
	// DiskSizes are the bytes of the nodes' disks, in the order of nodes; where one is
	// missing or 0, Disk says it.
	DiskSizes []int64
	Memory    int64 // bytes that a node's process may hold; 0: no limit
	Cores     int
	// Hardware describes the nodes by region, in place of Cores and Memory. It may be nil.
	Hardware map[string]world.NodeHardware
	// MaxOffset is how far apart clocks are assumed to be at most.
	MaxOffset time.Duration
	// Offsets are the nodes' wall clocks less true time, at the start, in the order
	// of nodes; missing ones are 0.
	Offsets []time.Duration
	// ClientTimeout is how long a client waits for an answer.
	ClientTimeout time.Duration
	// Observer, if not nil, is told what replicas apply.
	Observer replica.Observer
	// Clients, if not nil, is told what the connections of SQL clients do.
	Clients conn.Observer
	// Schema, if not nil, is told which versions of descriptors SQL transactions use and make.
	Schema conn.SchemaObserver
	// RequirePasswords makes all users of the PostgreSQL protocol authenticate.
	RequirePasswords bool
	// Isolation selects the levels of SQL transactions. By default all are serializable.
	Isolation kv.IsolationPolicy
	// ClientClock is the time that SQL shows to clients. It may be nil.
	ClientClock conn.ClientClock
	// Host, if not nil, runs the nodes as real processes. It needs Network.Decode, and has no observers.
	Host Host
	// Upgrade, if not nil, starts the nodes on an old build. It needs Network.Decode.
	Upgrade *Upgrade
}

// Cluster is the nodes and clients of one simulation. It implements nemesis.Target.
type Cluster struct {
	*world.Machines
	// Swarm has the choices of the rounds of LayerTest and AdversaryTest.
	Swarm swarm.Choices

	boundaries *forced.Boundaries

	sim     *sim.Sim
	cfg     Config
	topo    nemesis.Topology
	nodes   []*Node
	clients []*Client
	byName  map[string]endpoint // looked up only
	ranges  []*kv.RangeDescriptor
	wanted  *placement.Layout   // of all ranges, as anybody knew last
	placed  *placement.Layout   // caches wanted.Effective()
	since   hlc.Timestamp       // the version of that
	wishes  []*wishing          // of operators, taken or not
	asked   map[asked]*sim.Proc // ranges that nemesis asked for something, and who is at it
	items   items
	delayed forced.Network

	lost      []lostRange // in the order of their loss
	lostNames Namer       // of the nodes that ran when disks were destroyed

	isolations []*causing // the races that are isolating a node
	upgrade    *upgrade   // nil without Config.Upgrade
}

var _ nemesis.Target = (*Cluster)(nil)

// FrequentPaths returns the database's value for nemesis.Bounds.FrequentPaths.
func FrequentPaths() []env.Probe { return forced.FrequentPaths() }

// endpoint is what nodes and clients have in common.
type endpoint interface {
	// start boots an incarnation; none may be alive.
	start()
}

// New lays out a cluster in which nothing runs yet.
func New(s *sim.Sim, cfg Config) *Cluster {
	if cfg.ClientTimeout == 0 {
		cfg.ClientTimeout = 5 * time.Second
	}
	if cfg.Placement.Default.Replicas == 0 {
		cfg.Placement.Default = placement.DefaultConfig()
	}
	c := &Cluster{sim: s, cfg: cfg, topo: cfg.Topology, byName: map[string]endpoint{}, asked: map[asked]*sim.Proc{}}
	c.Machines = world.NewMachines(s, world.Hardware{
		Topology: cfg.Topology, Network: cfg.Network, Disk: cfg.Disk, DiskSizes: cfg.DiskSizes,
		Offsets: cfg.Offsets, Cores: cfg.Cores, Memory: cfg.Memory, Regions: cfg.Hardware,
	})
	c.boundaries = forced.NewBoundaries(s, s.Rand("batch boundaries"))
	for i, p := range c.topo.All() {
		n := &Node{cluster: c, place: p, id: kv.NodeID(i + 1), machine: c.Machine(p.Name)}
		n.joined = i < len(c.topo.Nodes)
		c.nodes = append(c.nodes, n)
		c.byName[p.Name] = n
	}
	turns := map[string]int{}
	for _, p := range c.topo.Clients {
		cl := &Client{cluster: c, place: p, turn: turns[zoneOf(p)], machine: c.Machine(p.Name)}
		turns[zoneOf(p)]++
		c.clients = append(c.clients, cl)
		c.byName[p.Name] = cl
	}
	c.ranges = layout(c.topo.Nodes, cfg.Splits, c.cfg.Placement.Effective(), c.fixtureSplits()...)
	c.items.ready = cfg.Fixture != nil
	c.topo.Ranges, c.wanted = len(c.ranges), &c.cfg.Placement
	if cfg.Upgrade != nil {
		c.enableUpgrade(*cfg.Upgrade)
	}
	return c
}

// Boot starts every node that is there from the beginning. Ready tells when they serve.
func (c *Cluster) Boot() {
	for _, n := range c.nodes {
		if n.joined {
			n.start()
		}
	}
}

// Ready reports whether every node that is part of the cluster serves requests.
func (c *Cluster) Ready() bool {
	for _, n := range c.nodes {
		if n.Joined() && !n.Running() {
			return false
		}
	}
	return true
}

// Nodes are the machines of database nodes, in order: the spare ones, which may never
// run, after those that are there from the beginning.
func (c *Cluster) Nodes() []*Node { return c.nodes }

// Clients are the client endpoints, in order.
func (c *Cluster) Clients() []*Client { return c.clients }

// Ranges are the ranges that the cluster was laid out with.
func (c *Cluster) Ranges() []*kv.RangeDescriptor { return c.ranges }

// Sim is the simulation that the cluster lives in.
func (c *Cluster) Sim() *sim.Sim { return c.sim }

// Topology implements nemesis.Target.
func (c *Cluster) Topology() nemesis.Topology { return c.topo }

// endpoint panics on a name that is not in the topology: plans are checked before.
func (c *Cluster) endpoint(name string) endpoint {
	e, ok := c.byName[name]
	if !ok {
		panic(fmt.Sprintf("cluster: no endpoint %q", name))
	}
	return e
}

func (c *Cluster) node(name string) *Node {
	n, ok := c.byName[name].(*Node)
	if !ok {
		panic(fmt.Sprintf("cluster: no node %q", name))
	}
	return n
}

// String lists the topology for people.
func (c *Cluster) String() string { return Describe(c.topo) }
