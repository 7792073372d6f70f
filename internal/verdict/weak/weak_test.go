package weak

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// Package recorded compares every model with an exhaustive search. These tests cover what small
// histories cannot: size, the bound, and the explanation of a search.

// snapshotStore returns a history in which each transaction reads a recent snapshot that includes
// the earlier transactions of its client. Answers are delayed, so they suggest a wrong commit order.
func snapshotStore(n int, lists bool) (*history.History, Options) {
	r := rand.New(rand.NewPCG(5, 5))
	h, o := &history.History{}, Options{Lists: lists}
	writers := map[string][]int64{} // a transaction writes its own number
	lastOf := make([]int64, 10)
	for i := range int64(n) {
		client := i % int64(len(lastOf))
		snapshot := max(lastOf[client], i-r.Int64N(6))
		op := history.Op{ID: int(i), Client: fmt.Sprint("c", client), Call: 10*i - r.Int64N(45), Return: 10*i + r.Int64N(45), Outcome: history.OK}
		for _, k := range r.Perm(12)[:3] {
			key := fmt.Sprint(i/200, "/", k)
			visible, _ := slices.BinarySearch(writers[key], snapshot)
			a := history.Action{F: history.Read, Key: key, Result: history.List(writers[key][:visible]...)}
			switch {
			case r.IntN(2) == 0 && visible == len(writers[key]):
				a = history.Action{F: map[bool]history.F{true: history.Append, false: history.Write}[lists], Key: key, Arg: history.Int(i)}
				writers[key] = append(writers[key], i)
			case !lists && visible == 0:
				a.Result = history.NoKey()
			case !lists:
				a.Result = history.Int(writers[key][visible-1])
			}
			op.Actions = append(op.Actions, a)
		}
		h.Ops, o.Committed, lastOf[client] = append(h.Ops, op), append(o.Committed, op.ID), i+1
	}
	return h, o
}

func TestLargeHistories(t *testing.T) {
	soak.Slow(t)
	for _, lists := range []bool{true, false} {
		h, o := snapshotStore(2000, lists)
		for _, name := range strings.Fields(`cursor-stability monotonic-atomic-view read-atomic rola causal-cerone monotonic-view
			consistent-view prefix monotonic-snapshot-read causal pram writes-follow-reads`) {
			if v := Check(h, name, o); v.Valid != checker.OK {
				t.Errorf("lists %v: %s", lists, v)
			}
		}
		if v := Check(h, "update-serializable", o); v.Valid != checker.Violation {
			t.Errorf("lists %v: write skew passes: %s", lists, v)
		}
		o.MaxSteps = 1000
		if v := Check(h, "prefix", o); v.Valid != checker.Unknown {
			t.Errorf("lists %v: %s", lists, v)
		}
	}
}

// A refutation that needs both orders of two writes shows a cycle for each.
func TestExplainsEachCase(t *testing.T) {
	h := &history.History{}
	for i, actions := range [][]history.Action{
		{{F: history.Write, Key: "x", Arg: history.Int(1)}, {F: history.Write, Key: "y", Arg: history.Int(1)}},
		{{F: history.Write, Key: "x", Arg: history.Int(2)}, {F: history.Write, Key: "y", Arg: history.Int(2)}},
		{{F: history.Read, Key: "x", Result: history.Int(1)}, {F: history.Read, Key: "y", Result: history.Int(2)}},
	} {
		h.Ops = append(h.Ops, history.Op{ID: i, Client: fmt.Sprint("c", i), Return: 9, Outcome: history.OK, Actions: actions})
	}
	v := Check(h, "read-atomic", Options{Committed: []int{0, 1, 2}})
	for _, want := range []string{"violates read-atomic: G-single", "if T0 commits before T1", "if T1 commits before T0", "T2 missed the write of T1 to x"} {
		if !strings.Contains(v.String(), want) {
			t.Errorf("no %q in\n%s", want, v)
		}
	}
}

// If every transaction writes, update-serializable is serializable, which package graph decides by
// another search. Blind writes and a shuffled order of answers make this one backtrack.
func TestAgreesWithGraph(t *testing.T) {
	verdicts := map[checker.Valid]int{}
	for seed := range uint64(400) {
		r := rand.New(rand.NewPCG(seed, 6))
		h, o := &history.History{}, Options{}
		versions := make([][]int64, 4)
		for i := range 16 {
			op := history.Op{ID: i, Client: fmt.Sprint("c", i), Return: r.Int64N(1000), Outcome: history.OK}
			keys := r.Perm(len(versions))
			for _, k := range keys[:r.IntN(3)] {
				if n := len(versions[k]); n > 0 {
					value := versions[k][max(0, n-1-r.IntN(4)/3)]
					op.Actions = append(op.Actions, history.Action{F: history.Read, Key: fmt.Sprint(k), Result: history.Int(value)})
				}
			}
			op.Actions = append(op.Actions, history.Action{F: history.Write, Key: fmt.Sprint(keys[3]), Arg: history.Int(int64(i))})
			versions[keys[3]] = append(versions[keys[3]], int64(i))
			h.Ops, o.Committed = append(h.Ops, op), append(o.Committed, i)
		}
		want := graph.Registers(h, graph.Options{NoRealTime: true, NoSessions: true}).Verdict
		if got := Check(h, "update-serializable", o); got.Valid != want.Valid {
			t.Fatalf("seed %d: %s\n%s", seed, got, want)
		}
		verdicts[want.Valid]++
	}
	if verdicts[checker.OK] < 20 || verdicts[checker.Violation] < 20 {
		t.Errorf("one-sided: %v", verdicts)
	}
}

// A scan reads every key that it covers, also those that it does not return.
func TestScan(t *testing.T) {
	one := history.Int(1)
	h := &history.History{Ops: []history.Op{
		{ID: 0, Client: "a", Outcome: history.OK, Actions: []history.Action{{F: history.Write, Key: "x", Arg: one}, {F: history.Write, Key: "y", Arg: one}}},
		{ID: 1, Client: "b", Outcome: history.OK, Actions: []history.Action{{F: history.Scan, Result: history.Rows(history.Row{Key: "x", Value: one})}}},
	}}
	o := Options{Committed: []int{0, 1}}
	if v := Check(h, "read-atomic", o); v.Valid != checker.Violation {
		t.Errorf("a scan of all keys: %s", v)
	}
	h.Ops[1].Actions[0].Arg = history.Rows(history.Row{Key: "x"})
	if v := Check(h, "read-atomic", o); v.Valid != checker.OK {
		t.Errorf("a scan of x: %s", v)
	}
}

func TestMemoryLimit(t *testing.T) {
	defer func(limit int) { maxSearchBytes = limit }(maxSearchBytes)
	maxSearchBytes = 100
	h, o := snapshotStore(1000, false)
	if v := Check(h, "prefix", o); v.Valid != checker.Unknown || !strings.Contains(v.Summary, " MB") {
		t.Error(v)
	}
}
