package waits

import (
	"strings"
	"testing"

	"simulacrum/nemesis"
	"simulacrum/sim"
)

// The holder must be able to have no row lock, since the database treats that case separately.
func TestHistoricalStatisticsCloseCyclesOfEachKindOfLock(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	x := &Test{Config: Config{Clients: []string{"c1", "c2", "c3"}}, sim: s, rng: s.Rand("test")}
	x.nodes = append(x.nodes, nemesis.Place{Name: "n1"})
	var held []string
	for range 50 {
		x.round = round{}
		x.drawCycleThroughStatistics()
		holder, writer := x.sessions[0].steps, x.sessions[1].steps
		if !conflict(holder[0].claims, writer[1].claims) {
			t.Errorf("%s does not wait for %s", writer[1], holder[0])
		}
		held = append(held, holder[0].sql)
	}
	for _, lock := range []string{"UPDATE", "LOCK t1", "pg_advisory"} {
		if !strings.Contains(strings.Join(held, "\n"), lock) {
			t.Errorf("no caller of historical statistics holds a lock of %s", lock)
		}
	}
}
