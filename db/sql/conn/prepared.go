package conn

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// portal is a statement with values for its placeholders, and perhaps half way through its rows.
type portal struct {
	s    *statement
	args []types.Datum
	rows rows     // that are left; nil: it has not run, or gave all rows at once
	cols []Column // of rows
	over bool
	// saves is how many savepoints there were when rows began: one that is older takes them along.
	saves int
	told  []Column // what its client takes the columns to be; nil: it has not asked
}

// Prepare parses one statement and keeps it under a name; "" is replaced by the next one. Types of placeholders that are nil or missing are inferred.
func (c *Conn) Prepare(t env.Task, name, sql string, params []*types.Type) error {
	defer c.limitTime(t)()
	c.start(nil)
	all, err := c.parse(sql)
	if err == nil && len(all) > 1 {
		err = sqlstate.New(sqlstate.SyntaxError, "cannot insert multiple commands into a prepared statement")
	}
	if err == nil && name != "" && c.prepared[name] != nil {
		err = sqlstate.New(sqlstate.DuplicatePreparedStatement, "prepared statement %q already exists", name)
	}
	if err != nil {
		return c.fail(t, err)
	}
	if len(all) == 0 {
		c.prepared[name] = &statement{}
		return nil
	}
	// Drivers that prepare a text for each execution get the same statement, unless its types would have to be inferred anew.
	s := all[0].parsed
	if s != nil && s.generation == c.generation && s.version == c.s.catalogs.Version() && slices.Equal(s.types, params) {
		if version := s.version; c.describe(t, s) == nil && s.version == version {
			c.prepared[name] = s
			return nil
		}
	}
	own := *all[0]
	s = &own
	s.prep, s.types = nil, params
	if err := c.describe(t, s); err != nil {
		return c.fail(t, err)
	}
	c.prepared[name], all[0].parsed = s, s
	return nil
}

// describe resolves the names and types of a statement.
func (c *Conn) describe(t env.Task, s *statement) error {
	if !s.planned() {
		return nil
	}
	if c.txn != nil && c.txn.failed != nil {
		return errFailed()
	}
	if done, err := c.describeNewest(t, s); done {
		return err
	}
	for {
		if err := c.begin(t, false); err != nil {
			return err
		}
		cat, err := c.catalog(t)
		if err == nil {
			return c.prepare(cat, s)
		}
		if c.txn.ran > 0 || !c.again(t, err) {
			return err
		}
	}
}

// describeNewest is describe outside of a transaction, if the node has the newest schema: one get finds out.
func (c *Conn) describeNewest(t env.Task, s *statement) (done bool, err error) {
	version := c.s.catalogs.Version()
	if c.txn != nil || version == 0 {
		return false, nil
	}
	br, within, err := c.s.cfg.DB.ReadWithin(t, kv.Header{Patient: true}, c.s.catalogs.VersionRequest())
	if err != nil || !within || !schema.IsVersion(br.Responses[0], version) || c.s.catalogs.Version() != version {
		return false, nil
	}
	return true, c.prepare(c.s.catalogs.Newest(&c.session, c.virtual()), s)
}

// Described is what is known of a prepared statement.
type Described struct {
	Params  []*types.Type
	Columns []Column // nil: it gives no rows
}

// Describe describes a prepared statement.
func (c *Conn) Describe(t env.Task, name string) (*Described, error) {
	s, err := c.find(name)
	if err == nil {
		err = c.describe(t, s)
	}
	if err != nil {
		return nil, c.fail(t, err)
	}
	if s.prep == nil {
		return &Described{Columns: c.otherColumns(s.tree)}, nil
	}
	s.promised = true
	return &Described{Params: s.prep.Params, Columns: s.cols}, nil
}

// Params are the types of a prepared statement's placeholders, as they were when it was last described or run.
func (c *Conn) Params(t env.Task, name string) ([]*types.Type, error) {
	if s := c.prepared[name]; s != nil && s.prep != nil && (c.txn == nil || c.txn.failed == nil) {
		return s.prep.Params, nil
	}
	d, err := c.Describe(t, name)
	if err != nil {
		return nil, err
	}
	return d.Params, nil
}

func (c *Conn) find(name string) (*statement, error) {
	if s := c.prepared[name]; s != nil {
		return s, nil
	}
	return nil, sqlstate.New(sqlstate.InvalidSQLStatementName, "prepared statement %q does not exist", name)
}

// otherColumns are those of statements that are not planned.
func (c *Conn) otherColumns(s tree.Statement) []Column {
	switch s := s.(type) {
	case *tree.Show:
		if s.What == "" {
			return []Column{{Name: s.Name, Type: types.StringType}}
		}
	case *tree.Fetch:
		if p := c.cursors[s.Name]; p != nil && !s.Move {
			return p.cols
		}
	case *tree.Explain:
		if !(&statement{tree: s.Statement}).planned() {
			return []Column{{Name: "tree", Type: types.StringType}, {Name: "field", Type: types.StringType}, {Name: "description", Type: types.StringType}}
		}
		return []Column{{Name: "info", Type: types.StringType}}
	}
	return nil
}

