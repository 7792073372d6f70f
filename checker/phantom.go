package checker

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// keyValue is a value of a key.
type keyValue struct {
	key string
	n   int64
}

// phantom looks for a read of a value that no client wrote before the read ended, and returns its
// explanation. It lists a failed or later write of the value. It skips keys with increments,
// whose values are sums.
func (k *searchKey) phantom() (text string, ops []int) {
	written := map[keyValue]int64{} // the earliest call of a write
	note := func(key string, v history.Value, call int64) {
		for _, n := range elements(v) {
			if first, ok := written[keyValue{key, n}]; !ok || call < first {
				written[keyValue{key, n}] = call
			}
		}
	}
	note(k.key, k.inits, -1<<63)
	for _, r := range k.inits.Rows() {
		note(r.Key, r.Value, -1<<63)
	}
	for _, o := range k.ops {
		in := o.Input.(*searchInput)
		if in.op.Outcome == history.Fail {
			continue
		}
		for _, a := range in.actions {
			if a.F == history.Increment {
				return "", nil
			}
			if a.F.Writes() {
				note(a.Key, a.Arg, o.Call)
			}
		}
	}
	for _, o := range k.ops {
		in := o.Input.(*searchInput)
		if in.op.Outcome == history.Info {
			continue
		}
		for _, a := range in.actions {
			found := a.Result
			if a.F == history.CAS && in.op.Outcome == history.OK {
				found = a.Expect
			}
			for _, n := range elements(found) {
				first, ok := written[keyValue{a.Key, n}]
				if ok && first <= o.Return {
					continue
				}
				text = fmt.Sprintf("No client had written %d when it was read:\n  %s", n, in.op)
				ops = []int{in.op.ID}
				if failed := k.failed[keyValue{a.Key, n}]; failed != nil {
					text += "\nIts write had failed:\n  " + failed.String()
					ops = append(ops, failed.ID)
				}
				if ok {
					i := slices.IndexFunc(k.ops, func(w porcupine.Operation) bool {
						return w.Call == first && slices.Contains(inputOf(w).writes(), element{key: a.Key, n: n})
					})
					text += "\nIts first write began later:\n  " + inputOf(k.ops[i]).op.String()
					ops = append(ops, inputOf(k.ops[i]).op.ID)
				}
				return text, ops
			}
		}
	}
	return "", nil
}

// noteFailed keeps the writes of an operation that failed, for reads that find their values.
func (k *searchKey) noteFailed(op *history.Op, actions []history.Action) {
	for _, a := range actions {
		if !a.F.Writes() {
			continue
		}
		for _, n := range elements(a.Arg) {
			if k.failed == nil {
				k.failed = map[keyValue]*history.Op{}
			}
			k.failed[keyValue{a.Key, n}] = op
		}
	}
}
