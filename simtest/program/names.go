package program

import (
	"fmt"
	"slices"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/world"
)

// hosts returns the names of a run's machines. The nodes of a program "api" are also called api-1,
// api-2 and so on, and api resolves to all of them.
func hosts(e env.Env) *guest.Hosts {
	return world.Shared(e, "hosts", func() *guest.Hosts {
		t := world.Topology(e)
		database := databaseNodes(e)
		clients := names(t.Clients)
		if world.HasOperator(e) {
			clients = append(clients, world.OperatorName)
		}
		h, count := guest.NewHosts(names(slices.Concat(database.All(), t.All())), clients), map[string]int{}
		if b := world.BackendOf(e); b != nil {
			service := serviceOf(b)
			for _, n := range database.All() {
				h.AddService(n.Name, service)
			}
		}
		for _, n := range slices.Concat(database.Nodes, t.Nodes) {
			if n.Program != "" {
				count[n.Program]++
				h.AddAlias(n.Program, n.Name)
				h.AddAlias(fmt.Sprint(n.Program, "-", count[n.Program]), n.Name)
			}
		}
		return h
	})
}

// databaseNodes returns the topology of the database beside the programs, which is empty if there is none.
func databaseNodes(e env.Env) (t nemesis.Topology) {
	if b := world.BackendOf(e); b != nil {
		t = b.Target.Topology()
	}
	return t
}

func serviceOf(b *world.Backend) *guest.Service {
	return &guest.Service{Port: b.Port, Connect: func(e env.Env) guest.OpenFunc {
		open := b.Connect(e)
		return func(machine string, first []byte) (guest.Stream, error) { return open(machine, first) }
	}}
}

func names(places []nemesis.Place) []string {
	var all []string
	for _, p := range places {
		all = append(all, p.Name)
	}
	return all
}

// nodesOf returns the names of the nodes that run a program, or of all nodes for "".
func nodesOf(e env.Env, program string) []string {
	if t := databaseNodes(e); program == databaseName && len(t.Nodes) > 0 {
		return names(t.Nodes)
	}
	return names(slices.DeleteFunc(slices.Clone(world.Topology(e).Nodes), func(n nemesis.Place) bool { return program != "" && n.Program != program }))
}

// numberOf returns the number of a node among those of a program, from 1, or 0 for another machine.
// Spares follow the initial nodes.
func numberOf(e env.Env, program, node string) int {
	return slices.Index(append(nodesOf(e, program), names(world.Topology(e).Spares)...), node) + 1
}

// argsOn returns the program's arguments on the machine of e.
func (p *Program) argsOn(e env.Env) []string {
	if slices.Contains(names(world.Topology(e).Spares), e.Name()) {
		return slices.Concat(p.Args, p.JoinArgs)
	}
	return p.Args
}