func (c *Conn) portal(name string) (*portal, error) {
	if p := c.portals[name]; p != nil {
		return p, nil
	}
	return nil, sqlstate.New(sqlstate.InvalidCursorName, "portal %q does not exist", name)
}

// DescribePortal describes the rows of a portal. Another node is not asked whether the schema is still the
// newest: if the rows turn out to have other columns, Execute fails.
func (c *Conn) DescribePortal(t env.Task, name string) ([]Column, error) {
	p, err := c.portal(name)
	if err == nil && (p.s.prep == nil || c.txn != nil || p.s.version != c.s.catalogs.Version()) {
		err = c.describe(t, p.s)
	}
	if err != nil {
		return nil, c.fail(t, err)
	}
	if p.s.prep == nil {
		return c.otherColumns(p.s.tree), nil
	}
	p.told = p.s.cols
	return p.s.cols, nil
}

// sameColumns fails if the rows of a statement are not what its client was told.
func sameColumns(told, cols []Column) error {
	same := told == nil || slices.EqualFunc(told, cols, func(a, b Column) bool { return a.Name == b.Name && a.Type.OID == b.Type.OID })
	if same {
		return nil
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "cached plan must not change result type").WithHint("The schema has changed: prepare the statement again.")
}

// Bind makes a portal of a prepared statement and values for its placeholders.
func (c *Conn) Bind(t env.Task, portalName, name string, args []types.Datum) error {
	s, err := c.find(name)
	if err == nil && s.prep != nil && len(args) != len(s.prep.Params) {
		err = sqlstate.New(sqlstate.ProtocolViolation, "bind message supplies %d parameters, but prepared statement %q requires %d", len(args), name, len(s.prep.Params))
	}
	if err == nil && portalName != "" && c.portals[portalName] != nil {
		err = sqlstate.New(sqlstate.DuplicateCursor, "portal %q already exists", portalName)
	}
	if err != nil {
		return c.fail(t, err)
	}
	c.portals[portalName] = &portal{s: s, args: args}
	return nil
}

// Execute runs a portal, or goes on with it, for at most limit rows (0: all). It reports whether rows are left. Without an explicit
// transaction the work is committed by Sync.
func (c *Conn) Execute(t env.Task, name string, limit int64, out Sink) (more bool, err error) {
	p, err := c.portal(name)
	if err != nil {
		return false, c.fail(t, err)
	}
	c.start(dataOnly{out})
	c.told = p.told
	if p.over {
		return false, out.Done("SELECT 0")
	}
	if _, query := p.s.tree.(*tree.Select); p.rows != nil || limit > 0 && query {
		return c.page(t, p, limit)
	}
	p.over = true
	return false, c.single(t, p.s, p.args, false)
}

// ExecuteSync is Execute of all rows and Sync together: a transaction of one statement is committed with its last write.
func (c *Conn) ExecuteSync(t env.Task, name string, out Sink) error {
	p, err := c.portal(name)
	if err != nil {
		return c.fail(t, err)
	}
	c.start(dataOnly{out})
	if p.over || p.rows != nil {
		_, err := c.Execute(t, name, 0, out)
		if err != nil {
			return err
		}
		return c.Sync(t)
	}
	p.over, c.told = true, p.told
	if err := c.single(t, p.s, p.args, true); err != nil {
		return err
	}
	c.endPortals()
	return nil
}

// Run is Bind, Execute and Sync of a prepared statement, without a portal.
func (c *Conn) Run(t env.Task, name string, args []types.Datum, out Sink) error {
	s, err := c.find(name)
	if err != nil {
		return c.fail(t, err)
	}
	c.start(out)
	return c.single(t, s, args, true)
}

// single runs one statement, again if the transaction must be. last says that nothing follows.
func (c *Conn) single(t env.Task, s *statement, args []types.Datum, last bool) error {
	if s.tree == nil {
		return c.out.out.Done("")
	}
	fresh := c.txn == nil || c.txn.ran == 0
	for {
		err := c.run(t, s, args, last)
		if err == nil && last {
			if c.txn != nil && !c.txn.explicit {
				err = c.commit(t)
			}
		}
		switch {
		case err == nil:
			if err := c.out.flush(); err != nil {
				return c.fail(t, err)
			}
			if c.txn != nil && c.txn.ran > 0 {
				c.txn.told = true
			}
			return nil
		case !fresh || !c.again(t, err):
			return c.fail(t, err)
		}
		c.out.drop()
	}
}

