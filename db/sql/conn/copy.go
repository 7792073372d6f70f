package conn

import (
	"errors"
	"io"
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/copydata"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Copier is a Sink whose client can send and take the data of COPY.
type Copier interface {
	Sink
	// CopyIn asks the client for data. The reader ends with io.EOF, or with the reason for which the client gives up.
	CopyIn(columns int, binary bool) (io.Reader, error)
	// CopyOut announces data; what is written then goes to the client, until CopyEnd.
	CopyOut(columns int, binary bool) error
	CopyData(b []byte) error
	CopyEnd() error
}

// copyRows is how many rows COPY FROM inserts with one statement.
const copyRows = 1000

// copyStatement runs COPY.
func (c *Conn) copyStatement(t env.Task, s *tree.Copy) error {
	if s.File != "" {
		return sqlstate.New(sqlstate.FeatureNotSupported, "COPY %q is not supported: the server reads and writes no files", s.File).
			WithHint("Use COPY ... FROM STDIN or TO STDOUT; psql's \\copy does that with a file of yours.")
	}
	client, ok := c.out.out.(Copier)
	if !ok {
		return sqlstate.New(sqlstate.FeatureNotSupported, "this client cannot take part in COPY").WithHint("Use INSERT or SELECT.")
	}
	f, err := copydata.ParseOptions(s.Options)
	if err != nil {
		return err
	}
	if err := c.begin(t, false); err != nil {
		return err
	}
	if s.To {
		return c.copyTo(t, s, f, client)
	}
	return c.copyFrom(t, s, f, client)
}

// copied are the columns of the table that take part.
func (c *Conn) copied(t env.Task, s *tree.Copy) ([]*catalog.Column, error) {
	cat, err := c.catalog(t)
	if err != nil {
		return nil, err
	}
	tab, err := cat.Table(s.Table)
	if err != nil {
		return nil, err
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
		cols = append(cols, x)
	}
	return cols, nil
}

// copyTo sends the rows of a table or query.
func (c *Conn) copyTo(t env.Task, s *tree.Copy, f *copydata.Format, client Copier) error {
	query := s.Query
	if query == nil {
		cols, err := c.copied(t, s)
		if err != nil {
			return err
		}
		core := &tree.SelectCore{From: []tree.TableExpr{&tree.TableRef{Name: s.Table}}}
		for _, x := range cols {
			core.Items = append(core.Items, tree.SelectItem{X: &tree.ColumnRef{Parts: []string{x.Name}}})
		}
		query = &tree.Select{Body: core}
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	st := &statement{tree: query}
	p, err := c.plan(cat, st, nil)
	if err != nil {
		return err
	}
	if err := c.out.flush(); err != nil {
		return err
	}
	if err := client.CopyOut(len(st.cols), f.Binary); err != nil {
		return err
	}
	c.out.sent = true
	w := copydata.NewWriter(f, c.Format(), client.CopyData)
	var names []string
	for _, x := range st.cols {
		names = append(names, x.Name)
	}
	if err := w.Begin(names); err != nil {
		return err
	}
	rows, _, err := c.execute(t, p, nil, w.Rows, false)
	if err == nil {
		err = w.End()
	}
	if err == nil {
		err = client.CopyEnd()
	}
	if err != nil {
		return err
	}
	return c.out.add(event{done: true, tag: copyTag(rows)})
}

// copyFrom inserts what the client sends, some rows at a time. All of it is one transaction, or a part of one; it cannot begin again by itself,
// since what was sent is gone.
func (c *Conn) copyFrom(t env.Task, s *tree.Copy, f *copydata.Format, client Copier) error {
	cols, err := c.copied(t, s)
	if err != nil {
		return err
	}
	typs, sent := make([]*types.Type, len(cols)), make([]*types.Type, len(cols))
	insert := &statement{}
	for i, x := range cols {
		typs[i] = copyType(x)
		if sent[i] = typs[i]; f.Binary && x.Type.Family == types.ArrayFamily {
			sent[i] = x.Type
		}
		insert.types = append(insert.types, types.ArrayOf(typs[i]))
	}
	insert.tree = copyInsert(s.Table, cols)
	if err := c.out.flush(); err != nil {
		return err
	}
	in, err := client.CopyIn(len(cols), f.Binary)
	if err != nil {
		return err
	}
	c.out.sent = true
	r := copydata.NewReader(f, in, sent, c.Format())
	var total int64
	for more := true; more; {
		args := make([]*types.Array, len(cols))
		for i := range args {
			args[i] = types.NewArray(typs[i], nil)
		}
		n := 0
		for ; n < copyRows; n++ {
			row, err := r.Next()
			if errors.Is(err, io.EOF) {
				more = false
				break
			}
			if err != nil {
				return located(err, s.Table.Table, r.Line(), r.Line())
			}
			for i, d := range row {
				if d != nil && sent[i].Family == types.ArrayFamily {
					d = types.String(types.AppendText(nil, d, sent[i], c.Format()))
				}
				args[i].Items = append(args[i].Items, d)
			}
		}
		if n == 0 {
			break
		}
		if err := c.insertCopied(t, insert, args); err != nil {
			return located(err, s.Table.Table, total+1, total+int64(n))
		}
		total += int64(n)
	}
	return c.out.add(event{done: true, tag: copyTag(total), data: true})
}

func (c *Conn) insertCopied(t env.Task, insert *statement, args []*types.Array) error {
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	vals := make([]types.Datum, len(args))
	for i, a := range args {
		vals[i] = a
	}
	p, err := c.plan(cat, insert, vals)
	if err != nil {
		return err
	}
	_, _, err = c.execute(t, p, vals, func(*types.Batch) error { return nil }, false)
	return err
}

// located says in which rows an error was.
func located(err error, table string, from, to int64) error {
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

// copyType is the type by which the values of a column are read. The column's length and digits are enforced when they are inserted. Arrays
// are read as text: a list of them would be one array.
func copyType(x *catalog.Column) *types.Type {
	switch x.Type.Family {
	case types.ArrayFamily:
		return types.StringType
	case types.EnumFamily:
		return x.Type
	}
	return types.ByOID(x.Type.OID)
}

// copyInsert is INSERT INTO table (a, b) SELECT c1, c2 FROM ROWS FROM (unnest($1), unnest($2)) AS x (c1, c2): one array of values a column, which
// go through the conversions, defaults and checks that any INSERT makes.
func copyInsert(table tree.TableName, cols []*catalog.Column) *tree.Insert {
	from := &tree.FuncRef{RowsFrom: true, Alias: tree.Alias{Name: "x"}}
	core := &tree.SelectCore{From: []tree.TableExpr{from}}
	s := &tree.Insert{Table: table, Overriding: "SYSTEM", Source: &tree.Select{Body: core}}
	for i, x := range cols {
		name := "c" + strconv.Itoa(i+1)
		from.Funcs = append(from.Funcs, &tree.Func{Name: []string{"unnest"}, Args: []tree.Expr{&tree.Param{N: i + 1}}})
		from.Alias.Columns = append(from.Alias.Columns, name)
		var value tree.Expr = &tree.ColumnRef{Parts: []string{name}}
		if x.Type.Family == types.ArrayFamily {
			value = &tree.Cast{X: value, Type: &tree.TypeName{Name: []string{x.Type.Elem.Internal()}, Dims: 1}}
		}
		core.Items = append(core.Items, tree.SelectItem{X: value})
		s.Columns = append(s.Columns, x.Name)
	}
	return s
}

func copyTag(rows int64) string { return "COPY " + strconv.FormatInt(rows, 10) }
