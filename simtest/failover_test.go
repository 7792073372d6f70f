package simtest

import (
	"errors"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// clientServedIf returns a client that writes and reads through each node in turn.
func clientServedIf(serves func(node string, now time.Duration) bool) func(env.Task, *Client) error {
	return func(t env.Task, c *Client) error {
		for n := int64(1); t.Sleep(50*time.Millisecond) == nil && !c.Done(); n++ {
			node := c.Nodes[n%3]
			write := c.Begin(node, history.Action{F: history.Write, Key: "k", Arg: history.Int(n)})
			if !serves(node, time.Duration(c.run.Sim.Now())) {
				c.Failed(write, errors.New("refused"))
				continue
			}
			c.OK(write)
			c.OK(c.Begin(node, history.Action{F: history.Read, Key: "k", Result: history.Int(n)}))
		}
		return nil
	}
}

func TestFailoverOfOwnSystem(t *testing.T) {
	const second, crash = time.Second, "at T+5s crash n1 for 10s"
	during := func(now time.Duration) bool { return 5*second <= now && now < 15*second }
	stuckMember := func(node string, now time.Duration) bool { return !during(now) || node == "n2" }
	down := func(_ string, now time.Duration) bool { return !during(now) }
	for _, c := range []struct {
		name, plan string
		bound      time.Duration
		serves     func(string, time.Duration) bool
		exit       int
		text       string
	}{
		{"fails over", crash, 2 * second, func(node string, now time.Duration) bool { return !during(now) || node != "n1" && now > 6*second }, 0, "1 of 1 fault judged"},
		{"one member stays down", crash, 2 * second, stuckMember, run.ExitLiveness, "through n3 were not served"},
		{"a cut stops no message", crash + "\nat T+5s partition halves c1|n3 for 10s", 2 * second, stuckMember, run.ExitLiveness, "through n3 were not served"},
		{"only the leader serves", crash, 2 * second, func(node string, now time.Duration) bool {
			return node == "n1" && now < 5*second || node == "n2" && now > 6*second
		}, 0, "judged"},
		{"no new leader", crash, 2 * second, func(node string, now time.Duration) bool { return node == "n1" && !during(now) }, run.ExitLiveness, "requests (write) were not served"},
		{"no majority", "at T+5s crash n1,n2 for 10s", 2 * second, down, 0, "no fault outlasted its bound"},
		{"within the default bound", crash, 0, down, 0, ""},
		{"beyond the default bound", "at T+2s crash n1 for 19s", 0, func(_ string, now time.Duration) bool { return now < 2*second || now > 21*second }, run.ExitLiveness, "were not served"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := operated(t, Operator{}, c.plan)
			s.Operator, s.Duration, s.Failover, s.Client = nil, 24*second, c.bound, clientServedIf(c.serves)
			expectVerdict(t, s, c.exit, c.text)
		})
	}
}

func TestSeedsDrawAllShapesThatFit(t *testing.T) {
	for bound, want := range map[time.Duration]int{0: 1, 2 * time.Second: 3, 10 * time.Second: 1} {
		s, shapes := &System{Name: "shapes", Failover: bound}, map[nemesis.PlanShape]bool{}
		for seed := range uint64(30) {
			r, err := s.resolve(s.Scenario(), seed)
			if err != nil || r.Duration != 30*time.Second {
				t.Fatalf("got %+v, %v", r, err)
			}
			shapes[r.Shape] = true
		}
		if len(shapes) != want {
			t.Errorf("with a bound of %v, seeds drew %v", bound, shapes)
		}
	}
}

// Each request blocks the system for a second, and continues after the operator has given up.
func TestLivenessBoundStartsWhenOperationsHaveDrained(t *testing.T) {
	const patience = 1100 * time.Millisecond
	for hang, exit := range map[time.Duration]int{0: run.ExitOK, 3 * time.Second: run.ExitLiveness} {
		var busyUntil time.Duration
		defragment := func(t env.Task, c *Client, _, _ string) error {
			now := time.Duration(c.run.Sim.Now())
			busyUntil = max(busyUntil, now) + time.Second
			if busyUntil-now > patience {
				return errors.Join(t.Sleep(patience), env.ErrTimeout)
			}
			return t.Sleep(busyUntil - now)
		}
		s := operated(t, Operator{Operations: []Operation{{Name: "defragment", Do: defragment}}}, "at T+4s operate n1 name=defragment times=9 every=200ms")
		s.Client = clientServedIf(func(_ string, now time.Duration) bool { return busyUntil == 0 || now > busyUntil+hang })
		expectVerdict(t, s, exit, "after healing at T+13.0")
	}
}
