package conn

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/copydata"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Copier is a Sink whose client can send and receive COPY data.
type Copier interface {
	Sink
	// CopyIn asks the client for data. The reader ends with io.EOF, or with the client's error.
	CopyIn(columns int, binary bool) (io.Reader, error)
	// CopyOut announces data; what is written then goes to the client, until CopyEnd.
	CopyOut(columns int, binary bool) error
	CopyData(b []byte) error
	CopyEnd() error
}

// runCopy runs COPY.
func (c *Conn) runCopy(t env.Task, s *tree.Copy) (tag string, err error) {
	if s.File != "" {
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "COPY %q is not supported: the server reads and writes no files", s.File).
			WithHint("Use COPY ... FROM STDIN or TO STDOUT; psql's \\copy does that with a file of yours.")
	}
	client, ok := c.out.sink.(Copier)
	if !ok {
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "this client cannot take part in COPY").WithHint("Use INSERT or SELECT.")
	}
	f, err := copydata.ParseOptions(s.Options)
	if err != nil {
		return "", err
	}
	if f.Freeze {
		if err := c.checkFreeze(t, s); err != nil {
			return "", err
		}
		c.vars.Notice("COPY option FREEZE is accepted without effect")
	}
	transfer := c.copyFrom
	if s.To {
		transfer = c.copyTo
	}
	rows, err := transfer(t, s, f, client)
	return countTag("COPY", rows), err
}

// checkFreeze enforces PostgreSQL's precondition of COPY FROM ... FREEZE.
func (c *Conn) checkFreeze(t env.Task, s *tree.Copy) error {
	cat, err := c.catalog(t)
	if err != nil || s.To {
		return err
	}
	var since schema.Mark
	if n := len(c.txn.savepoints); n > 0 {
		since = c.txn.savepoints[n-1].catMark
	}
	return cat.CheckFreeze(s.Table, since)
}

// copyColumns returns the columns that a COPY of a table transfers.
func (c *Conn) copyColumns(t env.Task, s *tree.Copy) ([]*catalog.Column, error) {
	tab, err := lookUp(t, c, func(cat *schema.Catalog) (*catalog.Table, error) { return cat.Table(s.Table) })
	if err != nil {
		return nil, err
	}
	if s.To && tab.PartitionKey != nil {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "cannot copy from partitioned table %q", tab.Name).WithHint("Try the COPY (SELECT ...) TO variant.")
	}
	if !s.To && c.vars.Eval.Postgres && schema.AccessOf(c.txn.cat).HasPolicies(tab) {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "COPY FROM not supported with row-level security").WithHint("Use INSERT statements instead.")
	}
	var cols []*catalog.Column
	if s.Columns == nil {
		for i := range tab.Columns {
			if x := &tab.Columns[i]; x.State == catalog.Public && !x.Hidden && x.Computed == "" {
				cols = append(cols, x)
			}
		}
		return cols, nil
	}
	for _, name := range s.Columns {
		x := tab.ColumnNamed(name)
		if x == nil {
			return nil, sqlstate.New(sqlstate.UndefinedColumn, "column %q of relation %q does not exist", name, tab.Name)
		}
		if slices.Contains(cols, x) {
			return nil, sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", name)
		}
		cols = append(cols, x)
	}
	return cols, nil
}

// copyTo sends the rows of a table or query and returns their number.
func (c *Conn) copyTo(t env.Task, s *tree.Copy, f *copydata.Format, client Copier) (int64, error) {
	query := &portal.Statement{Tree: s.Query}
	if s.Query == nil {
		cols, err := c.copyColumns(t, s)
		if err != nil {
			return 0, err
		}
		core := &tree.SelectCore{From: []tree.TableExpr{&tree.TableRef{Name: s.Table, Only: true}}}
		for _, x := range cols {
			core.Items = append(core.Items, tree.SelectItem{X: &tree.ColumnRef{Parts: []string{x.Name}}})
		}
		query.Tree = &tree.Select{Body: core}
	}
	p, err := c.planInTxn(t, query, nil, false)
	if err != nil {
		return 0, err
	}
	if err := f.Bind(query.Prepared.Names, true); err != nil {
		return 0, err
	}
	if err := c.out.stream(); err != nil {
		return 0, err
	}
	if err := client.CopyOut(len(query.Columns), f.Binary); err != nil {
		return 0, err
	}
	w := copydata.NewWriter(f, c.Format(), client.CopyData)
	if err := w.Begin(query.Prepared.Names); err != nil {
		return 0, err
	}
	rows, err := c.execute(t, p, nil, w.Rows, false)
	if err == nil {
		err = w.End()
	}
	if err == nil {
		err = client.CopyEnd()
	}
	return rows, err
}

// copyFrom inserts the client's rows in batches and returns their number. The transaction cannot be
// retried automatically, because the data is not kept.
func (c *Conn) copyFrom(t env.Task, s *tree.Copy, f *copydata.Format, client Copier) (total int64, err error) {
	cols, err := c.copyColumns(t, s)
	if err != nil {
		return 0, err
	}
	if err := c.checkWritable("COPY FROM"); err != nil {
		return 0, err
	}
	insert := &portal.Statement{Tree: copyInsert(s.Table, cols)}
	names, wire := make([]string, len(cols)), make([]*types.Type, len(cols))
	for i, x := range cols {
		names[i], wire[i] = x.Name, copyType(x.Type)
		element := wire[i]
		if needsWrapping(element) {
			element = types.TupleOf([]*types.Type{element}, nil)
		}
		insert.Declared = append(insert.Declared, types.ArrayOf(element))
	}
	if err := f.Bind(names, false); err != nil {
		return 0, err
	}
	if err := c.resolve(c.txn.cat, insert); err != nil { // checks privileges before any data is sent
		return 0, err
	}
	if err := c.out.stream(); err != nil {
		return 0, err
	}
	in, err := client.CopyIn(len(cols), f.Binary)
	if err != nil {
		return 0, err
	}
	c.vars.Eval.Now = c.txn.start
	r := copydata.NewReaderSize(f, in, wire, c.Format(), int(c.s.cfg.Env.Knob(knobCopyBytes)))
	return c.insertCopied(t, r, insert, wire)
}

