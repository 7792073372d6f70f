package server

import (
	"time"

	"simulacrum/sim/env"
)

// runClient runs fn as a task of n, and fails the test if fn returns an error or does not finish.
func (n *node) runClient(fn func(task env.Task) error) {
	n.w.tb.Helper()
	var err error
	client := n.proc.Go("client", func(task env.Task) { err = fn(task) })
	n.w.until(time.Minute, "the client does not finish", client.Done)
	for _, f := range n.w.sim.Findings() {
		n.w.tb.Fatal(f.String())
	}
	if err != nil {
		n.w.tb.Fatal(err)
	}
}
