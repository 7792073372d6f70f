package checker

import (
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// The two searches agree on random histories of one register with many operations of unknown
// outcome, valid and broken.
func TestFollowAgreesWithPorcupine(t *testing.T) {
	soak.Slow(t)
	good, bad := 0, 0
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 7))
		h := &history.History{}
		now, at := history.NoKey(), int64(0)
		for i := range 3 + r.IntN(8) {
			at += r.Int64N(3)
			op := history.Op{ID: i, Client: string(rune('a' + i)), Call: at, Return: at + r.Int64N(8), Outcome: history.OK}
			one := history.Int(r.Int64N(3))
			a := history.Action{F: history.Read, Key: "x", Result: now}
			switch r.IntN(3) {
			case 0:
				a = history.Action{F: history.Write, Key: "x", Arg: one}
			case 1:
				a = history.Action{F: history.CAS, Key: "x", Expect: now, Arg: one}
			}
			if r.IntN(3) == 0 {
				op.Outcome, a.Result = history.Info, history.Value{}
			}
			if a.F.Writes() && (op.Outcome == history.OK || r.IntN(2) == 0) {
				now = one
			}
			if r.IntN(3) == 0 && a.F == history.Read && op.Outcome == history.OK {
				a.Result = one
			}
			op.Actions = []history.Action{a}
			h.Ops = append(h.Ops, op)
		}
		for _, k := range searchKeys(h, &Options{}) {
			steps := 0
			want := porcupine.CheckOperations(k.model(&steps, 1e6), k.ops)
			found := k.follow(1e6)
			if found.valid == Unknown || (found.valid == OK) != want {
				t.Fatalf("seed %d: %v; Porcupine says %v of\n%v", seed, found.valid, want, h.Ops)
			}
			if want {
				good++
			} else {
				bad++
			}
		}
	}
	if good < 300 || bad < 300 {
		t.Errorf("%d valid, %d broken: too few to mean anything", good, bad)
	}
}

// Thirty locks of unknown outcome, and two that are held at once: the kinds of what may
// have happened are two, whatever their number.
func TestManyUnknownOutcomes(t *testing.T) {
	h := &history.History{}
	op := func(outcome history.Outcome, from, to int64) {
		ret := int64(len(h.Ops)*10 + 5)
		a := history.Action{F: history.CAS, Key: "lock", Expect: history.Int(from), Arg: history.Int(to)}
		h.Ops = append(h.Ops, history.Op{ID: len(h.Ops), Client: "c", Call: ret - 5, Return: ret, Outcome: outcome, Actions: []history.Action{a}})
	}
	op(history.OK, 0, 1)
	for range 30 {
		op(history.Info, 0, 1)
		op(history.OK, 1, 0)
		op(history.OK, 0, 1)
	}
	o := Options{MaxConcurrency: 99, Initial: func(string) history.Value { return history.Int(0) }}
	if v, _ := Porcupine(h, o); v.Valid != OK {
		t.Errorf("a lock that one holds at a time: %v", v)
	}
	op(history.OK, 0, 1)
	if v, _ := Porcupine(h, o); v.Valid != Violation {
		t.Errorf("a lock that two hold at once: %v", v)
	}
}
