package world

import (
	"slices"
	"strings"

	"simulacrum/nemesis"
)

// Describe lists a topology with one line for each zone, or for each rack where there are racks.
// Spare nodes are marked with a plus.
func Describe(t nemesis.Topology) string {
	spares := slices.Clone(t.Spares)
	for i := range spares {
		spares[i].Name = "+" + spares[i].Name
	}
	var order []string
	names := map[string]string{}
	for _, p := range slices.Concat(t.Nodes, spares, t.Applications, t.Clients) {
		at := p.Region + "-" + p.Zone
		if p.Rack != "" {
			at += "-" + p.Rack
		}
		if names[at] == "" {
			order = append(order, at)
		}
		names[at] += " " + p.Name
	}
	var b strings.Builder
	for _, at := range order {
		b.WriteString(at + ":" + names[at] + "\n")
	}
	return b.String()
}
