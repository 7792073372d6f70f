package driver

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// JudgeRegisters returns the verdicts on transactions of registers, whose keys are universe.
func (b *Base) JudgeRegisters(h *history.History, ctx Context, universe []string) []checker.Verdict {
	return plant.RegisterTransactions(h, graphOptions(ctx, universe), b.Txn.CommitWait && !ctx.Skewed)
}

// JudgeLists returns the verdicts on transactions of lists.
func (b *Base) JudgeLists(h *history.History, ctx Context, universe []string) []checker.Verdict {
	return plant.ListTransactions(h, graphOptions(ctx, universe), b.Txn.CommitWait && !ctx.Skewed)
}

func graphOptions(ctx Context, universe []string) graph.Options {
	return graph.Options{Universe: universe, Versions: ctx.Versions, SkewExceeded: ctx.Skewed, Session: session, CausalReverse: true}
}

// session names whose transactions follow each other: those of one client by one
// incarnation of a gateway. What was done outside of transactions belongs to none,
// for nobody knows which incarnation did it.
func session(op *history.Op) string {
	if !strings.Contains(op.Gateway, "/") {
		return ""
	}
	return op.Client + "@" + op.Gateway
}

// Restrict returns the history of one part's keys. It omits operations that use none of them.
func Restrict(h *history.History, part string) *history.History {
	out := &history.History{Truncated: h.Truncated}
	for _, op := range h.Ops {
		op.Actions = slices.DeleteFunc(slices.Clone(op.Actions), func(a history.Action) bool { return PartOf(a.Key) != part })
		if len(op.Actions) > 0 {
			out.Ops = append(out.Ops, op)
		}
	}
	return out
}

// VersionsOf returns the versions of one part's keys, or nil if none were collected.
func VersionsOf(ctx Context, part string) []checker.Version {
	return slices.DeleteFunc(slices.Clone(ctx.Versions), func(v checker.Version) bool { return PartOf(v.Key) != part })
}

// PartOf is the second part of a key, which names what it belongs to.
func PartOf(key string) string {
	_, rest, _ := strings.Cut(key, "/")
	part, _, _ := strings.Cut(rest, "/")
	return part
}

// KeysOf lists the keys that a history or a store names, sorted.
func KeysOf(h *history.History, versions []checker.Version) []string {
	var all []string
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			all = append(all, a.Key)
			for _, r := range a.Arg.Rows() {
				all = append(all, r.Key)
			}
		}
	}
	for _, v := range versions {
		all = append(all, v.Key)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// WellFormed is the verdict on answers that no history is needed to condemn.
func (b *Base) WellFormed(h *history.History) checker.Verdict {
	v := checker.Verdict{Check: "well-formed", Valid: checker.OK, Details: b.Malformed,
		Summary: "all responses were well-formed",
		Counts:  []checker.Count{{Name: "operations", N: int64(len(h.Ops))}}}
	if len(b.Malformed) > 0 {
		v.Valid, v.WrongOps = checker.Violation, b.malformedOps
		v.Summary = fmt.Sprintf("%d responses were malformed; the first: %s", len(b.Malformed), b.Malformed[0])
	}
	return v
}
