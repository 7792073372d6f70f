package program

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/sim/guest"
	"simulacrum/simtest/world"
)

// hosts returns the names of a run's machines. The nodes of a program "api" are also called api-1,
// api-2 and so on, and api resolves to all of them.
func hosts(e env.Env) *guest.Hosts {
	return world.Shared(e, "hosts", func() *guest.Hosts {
		t := world.Topology(e)
		database := databaseNodes(e)
		h, count := guest.NewHosts(names(slices.Concat(database.All(), t.All())), names(t.Clients)), map[string]int{}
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

// nodeList matches {nodes TEXT}, {peers TEXT}, and both with the name of a program, as in {nodes:db TEXT}.
var nodeList = regexp.MustCompile(`\{(nodes|peers)(?::([^ }]+))? ([^}]*)\}`)

// databasePlaceholder stands for the URL of the database.
const databasePlaceholder = "{" + databaseName + "}"

// filler returns a function that puts names and addresses into a text for the machine of e.
func filler(e env.Env) func(string) string {
	place, _ := world.Role(e)
	h := hosts(e)
	number := slices.Index(nodesOf(e, place.Program), e.Name()) + 1
	if number == 0 { // a client
		number = slices.Index(names(world.Topology(e).Clients), e.Name()) + 1
	}
	list := func(placeholder string) string {
		m := nodeList.FindStringSubmatch(placeholder)
		program, text := m[2], m[3]
		if program == "" {
			program = place.Program
		}
		var all []string
		for i, n := range nodesOf(e, program) {
			if m[1] == "nodes" || n != e.Name() {
				all = append(all, strings.NewReplacer("NAME", n, "ADDRESS", h.Address(n).String(), "NUMBER", fmt.Sprint(i+1)).Replace(text))
			}
		}
		return strings.Join(all, ",")
	}
	url := ""
	if b := world.BackendOf(e); b != nil {
		url = b.URL(place)
	}
	own := strings.NewReplacer(databasePlaceholder, url, "{name}", e.Name(), "{address}", h.Address(e.Name()).String(), "{number}", fmt.Sprint(number))
	return func(text string) string { return nodeList.ReplaceAllStringFunc(own.Replace(text), list) }
}

// checkPlaceholders reports a list of the nodes of a program that does not exist, and the URL of a
// database that does not exist.
func (all parts) checkPlaceholders(client Requests, hasDatabase bool) error {
	texts := slices.Concat(client.Args, client.Env)
	for _, versions := range all {
		p := versions[0].spec
		texts = slices.Concat(texts, p.Args, p.Env, slices.Sorted(maps.Values(p.Files)))
	}
	for _, text := range texts {
		if !hasDatabase && strings.Contains(text, databasePlaceholder) {
			return fmt.Errorf("%s: the scenario has no database: add database = true at the top of the file", databasePlaceholder)
		}
		for _, m := range nodeList.FindAllStringSubmatch(text, -1) {
			if m[2] != "" && all.named(m[2]) == nil && !(hasDatabase && m[2] == databaseName) {
				return fmt.Errorf("%s: there is no [[program]] named %q", m[0], m[2])
			}
		}
	}
	return nil
}
