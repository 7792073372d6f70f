package conn

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// prepareSQL runs PREPARE.
func (c *Conn) prepareSQL(t env.Task, n *tree.Prepare) error {
	switch n.Statement.(type) {
	case *tree.Execute, *tree.Prepare: // could call itself
		return sqlstate.New(sqlstate.SyntaxError, "PREPARE cannot contain PREPARE or EXECUTE").At(n.Statement.Position())
	}
	s := &portal.Statement{Tree: n.Statement, Text: tree.String(n.Statement), Definition: tree.String(n)}
	for _, name := range n.Types {
		typ, err := c.resolveType(t, name)
		if err != nil {
			return err
		}
		if typ.Family == types.StringFamily || typ.Family == types.DecimalFamily { // placeholders have no length, as in PostgreSQL
			typ = types.ByOID(typ.OID)
		}
		s.Declared = append(s.Declared, typ)
	}
	if err := c.describe(t, s); err != nil {
		return err
	}
	s.FixedResult = true
	return c.portals.AddStatement(n.Name, s)
}

func (c *Conn) resolveType(t env.Task, n *tree.TypeName) (*types.Type, error) {
	if typ, err := build.ResolveType(nil, n); err == nil && n.Name[len(n.Name)-1] != "json" { // json depends on the dialect
		return typ, nil
	}
	return lookUp(t, c, func(cat *schema.Catalog) (*types.Type, error) { return build.ResolveType(cat, n) })
}

// describeExecute gives EXECUTE the columns of its target, and infers the types of placeholders that
// it passes on. A missing target is reported when the statement runs.
func (c *Conn) describeExecute(s *portal.Statement, n *tree.Execute) {
	target, err := c.portals.Statement(n.Name)
	if s.Columns = nil; err != nil {
		return
	}
	s.Columns, target.FixedResult = target.Columns, true
	declared, want := slices.Clone(s.Declared), target.Params()
	for i, x := range n.Args {
		p, ok := x.(*tree.Param)
		if !ok || i >= len(want) {
			continue
		}
		for len(declared) < p.N {
			declared = append(declared, nil)
		}
		if declared[p.N-1] == nil {
			declared[p.N-1] = want[i]
		}
	}
	s.Declared = declared
}

// maxExecuteDepth limits chains of prepared statements that execute each other.
const maxExecuteDepth = 32

// executeSQL runs EXECUTE.
func (c *Conn) executeSQL(t env.Task, n *tree.Execute, last bool) error {
	if c.call.depth >= maxExecuteDepth {
		return sqlstate.New(sqlstate.StatementTooComplex, "prepared statements execute each other more than %d levels deep", maxExecuteDepth)
	}
	c.call.depth++
	defer func() { c.call.depth-- }()
	s, args, err := c.executeTarget(t, n)
	if err != nil {
		return err
	}
	if !n.DiscardRows {
		return c.run(t, s, args, last)
	}
	cols, _, err := c.capture(discardRows, func() error { return c.run(t, s, args, false) })
	if err == nil && cols != nil {
		err = c.out.columns(cols)
	}
	return c.complete("EXECUTE", err)
}

// executeTarget returns the prepared statement that EXECUTE names, and its arguments.
func (c *Conn) executeTarget(t env.Task, n *tree.Execute) (*portal.Statement, []types.Datum, error) {
	s, err := c.portals.Statement(n.Name)
	if err != nil {
		return nil, nil, err
	}
	if err := c.describe(t, s); err != nil {
		return nil, nil, err
	}
	want := s.Params()
	if !s.HasPlan() && s.Inner() == nil && s.Definition != "" { // its undeclared placeholders are text
		s = &portal.Statement{Tree: s.Tree, Text: s.Text, Declared: s.Declared, NumParams: len(n.Args)}
		want = s.Params()
	}
	if len(n.Args) != len(want) {
		return nil, nil, sqlstate.New(sqlstate.SyntaxError, "wrong number of parameters for prepared statement %q", n.Name).
			WithDetail("Expected %d parameters but got %d.", len(want), len(n.Args))
	}
	for _, x := range n.Args {
		if _, param := x.(*tree.Param); param {
			continue
		}
		if err := schema.Storable(x, "EXECUTE parameter"); err != nil {
			return nil, nil, err
		}
	}
	args, err := c.evaluate(t, n.Args, want)
	return s, args, err
}

// bindRoleStatement returns s with values for the placeholders that stand for role names or a
// password, and for SESSION_USER in ALTER ROLE.
func bindRoleStatement(s tree.Statement, args []types.Datum, sessionUser string) tree.Statement {
	fill := func(name string) string {
		digits, ok := strings.CutPrefix(name, "$")
		if n, err := strconv.Atoi(digits); ok && err == nil && n >= 1 && n <= len(args) && args[n-1] != nil {
			return strings.ToLower(types.FormatText(args[n-1], nil, nil))
		}
		return name
	}
	switch s := s.(type) {
	case *tree.CreateRole:
		out := *s
		if out.Name = fill(s.Name); s.Alter && s.Name == "session_user" {
			out.Name = sessionUser
		}
		bindPassword(&out, args)
		return &out
	case *tree.Drop:
		if s.Kind != "ROLE" && s.Kind != "USER" {
			return s
		}
		out := *s
		out.Names = slices.Clone(s.Names)
		for i := range out.Names {
			out.Names[i].Table = fill(out.Names[i].Table)
		}
		return &out
	}
	return s
}

// deallocate runs DEALLOCATE.
func (c *Conn) deallocate(n *tree.Deallocate) (tag string, err error) {
	if n.Name == "" {
		c.portals.CloseStatements()
		return "DEALLOCATE ALL", nil
	}
	_, err = c.portals.Statement(n.Name)
	c.portals.CloseStatement(n.Name)
	return "DEALLOCATE", err
}
