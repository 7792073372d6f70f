package recorded

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// serialRegisters returns the history of a store that runs each transaction at one moment between its call and
// its return. If stale is set, one read may return the value before the current one.
func serialRegisters(r *rand.Rand, n, clients, keys int, stale bool) *history.History {
	h, versions := &history.History{}, map[string][]history.Value{}
	for i := range n {
		at := int64(10 * (i + clients))
		op := history.Op{ID: i, Client: fmt.Sprint("c", i%clients), Outcome: history.OK, Call: at - int64(5*clients) + 1, Return: at + r.Int64N(int64(5*clients))}
		for j := range 1 + r.IntN(4) {
			a := history.Action{F: history.Read, Key: fmt.Sprint("k", r.IntN(keys))}
			all := append([]history.Value{history.NoKey(), history.NoKey()}, versions[a.Key][max(0, len(versions[a.Key])-2):]...)
			if r.IntN(2) == 0 {
				a.F, a.Arg = history.Write, history.Int(int64(4*i+j+1))
				versions[a.Key] = append(versions[a.Key], a.Arg)
			} else if a.Result = all[len(all)-1]; stale && i > n/2 {
				a.Result, stale = all[len(all)-2], false
			}
			op.Actions = append(op.Actions, a)
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

// outcomeOf returns the outcome of the search itself, without the checks of what the history tests.
func outcomeOf(h *history.History, model string) checker.Valid {
	return judgeTransactions(h, Options{Consistency: Names(model)})[0].Valid
}

func TestVerdictsFollowTheOrderOfTheModels(t *testing.T) {
	models := []string{strictSerializable, noStaleReads, "serializable", "strong-snapshot-isolation", "snapshot-isolation", "causal", "read-atomic", "read-committed"}
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{4, 20, 150}).Draw(t, "size")
		h := serialRegisters(rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)), size, 4, 5, rapid.Bool().Draw(t, "stale"))
		var jsonl, edn bytes.Buffer
		if history.WriteJSONL(&jsonl, h) != nil || history.WriteEDN(&edn, h) != nil {
			t.Fatal("cannot write the history")
		}
		outcomes := map[string]checker.Valid{}
		for _, model := range models {
			outcomes[model] = outcomeOf(must(history.ReadAs(jsonl.Bytes(), history.JSONL, history.Transactions)), model)
			if other := outcomeOf(must(history.ReadAs(edn.Bytes(), history.EDN, history.Transactions)), model); other != outcomes[model] {
				t.Errorf("%s: %s as jsonl, and %s as edn", model, outcomes[model], other)
			}
		}
		for _, strong := range models {
			for _, weak := range models {
				if Implies(strong, weak) && (outcomes[strong] == checker.OK || outcomes[weak] == checker.Violation) && outcomes[strong] != outcomes[weak] {
					t.Errorf("%s is %s, but %s is %s", strong, outcomes[strong], weak, outcomes[weak])
				}
			}
		}
	})
}

// In a long history, the search for an order exceeds its limit unless real time guides it.
func TestStrongerModelSettlesAWeakerOne(t *testing.T) {
	needsRealTime := func(h *history.History, o graph.Options) graph.Result {
		if !o.AllRealTime {
			return graph.Result{Verdict: checker.Verdict{Valid: checker.Unknown}}
		}
		return graph.Registers(h, o)
	}
	h := serialRegisters(rand.New(rand.NewPCG(1, 0)), 100, 4, 5, false)
	for _, model := range []Names{noStaleReads, "serializable", "causal"} {
		if v := judgeModels(h, Options{Consistency: model}, needsRealTime)[0]; v.Valid != checker.OK {
			t.Errorf("%s: %v", model, v)
		}
	}
}
