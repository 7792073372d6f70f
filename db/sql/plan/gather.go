package plan

import (
	"fmt"

	"simulacrum/db/keys"
	"simulacrum/db/sql/internal/scalar"
)

// Gather has a part of the plan run on several nodes, next to the rows of one scan, and gives the rows of all of them.
type Gather struct {
	B Base
	// Part is what each node runs. Each reads its share of the index that Scan, which is in Part, reads, and all that the rest of Part needs.
	Part   Node
	Scan   *Scan
	Shares []Share
	// Merge is the order in which each node gives its rows, and in which they are merged; nil: those of one node follow those of another.
	Merge []Order
	// Hash has a node that runs a part with this Gather in it take those rows alone whose values of these columns fall to it; nil: it takes all.
	// A Gather around such a part has no Scan, and its shares have no spans.
	Hash []scalar.Col
	// Flow is one number for all nodes that take rows of this Gather, so that those are read once.
	Flow uint64
}

// Share is what one node reads of a divided scan.
type Share struct {
	Node  int32
	Where string // the node's locality, for people
	Spans []keys.Span
}

// Base returns what all nodes have.
func (n *Gather) Base() *Base { return &n.B }

// Inputs returns the nodes below.
func (n *Gather) Inputs() []Node { return []Node{n.Part} }

// WithInputs is n over other inputs, as many as Inputs gives: a copy, as plans are shared. Nodes without inputs are returned as they are.
//
//house:flat one case a node
func WithInputs(n Node, in []Node) Node {
	switch n := n.(type) {
	case *HomeFirst:
		c := *n
		c.Home, c.Rest = in[0], in[1]
		return &c
	case *IndexJoin:
		c := *n
		c.Input = in[0]
		return &c
	case *LookupJoin:
		c := *n
		c.Input = in[0]
		return &c
	case *Filter:
		c := *n
		c.Input = in[0]
		return &c
	case *Project:
		c := *n
		c.Input = in[0]
		return &c
	case *HashJoin:
		c := *n
		c.Left, c.Right = in[0], in[1]
		return &c
	case *MergeJoin:
		c := *n
		c.Left, c.Right = in[0], in[1]
		return &c
	case *LoopJoin:
		c := *n
		c.Left, c.Right = in[0], in[1]
		return &c
	case *Apply:
		c := *n
		c.Left, c.Right = in[0], in[1]
		return &c
	case *GroupBy:
		c := *n
		c.Input = in[0]
		return &c
	case *Distinct:
		c := *n
		c.Input = in[0]
		return &c
	case *Sort:
		c := *n
		c.Input = in[0]
		return &c
	case *Limit:
		c := *n
		c.Input = in[0]
		return &c
	case *SetOp:
		c := *n
		c.Left, c.Right = in[0], in[1]
		return &c
	case *Window:
		c := *n
		c.Input = in[0]
		return &c
	case *ProjectSet:
		c := *n
		c.Input = in[0]
		return &c
	case *Ordinality:
		c := *n
		c.Input = in[0]
		return &c
	case *OneRow:
		c := *n
		c.Input = in[0]
		return &c
	case *With:
		c := *n
		c.Value, c.Input = in[0], in[1]
		return &c
	}
	return n
}

func (e *explainer) gathered(n *Gather) string {
	s := "gather from " + plural(len(n.Shares), "node")
	if len(n.Hash) > 0 {
		s = "exchange by hash of " + e.cols(n.Hash) + " from " + plural(len(n.Shares), "node")
	}
	if len(n.Merge) > 0 {
		s += ", merged by " + e.order(n.Merge)
	}
	return s
}

// shares adds a line for each node that runs the part below.
func (e *explainer) shares(l *Line, n *Gather) {
	for _, s := range n.Shares {
		text := fmt.Sprintf("n%d", s.Node)
		if s.Where != "" {
			text += " in " + s.Where
		}
		if n.Scan == nil {
			text += ": the rows whose hash falls to it"
		} else {
			text += ": " + plural(len(s.Spans), "span") + " of " + indexName(n.Scan.Table, n.Scan.Index)
		}
		if e.d.Share != nil {
			text += e.d.Share(n, s.Node)
		}
		l.Add(Line{Text: text})
	}
}

// has tells whether a node gives a column.
func (b *Base) has(c scalar.Col) bool {
	for _, x := range b.Cols {
		if x.ID == c {
			return true
		}
	}
	return false
}

// Kept is the beginning of the ordering that is over columns which the node gives.
func (b *Base) Kept() []Order {
	for i, o := range b.Ordering {
		if !b.has(o.Col) {
			return b.Ordering[:i]
		}
	}
	return b.Ordering
}
