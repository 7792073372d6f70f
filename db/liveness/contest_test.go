package liveness

import (
	"testing"

	"simulacrum/sim/env"
)

func TestContestConcernsOneEpoch(t *testing.T) {
	for _, c := range []struct {
		name               string
		restart, contested bool
	}{
		{name: "the node renewed its record", contested: true},
		{name: "the node restarted", restart: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newToy(t, 1, 2, nil)
			w.told = func(*toyNode) bool { return false }
			holder, leader := w.nodes[0], w.nodes[1]
			holder.start()
			leader.start()
			do := func(n *toyNode, f func(env.Task) error) {
				t.Helper()
				if err := n.do(f); err != nil {
					t.Fatal(err)
				}
			}
			do(holder, holder.l.Heartbeat)
			do(leader, leader.l.ReadAll)

			// The leader's cached record becomes stale, so its first conditional put fails.
			if c.restart {
				holder.m.Kill("test")
				holder.start()
			}
			do(holder, holder.l.Heartbeat)
			do(leader, func(t env.Task) error { return leader.l.Contest(t, holder.id) })

			if r := w.record(holder.id); r.Contested != c.contested {
				t.Errorf("the record is %s; want Contested = %t", &r, c.contested)
			}
		})
	}
}
