package recorded

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// weakHistory draws three to five transactions on the keys x and y. They commit one after another,
// in a random order, and each read returns some earlier version, so that the weak models differ.
func weakHistory(r *rand.Rand, lists bool) *history.History {
	h := &history.History{}
	n, clients := 3+r.IntN(3), 2+r.IntN(2)
	at := make([]int64, clients)
	for range n {
		c := r.IntN(clients)
		op := history.Op{Client: fmt.Sprint("c", c), Call: at[c] + 1 + r.Int64N(3), Outcome: history.OK}
		op.Return = op.Call + r.Int64N(6)
		if at[c] = op.Return; r.IntN(12) == 0 {
			op.Outcome = history.Info
		}
		h.Ops = append(h.Ops, op)
	}
	versions := map[string][][]int64{"x": {nil}, "y": {nil}}
	order := r.Perm(n)
	if r.IntN(3) > 0 {
		slices.Sort(order)
	}
	next := int64(0)
	for _, t := range order {
		op, own := &h.Ops[t], map[string][]int64{}
		shape := []string{"w", "r", "rr", "rr", "ww", "rw", "rw", "rrw", "wr", "wrw", "rrr"}[r.IntN(11)]
		k := r.IntN(2)
		for _, does := range shape {
			k += min(r.IntN(4), 1)
			a := history.Action{F: history.Read, Key: []string{"x", "y"}[k%2]}
			if does == 'w' {
				next++
				a.F, a.Arg, own[a.Key] = map[bool]history.F{true: history.Append, false: history.Write}[lists], history.Int(next), append(own[a.Key], next)
			} else if op.Outcome == history.OK {
				a.Result = drawRead(r, versions[a.Key], own[a.Key], lists)
			}
			op.Actions = append(op.Actions, a)
		}
		for _, key := range []string{"x", "y"} {
			if all := versions[key]; own[key] != nil {
				versions[key] = append(all, slices.Concat(all[len(all)-1], own[key]))
			}
		}
	}
	if r.IntN(5) == 0 {
		for t := range h.Ops {
			for i := range h.Ops[t].Actions {
				// A read of anything that was written: uncommitted, later, or out of order.
				a := &h.Ops[t].Actions[i]
				if all := versions[a.Key][len(versions[a.Key])-1]; !a.Result.IsNone() && r.IntN(2) == 0 {
					to := r.IntN(len(all) + 1)
					a.Result = drawRead(r, [][]int64{all[min(to, r.IntN(8)/7):to]}, nil, lists)
				}
			}
		}
	}
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return int(a.Call - b.Call) })
	for i := range h.Ops {
		h.Ops[i].ID = i
	}
	return h
}

func drawRead(r *rand.Rand, versions [][]int64, own []int64, lists bool) history.Value {
	got := slices.Concat(versions[max(0, len(versions)-1-r.IntN(5)/2)], own)
	switch {
	case lists:
		return history.List(got...)
	case len(got) == 0:
		return history.NoKey()
	}
	return history.Int(got[len(got)-1])
}

// satisfied returns the models that a history satisfies by their definitions.
func satisfied(h *history.History, lists bool) map[string]bool {
	holds, models := map[string]bool{}, modelNames()
	eachCommitOrder(h, nil, func(order []int) {
		x := newExecution(h, order, lists)
		for _, model := range models {
			switch {
			case holds[model]:
			case strings.HasSuffix(model, "read-uncommitted"):
				holds[model] = writesInOrder(h, order, model, lists)
			case x != nil:
				holds[model] = x.satisfies(model)
			}
		}
	})
	// A transaction that misses its own write shows an order of writes that read committed must keep.
	for _, model := range models {
		for _, base := range models {
			if strings.HasSuffix(base, "read-uncommitted") && (Implies(model, base) || base == "read-uncommitted") {
				holds[model] = holds[model] && holds[base]
			}
		}
	}
	return holds
}

// Every consistency model is decided, for lists and for registers, and agrees with an exhaustive
// search. SIMULACRUM_EXHAUSTIVE sets the number of histories. Outside of a soak run, each history is
// checked against every seventh model.
func TestConsistencyModelsAgainstDefinitions(t *testing.T) {
	soak.Slow(t)
	count, err := strconv.Atoi(os.Getenv("SIMULACRUM_EXHAUSTIVE"))
	if err != nil {
		count = soak.Size(100, 3000)
	}
	for _, name := range []string{"list-append", "rw-register"} {
		m, err := Find(name)
		if err != nil {
			t.Fatal(err)
		}
		lists, violated := name == "list-append", map[string]int{}
		for seed := range uint64(count) {
			h := weakHistory(rand.New(rand.NewPCG(seed, 2)), lists)
			holds := satisfied(h, lists)
			for i, model := range modelNames() {
				if !holds[model] {
					violated[model]++
				}
				if !soak.Sampled(int(seed)+i, 7) {
					continue
				}
				vs, err := m.Judge(h, Options{Consistency: Names(model), HasMinReadBack: true})
				// The definitions do not know that a read cannot precede its write in real time.
				if !readsWereWritten(h) {
					if checker.Worst(vs...) != checker.Violation {
						t.Fatalf("%s, seed %d: %s accepts a read of the future\n%s", name, seed, model, printOps(h))
					}
					vs = vs[:1]
				}
				got := checker.Worst(vs...)
				rollback := got == checker.Unknown && strings.Contains(vs[0].Summary, "a rollback may explain")
				if err != nil || len(vs) != 1 || !rollback && (got == checker.Unknown || holds[model] == (got == checker.Violation)) {
					t.Fatalf("%s, seed %d: %s holds by definition: %v\n%s%v %v", name, seed, model, holds[model], printOps(h), vs, err)
				}
			}
		}
		for _, model := range modelNames() {
			if violated[model] == 0 || violated[model] > count*9/10 {
				t.Errorf("%s: %d of %d histories violate %s", name, violated[model], count, model)
			}
		}
	}
}

func printOps(h *history.History) (text string) {
	for _, op := range h.Ops {
		text += fmt.Sprintln(op.ID, op.Client, op.Call, op.Return, op.Outcome, op.Actions)
	}
	return text
}
