package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The requests to ranges. Those that move replicas are drawn with the family Membership.
const (
	LeaseTransfer  Kind = 18
	LeaderTransfer Kind = 19
	ForcedElection Kind = 20
	TruncateLog    Kind = 21
	SplitRange     Kind = 22
	MergeRanges    Kind = 28
	MoveReplica    Kind = 29
	ScatterRange   Kind = 30
)

func init() {
	define(LeaseTransfer, definition{
		name: "lease-transfer", family: Ranges, params: "to", asks: true,
		doc:  "leases are transferred to the named node, or to the next in turn",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 2, atProbes: true,
		apply: askRanges(MoveLease), cost: &cost{forces: Model.restless},
		evidence: eachSelector, feasible: Fault.checkRequest,
	})
	define(LeaderTransfer, definition{
		name: "leader-transfer", family: Ranges, operation: true, params: "to", asks: true,
		doc:  "Raft leadership is transferred to another node, once it has caught up",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 2, atProbes: true,
		apply: askRanges(MoveLeader), cost: leaderChange,
		evidence: eachSelector, feasible: Fault.checkRequest,
	})
	define(ForcedElection, definition{
		name: "campaign", family: Ranges, params: "to", asks: true,
		doc:  "another node starts an election at once, and may lose it",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 1, atProbes: true,
		apply: askRanges(Campaign), cost: leaderChange,
		evidence: eachSelector, feasible: Fault.checkRequest,
	})
	define(TruncateLog, definition{
		name: "truncate-log", family: Ranges, asks: true,
		doc:  "Raft logs are truncated, even if followers lag",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 1,
		apply: askRanges(CutLog), cost: &cost{forces: func(Model, force) []force { return nil }},
		evidence: eachSelector, feasible: Fault.checkRequest,
	})
	define(SplitRange, definition{
		name: "split", family: Ranges, asks: true,
		doc:  "ranges are split in the middle",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 1,
		apply: askRanges(Divide), cost: rangeChange,
		evidence: eachSelector, feasible: Fault.checkRequest,
	})
	define(MergeRanges, definition{
		name: "merge", family: Membership, asks: true,
		doc:  "ranges are merged with their right neighbours",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 1,
		apply: askRanges(Unite), cost: rangeChange,
		evidence: eachSelector, feasible: Fault.checkRequest,
	})
	define(MoveReplica, definition{
		name: "move-replica", family: Membership, params: "to", asks: true,
		doc:  "one replica of each range moves to the named node, or else to the next node that has none",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 1, atProbes: true,
		apply: askRanges(MoveCopy), cost: rangeChange,
		evidence: eachSelector, feasible: Fault.checkRequest,
		extraNodes: func(Fault, Topology) int { return 1 },
	})
	define(ScatterRange, definition{
		name: "scatter", family: Membership, asks: true,
		doc:  "all replicas of a range but one move to other nodes, and the lease with them",
		draw: (*catalogue).ranges, drawable: hasRanges, weight: 1,
		apply: askRanges(Scatter), cost: rangeChange,
		evidence: eachSelector, feasible: Fault.checkRequest,
	})
}

var (
	leaderChange = &cost{forces: Model.restless, deposes: true}
	rangeChange  = &cost{forces: Model.restless}
)

func hasRanges(m Model) bool { return m.Topology.Ranges > 0 }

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

// rangesOf returns the ranges that a selector stands for at this moment. It may repeat some.
func (r *Runner) rangesOf(selector string) (all []string) {
	if isRange(selector) {
		return []string{selector}
	}
	if selector == "all" { // the initial ranges count even while they have no leaseholder
		all = r.topo.ranges()
	}
	for _, n := range r.topo.resolve(selector, false) {
		all = append(all, r.t.Leases(n)...)
	}
	return all
}

func needsRanges(_ Fault, topo Topology) error {
	if topo.Ranges == 0 {
		return errors.New("this system has no ranges: remove the fault")
	}
	return nil
}

// checkRequest returns an error if no range could ever carry out the request.
func (f Fault) checkRequest(topo Topology) error {
	nodes := Topology{Nodes: topo.All()}
	for _, s := range f.Who[0] {
		if !isRange(s) && len(nodes.resolve(s, false)) == 0 {
			return fmt.Errorf("%s holds no leases: name ranges or nodes", s)
		}
	}
	if topo.Ranges > 0 && f.Kind.allows("to") && len(nodes.Nodes) < 2 {
		return errors.New("there is no other node to take over: add one")
	}
	return needsRanges(f, topo)
}

// askRanges returns the effect of a fault that sends a request to each of its ranges. The outcome
// comes after the repetition has ended, so the effects are kept until the end of the run.
func askRanges(kind RangeKind) applyFunc {
	return func(r *Runner, x *running, o *occurrence) {
		x.reason = fmt.Sprintf("%s held no lease", strings.Join(x.Who[0], ","))
		requests := map[string]Effect{} // looked up only
		for _, selector := range x.Who[0] {
			names := r.rangesOf(selector)
			if len(names) == 0 {
				o.recordAction(selector, false, "it held no lease")
			}
			for i, name := range names {
				if requests[name] == nil {
					requests[name] = r.t.Range(name, RangeFault{Kind: kind, To: x.To})
					x.later(requests[name])
					x.reason = "every range refused the request"
				}
				if slices.Index(names, name) == i {
					o.record(evidence{item: selector, part: name, count: requests[name].Count, late: true, whyNot: "the range refused the request"})
				}
			}
		}
	}
}

// ranges draws which ranges are asked for something, how often, and in whose favour:
// one request, or a storm that lasts as long as other faults do.
func (g *catalogue) ranges(f *Fault) {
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

// restless returns the period in which requests repeat too fast for a range to settle between them.
func (m Model) restless(whole force) []force {
	if whole.Times == 1 || whole.Every >= hopelessMoves {
		return nil
	}
	if !whole.anyTime {
		whole.from, whole.to = whole.At.T, min(m.End, whole.At.T+time.Duration(whole.Times)*whole.Every)
	}
	return []force{whole}
}