// insertCopied runs the INSERT of a COPY for each batch of rows, and returns how many were inserted.
// The batches count as one statement for triggers.
func (c *Conn) insertCopied(t env.Task, r *copydata.Reader, insert *portal.Statement, wire []*types.Type) (inserted int64, err error) {
	name := insert.Tree.(*tree.Insert).Table
	table, err := c.txn.cat.Table(name)
	if err != nil {
		return 0, err
	}
	var queue exec.TriggerQueue
	for read := int64(0); ; {
		args, n, readErr := c.readCopyBatch(r, insert, wire)
		// An error in these rows comes before readErr. Statement-level triggers fire even without rows.
		if n > 0 || read == 0 && len(table.Triggers) > 0 {
			p, err := c.planInTxn(t, insert, args, false)
			var rows int64
			if err == nil {
				ctx := c.execContext(t, args)
				ctx.SharedQueue = &queue
				rows, err = c.executeIn(ctx, p, discardRows, false)
			}
			if err != nil {
				return 0, withCopyLines(err, name.Table, read+1, read+n)
			}
			if table.Kind == catalog.ViewKind { // PostgreSQL counts a row whatever its INSTEAD OF trigger returns
				rows = n
			}
			inserted += rows
		}
		if read += n; errors.Is(readErr, io.EOF) {
			ctx := c.execContext(t, nil)
			return inserted, queue.Fire(ctx.Triggers, ctx.Deferred)
		}
		if readErr != nil {
			return 0, withCopyLines(readErr, name.Table, r.Line(), r.Line())
		}
	}
}

// readCopyBatch reads the next rows as one array for each column. It can return rows and an error.
func (c *Conn) readCopyBatch(r *copydata.Reader, insert *portal.Statement, wire []*types.Type) (args []types.Datum, n int64, err error) {
	for _, typ := range insert.Declared {
		args = append(args, types.NewArray(typ.Elem, nil))
	}
	start := r.Bytes()
	for limit := c.s.cfg.Env.Knob(knobCopyRows); n < limit && r.Bytes()-start < copydata.MaxRow; n++ {
		row, err := r.Next()
		if err != nil {
			return args, n, err
		}
		for i, d := range row {
			if d != nil && needsWrapping(wire[i]) {
				d = types.NewTuple(d)
			}
			column := args[i].(*types.Array)
			column.Items = append(column.Items, d)
		}
	}
	return args, n, nil
}

// withCopyLines adds the input lines in which an error occurred to its detail.
func withCopyLines(err error, table string, from, to int64) error {
	var e *sqlstate.Error
	if !errors.As(err, &e) {
		return err
	}
	own := *e
	where := copydata.Where(table, from, to)
	if own.Detail != "" {
		where = own.Detail + " " + where
	}
	own.Detail = where
	return &own
}

// needsWrapping reports whether a column's values are passed in rows of one field. An array of arrays
// would be flattened, and unnest would expand a composite type.
func needsWrapping(t *types.Type) bool {
	return t.Family == types.ArrayFamily || t.Family == types.TupleFamily
}

// copyType returns the type with which a column's values are parsed. A built-in type loses its length
// and precision, which the INSERT enforces.
func copyType(column *types.Type) *types.Type {
	switch column.Family {
	case types.ArrayFamily:
		return types.ArrayOf(copyType(column.Elem))
	case types.TupleFamily, types.BitFamily: // BIT without its length would have one bit
		return column
	}
	return cmp.Or(types.ByOID(column.OID), column)
}

// copyInsert returns INSERT INTO table (a, b) SELECT c1, c2 FROM ROWS FROM (unnest($1), unnest($2)) AS x (c1, c2),
// so that copied rows get the same casts, defaults and checks as inserted ones.
func copyInsert(table tree.TableName, cols []*catalog.Column) *tree.Insert {
	from := &tree.FuncRef{RowsFrom: true, Alias: tree.Alias{Name: "x"}}
	core := &tree.SelectCore{From: []tree.TableExpr{from}}
	s := &tree.Insert{Table: table, Overriding: "SYSTEM", Source: &tree.Select{Body: core}}
	for i, x := range cols {
		name := "c" + strconv.Itoa(i+1)
		from.Funcs = append(from.Funcs, &tree.Func{Name: []string{"unnest"}, Args: []tree.Expr{&tree.Param{N: i + 1}}})
		from.Alias.Columns = append(from.Alias.Columns, name)
		var value tree.Expr = &tree.ColumnRef{Parts: []string{name}}
		if needsWrapping(x.Type) {
			value = &tree.Field{X: value, Index: 1}
		}
		core.Items = append(core.Items, tree.SelectItem{X: value})
		s.Columns = append(s.Columns, x.Name)
	}
	return s
}