// Sync ends a series of Prepare, Bind and Execute: it commits what they did, unless a transaction is open or one of them failed.
func (c *Conn) Sync(t env.Task) error {
	if c.txn != nil && !c.txn.explicit {
		if err := c.commit(t); err != nil {
			return c.fail(t, err)
		}
	}
	c.endPortals()
	return nil
}

// endPortals forgets portals that end with their transaction.
func (c *Conn) endPortals() {
	if c.txn == nil {
		c.closeAll(c.portals, 0)
		clear(c.portals)
	}
}

// CloseStatement forgets a prepared statement. It is no error if there is none.
func (c *Conn) CloseStatement(name string) { delete(c.prepared, name) }

// ClosePortal forgets a portal. It is no error if there is none.
func (c *Conn) ClosePortal(name string) {
	if p := c.portals[name]; p != nil && p.rows != nil {
		p.rows.Close()
	}
	delete(c.portals, name)
}

// dataOnly leaves out the columns, which a client of Execute has asked for before.
type dataOnly struct{ Sink }

// Columns implements Sink.
func (dataOnly) Columns([]Column) error { return nil }

func (c *Conn) prepareStatement(t env.Task, s *tree.Prepare) error {
	if c.prepared[s.Name] != nil {
		return sqlstate.New(sqlstate.DuplicatePreparedStatement, "prepared statement %q already exists", s.Name)
	}
	p := &statement{tree: s.Statement, text: tree.String(s.Statement), declared: tree.String(s)}
	for _, n := range s.Types {
		typ, err := c.typeOf(t, n)
		if err != nil {
			return err
		}
		if typ.Family == types.StringFamily || typ.Family == types.DecimalFamily { // a placeholder has no length, as in PostgreSQL
			typ = types.ByOID(typ.OID)
		}
		p.types = append(p.types, typ)
	}
	if err := c.describe(t, p); err != nil {
		return err
	}
	p.promised = true
	c.prepared[s.Name] = p
	return c.out.add(event{done: true, tag: "PREPARE"})
}

func (c *Conn) executeStatement(t env.Task, s *tree.Execute, last bool) error {
	p, err := c.find(s.Name)
	if err != nil {
		return err
	}
	if err := c.describe(t, p); err != nil {
		return err
	}
	if p.prep == nil { // no statement that is planned: its placeholders stand for texts
		want := make([]*types.Type, len(s.Args))
		for i := range want {
			if want[i] = types.StringType; i < len(p.types) {
				want[i] = p.types[i]
			}
		}
		args, err := c.evaluate(t, s.Args, want)
		if err != nil {
			return err
		}
		return c.run(t, &statement{tree: withTexts(p.tree, args)}, args, last)
	}
	if s.DiscardRows {
		names, cols, _, err := c.inFrom(t, &tree.Execute{Pos: s.Pos, Name: s.Name, Args: s.Args})
		if err != nil {
			return err
		}
		return c.table(names, cols, nil, "EXECUTE")
	}
	if len(s.Args) != len(p.prep.Params) {
		return sqlstate.New(sqlstate.SyntaxError, "wrong number of parameters for prepared statement %q", s.Name).WithDetail("Expected %d parameters but got %d.", len(p.prep.Params), len(s.Args))
	}
	for _, x := range s.Args {
		if err := schema.Storable(x, "EXECUTE parameter"); err != nil {
			return err
		}
	}
	args, err := c.evaluate(t, s.Args, p.prep.Params)
	if err != nil {
		return err
	}
	return c.run(t, p, args, last)
}

// withTexts puts texts where a statement that is not planned has placeholders: about jobs, and about roles, where they stand as "$1".
func withTexts(s tree.Statement, args []types.Datum) tree.Statement {
	fill := func(name string) string {
		n, err := strconv.Atoi(strings.TrimPrefix(name, "$"))
		if text, ok := types.Datum(nil), err == nil && name[0] == '$' && n >= 1 && n <= len(args); ok {
			if text = args[n-1]; text != nil {
				return strings.ToLower(types.FormatText(text, nil, nil))
			}
		}
		return name
	}
	switch s := s.(type) {
	case *tree.Cancel:
		p, ok := s.X.(*tree.Param)
		if !ok || p.N < 1 || p.N > len(args) || args[p.N-1] == nil {
			return s
		}
		out := *s
		out.X = &tree.StrLit{Pos: p.Pos, Value: types.FormatText(args[p.N-1], nil, nil)}
		return &out
	case *tree.CreateRole:
		out := *s
		out.Name = fill(s.Name)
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

func (c *Conn) deallocate(s *tree.Deallocate) error {
	if s.Name == "" {
		clear(c.prepared)
		return c.out.add(event{done: true, tag: "DEALLOCATE ALL"})
	}
	if _, err := c.find(s.Name); err != nil {
		return err
	}
	delete(c.prepared, s.Name)
	return c.out.add(event{done: true, tag: "DEALLOCATE"})
}
