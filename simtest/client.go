package simtest

import (
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/world"
)

// Client is one incarnation of a client: an endpoint like any other, without a disk, whose operations are recorded.
type Client struct {
	env.Env
	// Nodes are the names of the system's nodes.
	Nodes []string
	run   *harness.Run
	start time.Duration

	purpose    history.Purpose // of the operations that it begins
	requiredBy sim.Time        // see TimeLeft
}

// Unwrap is the environment without what a client adds to it.
func (c *Client) Unwrap() env.Env { return c.Env }

// Members returns the nodes that have joined and not left. Nodes has those at the start of the run.
func (c *Client) Members() []string { return world.Members(c, "") }

// Start is the time of Mono by which clients have begun to work: no fault comes before.
func (c *Client) Start() time.Duration { return c.start }

// Done reports that the run is about to end: the client returns.
func (c *Client) Done() bool { return c.run.Stopped }

// TimeLeft returns what remains of the liveness bound while the operator performs an operation with
// MustSucceed at the end of the run, and otherwise 0. Operation.Do should wait at least this long for
// a response, or a slow operation fails although it would meet the bound.
func (c *Client) TimeLeft() time.Duration { return max(0, time.Duration(c.requiredBy-c.run.Sim.Now())) }

// Begin records the start of a request to a node: one action, or several that must be atomic. The
// caller stores what it read in op.Actions[i].Result, and then calls OK, Failed or Unknown. If the
// client dies first, the outcome stays unknown.
func (c *Client) Begin(node string, actions ...history.Action) (op *history.Op) {
	op = c.run.Recorder.Invoke(c.Name(), node, int64(c.run.Sim.Now()), actions...)
	op.Purpose = c.purpose
	return op
}

// OK records that the operation took effect, at op.TS if the caller has set it.
func (c *Client) OK(op *history.Op) { c.complete(op, history.OK, nil) }

// Failed records that the operation took no effect, for sure, and never will.
func (c *Client) Failed(op *history.Op, why error) { c.complete(op, history.Fail, why) }

// Unknown records that the operation may have taken effect, or may do so yet: there was no answer.
func (c *Client) Unknown(op *history.Op, why error) { c.complete(op, history.Info, why) }

func (c *Client) complete(op *history.Op, outcome history.Outcome, why error) {
	text := ""
	if why != nil {
		text = why.Error()
	}
	c.run.Recorder.Complete(op, int64(c.run.Sim.Now()), outcome, text, op.TS)
}
