package nemesis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// isRange reports whether a selector is the name of a range: r and its number.
func isRange(s string) bool {
	digits, ok := strings.CutPrefix(s, "r")
	n, err := strconv.ParseUint(digits, 10, 31)
	return ok && err == nil && n > 0 && digits[0] >= '1' && digits[0] <= '9'
}

// hasRange reports whether there is a range of that name at the beginning.
func (topo Topology) hasRange(name string) bool {
	n, err := strconv.Atoi(strings.TrimPrefix(name, "r"))
	return isRange(name) && err == nil && n <= topo.Ranges
}

// ranges lists all ranges that there are at the beginning.
func (topo Topology) ranges() []string {
	all := make([]string, topo.Ranges)
	for i := range all {
		all[i] = "r" + strconv.Itoa(i+1)
	}
	return all
}

// checkRanges says what a fault of ranges names that the topology does not have.
func (f Fault) checkRanges(topo Topology) error {
	for _, s := range f.Who[0] {
		if isRange(s) && !topo.hasRange(s) {
			return fmt.Errorf("%s: there is no %q in this topology, which begins with %d ranges", f, s, topo.Ranges)
		}
	}
	if f.To != "" && !slices.Contains(names(topo.All()), f.To) {
		return fmt.Errorf("%s: there is no node %q in this topology", f, f.To)
	}
	return nil
}

// rangesOf lists the ranges that a fault of ranges hits at this moment, each once.
func (r *Runner) rangesOf(x *running) []string {
	var all []string
	for _, s := range x.Who[0] {
		var some []string
		switch {
		case isRange(s):
			some = []string{s}
		case s == "all": // whoever holds them, and those of the beginning also if nobody does
			some = r.topo.ranges()
			fallthrough
		default:
			for _, n := range r.topo.resolve(s, false) {
				some = append(some, r.t.Leases(n)...)
			}
		}
		for _, name := range some {
			if !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return all
}

// asked is what a fault of ranges asks of them.
func asked(k Kind) RangeKind {
	switch k {
	case LeaseTransfer:
		return MoveLease
	case LeaderTransfer:
		return MoveLeader
	case ForcedElection:
		return Campaign
	case TruncateLog:
		return CutLog
	case SplitRange:
		return Divide
	case MergeRanges:
		return Unite
	case MoveReplica:
		return MoveCopy
	}
	return Scatter
}

// askRanges asks something of each range. What comes of it shows later, when the
// repetition is long over: the effects are kept to the end of the run.
func (r *Runner) askRanges(x *running) {
	kind := asked(x.Kind)
	names := r.rangesOf(x)
	x.reason = "every range refused the request"
	if len(names) == 0 {
		x.reason = fmt.Sprintf("%s held no lease", strings.Join(x.Who[0], ","))
	}
	for _, name := range names {
		x.later(r.t.Range(name, RangeFault{Kind: kind, To: x.To}))
	}
}

// ranges draws which ranges are asked for something, how often, and in whose favour:
// one request, or a storm that lasts as long as other faults do.
func (g *swarm) ranges(f *Fault) {
	n := g.Model.Topology.Ranges
	switch g.IntN(6) {
	case 0, 1:
		f.Who = [][]string{{"all"}}
	case 2:
		f.Who = [][]string{{g.node().Name}}
	case 3:
		f.Who = [][]string{{"region:" + g.node().Region}}
	default:
		var some []string
		for range 1 + g.IntN(3) {
			if r := g.Model.Topology.ranges()[g.IntN(n)]; !slices.Contains(some, r) {
				some = append(some, r)
			}
		}
		f.Who = [][]string{some}
	}
	if f.Kind.allows("to") && g.one(4) {
		f.To = g.node().Name
	}
	if g.one(2) {
		f.Every = g.between(20*time.Millisecond, pick(g.Rand, []time.Duration{200 * time.Millisecond, time.Second, 2 * max(g.Election, time.Second)}))
		f.Times = min(300, 2+int(g.length()/f.Every))
	}
}

// restless is the force of a fault of ranges: none, but for leases or leaders that
// move again before they have settled.
func (m Model) restless(whole force) []force {
	if whole.Kind == TruncateLog || whole.Times == 1 || whole.Every >= hopelessMoves {
		return nil
	}
	if !whole.anyTime {
		whole.from, whole.to = whole.At.T, min(m.End, whole.At.T+time.Duration(whole.Times)*whole.Every)
	}
	return []force{whole}
}
