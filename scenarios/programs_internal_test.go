package scenarios

import (
	"slices"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
)

// A point read that is recorded as beginning with its response looks stale if a write was
// acknowledged while the response travelled.
func TestPointReadBeginsWithItsRequest(t *testing.T) {
	soak.Slow(t)
	s, err := Parse(`name = "point-reads"
duration = "6s"
[workload]
name = "pgbench"
[workload.pgbench]
schema-text = "CREATE TABLE kv (k INT PRIMARY KEY, v INT); INSERT INTO kv VALUES (1, 1);"
[[workload.pgbench.script]]
file = "read.sql"
text = "SELECT v FROM kv WHERE k = 1;"
[[topology.region]]
name = "here"
zones = ["a", "b", "c"]
nodes = 1
clients = 3
`)
	if err != nil {
		t.Fatal(err)
	}
	x := laidOut(t, s, Options{})
	x.life.Advance(6e9)
	// At most one of the three gateways holds the lease, and a round trip between zones takes 1 ms.
	var took []time.Duration
	for _, p := range x.programs.Finish() {
		if len(p.Reads) == 1 && len(p.Writes) == 0 {
			took = append(took, time.Duration(p.End-p.Begin))
		}
	}
	if slices.Sort(took); len(took) < 20 || took[len(took)/2] < time.Millisecond {
		t.Errorf("the reads took %v", took)
	}
}
