package conn

import (
	"errors"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/internal/distribute"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// distributedPlan returns a plan with parts on the nodes that have the rows, or p itself if the session
// or the placement of ranges speaks against that.
func (c *Conn) distributedPlan(t env.Task, p *plan.Plan, args []types.Datum) (*plan.Plan, error) {
	where, mode := c.s.cfg.Topology, distribute.Mode(c.vars.DistSQL)
	if mode == distribute.Off || where == nil || c.s.cfg.Flows == nil || c.schema.within.Table != 0 {
		return p, nil
	}
	if c.txn.cat.HasRoutines(p.Versions) {
		return p, nil // routines run in the session
	}
	if c.vars.Planner.RowLocks && locksRows(p.Root) {
		return p, nil // only the root transaction can lock
	}
	if portal.ReadsOneKey(p) {
		return p, nil // its one read may also end the transaction, which a remote part cannot do
	}
	if mode == distribute.Auto && c.observed.follower != nil {
		return p, nil // an observer sees only the reads of the gateway
	}
	at := hlc.Timestamp{}
	if c.vars.Modes().Historical {
		at = c.txn.tx.ReadTimestamp()
	}
	ctx := c.execContext(t, args)
	return distribute.Plan(p, &distribute.Config{
		Mode: mode, Self: int32(c.s.cfg.Node), Args: args, Spans: ctx.Spans,
		Shares: func(spans []keys.Span) ([]plan.Share, error) { return c.shares(t, spans, at) },
		Flow:   c.s.cfg.Flows.Number,
		Limits: distribute.LimitsOf(c.s.cfg.Env),
		Trip:   func(n int32) time.Duration { return where.Distance(kv.NodeID(n)) },
	})
}

// shares partitions spans by the node that serves their reads, in order of first appearance.
func (c *Conn) shares(t env.Task, spans []keys.Span, at hlc.Timestamp) ([]plan.Share, error) {
	var out []plan.Share
	for _, s := range spans {
		places, err := c.s.cfg.Topology.Spread(t, s, at)
		if err != nil {
			return nil, err
		}
		for _, p := range places {
			i := slices.IndexFunc(out, func(s plan.Share) bool { return s.Node == int32(p.Node) })
			if i < 0 {
				i = len(out)
				out = append(out, plan.Share{Node: int32(p.Node), Where: c.s.cfg.Topology.Locality(p.Node)})
			}
			out[i].Spans = append(out[i].Spans, p.Span)
		}
	}
	return out, nil
}

// executeDistributed is execute for a plan that may run partly on other nodes. If one of them fails
// before the client has seen any rows, the gateway runs the whole plan itself.
func (c *Conn) executeDistributed(t env.Task, p *plan.Plan, args []types.Datum, emit func(*types.Batch) error, commit bool) (int64, error) {
	distributed, err := c.distributedPlan(t, p, args)
	if err != nil {
		return 0, err
	}
	before := c.out.mark()
	rows, err := c.execute(t, distributed, args, emit, commit)
	if err == nil || distributed == p {
		return rows, err
	}
	var interrupted *flow.Interrupted
	if !errors.As(err, &interrupted) {
		return rows, err
	}
	if c.out.streaming {
		restart := restartError(interrupted.Error())
		restart.Cause = interrupted
		return 0, restart
	}
	c.out.truncate(before)
	c.s.cfg.Env.Probe(ProbeAlone)
	return c.execute(t, p, args, emit, commit)
}
