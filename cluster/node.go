package cluster

import (
	"slices"
	"time"

	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/db/sql/flow"
	"simulacrum/db/storage"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/simtest/world"
)

// Node is one database node: a machine, its disk, and the server that runs there
// when one does.
type Node struct {
	cluster     *Cluster
	place       nemesis.Place
	id          kv.NodeID // of the present disk
	disks       int       // that were lost before it
	joined      bool      // it is, or was, part of the cluster
	began       kv.NodeID // who was started last
	leaves      kv.NodeID // who was asked to leave: see Leaves
	left        bool      // it was decommissioned permanently
	rotten      kv.NodeID // whose disk has rotted: see Rotten
	machine     *world.Machine
	env         *world.Env     // of the latest incarnation
	server      *server.Server // nil while down or starting
	kept        []held         // its state at the time of its last crash or stop
	flows       flow.Total     // of incarnations that are gone
	deaths      []string       // why each incarnation ended
	deathEvents []uint64       // and in which event
	deathTimes  []sim.Time

	encrypted bool // the node is started with store keys

	build Build         // of the next start; 0 without Config.Upgrade
	old   oldbuild.Node // replaces server while the code of another commit runs
}

// Name is the node's, such as "n3".
func (n *Node) Name() string { return n.place.Name }

// Place is where the node stands.
func (n *Node) Place() nemesis.Place { return n.place }

// Server is the running server, or nil.
func (n *Node) Server() *server.Server { return n.server }

// Disk returns the node's first disk.
func (n *Node) Disk() *disk.Disk { return n.machine.Disk }

// Disks returns all disks of the node, in order.
func (n *Node) Disks() []*disk.Disk { return n.machine.Disks() }

// storeFor returns the node's store that has a replica of the range, or else the store to which
// faults move one.
func (n *Node) storeFor(d *kv.RangeDescriptor) kv.StoreID {
	if rd, ok := d.ReplicaOnNode(n.id); ok {
		return rd.StoreID
	}
	return kv.StoreOnDisk(n.id, int(d.Generation)%max(n.place.Disks, 1), n.place.Disks)
}

// Paused reports whether the node's machine stands still, on account of a fault.
func (n *Node) Paused() bool { return n.machine.Paused() }

// ClockOffset returns how far the node's wall clock is ahead of true time, and whether its process is alive.
func (n *Node) ClockOffset() (offset time.Duration, alive bool) {
	return n.machine.Clock().Offset(), n.machine.Proc() != nil
}

// Deaths lists why each incarnation so far ended.
func (n *Node) Deaths() []string { return n.deaths }

// DeathEvents returns the event in which each of Deaths happened.
func (n *Node) DeathEvents() []uint64 { return n.deathEvents }

// DeathTimes returns the time of each of Deaths.
func (n *Node) DeathTimes() []sim.Time { return n.deathTimes }

// start boots an incarnation on what is left of the disk.
func (n *Node) start() {
	n.began = n.id
	e := n.machine.StartProcess("server")
	n.env = e
	var member *member
	if u := n.cluster.upgrade; u != nil {
		member = u.member(n)
	}
	e.OnDeath(func() {
		n.kept = n.copies()
		if n.server != nil {
			n.flows = n.flows.Plus(n.server.Flows().Total())
		}
		if member != nil && n.server != nil {
			member.active = max(member.active, n.server.Version())
		}
		n.server, n.old = nil, nil
		why := e.Reason()
		if n.Rotten() && FoundRot(why) {
			why += BecauseOfRot
		}
		n.deaths, n.deathEvents = append(n.deaths, why), append(n.deathEvents, n.cluster.sim.Events())
		n.deathTimes = append(n.deathTimes, n.cluster.sim.Now())
	})
	if host := n.cluster.cfg.Host; host != nil {
		n.encrypted = storage.EncryptionRequired(e)
		host.Start(e, n.serverConfig())
		return
	}
	e.Go("boot", func(t env.Task) {
		n.encrypted = storage.EncryptionRequired(e)
		cfg := n.serverConfig()
		cfg.NewBoundaryFilter = n.cluster.boundaries.NewFilter
		cfg.MoreDisks = e.MoreDisks
		n.cluster.delayed.Install(&cfg)
		var err error
		if member != nil {
			err = n.cluster.upgrade.boot(t, n, cfg)
		} else {
			n.server, err = server.Start(t, e, cfg)
		}
		if err != nil {
			e.Fatal(err)
		}
	})
}

// serverConfig is the node's own copy of what all are configured with.
func (n *Node) serverConfig() server.Config {
	var ranges []*kv.RangeDescriptor
	for _, d := range n.cluster.ranges {
		own := *d
		own.StartKey, own.EndKey, own.Replicas = slices.Clone(d.StartKey), slices.Clone(d.EndKey), slices.Clone(d.Replicas)
		ranges = append(ranges, &own)
	}
	return server.Config{
		NodeID:         n.id,
		MaxOffset:      n.cluster.cfg.MaxOffset,
		Ranges:         ranges,
		Isolation:      n.cluster.cfg.Isolation,
		ClientClock:    n.cluster.cfg.ClientClock,
		Initial:        n.cluster.initialData(),
		Cluster:        1,
		Join:           n.cluster.join(),
		Locality:       Locality(n.place),
		Placement:      n.cluster.cfg.Placement.String(),
		Observer:       n.cluster.cfg.Observer,
		Clients:        n.cluster.cfg.Clients,
		Schema:         n.cluster.cfg.Schema,
		Decommissioned: func() { n.machine.Kill("decommissioned") },
		StoreKeys:      n.storeKeys(),

		RequirePasswords: n.cluster.cfg.RequirePasswords,
	}
}

// stop shuts the server down cleanly, and then ends the process. With drain, it first hands over its
// leases. It reports whether the node was running.
func (n *Node) stop(drain bool) bool {
	if host := n.cluster.cfg.Host; host != nil {
		return host.Stop(n.Name(), drain)
	}
	s := n.operated()
	if s == nil && !n.machine.Stopping() {
		n.machine.Kill("stopped while starting")
		return true
	}
	if !drain {
		return n.machine.StopProcess("stop", func(t env.Task) { s.Stop(t) })
	}
	return n.machine.StopProcess("drain", func(t env.Task) {
		s.Drain(t)
		s.Stop(t)
	})
}
