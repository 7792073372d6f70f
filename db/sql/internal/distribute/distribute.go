// Package distribute decides which parts of a plan run next to the rows, on other nodes, and how their results become the plan's.
//
//	filters, projections, lookups       each node does them for its share of a scan
//	joins                               each node joins its share of one side with all of the other, or both with those rows of the
//	                                    other nodes that have the same hash
//	GROUP BY                            partial on each node, final at the gateway
//	DISTINCT, LIMIT, ORDER BY … LIMIT   on each node, and again at the gateway
//	ORDER BY                            on each node; the gateway merges
//
// It is a function from a plan, and from what is known of where rows are, to another plan with the same result.
package distribute

import (
	"math"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// Mode says when a plan is distributed: the session variable distsql.
type Mode string

// The modes.
const (
	Auto   Mode = "auto"   // where that is estimated to be faster
	On     Mode = "on"     // wherever rows are on other nodes
	Off    Mode = "off"    // never
	Always Mode = "always" // wherever it is possible, also if all rows are at the gateway
)

// Config is what is known beside the plan.
type Config struct {
	Mode Mode
	Self int32 // the gateway
	Args []types.Datum
	// Spans are the keys that a scan reads, and Shares the nodes that answer reads of them.
	Spans  func(n *plan.Scan) ([]keys.Span, error)
	Shares func(spans []keys.Span) ([]plan.Share, error)
	// Flow gives numbers that no other plan of the transaction has, for rows that nodes exchange; nil: they exchange none.
	Flow func() uint64
	// Trip is the time of a round trip to a node.
	Trip func(node int32) time.Duration
	// Limits are the thresholds of the decision.
	Limits Limits
}

// Plan returns p with parts of it on other nodes, or p itself if it stays at the gateway whole.
func Plan(p *plan.Plan, c *Config) (*plan.Plan, error) {
	if c.Mode == Off || c.Mode == Auto && !c.large(p.Root) || p.Mutation || len(p.Checks)+len(p.Cascades) > 0 {
		return p, nil
	}
	d := &divider{Config: c, next: firstCol, shares: map[*plan.Scan][]plan.Share{}}
	root := d.node(p.Root)
	if d.err != nil || root == p.Root {
		return p, d.err
	}
	out := *p
	out.Root, out.Verifiers = root, nil // a node may now see only a part of its rows
	return &out, nil
}

// large tells whether a scan in a plan may be worth distribution.
func (c *Config) large(n plan.Node) bool {
	if s, ok := n.(*plan.Scan); ok {
		return s.B.Rows >= c.Limits.minRows()
	}
	return slices.ContainsFunc(n.Inputs(), c.large)
}

// firstCol is the identity of the first column that a distributed plan has beside those of the plan.
const firstCol scalar.Col = 1 << 28

type divider struct {
	*Config
	next   scalar.Col
	shares map[*plan.Scan][]plan.Share
	joins  []exchange
	err    error
}

// node returns n with its largest distributable parts on the nodes that have their rows.
func (d *divider) node(n plan.Node) plan.Node {
	if d.err != nil {
		return n
	}
	var out plan.Node
	switch n := n.(type) {
	case *plan.GroupBy:
		out = d.groupBy(n)
	case *plan.Distinct:
		out = d.distinct(n)
	case *plan.Limit:
		out = d.limit(n)
	case *plan.Sort:
		out = d.sort(n)
	case *plan.Apply: // its right side is run again for each row
		if left := d.node(n.Left); left != n.Left {
			return plan.WithInputs(n, []plan.Node{left, n.Right})
		}
		return n
	case *plan.Recursive, *plan.Mutate:
		return n
	default:
		if scan := d.drive(n); scan != nil {
			out = d.gather(n, scan)
		}
	}
	if out != nil {
		return out
	}
	if needsHiddenOrder(n) {
		return n
	}
	in := n.Inputs()
	changed := false
	kids := make([]plan.Node, len(in))
	for i := range in {
		kids[i] = d.node(in[i])
		changed = changed || kids[i] != in[i]
	}
	if !changed {
		return n
	}
	return plan.WithInputs(n, kids)
}

// needsHiddenOrder reports whether n passes on an order by columns that its input lacks. Streams of
// that input could not be merged, so it must not be distributed without n.
func needsHiddenOrder(n plan.Node) bool {
	switch n := n.(type) {
	case *plan.IndexJoin:
		in := n.Input.Base()
		return len(in.Kept()) < len(in.Ordering)
	case *plan.Project: // it may compute the columns of an expression index
		in := n.Input.Base()
		return len(in.Kept()) < min(len(in.Ordering), len(n.B.Kept()))
	}
	return false
}

// drive is the scan of which each node may read a share, if it does all of n with it: the rows of n are then those of all nodes together. It is
// nil if there is none.
func (d *divider) drive(n plan.Node) *plan.Scan {
	switch n := n.(type) {
	case *plan.Scan:
		if n.Limit == 0 && n.Locking == (plan.Locking{}) {
			return n
		}
	case *plan.Filter:
		return d.drive(n.Input)
	case *plan.Project:
		if !n.DropsOrder {
			return d.drive(n.Input)
		}
	case *plan.IndexJoin:
		return d.drive(n.Input)
	case *plan.LookupJoin:
		return d.drive(n.Input)
	case *plan.HashJoin:
		scan := d.joined(n.Kind, n.Left, n.Right, d.copied())
		if scan == nil {
			scan = d.exchanged(n)
		}
		if scan == nil && d.Mode != Auto {
			scan = d.joined(n.Kind, n.Left, n.Right, math.Inf(1))
		}
		return scan
	case *plan.MergeJoin:
		return d.joined(n.Kind, n.Left, n.Right, d.most())
	case *plan.LoopJoin:
		return d.joined(n.Kind, n.Left, n.Right, d.most())
	}
	return nil
}

// copiedRowsAlways replaces a larger Limits.BroadcastRows in the mode Always, which is for tests.
const copiedRowsAlways = 50

func (d *divider) copied() float64 {
	if d.Mode == Always {
		return min(copiedRowsAlways, d.Limits.broadcastRows())
	}
	return d.Limits.broadcastRows()
}

// most is how many rows every node reads of one side of a join that has no other way.
func (d *divider) most() float64 {
	if d.Mode == Auto {
		return d.Limits.broadcastRows()
	}
	return math.Inf(1)
}

// joined divides one side of a join, and leaves all of the other to each node. The side whose rows are kept without a partner must be the divided one.
func (d *divider) joined(kind plan.JoinKind, left, right plan.Node, most float64) *plan.Scan {
	if kind == plan.Right || kind == plan.Full {
		return nil
	}
	copied := func(n plan.Node) bool {
		return repeatable(n) && n.Base().Rows <= most
	}
	if kind == plan.Inner && left.Base().Rows < right.Base().Rows && copied(left) {
		if scan := d.drive(right); scan != nil {
			return scan
		}
	}
	if copied(right) {
		return d.drive(left)
	}
	return nil
}

// repeatable tells whether every node that runs n gets the same rows.
func repeatable(n plan.Node) bool {
	switch n := n.(type) {
	case *plan.Scan:
		return n.Limit == 0
	case *plan.Values:
		return true
	case *plan.Filter, *plan.Project, *plan.IndexJoin, *plan.LookupJoin, *plan.HashJoin, *plan.MergeJoin, *plan.LoopJoin, *plan.GroupBy:
		for _, in := range n.Inputs() {
			if !repeatable(in) {
				return false
			}
		}
		return true
	}
	return false
}

// gather has part run on the nodes that have the rows of scan; nil if it stays at the gateway.
func (d *divider) gather(part plan.Node, scan *plan.Scan) plan.Node {
	if !closed(part) {
		return nil
	}
	if d.Mode == Auto && scan.B.Rows < d.Limits.minRows() {
		return nil
	}
	shares := d.sharesOf(scan)
	if len(shares) == 0 || d.Mode != Always && len(shares) == 1 && shares[0].Node == d.Self || d.Mode == Auto && !d.pays(part, scan, shares) {
		return nil
	}
	if j := d.joinOf(scan); j != nil {
		part, scan = replaced(part, j.old, j.new), nil
	}
	if _, err := plan.Encode(part, scan, d.Args); err != nil {
		return nil // it has something that only the gateway can do
	}
	b := part.Base()
	order := b.Kept()
	return &plan.Gather{B: plan.Base{Cols: b.Cols, Ordering: order, Rows: b.Rows, Cost: b.Cost}, Part: part, Scan: scan, Shares: shares, Merge: order}
}

func (d *divider) sharesOf(scan *plan.Scan) []plan.Share {
	shares, known := d.shares[scan]
	if known || d.err != nil {
		return shares
	}
	spans, err := d.Spans(scan)
	if err == nil && len(spans) > 0 && len(spans) <= d.Limits.maxSpans() {
		shares, err = d.Shares(spans)
	}
	d.shares[scan], d.err = shares, err
	return shares
}
