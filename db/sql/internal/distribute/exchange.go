package distribute

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

// exchanged is a join whose sides are both too large for every node: rows of both go to the node to which the hash of their keys belongs. It returns a
// scan that stands for the join in what follows, nil if the join stays as it is.
func (d *divider) exchanged(n *plan.HashJoin) *plan.Scan {
	if i := slices.IndexFunc(d.joins, func(j exchange) bool { return j.old == n }); i >= 0 {
		return d.joins[i].scan
	}
	if len(n.LeftKeys) == 0 || d.Flow == nil || !sameFamilies(n) {
		return nil
	}
	left, right := d.side(n.Left, n.LeftKeys), d.side(n.Right, n.RightKeys)
	if left == nil || right == nil {
		return nil
	}
	if len(n.B.Ordering) > 0 { // that of the left side
		if left.Merge = n.Left.Base().Kept(); len(left.Merge) < len(n.B.Ordering) {
			return nil
		}
	}
	var nodes []plan.Share
	for _, s := range slices.Concat(left.Shares, right.Shares) {
		if !slices.ContainsFunc(nodes, func(o plan.Share) bool { return o.Node == s.Node }) {
			nodes = append(nodes, plan.Share{Node: s.Node, Where: s.Where})
		}
	}
	if len(nodes) < 2 {
		return nil
	}
	scan := &plan.Scan{B: plan.Base{Rows: left.Scan.B.Rows + right.Scan.B.Rows}, Table: left.Scan.Table, Index: left.Scan.Index, Fetch: left.Scan.Fetch}
	join := plan.WithInputs(n, []plan.Node{left, right}).(*plan.HashJoin)
	d.joins = append(d.joins, exchange{scan, n, join})
	d.shares[scan] = nodes
	return scan
}

// exchange is a join, what it is where nodes exchange rows, and the scan that stands for it.
type exchange struct {
	scan     *plan.Scan
	old, new *plan.HashJoin
}

// joinOf is the join that a scan stands for; nil if it is a real one.
func (d *divider) joinOf(scan *plan.Scan) *exchange {
	for i := range d.joins {
		if d.joins[i].scan == scan {
			return &d.joins[i]
		}
	}
	return nil
}

// side has every node send the rows of one side of a join.
func (d *divider) side(n plan.Node, keys []scalar.Col) *plan.Gather {
	scan := d.drive(n)
	if scan == nil || d.joinOf(scan) != nil || !closed(n) {
		return nil
	}
	shares := d.sharesOf(scan)
	if len(shares) == 0 {
		return nil
	}
	b := n.Base()
	return &plan.Gather{B: plan.Base{Cols: b.Cols, Rows: b.Rows, Cost: b.Cost}, Part: n, Scan: scan, Shares: shares, Hash: keys, Flow: d.Flow()}
}

// sameFamilies tells whether the keys of both sides have the same form, and so the same hash.
func sameFamilies(n *plan.HashJoin) bool {
	family := func(b *plan.Base, c scalar.Col) int {
		i := slices.IndexFunc(b.Cols, func(x plan.Col) bool { return x.ID == c })
		if i < 0 {
			return -1
		}
		return int(b.Cols[i].Type.Family)
	}
	for i := range n.LeftKeys {
		if l, r := family(n.Left.Base(), n.LeftKeys[i]), family(n.Right.Base(), n.RightKeys[i]); l != r || l < 0 {
			return false
		}
	}
	return true
}

// replaced is n with another node in the place of old.
func replaced(n plan.Node, old, by plan.Node) plan.Node {
	if n == old {
		return by
	}
	in := n.Inputs()
	for i := range in {
		if out := replaced(in[i], old, by); out != in[i] {
			kids := slices.Clone(in)
			kids[i] = out
			return plan.WithInputs(n, kids)
		}
	}
	return n
}
