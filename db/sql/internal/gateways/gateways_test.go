package gateways

import (
	"slices"
	"testing"

	"simulacrum/sim/env"
)

// fixedDirectory lists the nodes that have had a heartbeat.
type fixedDirectory struct {
	Directory
	members []Member
}

func (d fixedDirectory) Gateways(env.Task) ([]Member, error) { return d.members, nil }

func TestMembersIncludeTheNodeItselfOnce(t *testing.T) {
	other, self := Member{Node: 1, Epoch: 1}, Member{Node: 2, Epoch: 1}
	for _, c := range []struct{ known, want []Member }{
		{[]Member{other}, []Member{other, {Node: 2}}},
		{[]Member{other, self}, []Member{other, self}},
	} {
		p := &Peers{Self: 2, Directory: fixedDirectory{members: c.known}}
		if got, err := p.Members(nil); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("with the records %v: got %v, %v, want %v", c.known, got, err, c.want)
		}
	}
}
