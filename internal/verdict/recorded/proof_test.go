package recorded

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/toy"
	"simulacrum/internal/host/soak"
)

var mention = regexp.MustCompile(`\b(?:op |T)(\d+)\b`)

func sortedUnion(a, b []int) []int {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// observes reports whether op found the value of a write.
func observes(op *history.Op, write history.Action) bool {
	n, _ := write.Arg.Int()
	return slices.ContainsFunc(op.Actions, func(a history.Action) bool {
		found := append([]history.Row{{Key: a.Key, Value: a.Expect}, {Key: a.Key, Value: a.Result}}, a.Result.Rows()...)
		return slices.ContainsFunc(found, func(r history.Row) bool { return r.Key == write.Key && slices.Contains(elementsOf(r.Value), n) })
	})
}

// checkProofs checks the operations of each violation alone, and with the writes of the values that
// they read. It also compares them with the text.
func checkProofs(t *rapid.T, m Model, h *history.History, o Options) {
	verdicts, _ := m.Judge(h, o)
	for _, v := range verdicts {
		if v.Valid != checker.Violation {
			continue
		}
		var printed []int
		for _, match := range mention.FindAllStringSubmatch(v.Details[0], -1) {
			id, _ := strconv.Atoi(match[1])
			printed = sortedUnion(printed, []int{id})
		}
		if len(printed) > 30 || len(sortedUnion(v.Ops, printed)) != len(sortedUnion(v.Ops, nil)) ||
			len(v.Figures) > 0 && !slices.Equal(printed, sortedUnion(v.Figures[0].Ops, nil)) {
			t.Fatalf("the text has the operations %v, the verdict %v, the figures %v:\n%v", printed, v.Ops, v.Figures, v)
		}
		for _, ids := range [][]int{printed, v.Ops, withWriters(h, printed)} {
			part := &history.History{Words: h.Words, Ops: slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return !slices.Contains(ids, op.ID) })}
			if again, err := m.Judge(part, o); err != nil || checker.Worst(again...) != checker.Violation {
				t.Fatalf("the operations %v are no violation: %v %v\nof %v\n%s", ids, again, err, v, printOps(h))
			}
		}
	}
}

// withWriters adds every operation that can have contributed to a result of the given ones, transitively.
func withWriters(h *history.History, ids []int) []int {
	ids = slices.Clone(ids)
	for i := 0; i < len(ids); i++ {
		at := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.ID == ids[i] })
		if at < 0 {
			continue // an assumed writer
		}
		for _, op := range h.Ops {
			for _, a := range op.Actions {
				if !slices.Contains(ids, op.ID) && (a.F == history.Increment || a.F.Writes() && observes(&h.Ops[at], a)) {
					ids = append(ids, op.ID)
				}
			}
		}
	}
	return ids
}

func TestProofsOfSmallHistories(t *testing.T) {
	soak.QuickChecks(t, 50)
	for _, x := range exhaustive {
		m, _ := Find(x.model)
		t.Run(x.model, rapid.MakeCheck(func(t *rapid.T) {
			r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
			checkProofs(t, m, small(r, x.does, x.keys, x.values, x.steps, x.model), Options{Partial: true})
		}))
	}
}

func TestProofsOfDefectiveStores(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 30)
	for _, model := range []string{"list-append", "rw-register", "register"} {
		m, _ := Find(model)
		t.Run(model, rapid.MakeCheck(func(t *rapid.T) {
			c := toy.Config{Seed: rapid.Uint64().Draw(t, "seed"), Txns: 40, Clients: 4, Keys: 3, Gateways: 3, Actions: 3, MaxOffset: 500, Skew: 400,
				Infos: 5, Fails: 5, Registers: model != "list-append", Defect: rapid.SampledFrom(toy.Defects()).Draw(t, "defect")}
			o := Options{Partial: rapid.Bool().Draw(t, "partial")}
			if model == "register" {
				c.Actions = 1
			} else {
				o.Consistency = Names(rapid.SampledFrom(append([]string{""}, modelNames()...)).Draw(t, "consistency"))
			}
			h := toy.Make(c).History
			if rapid.Bool().Draw(t, "without timestamps") {
				for i := range h.Ops {
					h.Ops[i].TS = history.Timestamp{}
				}
			}
			checkProofs(t, m, h, o)
		}))
	}
}

// Every model's sample is corrupted in its results and its outcomes.
func TestProofsOfEveryModel(t *testing.T) {
	soak.QuickChecks(t, 30)
	for _, m := range Models() {
		sample := sampleHistory(t, m) // parsed once, because each reader allocates a large buffer
		t.Run(m.Name, rapid.MakeCheck(func(t *rapid.T) {
			h := &history.History{Words: sample.Words, Ops: slices.Clone(sample.Ops)}
			r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
			for range 1 + r.IntN(3) {
				op := &h.Ops[r.IntN(len(h.Ops))]
				op.Actions = slices.Clone(op.Actions)
				a := &op.Actions[r.IntN(len(op.Actions))]
				if a.Result.IsNone() {
					op.Outcome = history.Fail
				}
				a.Result = corrupted(r, a.Result)
			}
			checkProofs(t, m, h, Options{Partial: true})
		}))
	}
}

func corrupted(r *rand.Rand, v history.Value) history.Value {
	switch rows, list := slices.Clone(v.Rows()), v.List(); {
	case v.IsNone():
		return v
	case len(rows) > 0:
		row := &rows[r.IntN(len(rows))]
		row.Value = corrupted(r, row.Value)
		return history.Rows(rows...)
	case len(list) > 0:
		return history.List(append(slices.Clone(list[1:]), list[:r.IntN(2)]...)...)
	case r.IntN(2) == 0:
		return history.NoKey()
	}
	return history.Int(r.Int64N(5))
}

// Two transactions overwrite the version that both have read, and a third continues from one of them.
// Each order of the two chains has a cycle, and the verifier must accept these cases as exhaustive.
func TestProofOfLostUpdateWithSuccessor(t *testing.T) {
	h := &history.History{}
	for i, step := range []struct{ read, write int64 }{{0, 1}, {1, 2}, {1, 3}, {3, 4}} {
		actions := []history.Action{{F: history.Write, Key: "k", Arg: history.Int(step.write)}}
		if step.read != 0 {
			actions = slices.Insert(actions, 0, history.Action{F: history.Read, Key: "k", Result: history.Int(step.read)})
		}
		h.Ops = append(h.Ops, history.Op{ID: i, Client: strconv.Itoa(i), Return: 10, Outcome: history.OK, Actions: actions})
	}
	m, _ := Find("rw-register")
	verdicts, err := m.Judge(h, Options{Consistency: "causal-cerone"})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range verdicts {
		if v.Check == "evidence" && v.Valid != checker.OK {
			t.Error(v)
		}
	}
}
