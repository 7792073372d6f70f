package scenarios

import (
	"slices"

	"simulacrum/checker/history"
	"simulacrum/sim"
)

// cost is what one operation cost between the nodes, until it was answered.
type cost struct {
	client   string
	messages int  // from node to node; the request of the client and its answer come on top
	agreed   bool // something had to be agreed upon first
	over     bool
	outer    sim.Errand // of which it is a part
}

// agreements are what a task waits for while replicas agree: on a command, or on a lease.
var agreements = [...]string{"proposal", "lease request"}

// Sent implements sim.Errand.
func (c *cost) Sent(from, to string) {
	if !c.over && from != c.client && to != c.client {
		c.messages++
	}
}

// Waits implements sim.Errand.
func (c *cost) Waits(label string) {
	c.agreed = c.agreed || !c.over && slices.Contains(agreements[:], label)
}

// charge has what follows be done for an operation that begins, and no more for one that ends.
func (x *run) charge(op *history.Op) {
	if op.Return == history.Never {
		c := &cost{client: op.Client, outer: x.sim.Errand()}
		x.costs = append(x.costs, c)
		x.sim.Begin(c)
		return
	}
	c := x.costs[op.ID]
	c.over = true
	x.sim.Begin(c.outer)
}

// Cost sums up what the acknowledged operations of one kind cost in messages between nodes.
type Cost struct {
	Kind string
	// Consensus says that replicas had to agree on something before the answer: on what is
	// written, or for a read, on a lease that nobody had or that was about to run out.
	Consensus  bool
	Operations int
	Local      int // of these: the gateway did everything itself
	Median     int
	Mean       float64
	Most       int
}

// Costs lists them by kind. Transactions and batches are left out: what they do differs.
func (r *Result) Costs() []Cost {
	var all []Cost
	for f := history.Read; f <= history.Append; f++ {
		for _, agreed := range []bool{false, true} {
			var messages []int
			for i := range min(len(r.History.Ops), len(r.costs)) {
				op, c := &r.History.Ops[i], r.costs[i]
				if op.Outcome == history.OK && len(op.Actions) == 1 && op.Actions[0].F == f && (c.agreed || f.Writes()) == agreed {
					messages = append(messages, c.messages)
				}
			}
			if len(messages) > 0 {
				all = append(all, costOf(f.String(), agreed, messages))
			}
		}
	}
	return all
}

func costOf(kind string, agreed bool, messages []int) Cost {
	slices.Sort(messages)
	n, sum, local := len(messages), 0, 0
	for _, m := range messages {
		sum += m
		if m == 0 {
			local++
		}
	}
	return Cost{Kind: kind, Consensus: agreed, Operations: n, Local: local, Median: messages[n/2], Mean: float64(sum) / float64(n), Most: messages[n-1]}
}
