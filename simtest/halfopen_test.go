package simtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
	"simulacrum/sim/network"
	"simulacrum/simtest/run"
)

// idleHandler is an end of a connection that carries no messages.
type idleHandler struct{ env.Handler }

func (idleHandler) Closed(env.Conn, error) {}

func TestCatchUpAwaitsKeepAlives(t *testing.T) {
	const powerLoss, second = "at T+3s power-loss n3 for 1s", time.Second
	for _, c := range []struct {
		name, plan    string
		idle, catchUp time.Duration
		exit          int
	}{
		{"after the probe", powerLoss, 30 * second, 31 * second, run.ExitOK},
		{"before the probe", powerLoss, 30 * second, 25 * second, run.ExitLiveness},
		{"long after the probe", powerLoss, 30 * second, 35 * second, run.ExitLiveness},
		{"no keep-alives", powerLoss, 0, 31 * second, run.ExitLiveness},
		{"rare keep-alives", powerLoss, time.Hour, time.Hour + second, run.ExitLiveness},
		{"healthy connection", "", 30 * second, 31 * second, run.ExitLiveness},
	} {
		t.Run(c.name, func(t *testing.T) {
			caughtUp := false
			state := func(_ env.Task, _ *Client, node string) ([]ReplicaState, error) {
				if node == "n3" && !caughtUp {
					return []ReplicaState{{Position: 1, Digest: "a"}}, nil
				}
				return []ReplicaState{{Position: 2, Digest: "b"}}, nil
			}
			s := operated(t, Operator{Replicas: &Replicas{State: state}}, c.plan)
			s.Node = func(task env.Task, e env.Env) error {
				e.Listen(func(env.Conn) env.Handler { return idleHandler{} })
				if e.Name() == "n1" {
					caughtUp = false
					e.After(c.catchUp, "catch up", func() { caughtUp = true })
					_ = task.Sleep(second / 2)
					e.Dial("n3", idleHandler{}).(*network.Conn).SetKeepAlive(network.KeepAlive{Idle: c.idle, Interval: second, Count: 3})
				}
				return nil
			}
			r := expectVerdict(t, s, c.exit, "position")
			if warned := strings.Contains(fmt.Sprint(r), keepAliveRemark); warned != (c.exit == run.ExitOK) {
				t.Errorf("warned of keep-alives: %t", warned)
			}
			if c.exit == run.ExitOK {
				expectVerdict(t, s, c.exit, "a lag until 25.")
			}
		})
	}
}
