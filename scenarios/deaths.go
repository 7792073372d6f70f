package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/nemesis"
)

// deaths lists why processes of nodes ended, other than by the nemesis.
func (x *run) deaths() []string {
	var all []string
	for _, n := range x.cluster.Nodes() {
		for _, d := range n.Deaths() {
			if isOwnExit(d) {
				all = append(all, n.Name()+": "+d)
			}
		}
	}
	return all
}

// deathEvent returns the event in which a node first exited for a reason.
func (x *run) deathEvent(node, why string) uint64 {
	for _, n := range x.cluster.Nodes() {
		if i := slices.Index(n.Deaths(), why); i >= 0 && n.Name() == node {
			return n.DeathEvents()[i]
		}
	}
	return 0
}

// unprovoked asks whether nodes ended themselves although nothing was done to them that calls
// for it. The nemesis starts them again, so that nobody else may notice.
func (x *run) unprovoked(r *Result) checker.Verdict {
	v := checker.Verdict{Check: "deaths", Valid: checker.OK, Summary: "no node exited unexpectedly"}
	happened := nemesis.Happened(r.Faults)
	died := 0
	for _, d := range r.Deaths {
		node, why, _ := strings.Cut(d, ": ")
		if strings.HasPrefix(why, "panic") { // which is a verdict already
			continue
		}
		if died++; !x.provoked(node, why, happened) {
			v.Details, v.Event = append(v.Details, d), cmp.Or(v.Event, x.deathEvent(node, why))
		}
	}
	v.Counts = []checker.Count{{Name: "nodes that ended themselves", N: int64(died)}}
	switch {
	case len(v.Details) > 0:
		first, _, _ := strings.Cut(v.Details[0], "\n")
		v.Valid, v.Summary = checker.Violation, "a node exited, and no fault explains it: "+first
	case died > 0:
		v.Summary = fmt.Sprintf("faults explain all exits of nodes (%d)", died)
	}
	return v
}

// provoked reports whether a fault explains a node's exit: it broke, corrupted or filled the node's
// disk, or moved clocks too far apart. A small disk is no fault, since the database itself fills it.
func (x *run) provoked(node, why string, happened *nemesis.Plan) bool {
	hit := func(explains func(nemesis.Kind) bool) bool {
		return slices.ContainsFunc(happened.Faults, func(f nemesis.Fault) bool {
			return explains(f.Kind) && slices.Contains(f.Targets(x.Topology), node)
		})
	}
	switch {
	case cluster.FoundRot(why):
		return cluster.EndedByRot(why)
	case strings.Contains(why, syscall.EIO.Error()):
		return hit(nemesis.Kind.CausesIOErrors)
	case strings.Contains(why, syscall.ENOSPC.Error()):
		return hit(func(k nemesis.Kind) bool { return k == nemesis.FullDisk })
	case strings.Contains(why, "clock is more than"): // it cannot know whose clock is wrong
		apart := max(slices.Max(x.Offsets)-slices.Min(x.Offsets), happened.Budget(x.Model()).MaxSkew)
		return apart*100 > x.MaxOffset*time.Duration(x.Knob("rpc.offset_percent", 80))
	}
	return false
}

// isOwnExit reports whether a process ended by itself, and not through the nemesis.
func isOwnExit(why string) bool {
	return strings.HasPrefix(why, "fatal") || strings.HasPrefix(why, "out of memory") || strings.HasPrefix(why, "panic")
}
