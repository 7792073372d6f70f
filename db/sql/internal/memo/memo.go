package memo

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// Memo holds all groups of one statement, and what is known of its columns.
type Memo struct {
	cols    []ColMeta // by scalar.Col; 0 is none
	groups  int
	Buffers *int // how many were named; several memos of one statement share it
	Stats   func(*catalog.Table) *catalog.Statistics
	tables  map[catalog.ID]*tableStats
}

// ColMeta describes a column of the statement.
type ColMeta struct {
	Name   string
	Type   *types.Type
	Table  *catalog.Table // nil: computed
	Column catalog.ColumnID
}

// New returns an empty memo. stats may be nil.
func New(stats func(*catalog.Table) *catalog.Statistics) *Memo {
	return &Memo{cols: make([]ColMeta, 1, 32), Stats: stats, Buffers: new(int), tables: map[catalog.ID]*tableStats{}}
}

// Clone returns a memo that knows the same columns, for copies of the expressions of m.
func (m *Memo) Clone() *Memo {
	c := New(m.Stats)
	c.cols, c.Buffers, c.tables = slices.Clone(m.cols), m.Buffers, m.tables
	return c
}

// NewCol makes a column.
func (m *Memo) NewCol(name string, t *types.Type) scalar.Col {
	m.cols = append(m.cols, ColMeta{Name: name, Type: t})
	return scalar.Col(len(m.cols) - 1)
}

// NewTableCol makes a column that is read from a table.
func (m *Memo) NewTableCol(t *catalog.Table, c *catalog.Column) scalar.Col {
	m.cols = append(m.cols, ColMeta{Name: c.Name, Type: c.Type, Table: t, Column: c.ID})
	return scalar.Col(len(m.cols) - 1)
}

// Col describes a column.
func (m *Memo) Col(c scalar.Col) *ColMeta { return &m.cols[c] }

// Var returns the column as an expression.
func (m *Memo) Var(c scalar.Col) *scalar.Var { return &scalar.Var{Col: c, Typ: m.cols[c].Type} }

// NewBuffer names a buffer.
func (m *Memo) NewBuffer() plan.BufferID {
	*m.Buffers++
	return plan.BufferID(*m.Buffers)
}

// Groups counts the groups that were made.
func (m *Memo) Groups() int { return m.groups }

// Add gives e a group of its own.
func (m *Memo) Add(e Rel) Rel {
	m.groups++
	g := &Group{ID: m.groups, Members: []Rel{e}}
	e.node().group = g
	m.derive(e, &g.Props)
	return e
}

// AddMember adds an equivalent expression to a group.
func (m *Memo) AddMember(g *Group, e Rel) Rel {
	e.node().group = g
	g.Members = append(g.Members, e)
	return e
}
