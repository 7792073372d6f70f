package adversary

import (
	"slices"
	"strings"

	"simulacrum/internal/base/swarm"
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
	seriesAtPoints    = "series"
)

// beginChoices returns the choices of a new round. One without faults is neither pinned nor recorded.
func (x *Test) beginChoices(withFaults bool) *swarm.Choices {
	if !withFaults {
		return nil
	}
	x.Swarm.BeginRound(heldOperations, secondOperations, laggingOperations, pathsOfAllNodes, pathsOfOneNode, interceptedKinds, seriesAtPoints)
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

// A series is pinned as its point and its moves, such as "commit batch before a staging EndTxn > conflict + restart".
const afterPoint, betweenMoves = " > ", " + "

func (p point) word() string { return swarm.Word(classNames[p.class] + " " + p.name + " " + p.batch) }

// noteSeries records the moves that are made at a point.
func (x *Test) noteSeries(p point, series []move) {
	var names []string
	for _, m := range series {
		names = append(names, m.name)
	}
	x.Swarm.Note(seriesAtPoints, p.word()+afterPoint+strings.Join(names, betweenMoves))
}

// pinnedSeries returns the series that are pinned at a point. One with an unknown move makes the pins unfit.
func (x *Test) pinnedSeries(p point) (all [][]move) {
	for _, word := range x.Swarm.Pinned(seriesAtPoints) {
		list, isHere := strings.CutPrefix(word, p.word()+afterPoint)
		if !isHere {
			continue
		}
		names := strings.Split(list, betweenMoves)
		var series []move
		for _, name := range names {
			if i := slices.IndexFunc(x.known, func(m move) bool { return m.name == name }); i >= 0 {
				series = append(series, x.known[i])
			}
		}
		if len(series) < len(names) {
			x.Swarm.Reject(seriesAtPoints)
			continue
		}
		all = append(all, series)
	}
	return all
}
