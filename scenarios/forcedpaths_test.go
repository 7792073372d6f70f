package scenarios

import (
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
)

// forcedMerges has ranges that are too large to merge by themselves. Global reads put their read
// summaries ahead of all clocks.
const forcedMerges = `
name = "forced-merges"
duration = "10s"
[workload]
name = "registers"
keys = 16
think = "20ms"
client-timeout = "8s"
[faults]
from = "2s"
to = "8s"
plan = [
  "at T+2s buggify n1 for 6s path=miss-range-change rate=100%",
  "at T+3s buggify all for 5s path=merge-large-ranges",
]
[knobs.set]
"range.min.bytes" = 1
[topology]
ranges = 9
replicas = 3
[[topology.placement]]
ranges = [2, 9]
config = "global_reads = true"
[[topology.region]]
name = "us-east"
zones = ["a", "b", "c"]
nodes = 1
clients = 8
`

func TestForcedMergesArriveBySnapshot(t *testing.T) {
	soak.Slow(t)
	s, err := Parse(forcedMerges)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range soak.Size[uint64](1, 3) {
		r, err := s.Resolve(seed+1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		res, err := Run(r, Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range res.Verdicts {
			if v.Valid != checker.OK {
				t.Errorf("seed %d: %v", r.Seed, v)
			}
		}
		const absorbed env.Probe = "replica: taken in by a snapshot"
		if !slices.ContainsFunc(res.Probes, func(p harness.ProbeCount) bool { return p.Probe == absorbed && p.Count > 0 }) {
			t.Errorf("seed %d: no replica learned of a merge from a snapshot", r.Seed)
		}
	}
}
