package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// column is a column that names can refer to.
type column struct {
	id       scalar.Col
	name     string
	table    string // the alias that it is found by
	schema   string
	database string
	hidden   bool // not in *
	unknown  bool // its values are literals whose type nothing has decided
	null     bool // each of them is the literal NULL
	under    bool // a column of USING, whose name alone means the merged one
	// scalar is set for the result of a function in FROM whose type is not a row type. The name of its
	// table then stands for the value.
	scalar bool
	// padded is set if an outer join may add rows of NULLs for the column's table. witness is then a
	// column that is NULL in exactly those rows; 0 if there is none.
	padded  bool
	witness scalar.Col
	origin  Origin
	// reference is the same for all columns of one table in FROM: the ID of its first column. It is 0 for
	// the columns of views, subqueries and functions.
	reference scalar.Col
	// onRead, if set, is called for each use of the column. See RelationUse.Readers.
	onRead func(by tree.Node)
}

// query is a relation whose columns have names.
type query struct {
	rel   memo.Rel
	cols  []column
	order []plan.Order // that its rows are asked to come in
	// late are volatile results that rel does not compute yet: limit adds them.
	late []memo.Item
}

// asReference marks the columns of q as those of one table in FROM, and returns q.
func (q *query) asReference() *query {
	for i := range q.cols {
		q.cols[i].reference = q.cols[0].id
	}
	return q
}

// scope is where names are looked up.
type scope struct {
	parent *scope
	cols   []column
	core   *core // the SELECT whose grouping the names are subject to
}

func (b *Builder) typeOf(c scalar.Col) *types.Type { return b.m.Col(c).Type }

// named returns the column that parts of a name mean in this scope alone. found counts candidates.
func (s *scope) named(parts []string) (c column, found int) {
	name := parts[len(parts)-1]
	for _, x := range s.cols {
		if x.name != name || x.under && len(parts) == 1 || !x.of(parts[:len(parts)-1]) {
			continue
		}
		if found > 0 && c.id == x.id {
			continue
		}
		c = x
		found++
	}
	return c, found
}

// of tells whether a qualifier means the column's table.
func (c *column) of(qualifier []string) bool {
	switch len(qualifier) {
	case 0:
		return true
	case 1:
		return c.table == qualifier[0]
	}
	if c.table != qualifier[len(qualifier)-1] {
		return false
	}
	if len(qualifier) > 2 {
		return c.schema == "" || c.database == qualifier[0] && c.schema == qualifier[1]
	}
	return c.schema == "" || c.schema == qualifier[0] || c.schema == "public" && c.database == qualifier[0] // CockroachDB's older database.table
}

func (s *scope) hasTable(qualifier []string) bool {
	for i := range s.cols {
		if s.cols[i].of(qualifier) {
			return true
		}
	}
	return false
}

// seesTable reports whether the qualifier names a table in this scope or an outer one.
func (s *scope) seesTable(qualifier []string) bool {
	for ; s != nil; s = s.parent {
		if slices.ContainsFunc(s.cols, func(c column) bool { return c.of(qualifier) && (len(qualifier) > 0 || c.table != "") }) {
			return true
		}
	}
	return false
}

// column finds what a name means, from the inner scope to the outer ones.
func (b *Builder) column(s *scope, e *tree.ColumnRef) scalar.Expr {
	for at := s; at != nil; at = at.parent {
		c, found := at.named(e.Parts)
		if found > 1 {
			b.failf(e.Position(), sqlstate.AmbiguousColumn, "column reference %q is ambiguous", e.Parts[len(e.Parts)-1])
			return memo.Null(types.UnknownType)
		}
		if found == 1 {
			if _, ok := b.names[c.id]; !ok {
				b.names[c.id] = e.Position()
			}
			noteRead(e, c)
			return b.value(c)
		}
	}
	if x := b.wholeRow(s, e); x != nil {
		return x
	}
	if x := b.fieldOfColumn(s, e); x != nil {
		return x
	}
	if x := b.rowIdentifier(s, e); x != nil {
		return x
	}
	b.undefined(s, e)
	return memo.Null(types.UnknownType)
}

// value reads a column. One that has nothing but the literal NULL is text in PostgreSQL; in CockroachDB it fits any type, as the literal does.
func (b *Builder) value(c column) scalar.Expr {
	if c.null && b.cockroach() {
		return memo.Null(types.UnknownType)
	}
	return b.m.Var(c.id)
}

// cockroach reports that the session follows CockroachDB where the dialects differ.
func (b *Builder) cockroach() bool { return b.cfg.Settings == nil || !b.cfg.Settings.Postgres }

// bareNull reports that x is NULL of no type yet.
func bareNull(x scalar.Expr) bool {
	return memo.IsNullConst(x) && x.Type().Family == types.UnknownFamily
}

// wholeRow finds a table by its alias: SELECT t FROM t is a row, unless t is a scalar function.
func (b *Builder) wholeRow(s *scope, e *tree.ColumnRef) scalar.Expr {
	if len(e.Parts) != 1 {
		return nil
	}
	for at := s; at != nil; at = at.parent {
		if at.hasTable(e.Parts) && e.Parts[0] != "" {
			var cols []column
			for _, c := range at.cols {
				if c.table == e.Parts[0] && !c.hidden {
					cols = append(cols, c)
				}
			}
			if len(cols) == 1 && (cols[0].scalar || cols[0].name == e.Parts[0]) {
				return b.m.Var(cols[0].id)
			}
			return b.rowOf(noteRead(nil, cols...))
		}
	}
	return nil
}

