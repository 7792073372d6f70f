package checker

import (
	"cmp"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// overwrittenRead looks for a read of a register that began after every write of its value had
// been overwritten. This is the most common violation, and finding it takes no search, however
// many operations are in flight. It returns nil if there is none.
func (k *searchKey) overwrittenRead() *counterexample {
	for _, o := range k.ops {
		for _, a := range inputOf(o).actions {
			if a.F == history.Append || a.F == history.Increment || a.F == history.Dequeue || a.Arg.Kind() == history.ListKind {
				return nil
			}
		}
	}
	byCall, byReturn := slices.Clone(k.ops), slices.Clone(k.ops)
	slices.SortFunc(byCall, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortFunc(byReturn, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	writtenUntil := map[element]int64{}          // the latest return of the writes called so far
	newest := map[string][]porcupine.Operation{} // acknowledged writes with rising calls and returns
	for _, o := range byReturn {
		for ; len(byCall) > 0 && byCall[0].Call <= o.Return; byCall = byCall[1:] {
			for _, e := range inputOf(byCall[0]).writes() {
				if until, ok := writtenUntil[e]; !ok || until < byCall[0].Return {
					writtenUntil[e] = byCall[0].Return
				}
			}
		}
		in := inputOf(o)
		if in.op.Outcome == history.Info || in.mismatches() {
			continue
		}
		for _, e := range in.observations() {
			until, written := writtenUntil[e]
			if !written {
				until = math.MinInt64
			}
			writes := newest[e.key]
			n, _ := slices.BinarySearchFunc(writes, o.Call, func(w porcupine.Operation, t int64) int { return cmp.Compare(w.Return, t) })
			if n > 0 && until < writes[n-1].Call {
				return &counterexample{reason: "A value was read after it had been overwritten", wrong: o, others: writes[n-1 : n]}
			}
		}
		for _, e := range in.writes() {
			if writes := newest[e.key]; len(writes) == 0 || writes[len(writes)-1].Call < o.Call {
				newest[e.key] = append(writes, o)
			}
		}
	}
	return nil
}
