package verify_test

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/graph"
	"simulacrum/checker/history"
	"simulacrum/checker/toy"
	"simulacrum/checker/txn"
	"simulacrum/checker/verify"
)

// A pass and a violation are confirmed, and the verdict says by what. Evidence that
// was tampered with is a bug of the checker, and the verdict keeps silent.
func TestConfirm(t *testing.T) {
	for _, d := range []toy.Defect{"", toy.EarlyRead} {
		c := config(3)
		c.Registers, c.Defect = false, d
		h := toy.Make(c).History
		r := graph.ListAppend(h, graph.Options{})
		if (r.Verdict.Valid == checker.Violation) != (d != "") {
			t.Fatalf("defect %q: %s", d, r.Verdict)
		}
		if v := verify.Confirm(h, &r, graph.Options{}); v.Valid != checker.OK || !strings.Contains(r.Verdict.String(), "confirmed: an independent verifier") {
			t.Errorf("defect %q: %s%s", d, v, r.Verdict)
		}
		r.Verdict.Confirmed = ""
		if d == "" {
			r.Order = slices.Clone(r.Order)
			slices.Reverse(r.Order)
		} else {
			i := slices.IndexFunc(r.Anomalies, func(a graph.Anomaly) bool { return a.Cycle != nil })
			r.Anomalies[i].Cycle.Edges[0].Key = "none"
		}
		if v := verify.Confirm(h, &r, graph.Options{}); v.Valid != checker.Violation || r.Verdict.Confirmed != "" {
			t.Errorf("defect %q: false evidence is confirmed: %s%s", d, v, r.Verdict)
		}
	}
}

// What came without evidence is not said to be confirmed.
func TestConfirmNothing(t *testing.T) {
	r := graph.ListAppend(&history.History{}, graph.Options{})
	if v := verify.Confirm(&history.History{}, &r, graph.Options{}); v.Valid != checker.OK || !v.Unjudged || !strings.Contains(v.Summary, "no evidence") || r.Verdict.Confirmed != "" {
		t.Error(v)
	}
}

// The order of timestamps is replayed, deletes and reads of the past included; one
// that does not replay is a bug of the checker.
func TestConfirmWitness(t *testing.T) {
	c := config(4)
	run := toy.Make(c)
	o := graph.Options{Versions: run.Versions}
	w, order := txn.Witness(run.History, txn.Options{Versions: run.Versions})
	if v := verify.ConfirmWitness(run.History, &w, order, o); v.Valid != checker.OK || w.Confirmed == "" || len(w.Certificate) != len(order) || len(order) == 0 {
		t.Fatalf("%s%s", v, w)
	}
	bad := slices.Clone(order)
	slices.Reverse(bad)
	w.Confirmed = ""
	if v := verify.ConfirmWitness(run.History, &w, bad, o); v.Valid != checker.Violation || w.Confirmed != "" {
		t.Errorf("an order turned round is confirmed: %s", v)
	}
	if v := verify.ConfirmWitness(run.History, &w, nil, o); v.Valid != checker.OK || w.Confirmed != "" {
		t.Errorf("no order is confirmed: %s", v)
	}
}

// Who found a key deleted that several delete may have come after any of them. Its
// timestamp tells after which; without one the graph gives no order, for it need not
// replay.
func TestOrderAmongDeletes(t *testing.T) {
	h := &history.History{}
	var versions []checker.Version
	add := func(a history.Action) {
		id := len(h.Ops)
		ts := history.Timestamp{Wall: int64(10*id + 1)}
		h.Ops = append(h.Ops, history.Op{ID: id, Client: "c", Gateway: "n1", Call: int64(10 * id), Return: int64(10*id + 5), Outcome: history.OK, TS: ts, Actions: []history.Action{a}})
		switch {
		case a.F == history.Delete:
			versions = append(versions, checker.Version{Key: a.Key, TS: ts, Value: history.NoKey()})
		case a.F.Writes():
			versions = append(versions, checker.Version{Key: a.Key, TS: ts, Value: a.Arg})
		}
	}
	for i := range int64(2) {
		add(history.Action{F: history.Write, Key: "x", Arg: history.Int(i + 1)})
		add(history.Action{F: history.Read, Key: "x", Result: history.Int(i + 1)})
		add(history.Action{F: history.Delete, Key: "x"})
		add(history.Action{F: history.Read, Key: "x", Result: history.NoKey()})
	}
	o := graph.Options{Versions: versions}
	r := graph.Registers(h, o)
	if v := verify.Confirm(h, &r, o); r.Verdict.Valid != checker.OK || v.Valid != checker.OK || len(r.Order) != len(h.Ops) {
		t.Errorf("%s%swith the order %v", r.Verdict, v, r.Order)
	}
	w, order := txn.Witness(h, txn.Options{Versions: versions})
	if v := verify.ConfirmWitness(h, &w, order, o); v.Valid != checker.OK || len(w.Certificate) != len(h.Ops) {
		t.Errorf("%s%s", v, w)
	}
	h.Ops[3].TS = history.Timestamp{}
	if r := graph.Registers(h, o); r.Verdict.Valid != checker.OK || r.Order != nil || r.Verdict.Certificate != nil {
		t.Errorf("%swith the order %v", r.Verdict, r.Order)
	}
}

// A cycle may go through a delete, which is known by its timestamp: also that of a
// transaction which was told none, and left a value elsewhere.
func TestCyclesThroughDeletes(t *testing.T) {
	write := func(key string, n int64) history.Action {
		return history.Action{F: history.Write, Key: key, Arg: history.Int(n)}
	}
	read := func(key string, v history.Value) history.Action {
		return history.Action{F: history.Read, Key: key, Result: v}
	}
	remove := history.Action{F: history.Delete, Key: "k"}
	at := func(wall int64, actions ...history.Action) history.Op {
		return history.Op{Client: "c", Return: 9, Outcome: history.OK, TS: history.Timestamp{Wall: wall}, Actions: actions}
	}
	stored := func(key string, wall int64, v history.Value) checker.Version {
		return checker.Version{Key: key, TS: history.Timestamp{Wall: wall}, Value: v}
	}
	o := graph.Options{NoRealTime: true, NoSessions: true, Versions: []checker.Version{stored("k", 10, history.Int(1)), stored("j", 10, history.Int(2)),
		stored("k", 20, history.NoKey()), stored("j", 20, history.Int(3)), stored("k", 30, history.Int(4)), stored("i", 30, history.Int(5))}}
	first, second, third := at(10, write("k", 1), write("j", 2)), at(20, remove, write("j", 3)), at(30, write("k", 4), write("i", 5))
	for name, last := range map[string]history.Op{
		"read before the delete, and what came with it":        at(20, read("k", history.Int(1)), read("j", history.Int(3))),
		"read after the delete, and what it overwrote":         at(20, read("k", history.NoKey()), read("j", history.Int(2))),
		"read before the key was there again, and what was so": at(20, read("k", history.NoKey()), read("i", history.Int(5))),
	} {
		for _, unknown := range []bool{false, true} {
			h := &history.History{Ops: []history.Op{first, second, third, last}}
			for i := range h.Ops {
				h.Ops[i].ID = i
			}
			if unknown {
				h.Ops[1].Outcome, h.Ops[1].Return, h.Ops[1].TS = history.Info, history.Never, history.Timestamp{}
			}
			r := graph.Registers(h, o)
			if v := verify.Confirm(h, &r, o); r.Verdict.Valid != checker.Violation || v.Valid != checker.OK {
				t.Errorf("%s, outcome unknown=%v: %s%s", name, unknown, r.Verdict, v)
			}
		}
	}
}