// rowOf returns the whole row of a table. In PostgreSQL it is NULL, and not a row of NULLs, where an
// outer join found no match. Without a witness, a row of NULLs is taken for such a row.
func (b *Builder) rowOf(cols []column) scalar.Expr {
	row := b.tupleOf(cols)
	if b.cockroach() || len(cols) == 0 {
		return row
	}
	if t := b.rowTypeOf(cols); t != nil {
		row = b.implicit(row, t, 0)
	}
	if !cols[0].padded {
		return row
	}
	var missing scalar.Expr = &scalar.IsNull{X: row}
	if w := cols[0].witness; w != 0 {
		missing = memo.IsNull(b.m.Var(w))
	}
	return &scalar.Case{Whens: []scalar.When{{Cond: missing, Then: memo.Null(row.Type())}}, Else: row, Typ: row.Type()}
}

func (b *Builder) tupleOf(cols []column) scalar.Expr {
	t := &scalar.Tuple{}
	var fields []*types.Type
	var labels []string
	for _, c := range cols {
		v := b.m.Var(c.id)
		t.Items, fields, labels = append(t.Items, v), append(fields, v.Typ), append(labels, c.name)
	}
	t.Typ = types.TupleOf(fields, labels)
	return t
}

// fieldOfColumn builds c.f as the field f of the composite column c. It returns nil if there is no
// such column, or if f is a system column of a table that is also named c.
func (b *Builder) fieldOfColumn(s *scope, e *tree.ColumnRef) scalar.Expr {
	if len(e.Parts) != 2 || IsSystemColumn(e.Parts[1]) && s.seesTable(e.Parts[:1]) {
		return nil
	}
	for at := s; at != nil; at = at.parent {
		if c, found := at.named(e.Parts[:1]); found == 1 && b.typeOf(c.id).Family == types.TupleFamily {
			noteRead(&tree.Field{X: e}, c)
			return b.field(b.m.Var(c.id), e.Parts[1], e.Position())
		}
	}
	return nil
}

func (b *Builder) undefined(s *scope, e *tree.ColumnRef) {
	name := strings.Join(e.Parts, ".")
	if last := e.Parts[len(e.Parts)-1]; IsSystemColumn(last) && s.seesTable(e.Parts[:len(e.Parts)-1]) {
		err := sqlstate.New(sqlstate.FeatureNotSupported, "system column %q is not supported", last).At(e.Position())
		if last == "ctid" {
			err = err.WithHint("Use the primary key. ctid only selects the rows of UPDATE and DELETE, in a table without partitions or children.")
		}
		b.fail(err)
		return
	}
	if len(e.Parts) == 1 {
		b.failf(e.Position(), sqlstate.UndefinedColumn, "column %q does not exist", name)
		return
	}
	table := e.Parts[:len(e.Parts)-1]
	for at := s; at != nil; at = at.parent {
		if at.hasTable(table) {
			b.failf(e.Position(), sqlstate.UndefinedColumn, "column %s does not exist", name)
			return
		}
	}
	b.failf(e.Position(), sqlstate.UndefinedTable, "missing FROM-clause entry for table %q", table[len(table)-1])
}

// star returns the columns into which * or t.* expands.
func (b *Builder) star(s *scope, e *tree.Star) []column { return noteRead(e, b.starColumns(s, e)...) }

// starRow builds t.* where it stands for the whole row, or for the value of a scalar function.
func (b *Builder) starRow(s *scope, e *tree.Star) scalar.Expr {
	cols := noteRead(nil, b.starColumns(s, e)...)
	if len(cols) == 1 && cols[0].scalar {
		return b.m.Var(cols[0].id)
	}
	return b.rowOf(cols)
}

// composite builds the x of (x).*, which must be a row.
func (b *Builder) composite(p *place, e *tree.Star) scalar.Expr {
	x := b.expr(p, e.X)
	if x.Type().Family != types.TupleFamily {
		b.failf(e.Position(), sqlstate.WrongObjectType, "type %s is not composite", x.Type())
	}
	return x
}

// starColumns returns the columns that * or t.* stands for. A table may have none.
func (b *Builder) starColumns(s *scope, e *tree.Star) []column {
	var out []column
	foundTable := false
	for at := s; at != nil; at = at.parent {
		for _, c := range at.cols {
			if c.hidden || c.under && len(e.Parts) == 0 || !c.of(e.Parts) {
				continue
			}
			out = append(out, c)
		}
		foundTable = len(e.Parts) > 0 && at.hasTable(e.Parts)
		if len(e.Parts) == 0 || len(out) > 0 || foundTable {
			break
		}
	}
	for _, c := range out {
		if len(e.Parts) > 0 && (c.schema != out[0].schema || c.database != out[0].database) {
			b.failf(e.Position(), sqlstate.AmbiguousAlias, "table reference %q is ambiguous", c.table)
		}
	}
	if len(out) == 0 && !foundTable {
		if len(e.Parts) > 0 {
			b.failf(e.Position(), sqlstate.UndefinedTable, "missing FROM-clause entry for table %q", e.Parts[len(e.Parts)-1])
		} else if len(s.cols) == 0 {
			b.failf(e.Position(), sqlstate.SyntaxError, "SELECT * with no tables specified is not valid")
		}
	}
	return out
}
