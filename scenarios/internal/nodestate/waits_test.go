package nodestate

import (
	"strings"
	"testing"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/sim"
)

// A joint configuration needs two majorities. One count over all its voters could show a quorum
// where there is none.
func TestQuorumOfJointConfiguration(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform([]string{"here"}, 4, 1, 0)})
	desc := &kv.RangeDescriptor{}
	for i, typ := range []kv.ReplicaType{kv.VoterFull, kv.VoterFull, kv.VoterDemoting, kv.VoterIncoming} {
		desc.Replicas = append(desc.Replicas, kv.ReplicaDescriptor{NodeID: kv.NodeID(i + 1), ReplicaID: kv.ReplicaID(i + 1), Type: typ})
	}
	got := describeQuorum(c, &rangeState{desc: desc})
	for _, want := range []string{
		"old configuration 0 of 3 voters are running, 2 are needed (n1 is down, n2 is down, n3 is down)",
		"new one 0 of 3 voters are running, 2 are needed (n1 is down, n2 is down, n4 is down)",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
