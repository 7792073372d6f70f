package suite

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"simulacrum/internal/app/inject"
	"simulacrum/nemesis"
	"simulacrum/nemesis/faultspec"
)

// FaultKinds are the kinds of random faults.
var FaultKinds = []string{"cut", "40001", "40003", "idle", "crash", "partition"}

// maxRandomFaults is the most faults that a seed draws. With few, a failure points to its cause.
const maxRandomFaults = 3

// planner chooses the faults of each seed.
type planner struct {
	*Config
	counts inject.Counts // of the run without faults
	nodes  []string      // targets of cluster faults: the nodes of the suite's region
}

// IsClusterKind reports whether a kind of fault needs the simulated cluster.
func IsClusterKind(kind string) bool { return kind == "crash" || kind == "partition" }

// replaySeed returns the seed of -each-race that replays requests. It follows the places between reads
// and writes, and precedes the further ones.
func (p *planner) replaySeed() uint64 { return uint64(len(p.counts.Holds())) + 1 }

// commitSeeds returns the number of seeds of -each-commit that cut at commits. Those at statements follow.
func (p *planner) commitSeeds() uint64 { return 2 * uint64(p.counts.Commits) }

// faults returns the faults of a seed other than replaySeed.
func (p *planner) faults(seed uint64) []faultspec.Spec {
	switch {
	case p.EachRace && seed < p.replaySeed():
		return p.counts.Holds()[seed-1:][:1]
	case p.EachRace:
		return p.counts.FurtherHolds()[seed-p.replaySeed()-1:][:1]
	case p.EachCommit && seed > p.commitSeeds():
		return p.counts.StatementCuts()[seed-p.commitSeeds()-1:][:1]
	case p.EachCommit:
		point := faultspec.AfterCommit
		if seed%2 == 0 {
			point = faultspec.BeforeCommit
		}
		return []faultspec.Spec{{Action: faultspec.Cut, Point: point, N: int64((seed + 1) / 2), Filter: p.Filter}}
	case p.Fixed != nil:
		all := slices.Clone(p.Fixed)
		for i := range all {
			if f := &all[i].Filter; all[i].Point != faultspec.Immediately || isHold(all[i]) {
				*f = faultspec.Filter{WithoutDDL: f.WithoutDDL || p.Filter.WithoutDDL, Match: cmp.Or(f.Match, p.Filter.Match), Except: cmp.Or(f.Except, p.Filter.Except)}
			}
		}
		return all
	}
	return p.draw(rand.New(rand.NewPCG(seed, 0)))
}

// usableKinds returns the kinds of random faults for which the suite has a statement or commit,
// and the database has nodes.
func (p *planner) usableKinds() []string {
	kinds := p.Kinds
	if kinds == nil {
		kinds = FaultKinds
	}
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool {
		switch {
		case IsClusterKind(kind) && len(p.nodes) == 0:
			return true
		case kind == "40003": // it hides the outcome of a commit
			return p.counts.Commits == 0
		}
		return p.counts.Commits == 0 && p.counts.Statements == 0
	})
}

func (p *planner) draw(rng *rand.Rand) []faultspec.Spec {
	var all []faultspec.Spec
	kinds := p.usableKinds()
	for n := 1 + rng.IntN(maxRandomFaults); len(all) < n && len(kinds) > 0; {
		f := p.drawFault(rng, kinds[rng.IntN(len(kinds))])
		if f.Action == faultspec.ClusterFault { // a second one could take away the quorum
			kinds = slices.DeleteFunc(kinds, IsClusterKind)
		}
		all = append(all, f)
	}
	return all
}

func (p *planner) drawFault(rng *rand.Rand, kind string) faultspec.Spec {
	f := faultspec.Spec{Filter: p.Filter}
	points := []faultspec.Point{faultspec.AtStatement, faultspec.BeforeCommit, faultspec.AfterCommit}
	node, seconds := rng.IntN(max(len(p.nodes), 1)), 1+rng.IntN(10)
	switch kind {
	case "cut":
		f.Action, points = faultspec.Cut, append(points, faultspec.BeforeResponse)
	case "40001":
		f.Action, points = faultspec.SerializationFailure, points[:2]
	case "40003":
		f.Action, points = faultspec.AmbiguousCommit, points[1:]
	case "idle":
		f.Action = faultspec.DropIdle
	case "crash":
		f.Plan = fmt.Sprintf("crash %s for %ds", p.nodes[node], seconds)
	case "partition":
		f.Plan = fmt.Sprintf("partition isolate %s for %ds", p.nodes[node], seconds)
	}
	points = slices.DeleteFunc(points, func(point faultspec.Point) bool { return p.count(point) == 0 })
	f.Point = points[rng.IntN(len(points))]
	f.N = 1 + rng.Int64N(p.count(f.Point))
	return f
}

// count returns how often the suite reached a point without faults.
func (p *planner) count(point faultspec.Point) int64 {
	switch point {
	case faultspec.AtStatement:
		return p.counts.Statements
	case faultspec.BeforeResponse:
		return p.counts.Responses
	}
	return p.counts.Commits
}

// CheckClusterFault returns an error if a line of a plan, without its time, does not fit a topology.
func CheckClusterFault(text string, topology nemesis.Topology) error {
	f, err := nemesis.Parse("at T+1s " + text)
	if err == nil {
		_, err = (&nemesis.Plan{Faults: []nemesis.Fault{f}}).Check(topology)
	}
	return err
}
