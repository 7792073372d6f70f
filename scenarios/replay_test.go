package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/db/server"
	"simulacrum/internal/app/outside"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/internal/external"
	"simulacrum/sim"
)

// Clients send their first bytes in the instant in which they connect.
func TestLooseReplayOpensConnectionsFirst(t *testing.T) {
	soak.Slow(t)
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
	if _, err := Run(r, Options{Outside: replay, Until: sim.Time(2 * time.Second)}); err != nil {
		t.Fatal(err)
	}
	if v := external.ReplayVerdict(replay); !strings.HasPrefix(v.Summary, fmt.Sprintf("%d of %[1]d ", conns)) {
		t.Error(v)
	}
}
