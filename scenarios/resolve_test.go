package scenarios

import (
	"fmt"
	"slices"
	"testing"

	"simulacrum/db/server"
	"simulacrum/db/sql/conn"
)

func TestFaultsAreDrawnAtSQLProbesIfClientsSpeakSQL(t *testing.T) {
	for workload, want := range map[string]bool{"frontend": true, "registers": false} {
		s, err := Parse(fmt.Sprintf(`name = "probes"
workload.name = %q
topology.region = [{name = "here", zones = ["a", "b", "c"], nodes = 1, clients = 1}]`, workload))
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.Resolve(1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Contains(r.bounds(r.Model(), conn.Probes()).Probes, conn.ProbeCommitted); got != want {
			t.Errorf("%s can have faults at %q: %t, want %t", workload, conn.ProbeCommitted, got, want)
		}
	}
}
