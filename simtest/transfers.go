package simtest

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/world"
)

// rolePollInterval is far shorter than a term of a leader, so that the operator misses none.
const rolePollInterval = 5 * time.Millisecond

// transferCheck checks that an acknowledged leader-transfer makes its node the leader. It judges only
// until another kind of fault may have begun. Even a healed fault can cost a node its election, for
// example by a broken connection that is still in a pool.
type transferCheck struct {
	operator *operatorProcess
	turn     env.Semaphore // concurrent transfers would cancel each other
	judged   int64
	failures []string
}

func newTransferCheck(p *operatorProcess) *transferCheck {
	return &transferCheck{operator: p, turn: env.Semaphore{Free: 1}}
}

// isUndisturbed reports whether transfers are the only faults that can have begun.
func (c *transferCheck) isUndisturbed() bool {
	r := c.operator.run
	return !slices.ContainsFunc(r.Plan.Faults, func(f nemesis.Fault) bool {
		return f.Kind != nemesis.LeaderTransfer && f.EarliestStart() <= time.Duration(r.Sim.Now())
	})
}

// perform attempts a transfer after the earlier ones have ended, and judges it if it is acknowledged.
func (c *transferCheck) perform(t env.Task, op *Operation, q nemesis.OperationRequest) error {
	p := c.operator
	restOfWindow := max(0, p.run.Healed-time.Duration(p.run.Sim.Now()))
	if err := c.turn.Acquire(t, "earlier transfer", restOfWindow); err != nil {
		return fmt.Errorf("it waited for an earlier transfer until the fault window ended: %w", err)
	}
	defer c.turn.Release()
	node, previous := p.target(op, q), world.RoleHolder(p.client, op.leaderRole())
	err := p.attempt(t, op, node)
	if err == nil && previous != "" && previous != node {
		c.judge(t, op, previous, node)
	}
	return err
}

// judge waits for the successor of the previous leader, at most for the liveness bound, and records
// a failure unless it is node.
func (c *transferCheck) judge(t env.Task, op *Operation, previous, node string) {
	p := c.operator
	acknowledged := p.run.Sim.Now()
	for c.isUndisturbed() {
		leader := world.RoleHolder(p.client, op.leaderRole())
		if leader != previous || p.run.Sim.Now() >= acknowledged.Add(p.run.Liveness) {
			c.judged++
			if leader != node {
				failure := fmt.Sprintf("%s was acknowledged at %v, before any other fault, but %s did not become the leader: %s leads", op.Name, acknowledged, node, leader)
				p.logf("%s", failure)
				c.failures = append(c.failures, failure)
			}
			return
		}
		if t.Sleep(rolePollInterval) != nil {
			return
		}
	}
}

// awaitVerdict waits until the last transfer is judged. The final operations would disturb it.
func (c *transferCheck) awaitVerdict(t env.Task) {
	if c.turn.Acquire(t, "last transfer", -1) == nil {
		c.turn.Release()
	}
}
