package sweep

import (
	"math/rand/v2"
	"slices"

	"simulacrum/nemesis"
	"simulacrum/sim/space"
	"simulacrum/simtest/run"
)

const (
	// aimedPercent of the seeds aim at empty cells of the race matrix, while there are any.
	aimedPercent = 90
	// maxMisses is the number of consecutive runs that aim at a point in vain before it is given up.
	maxMisses = 6
	// maxAims limits the races that one run aims.
	maxAims = 24
)

// raceGoals has the empty cells of one scenario's race matrix, and a run that reaches each point.
type raceGoals struct {
	runs   int
	matrix []space.Counts       // at most one
	goals  []*raceGoal          // in order of discovery
	byName map[string]*raceGoal // looked up only
	open   []raceGoal           // as they were at the start of the round
}

// raceGoal is a point of the race matrix.
type raceGoal struct {
	run.Feature
	lineage run.Lineage // of a run that shows the feature
	runs    int         // that have reached the point
	missing []string    // events
	misses  int
}

// wants reports whether a point may still have empty cells.
func (g *raceGoals) wants(point string) bool {
	goal := g.byName[point]
	return goal == nil || len(goal.missing) > 0
}

// add records the points and the cells of a run of the current round.
func (g *raceGoals) add(r *run.Result, lineage run.Lineage) {
	i := slices.IndexFunc(r.Spaces, func(c space.Counts) bool { return c.Name == nemesis.RaceSpaceName })
	if i < 0 {
		return
	}
	g.runs, g.matrix = g.runs+1, space.Merge(g.matrix, r.Spaces[i:i+1])
	if first := g.draw(seedRand(r.Scenario, r.Seed, "races")); first != nil {
		g.byName[first.RacePoint].misses++
	}
	for _, f := range r.Features {
		if f.RacePoint == "" || r.Exit != run.ExitOK {
			continue
		}
		goal := g.byName[f.RacePoint]
		if goal == nil {
			goal = &raceGoal{}
			g.byName[f.RacePoint], g.goals = goal, append(g.goals, goal)
		}
		// An early visit leaves more of the run for other races.
		if goal.runs++; goal.runs == 1 || goal.misses > 1 || f.At < goal.At {
			goal.Feature, goal.lineage = f, lineage
		}
	}
}

// chooseOpen prepares the next round.
func (g *raceGoals) chooseOpen() {
	g.open = g.open[:0]
	for _, goal := range g.goals {
		matrix := &g.matrix[0]
		missing := slices.DeleteFunc(slices.Clone(matrix.Axes[1].Values), func(event string) bool {
			return matrix.Visits[goal.RacePoint+space.Separator+event] > 0 || matrix.WhyImpossible(goal.RacePoint, event) != ""
		})
		if len(missing) != len(goal.missing) {
			goal.misses = 0
		}
		if goal.missing = missing; len(missing) > 0 && goal.misses < maxMisses {
			g.open = append(g.open, *goal)
		}
	}
}

// choose draws an open goal in proportion to a positive weight.
func (g *raceGoals) choose(rng *rand.Rand, weight func(*raceGoal) int) (chosen *raceGoal) {
	sum := 0
	for i := range g.open {
		w := weight(&g.open[i]) << (maxMisses - g.open[i].misses)
		if sum += w; rng.IntN(sum) < w {
			chosen = &g.open[i]
		}
	}
	return chosen
}

// draw returns the goal whose run a seed repeats, or nil. It prefers the points that other runs
// seldom reach.
func (g *raceGoals) draw(rng *rand.Rand) *raceGoal {
	if rng.IntN(100) >= aimedPercent {
		return nil
	}
	return g.choose(rng, func(goal *raceGoal) int { return len(goal.missing) * len(goal.missing) * (1 + 32/goal.runs) })
}

// lineage returns the run that a seed stands for in the current round, or nil if it aims at no cell.
// After the first race it aims at points that it is likely to reach.
func (g *raceGoals) lineage(t trial) *run.Lineage {
	rng := seedRand(t.Scenario, t.Seed, "races")
	first := g.draw(rng)
	if first == nil {
		return nil
	}
	aim := run.Aim{Seed: rng.Uint64(), At: first.At, Cells: []run.Cells{{Probe: first.Probe, Events: first.missing}}}
	for range min(maxAims, len(g.open)) - 1 {
		goal := g.choose(rng, func(goal *raceGoal) int { return len(goal.missing) * (1 + 16*min(goal.runs, g.runs)/g.runs) })
		aim.Cells = append(aim.Cells, run.Cells{Probe: goal.Probe, Events: goal.missing})
	}
	l := first.lineage
	l.Aims = append(slices.DeleteFunc(slices.Clone(l.Aims), func(earlier run.Aim) bool { return earlier.At >= aim.At }), aim)
	return &l
}
