package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/placement"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// everywhere has three voters in the first region, and a copy in each other one, that is read
// as of now.
const everywhere = "num_replicas = 5, num_voters = 3, constraints = '{+region=us-east: 3, +region=us-west: 1, +region=europe-west: 1}', " +
	"voter_constraints = '[+region=us-east]', lease_preferences = '[[+region=us-east]]', global_reads = %t"

// BenchmarkReadLatency is the virtual time of a read, and of a write, on average over clients in
// three regions. The leaseholder is in one of them. What is past, and ranges with global_reads, are
// read at home; for that the latter's writers wait.
func BenchmarkReadLatency(b *testing.B) {
	for _, c := range []struct {
		name         string
		ahead, write bool
		age          time.Duration
	}{{"read/present", false, false, 0}, {"read/past", false, false, 6 * time.Second}, {"read/global", true, false, 0}, {"write", false, true, 0}, {"write/global", true, true, 0}} {
		b.Run(c.name, func(b *testing.B) { b.ReportMetric(readLatency(b, c.ahead, c.write, c.age, b.N), "virtual-ms/op") })
	}
}

// TestReadAtHome claims: reads of the past, and those of ranges with global_reads, cross no ocean.
func TestReadAtHome(t *testing.T) {
	soak.Slow(t)
	far := readLatency(t, false, false, 0, 300)
	past, global := readLatency(t, false, false, 6*time.Second, 300), readLatency(t, true, false, 0, 300)
	if far < 20 || past > 4 || global > 4 {
		t.Errorf("reads take %.1f ms from afar, %.1f ms of the past and %.1f ms with global_reads", far, past, global)
	}
}

func readLatency(tb testing.TB, ahead, write bool, age time.Duration, n int) float64 {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	l, err := placement.ParseLayout(fmt.Sprintf(everywhere, ahead))
	if err != nil {
		tb.Fatal(err)
	}
	c := layOut(tb, s, cluster.Config{Topology: cluster.Uniform(regions, 3, 1, 1), Splits: splits(2), Placement: *l})
	s.RunUntil(s.Now().Add(10 * time.Second)) // there is a past
	var spent time.Duration
	done := -10 * len(c.Clients()) // the first ones find out where ranges are
	for i, cl := range c.Clients() {
		cl.Run(func(t env.Task, session *cluster.Session) {
			op := driver.Op{Kind: driver.Get, Key: fmt.Appendf(nil, "s00/%d", i)}
			if write {
				op.Kind, op.Value = driver.Put, value
			}
			for {
				from, o := s.Now(), driver.Options{}
				if age > 0 {
					o.AtTimestamp.Wall = session.Env().Wall() - int64(age)
				}
				if _, err := session.Do(t, []driver.Op{op}, o); err != nil {
					tb.Error(err)
					s.Halt()
					return
				}
				if done++; done > 0 {
					spent += time.Duration(s.Now() - from)
				}
				if done == n {
					s.Halt()
				}
				_ = t.Sleep(50 * time.Millisecond)
			}
		})
	}
	s.RunUntil(s.Now().Add(time.Hour))
	return float64(spent.Microseconds()) / 1000 / float64(n)
}
