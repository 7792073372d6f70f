package external

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/app/outside"
)

func TestReplayThatLostMostIsVacuous(t *testing.T) {
	inputs := []outside.Input{{Kind: outside.Open, Conn: 1}}
	for range 10 {
		inputs = append(inputs, outside.Input{Kind: outside.Bytes, Conn: 1})
	}
	for delivered, want := range map[int]checker.Valid{10: checker.OK, 5: checker.OK, 4: checker.Vacuous, 0: checker.Vacuous} {
		r := NewReplay(inputs, false)
		r.Join(&Visitors{delivered: delivered})
		if v := ReplayVerdict(r); v.Valid != want {
			t.Errorf("%d of 10 delivered: %s", delivered, v)
		}
	}
}
