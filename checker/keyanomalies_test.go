package checker

import (
	"fmt"
	"testing"

	"simulacrum/checker/history"
)

func TestAnomaliesOfRegisters(t *testing.T) {
	type step struct {
		f       history.F
		value   int64 // 0 stands for an absent key
		ts      int64
		outcome history.Outcome
		purpose history.Purpose
	}
	write := func(n int64) step { return step{f: history.Write, value: n, outcome: history.OK} }
	read := func(n int64) step { return step{f: history.Read, value: n, outcome: history.OK} }
	final := func(n int64) step {
		return step{f: history.Read, value: n, outcome: history.OK, purpose: history.ForFinalCheck}
	}
	stamped := func(s step, ts int64) step {
		s.ts = ts
		return s
	}
	for _, c := range []struct {
		steps  []step
		stored []Version
		want   string
	}{
		{[]step{write(1), read(1)}, nil, "[]"},
		{[]step{write(1), read(2)}, nil, "[garbage-read]"},
		{[]step{write(1), {f: history.Write, value: 2, outcome: history.Fail}, read(2)}, nil, "[G1a]"},
		{[]step{write(1), write(2), read(1)}, nil, "[stale-read]"},
		{[]step{write(1), final(0), final(0)}, nil, "[lost-write]"},
		{[]step{write(1), read(0), final(0), final(0)}, nil, "[lost-write stale-read]"},
		{[]step{write(1), final(0)}, nil, "[stale-read]"},
		{[]step{write(1), final(0), final(0), final(1)}, nil, "[stale-read]"},
		{[]step{write(1), {f: history.Write, value: 2}, read(2), read(1)}, nil, "[not-linearizable]"},
		{[]step{stamped(write(1), 9), stamped(write(2), 5)}, nil, "[wrong-timestamps]"},
		{[]step{stamped(write(1), 5)}, []Version{}, "[lost-write]"},
	} {
		h := &history.History{}
		for i, s := range c.steps {
			a := history.Action{F: s.f, Key: "k", Arg: history.Int(s.value)}
			if s.f == history.Read {
				a.Arg, a.Result = history.Value{}, a.Arg
			}
			if s.value == 0 {
				a.Result = history.NoKey()
			}
			at := int64(i+1) * 2 * second
			h.Ops = append(h.Ops, history.Op{ID: i, Client: fmt.Sprint("c", i), Call: at, Return: at + 1, Outcome: s.outcome, Purpose: s.purpose,
				TS: history.Timestamp{Wall: s.ts}, Actions: []history.Action{a}})
		}
		var kinds []AnomalyKind
		for _, a := range Registers(h, Options{Versions: c.stored}).Verdicts[0].Anomalies {
			kinds = append(kinds, a.Kind)
		}
		if got := fmt.Sprint(kinds); got != c.want {
			t.Errorf("%v: got %s, want %s", c.steps, got, c.want)
		}
	}
}

func TestConcurrencyNeedsTwoSuccessfulRequestsOfTheWorkload(t *testing.T) {
	first := history.Op{Client: "c1", Call: 1, Return: 5, Outcome: history.OK}
	for _, c := range []struct {
		second history.Op
		want   bool
	}{
		{history.Op{Client: "c2", Call: 2, Return: 3, Outcome: history.OK}, true},
		{history.Op{Client: "c2", Call: 5, Return: 6, Outcome: history.OK}, false},
		{history.Op{Client: "c2", Call: 2, Return: 3, Outcome: history.Fail}, false},
		{history.Op{Client: "c2", Call: 2, Return: 3, Outcome: history.OK, Purpose: history.ForFinalCheck}, false},
	} {
		if got := HasConcurrency(&history.History{Ops: []history.Op{first, c.second}}); got != c.want {
			t.Errorf("with %v: got %t", &c.second, got)
		}
	}
}
