package polygraph

// Problem is a graph with choices. Nodes are numbered from 0.
type Problem struct {
	// At and Out are the edges that hold in any case: those of node v lead to
	// Out[At[v]:At[v+1]]. They must not form a cycle.
	At, Out []uint32
	// Rank orders the nodes as they seem to have happened; it need not keep the edges.
	Rank []int64
	// Groups hold items of which no two may overlap.
	Groups [][]Item
	// MaxSteps bounds the edges looked at; 0 means no bound.
	MaxSteps int64
}

// Item is what comes before or after others of its group as a whole. One item comes
// before another when its Tail stands before the other's Head and its Last before the
// other's HeadEnd. Edges lead from Head to HeadEnd to Tail to Last, where they differ.
type Item struct {
	// Head and HeadEnd are the first writer's beginning and commit: one node, unless
	// transactions have a beginning apart from their commit.
	Head, HeadEnd int32
	// Tail is the last writer's commit, and Last a node behind all readers of its version.
	Tail, Last int32
}

// Choice is that one item of a group comes before another, by their places there.
type Choice struct {
	Group         int32
	First, Second int32
}

// Answer is what a search found.
type Answer struct {
	// Order lists all nodes so that all edges lead forward and no items overlap. Nil if
	// there is no such order, or none was found.
	Order []int32
	// Refuted: there is none. Each of these sets of choices closes a cycle, and no order
	// of the items avoids them all.
	Refuted [][]Choice
	// Choices and Steps say what it took.
	Choices, Steps int64
}

// Decided tells whether the answer is one.
func (a *Answer) Decided() bool { return a.Order != nil || a.Refuted != nil }
