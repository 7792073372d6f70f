package scenarios

import (
	"testing"
	"time"

	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
)

// A read under a standing lease costs the gateway's request and the leaseholder's answer, or
// nothing if they are one node. A read that has to wait for a lease costs more than that, as
// does every write: others have to agree.
func TestCosts(t *testing.T) {
	soak.Slow(t)
	s, err := Load("calm")
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Run(r, Options{Until: sim.Time(20 * time.Second)})
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]Cost{}
	for _, c := range res.Costs() {
		if c.Consensus {
			c.Kind += ", agreed"
		}
		seen[c.Kind] = c
	}
	if c := seen["r"]; c.Operations < 50 || c.Median != 2 || c.Local == 0 || c.Local > c.Operations/2 {
		t.Errorf("reads without consensus: %+v", c)
	}
	if c := seen["r, agreed"]; c.Operations == 0 || c.Median <= 2 {
		t.Errorf("reads with consensus: %+v", c)
	}
	if c := seen["w, agreed"]; c.Operations < 50 || c.Median < 4 {
		t.Errorf("writes: %+v", c)
	}
}
