package realnodes

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/cluster/invariants"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// Config describes the nodes to start.
type Config struct {
	Sim     *sim.Sim
	Plan    *nemesis.Plan
	Knobs   []spec.KnobValue
	OneCore bool // all nodes share one core
	SQL     bool // the clients use SQL
	// CheckCommands compares the commands that replicas apply. Record implies it.
	CheckCommands bool
	Record        *always.Record // receives the applied commands; may be nil
}

// Nodes are the real nodes of one run.
type Nodes struct {
	cluster.Host
	Commands *invariants.Commands // nil if commands are not checked
}

// Start creates the host of the nodes, and changes standIns so that its cluster forwards to them.
func Start(hosts cluster.HostFactory, c Config, standIns *cluster.Config) (*Nodes, error) {
	places := standIns.Topology.All()
	host := cluster.HostConfig{Sim: c.Sim, Nodes: len(places), Knobs: map[string]int64{}, OneCore: c.OneCore, Direct: !needsSimulatedLinks(c.Plan, places)}
	for _, k := range c.Knobs {
		host.Knobs[k.Name] = k.Value.N
	}
	n := &Nodes{}
	if c.CheckCommands || c.Record != nil {
		n.Commands = invariants.NewCommands(c.SQL)
		host.Applied = func(id kv.RangeID, index uint64, command *replica.Command, why replica.Rejection) {
			n.Commands.Applied(id, index, command, why)
			if c.Record != nil && why == replica.Applied {
				c.Record.Command(id, index, command)
			}
		}
	}
	var err error
	n.Host, err = hosts.NewHost(host)
	if err != nil {
		return nil, err
	}
	standIns.Host = n.Host
	standIns.Network.Decode = true
	standIns.Network.LocalRTT = time.Nanosecond // loopback adds its own
	standIns.Hardware = map[string]world.NodeHardware{}
	for _, p := range places {
		standIns.Hardware[p.Region] = world.NodeHardware{PriceTable: &sim.PriceTable{}} // stand-ins take no time
	}
	return n, nil
}

// needsSimulatedLinks reports whether messages between nodes must pass through the simulation, for
// network faults or for the latency between places.
func needsSimulatedLinks(plan *nemesis.Plan, places []nemesis.Place) bool {
	first := places[0]
	elsewhere := func(p nemesis.Place) bool {
		return p.Region != first.Region || p.Zone != first.Zone || p.Rack != first.Rack
	}
	onNetwork := func(f nemesis.Fault) bool { return f.Kind.Family() == nemesis.Network }
	return slices.ContainsFunc(plan.Faults, onNetwork) || slices.ContainsFunc(places, elsewhere)
}

// FilterPlan returns the faults that real nodes can have, and counts the others, as in "2 slow-disk".
func FilterPlan(all *nemesis.Plan) (plan *nemesis.Plan, leftOut []string) {
	plan = &nemesis.Plan{}
	counts := map[string]int{}
	for _, f := range all.Faults {
		if what := f.SimulatedOnly(); what != "" {
			counts[what]++
		} else {
			plan.Faults = append(plan.Faults, f)
		}
	}
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		leftOut = append(leftOut, fmt.Sprint(counts[what], " ", what))
	}
	return plan, leftOut
}
