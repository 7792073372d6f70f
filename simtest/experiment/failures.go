package experiment

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
)

// The levels of a topology, from the smallest.
const (
	levelNode   = "node"
	levelRack   = "rack"
	levelZone   = "zone"
	levelRegion = "region"
)

// The ways in which a place fails.
const (
	modeCrashed   = "crashed"
	modeCutOff    = "cut off"
	modeDestroyed = "destroyed" // permanently, with its disks
)

// failure is the loss of one place in one way. The zero failure stands for a run without faults.
type failure struct {
	Level string `json:"level,omitempty"`
	Place string `json:"place,omitempty"` // such as "n2 in us-east/b", or "us-east"
	Mode  string `json:"mode,omitempty"`
}

func (f failure) String() string {
	if f == (failure{}) {
		return "no failure"
	}
	return f.Level + " " + f.Place + " " + f.Mode
}

// fault returns the line of a plan that makes nodes fail. It names the nodes and not their place,
// because isolating a place would cut off its clients too, and no layout could serve those.
func (f failure) fault(nodes []string, at, length time.Duration) string {
	if f.Mode == modeDestroyed {
		return fmt.Sprintf("at T+%v lose-disk %s", at, strings.Join(nodes, ","))
	}
	kind := "power-loss" // unlike crash, it discards unsynced writes
	if f.Mode == modeCutOff {
		kind = "partition isolate"
	}
	return fmt.Sprintf("at T+%v %s %s for %v", at, kind, strings.Join(nodes, ","), length)
}

// placeAt returns the name of a node's place at a level, or "" if it has none.
func placeAt(level string, n nemesis.Place) string {
	zone := n.Region + "/" + n.Zone
	switch {
	case level == levelNode:
		return n.Name + " in " + zone
	case level == levelRack && n.Rack != "":
		return zone + "/" + n.Rack
	case level == levelZone:
		return zone
	case level == levelRegion:
		return n.Region
	}
	return ""
}

// nodesOf returns the nodes of a topology that the failure hits.
func (f failure) nodesOf(t nemesis.Topology) (nodes []string) {
	for _, n := range t.Nodes {
		if f.Place != "" && placeAt(f.Level, n) == f.Place {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}

// failuresOf returns the failures of all places of some topologies, from nodes to regions. It leaves
// out a place that is the whole of a larger one wherever it exists, such as the only node of a zone.
// Only zones and regions are destroyed.
func failuresOf(topologies []nemesis.Topology) (all []failure) {
	levels := []string{levelNode, levelRack, levelZone, levelRegion}
	for i, level := range levels {
		for _, t := range topologies {
			for _, n := range t.Nodes {
				f := failure{level, placeAt(level, n), modeCrashed}
				isWhole := func(larger string) bool {
					return slices.Equal(f.nodesOf(t), failure{Level: larger, Place: placeAt(larger, n)}.nodesOf(t))
				}
				if f.Place != "" && !slices.Contains(all, f) && !slices.ContainsFunc(levels[i+1:], isWhole) {
					all = append(all, f, failure{level, f.Place, modeCutOff})
					if level == levelZone || level == levelRegion {
						all = append(all, failure{level, f.Place, modeDestroyed})
					}
				}
			}
		}
	}
	return all
}
