package checker

import (
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// Where each value is written once, zones decide as a search does.
func TestZonesAgreeWithPorcupine(t *testing.T) {
	soak.Slow(t)
	good, bad := 0, 0
	for seed := range uint64(5000) {
		r := rand.New(rand.NewPCG(seed, 3))
		h := &history.History{}
		at, written := int64(0), []history.Value{history.NoKey()}
		for i := range 2 + r.IntN(7) {
			at += r.Int64N(4)
			op := history.Op{ID: i, Client: string(rune('a' + i)), Call: at, Return: at + r.Int64N(9), Outcome: history.OK}
			a := history.Action{F: history.Read, Key: "x", Result: written[max(0, len(written)-1-r.IntN(3))]}
			if r.IntN(2) == 0 {
				a = history.Action{F: history.Write, Key: "x", Arg: history.Int(int64(i))}
				written = append(written, a.Arg)
				if r.IntN(4) == 0 {
					op.Outcome = history.Info
				}
			}
			op.Actions = []history.Action{a}
			h.Ops = append(h.Ops, op)
		}
		for _, k := range searchKeys(h, &Options{}) {
			steps := 0
			want := porcupine.CheckOperations(k.model(&steps, 1e6), k.ops)
			wrong, decided := k.zones()
			if !decided || (wrong == nil) != want {
				t.Fatalf("seed %d: decided %v, wrong %v; Porcupine says %v of\n%v", seed, decided, wrong, want, h.Ops)
			}
			if want {
				good++
			} else {
				bad++
			}
		}
	}
	if good < 500 || bad < 500 {
		t.Errorf("%d valid, %d broken: too few to mean anything", good, bad)
	}
}
