package scenarios

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/scenarios/outside"
	"simulacrum/sim"
)

func TestReplayThatLostMostIsVacuous(t *testing.T) {
	inputs := []outside.Input{{Kind: outside.Open, Conn: 1}}
	for range 10 {
		inputs = append(inputs, outside.Input{Kind: outside.Bytes, Conn: 1})
	}
	for delivered, want := range map[int]checker.Valid{10: checker.OK, 5: checker.OK, 4: checker.Vacuous, 0: checker.Vacuous} {
		r := NewReplay(inputs, false)
		r.Join(&Visitors{delivered: delivered})
		if v := r.verdict(); v.Valid != want {
			t.Errorf("%d of 10 delivered: %s", delivered, v)
		}
	}
}

// Clients send their first bytes in the instant in which they connect.
func TestLooseReplayOpensConnectionsFirst(t *testing.T) {
	const conns = 16
	var inputs []outside.Input
	for c := range uint64(conns) {
		inputs = append(inputs, outside.Input{At: time.Second, Conn: c + 1, Kind: outside.Open, Node: "n1", From: "us-east"},
			outside.Input{At: time.Second, Conn: c + 1, Kind: outside.Bytes, Data: []byte{0}})
	}
	s, err := Load("live")
	if err != nil {
		t.Fatal(err)
	}
	s = s.OneRegion(1)
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	replay := NewReplay(append(inputs, outside.Input{At: time.Minute, Kind: outside.End}), true)
	if _, err := Run(r, Options{Outside: replay, Until: sim.Time(2 * time.Second)}); err != nil || replay.v.delivered != conns {
		t.Errorf("%d of %d requests were delivered: %v", replay.v.delivered, conns, err)
	}
}
