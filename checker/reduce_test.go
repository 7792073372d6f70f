package checker

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"pgregory.net/rapid"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// drawOpenHistory draws a history with many open operations. Values are mostly unique, and
// observations mostly correct, so that both verdicts are common.
func drawOpenHistory(r *rand.Rand) (h *history.History, several bool) {
	h = &history.History{}
	shape := r.IntN(6)
	keys, lists := []string{"x"}, shape == 0
	if several = shape == 1; several {
		keys = append(keys, "y")
	}
	state := map[string]history.Value{"x": history.NoKey(), "y": history.NoKey()}
	past := []history.Value{history.NoKey()}
	observe := func(key string) history.Value {
		if r.IntN(5) == 0 {
			return past[r.IntN(len(past))]
		}
		return state[key]
	}
	at := int64(0)
	for i := range 3 + r.IntN(8) {
		at += r.Int64N(4)
		op := history.Op{ID: i, Client: fmt.Sprint("c", i), Call: at, Return: at + r.Int64N(5), Outcome: history.OK}
		if r.IntN(5) < 2 {
			op.Outcome = history.Info
		}
		happens := op.Outcome == history.OK || r.IntN(2) == 0
		for j := range 1 + r.IntN(5)/4 + r.IntN(len(keys)) {
			a := history.Action{Key: keys[r.IntN(len(keys))], Arg: history.Int(int64(10*i + j))}
			if r.IntN(8) == 0 {
				a.Arg = history.Int(int64(10 * r.IntN(i+1)))
			}
			next := a.Arg
			switch kind := r.IntN(10); {
			case kind < 3:
				a.F, a.Arg, a.Result, next = history.Read, history.Value{}, observe(a.Key), state[a.Key]
			case kind == 3:
				a.F, a.Arg, next = history.Delete, history.Value{}, history.NoKey()
			case lists && kind < 9:
				a.F, next = history.Append, history.List(slices.Concat(state[a.Key].List(), elements(a.Arg))...)
			case lists:
				a.F, a.Arg = history.Write, history.List(elements(a.Arg)...)
				next = a.Arg
			case kind < 7:
				a.F = history.Write
			default:
				a.F, a.Expect = history.CAS, observe(a.Key)
			}
			if past = append(past, next); happens {
				state[a.Key] = next
			}
			op.Actions = append(op.Actions, a)
		}
		if shape > 2 && r.IntN(4) == 0 {
			op.Outcome, op.Err = history.Fail, history.ConditionFailed
			op.Actions = []history.Action{{F: history.CAS, Key: "x", Expect: past[r.IntN(len(past))], Arg: history.Int(-1)}}
		}
		h.Ops = append(h.Ops, op)
	}
	return h, several
}

// The reductions never change the verdict of Porcupine, nor that of the search by configurations.
func TestReductionAgreesWithPorcupine(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 30)
	var valid, invalid, dropped, closed, rewritten int
	linearizable := func(k *searchKey) bool {
		steps := 0
		return porcupine.CheckOperations(k.model(&steps, 1<<40), k.ops)
	}
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		for range 60 {
			h, several := drawOpenHistory(r)
			keys := searchKeys(h, &Options{})
			if several {
				keys = groupKeys(h, &Options{})
			}
			for _, k := range keys {
				want, small := linearizable(k), k.reduced()
				found := small.follow(1 << 40)
				decided := found.valid != Unknown
				if got := linearizable(small); got != want || !decided || (found.valid == OK) != want {
					t.Fatalf("unreduced %v, reduced %v, by configurations %v:\n%s", want, got, found.valid == OK, describeOps(h))
				}
				if want {
					valid++
				} else {
					invalid++
				}
				dropped += len(k.ops) - len(small.ops)
				for _, o := range small.ops {
					in := o.Input.(*searchInput)
					if in.op.Outcome == history.Info && !isOpen(o) {
						closed++
					}
					if in.op.Outcome == history.Info && !several && !in.actions[0].Arg.Equal(in.op.Actions[0].Arg) {
						rewritten++
					}
				}
			}
		}
	})
	if min(valid, invalid, dropped, closed, rewritten) < 50 {
		t.Errorf("too few cases: %d valid, %d invalid; %d dropped, %d closed, %d rewritten", valid, invalid, dropped, closed, rewritten)
	}
}

func describeOps(h *history.History) (text string) {
	for i := range h.Ops {
		text += fmt.Sprintln(h.Ops[i].Call, h.Ops[i].Return, h.Ops[i].Outcome, h.Ops[i].Actions)
	}
	return text
}

// A service that answers 503 during elections leaves hundreds of open writes and compare-and-sets,
// among compare-and-sets that fail without reporting a value. The default bounds decide it, and
// find one stale read in it.
func TestHundredsOfOpenWrites(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	h := &history.History{}
	state, known := history.NoKey(), [5]history.Value{}
	for c := range known {
		known[c] = state
	}
	var lastRead, firstWrite, open int
	for i := range 1500 {
		c, at := i%len(known), int64(10*i)
		op := history.Op{ID: i, Client: fmt.Sprint("c", c), Call: at - rng.Int64N(20), Return: at + rng.Int64N(20), Outcome: history.OK}
		a := history.Action{F: []history.F{history.Read, history.Write, history.CAS}[rng.IntN(3)], Key: "x"}
		refused := i/100%3 == 1 || rng.IntN(20) == 0
		if a.F != history.Read {
			a.Arg = history.Int(int64(i))
		}
		if a.F == history.CAS {
			a.Expect = known[c]
		}
		applies := a.F == history.Write || a.F == history.CAS && state.Equal(a.Expect)
		switch {
		case refused:
			op.Outcome = history.Info
			if open++; applies && rng.IntN(10) == 0 {
				state = a.Arg
			}
		case a.F == history.Read:
			a.Result, known[c], lastRead = state, state, i
		case applies:
			state, known[c] = a.Arg, a.Arg
			firstWrite = cmp.Or(firstWrite, i)
		default:
			op.Outcome, op.Err = history.Fail, history.ConditionFailed
		}
		op.Actions = []history.Action{a}
		h.Ops = append(h.Ops, op)
	}
	if open < 500 {
		t.Fatalf("only %d open operations", open)
	}
	wants(t, Registers(h, Options{}).Verdicts[0], OK, "linearizable")
	h.Ops[lastRead].Actions[0].Result = history.Int(int64(firstWrite))
	wants(t, Registers(h, Options{}).Verdicts[0], Violation, fmt.Sprintf("op %d of", lastRead))
}
