package program

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/internal/guest"
)

func TestKeepAlivesOfPackageNet(t *testing.T) {
	soak.Slow(t)
	spec := tool()
	p, err := newProcess(&spec, "")
	if err == nil {
		err = p.prepare()
	}
	if err != nil {
		t.Fatal(err)
	}
	plan, err := nemesis.ParsePlan("at T+3s power-loss n2 for 9s")
	if err != nil {
		t.Fatal(err)
	}
	var output []byte
	r := once(t, &simtest.System{
		Name: "idle", Duration: time.Minute, Plan: plan, Faults: []nemesis.Family{}, Regions: []simtest.Region{{Nodes: 2, Clients: 1}},
		Node: func(task env.Task, e env.Env) error {
			return p.program.Run(task, e, guest.Config{
				Args: []string{"tool", "keep-alive"}, Env: []string{"HOSTNAME=" + e.Name()},
				Hosts: hosts(e), Schedule: guest.Schedule{NoPauses: true},
				Output: func(_ int, text []byte) { output = append(output, text...) },
			})
		},
		Client: func(task env.Task, _ *simtest.Client) error { return task.Sleep(time.Minute) },
	}, 1)
	const want = `accepted: 15s, read: connection reset by peer
config: 7s, read: connection timed out
default: 15s, read: connection reset by peer
period: 20s, read: connection reset by peer
too long: setsockopt: invalid argument
user timeout: 9s, read: connection timed out
`
	if got := strings.Join(slices.Sorted(strings.Lines(string(output))), ""); got != want {
		t.Errorf("got\n%swant\n%sverdicts: %+v", got, want, r.Verdicts)
	}
}
