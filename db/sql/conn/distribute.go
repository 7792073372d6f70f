package conn

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/distribute"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// distributed is the plan with parts of it on the nodes that have the rows, as far as the session and what is known of ranges say; or p itself.
func (c *Conn) distributed(t env.Task, p *plan.Plan, args []types.Datum) (*plan.Plan, error) {
	where, mode := c.s.cfg.Topology, distribute.Mode(c.values["distsql"])
	if mode == distribute.Off || where == nil || c.s.cfg.Flows == nil || c.within.Table != 0 {
		return p, nil
	}
	if mode == distribute.Auto && c.follower != nil {
		return p, nil // an observer judges what the gateway reads
	}
	at := hlc.Timestamp{}
	if c.txn.fixed {
		at = c.txn.tx.ReadTimestamp()
	}
	ctx := c.context(t, args)
	return distribute.Plan(p, &distribute.Config{
		Mode: mode, Self: int32(c.s.cfg.Node), Args: args, Spans: ctx.Spans,
		Shares: func(spans []keys.Span) ([]plan.Share, error) { return c.shares(t, spans, at) },
		Flow:   c.s.cfg.Flows.Number,
		Limits: distribute.LimitsOf(c.s.cfg.Env),
		Trip:   func(n int32) time.Duration { return where.Distance(kv.NodeID(n)) },
	})
}

// shares divides spans among the nodes that answer reads of them, in the order in which the nodes come first.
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

// spread is execute of a query that may run in parts on other nodes. If one of them is interrupted, and the client has seen nothing of the
// rows, the gateway runs all of it.
func (c *Conn) spread(t env.Task, p *plan.Plan, args []types.Datum, out func(b *types.Batch) error, commit bool) (rows int64, committed bool, err error) {
	far, err := c.distributed(t, p, args)
	if err != nil {
		return 0, false, err
	}
	if far == p {
		return c.execute(t, p, args, out, commit)
	}
	kept, size := len(c.out.kept), c.out.size
	rows, committed, err = c.execute(t, far, args, out, commit)
	var cut *flow.Interrupted
	if !errors.As(err, &cut) {
		return rows, committed, err
	}
	if !c.out.back(kept, size) {
		return 0, false, sqlstate.New(sqlstate.SerializationFailure, "restart transaction: %s", cut).WithHint("Run the transaction again from its beginning.")
	}
	c.s.cfg.Env.Probe(ProbeAlone)
	return c.execute(t, p, args, out, commit)
}

// explained is the plan that EXPLAIN shows: with DISTSQL and ANALYZE the distributed one, and with ANALYZE measured.
func (c *Conn) explained(t env.Task, s *tree.Explain, p *plan.Plan, args []types.Datum, detail *plan.Detail) (*plan.Plan, error) {
	analyze := slices.Contains(s.Options, "ANALYZE")
	if !analyze && !slices.Contains(s.Options, "DISTSQL") {
		return p, nil
	}
	far, err := c.distributed(t, p, args)
	if err != nil || !analyze {
		return far, err
	}
	var cut *flow.Interrupted
	if detail.Note, detail.Share, err = c.measure(t, far, args); errors.As(err, &cut) {
		far = p
		detail.Note, detail.Share, err = c.measure(t, far, args)
	}
	return far, err
}

// measuredShare tells what a node did for a Gather.
func measuredShare(m *exec.Measured, node int32) string {
	if m == nil {
		return ""
	}
	for _, p := range m.Parts {
		if p.Node == node {
			return fmt.Sprintf("; %d rows, %d bytes sent, %d bytes read, %s", p.Rows, p.Bytes, p.Read, time.Duration(p.Nanos))
		}
	}
	return "; not needed to its end"
}

// back forgets the rows that were added since so many events and bytes were held. It is false if some have gone out.
func (h *hold) back(kept int, size int64) bool {
	if h.size > h.limit {
		return false
	}
	clear(h.kept[kept:])
	h.kept, h.size = h.kept[:kept], size
	return true
}

// ProbeAlone marks that the gateway runs a query by itself after a part of it was interrupted elsewhere.
const ProbeAlone env.Probe = "sql: a distributed query is run again at the gateway"
