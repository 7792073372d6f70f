package plant

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/toy"
	"simulacrum/checker/txn"
	"simulacrum/internal/host/soak"
)

// store executes operations on two keys one at a time. It is the oracle of the tests: it loses a
// write by not applying it, and shares no code with the anomalies.
type store struct {
	seed    uint64
	write   history.F
	ops     int
	overlap int64 // how far an operation extends around its effect; effects are 10 apart
	values  int64 // how many distinct values are written; 0: each is unique
	timed   bool
	stored  bool // the check gets the versions
	unknown bool // some writes have an unknown outcome
}

// run returns the history in which the operation with the ID lost has no effect. The versions
// include its write, since a store can lose what it has applied.
func (s store) run(lost int) (*history.History, []checker.Version) {
	rng := rand.New(rand.NewPCG(s.seed, 1))
	h, versions := &history.History{}, []checker.Version{}
	state := map[string]history.Value{"0": history.NoKey(), "1": history.NoKey()}
	for id := range s.ops + 2 {
		at := int64(100 + 10*id)
		op := history.Op{ID: id, Client: fmt.Sprint(id), Outcome: history.OK, Call: at - rng.Int64N(s.overlap), Return: at + rng.Int64N(s.overlap)}
		a := history.Action{F: history.Read, Key: fmt.Sprint(rng.IntN(2))}
		if id >= s.ops { // the final reads
			a.Key, op.Call, op.Return = fmt.Sprint(id-s.ops), at+100, at+101
		} else if rng.IntN(2) == 0 {
			a.F = s.write
		}
		if s.timed {
			op.TS.Wall = at
		}
		if a.F == history.Read {
			a.Result = state[a.Key]
		} else {
			next := s.apply(&a, state[a.Key], int64(id+1), rng)
			versions = append(versions, checker.Version{Key: a.Key, TS: op.TS, Value: next})
			if id != lost {
				state[a.Key] = next
			}
			if s.unknown && rng.IntN(6) == 0 {
				op.Outcome, op.TS = history.Info, history.Timestamp{}
			}
		}
		op.Actions = []history.Action{a}
		h.Ops = append(h.Ops, op)
	}
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return int(a.Call - b.Call) })
	return h, versions
}

// apply sets the argument of a write, and returns the value that it leaves.
func (s store) apply(a *history.Action, old history.Value, n int64, rng *rand.Rand) history.Value {
	if s.values > 0 {
		n = rng.Int64N(s.values) - 1
	}
	a.Arg = history.Int(n)
	switch a.F {
	case history.Write:
		return a.Arg
	case history.Increment:
		sum, _ := old.Int()
		return history.Int(sum + n)
	}
	return history.List(append(slices.Clone(old.List()), n)...)
}

// The store loses each acknowledged write in turn. The check must fail for each write that counts
// as covered, and without concurrency for no other. It must also reject each planted loss.
func TestCoveredWrites(t *testing.T) {
	type judge = func(*history.History, []checker.Version) checker.Verdict
	registers := func(h *history.History, _ []checker.Version) checker.Verdict {
		return checker.Registers(h, checker.Options{}).Verdicts[0]
	}
	for _, c := range []struct {
		name  string
		store store
		judge judge
	}{
		{"register", store{write: history.Write}, registers},
		{"repeated values", store{write: history.Write, values: 4}, registers},
		{"timestamps", store{write: history.Write, timed: true}, registers},
		{"rw-register", store{write: history.Write}, func(h *history.History, _ []checker.Version) checker.Verdict {
			return graph.Registers(h, graph.Options{}).Verdict
		}},
		{"stored versions", store{stored: true, write: history.Write, timed: true}, func(h *history.History, vs []checker.Version) checker.Verdict {
			return graph.Registers(h, graph.Options{Versions: vs}).Verdict
		}},
		{"witness", store{stored: true, write: history.Write, timed: true}, func(h *history.History, vs []checker.Version) checker.Verdict {
			v, _ := txn.Witness(h, txn.Options{Versions: vs})
			return v
		}},
		{"list-append", store{write: history.Append}, func(h *history.History, _ []checker.Version) checker.Verdict {
			return graph.ListAppend(h, graph.Options{}).Verdict
		}},
		{"set", store{write: history.Add}, func(h *history.History, _ []checker.Version) checker.Verdict {
			return checker.SetDurable(h, checker.Options{})
		}},
		{"counter", store{write: history.Increment, values: 5}, func(h *history.History, _ []checker.Version) checker.Verdict {
			return checker.Counter(h, checker.Options{})
		}},
	} {
		t.Run(c.name, rapid.MakeCheck(func(t *rapid.T) {
			s := c.store
			s.seed, s.ops = rapid.Uint64().Draw(t, "seed"), rapid.IntRange(2, 14).Draw(t, "ops")
			s.overlap, s.unknown = rapid.SampledFrom([]int64{1, 12, 30}).Draw(t, "overlap"), rapid.Bool().Draw(t, "unknown")
			h, versions := s.run(-1)
			x := NewIndex(h, Options{Stored: s.stored})
			x.build()
			covered := map[int]bool{}
			for _, l := range x.coveredLosses() {
				covered[l.op.ID] = true
				if v := c.judge(x.draft(place{apply: l.apply}).whole(), versions); v.Valid != checker.Violation {
					t.Fatalf("with the loss of %v planted: %v", l.op, v)
				}
			}
			for _, op := range h.Ops {
				if op.Outcome != history.OK || op.Actions[0].F == history.Read {
					continue
				}
				noticed := c.judge(s.run(op.ID)).Valid == checker.Violation
				if exact := s.overlap == 1 && !s.unknown; covered[op.ID] != noticed && (exact || !noticed) {
					for i := range h.Ops {
						t.Log(&h.Ops[i])
					}
					t.Fatalf("op %d: covered %t, but noticed %t", op.ID, covered[op.ID], noticed)
				}
			}
		}))
	}
}

// No check misses its anomaly among transactions with deletes, failures and historical reads.
func TestTransactionsAreNotVacuous(t *testing.T) {
	soak.Slow(t)
	for seed := range uint64(30) {
		c := toy.Config{Seed: seed, Txns: 60, Clients: 4, Keys: 3, Gateways: 2, Actions: 3, MaxOffset: 10, Infos: 5, Fails: 10, Stale: 10}
		judge := ListTransactions
		if seed%3 > 0 {
			judge, c.Registers, c.Deletes = RegisterTransactions, true, 30*int(seed%2)
		}
		r := toy.Make(c)
		vs := judge(r.History, graph.Options{Universe: r.Keys, Versions: r.Versions}, false)
		if checker.Worst(vs...) != checker.OK || vs[0].Sensitivity == nil || vs[1].Sensitivity.Covered == 0 {
			t.Errorf("seed %d: %v", seed, vs)
		}
	}
}

// BenchmarkRegisters compares the check of a long history with and without planting.
func BenchmarkRegisters(b *testing.B) {
	h, _ := store{write: history.Write, ops: 100_000, overlap: 30, timed: true}.run(-1)
	b.Run("plain", func(b *testing.B) {
		for b.Loop() {
			checker.Registers(h, checker.Options{})
		}
	})
	b.Run("planted", func(b *testing.B) {
		for b.Loop() {
			Registers(h, checker.Options{})
		}
	})
}
