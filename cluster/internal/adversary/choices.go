package adversary

import (
	"simulacrum/internal/swarm"
	"simulacrum/sim/env"
)

// The names of the choices that only some rounds make. See package swarm.
const (
	heldOperations    = "held operations"
	secondOperations  = "second operations"
	laggingOperations = "lagging operations"
	pathsOfAllNodes   = "paths of all nodes"
	pathsOfOneNode    = "paths of one node"
	interceptedKinds  = "intercepted messages"
)

// beginChoices returns the choices of a new round. One without faults is neither pinned nor recorded.
func (x *Test) beginChoices(withFaults bool) *swarm.Choices {
	if !withFaults {
		return nil
	}
	x.Swarm.BeginRound(heldOperations, secondOperations, laggingOperations, pathsOfAllNodes, pathsOfOneNode, interceptedKinds)
	return x.Swarm
}

func (x *Test) drawOperation(choice string) operation {
	return swarm.OneOf(x.Swarm, choice, x.rng.IntN, x.operations(), func(op operation) string { return op.name })
}

// drawHook draws a rare path or a kind of message, by the prefix of its probe.
func (x *Test) drawHook(prefix string) env.Probe {
	choice := interceptedKinds
	if prefix == env.BuggifyPrefix {
		choice = pathsOfOneNode
	}
	hook := swarm.OneOf(x.Swarm, choice, x.rng.IntN, hooks(prefix), hookName)
	x.log("%s", hook)
	return hook
}

// drawPaths draws about a quarter of the rare paths.
func (x *Test) drawPaths() (paths []env.Probe) {
	all := hooks(env.BuggifyPrefix)
	for _, path := range all {
		if x.chance(25) {
			paths = append(paths, path)
		}
	}
	return swarm.Select(x.Swarm, pathsOfAllNodes, paths, all, hookName)
}

func hookName(hook env.Probe) string { return string(hook) }
