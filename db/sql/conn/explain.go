package conn

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// explain runs EXPLAIN. With ANALYZE it executes the statement.
func (c *Conn) explain(t env.Task, s *tree.Explain, inner *portal.Statement, args []types.Datum) error {
	if err := c.checkExplainOptions(s.Options); err != nil {
		return err
	}
	analyze, verbose := slices.Contains(s.Options, "ANALYZE"), slices.Contains(s.Options, "VERBOSE")
	target := inner
	var err error
	if execute, ok := inner.Tree.(*tree.Execute); ok {
		if target, args, err = c.executeTarget(t, execute); err != nil {
			return err
		}
	} else if _, ok := inner.Tree.(*tree.DeclareCursor); ok {
		target = inner.Inner()
	}
	if !target.HasPlan() {
		if analyze {
			return sqlstate.New(sqlstate.FeatureNotSupported, "EXPLAIN ANALYZE is supported only for SELECT, INSERT, UPDATE and DELETE")
		}
		return c.out.result(explainResult(inner, []string{stepName(target.Tree)}), "EXPLAIN")
	}
	p, err := lookUp(t, c, func(cat *schema.Catalog) (*plan.Plan, error) { return c.plan(cat, target, args) })
	if err != nil {
		return err
	}
	local, detail := p, plan.Detail{Rows: verbose, Columns: verbose}
	if analyze || slices.Contains(s.Options, "DISTSQL") {
		p, err = c.distributedPlan(t, p, args)
	}
	if err == nil && analyze {
		if err = c.checkPlanWritable(target, local); err == nil {
			err = c.measure(t, p, args, &detail)
		}
		if interrupted := new(*flow.Interrupted); errors.As(err, interrupted) {
			p = local
			err = c.measure(t, p, args, &detail)
		}
	}
	if err != nil {
		return err
	}
	return c.out.result(explainResult(inner, plan.Explain(p, detail)), "EXPLAIN")
}

func (c *Conn) checkExplainOptions(options []string) error {
	for _, o := range options {
		switch {
		case o == "ANALYZE", o == "VERBOSE", o == "DISTSQL", o == "PLAN", o == "FORMAT TEXT":
		case strings.HasPrefix(o, "FORMAT"):
			return sqlstate.New(sqlstate.FeatureNotSupported, "EXPLAIN (%s) is not supported", o)
		default:
			c.vars.Notice("EXPLAIN option %s is accepted without effect", o)
		}
	}
	return nil
}

// explainResult returns the result of EXPLAIN for a statement. One that has no plan is shown as a
// single step, in the columns of CockroachDB's EXPLAIN.
func explainResult(s *portal.Statement, lines []string) *admin.Result {
	names, rows := []string{"tree", "field", "description"}, [][]string{{"", "distributed", "false"}, {"", "vectorized", "false"}}
	switch s.Tree.(type) {
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete, *tree.Execute, *tree.DeclareCursor:
		names, rows = []string{"info"}, nil
	}
	for _, line := range lines {
		rows = append(rows, []string{line, "", ""}[:len(names)])
	}
	return admin.TextResult(names, rows)
}

// stepName returns the name under which EXPLAIN shows a statement that has no plan.
func stepName(s tree.Statement) string {
	switch s := s.(type) {
	case *tree.AlterTable:
		if r, ok := s.Commands[0].(*tree.Rename); ok && r.What == "" {
			return "rename " + strings.ToLower(s.Kind)
		}
	case *tree.AlterDatabase:
		if s.Rename != "" {
			return "rename database"
		}
	}
	return strings.ToLower(schema.Tag(s))
}

// measure executes a plan for EXPLAIN ANALYZE and adds its statistics to detail.
func (c *Conn) measure(t env.Task, p *plan.Plan, args []types.Datum, detail *plan.Detail) error {
	ctx := c.execContext(t, args)
	ctx.Measure = map[plan.Node]*exec.Measured{}
	detail.Note = func(n plan.Node) string {
		m := ctx.Measure[n]
		if m == nil {
			return ""
		}
		s := fmt.Sprintf("%d rows in %s", m.Rows, time.Duration(m.Nanos))
		if m.Spilled > 0 {
			s += fmt.Sprintf(", %d bytes spilled to disk", m.Spilled)
		}
		return s
	}
	detail.Share = func(n *plan.Gather, node int32) string { return measuredShare(ctx.Measure[n], node) }
	_, err := c.executeIn(ctx, p, discardRows, false)
	return err
}

// measuredShare describes the work that one node did for a Gather.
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
