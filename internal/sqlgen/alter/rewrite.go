package alter

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
)

// rewrite is the state of a trial that runs several jobs on one tiny table. On a random table most
// changes of keys are refused or fail, and most writes violate some constraint. Here each column has
// a role, so that jobs reach their last step although rows collide on the way.
//
// Trial.column is the column that the present job, its writes and its rivals aim at.
type rewrite struct {
	*Trial
	// candidates are the columns that can become unique keys. The first is the counter.
	candidates []*smith.Column
	// group has the values from 0 to groups-1. Rows of group 0 are outside all partial unique keys.
	group *smith.Column
	// parent is a table that group can reference, and child one that references a candidate. Both may be nil.
	parent, child *smith.Table
	// reference is the latest foreign key, which a job may still be adding, or nil.
	reference *smith.ForeignKey
	// byRow is the table's locality if its keys begin with a region, or "".
	byRow string
	// deleted holds the rows that writes have removed, so that they can return.
	deleted []storedRow
	// job is the change of the present stage.
	job *Change
}

const (
	// rewriteRows makes a backfill take three chunks, if the first has one row.
	rewriteRows = 6
	groups      = 3
	// candidateValues is so large that rows seldom collide unless a write intends it.
	candidateValues = 900
	// rewriteStages is the number of changes that share the cost of creating a table.
	rewriteStages = 4
)

// RewriteTrial returns a trial whose jobs rewrite the keys, indexes and columns of a tiny table. Its
// writes come from Trial.Collisions. The table replaces all others in the model.
func (g *Generator) RewriteTrial(spaces *space.Set) *Trial {
	tr := g.newTrial(spaces)
	tr.rewrite = &rewrite{Trial: tr}
	tr.rewrite.drawTable()
	return tr
}

// Rewrites reports whether the trial comes from RewriteTrial, or belongs to a Pair.
func (tr *Trial) Rewrites() bool { return tr.rewrite != nil }

func (g *Generator) integerColumn(notNull bool) *smith.Column {
	return &smith.Column{Name: g.Smith.Name("col"), Type: smith.Type{Name: "int8"}, NotNull: notNull}
}

// keyOfColumns returns a key with random directions.
func (g *Generator) keyOfColumns(columns ...*smith.Column) []smith.IndexColumn {
	return lists.Map(columns, func(c *smith.Column) smith.IndexColumn { return smith.IndexColumn{Column: c, Desc: g.chance(20)} })
}

// drawTable draws the columns, the primary key and the indexes of the table.
func (r *rewrite) drawTable() {
	g := r.g
	counter := g.integerColumn(true)
	counter.Counter = true
	r.candidates = []*smith.Column{counter, g.integerColumn(true), g.integerColumn(g.chance(40))}
	for _, c := range r.candidates[1:] {
		c.Type.Name = pick(g, []string{"int8", "int8", "int8", "int8", "int4", "numeric", "text"})
	}
	r.group = g.integerColumn(g.chance(70))
	r.group.Default = g.optional(50, "1")
	t := &smith.Table{Name: g.Smith.Name("t"), Columns: append(slices.Clone(r.candidates), r.group), Rows: rewriteRows}
	r.table = t
	t.Columns = append(t.Columns, r.extraColumn())
	if g.regional() && g.chance(25) {
		g.addRegionColumn(t).Commit()
	}
	if g.chance(92) {
		t.PrimaryKey = r.uniqueKey(counter, true)
	}
	for range 1 + g.intN(3) {
		r.column = pick(g, slices.Concat(t.Columns[1:5], r.candidates[1:]))
		x := r.newIndex(slices.Contains(r.candidates, r.column) && g.chance(70))
		t.Indexes = append(t.Indexes, x)
	}
}

// extraColumn returns a random column, and favours those that need special code in an index.
func (r *rewrite) extraColumn() *smith.Column {
	draw := func() *smith.Column { return r.g.Smith.NewColumn(r.table) }
	fits := pick(r.g, []func(*smith.Column) bool{
		func(*smith.Column) bool { return true },
		func(c *smith.Column) bool { return !c.Computed.IsZero() },
		func(c *smith.Column) bool { return c.Type.Enum != nil || isContainer(c.Type) },
	})
	return cmp.Or(drawUntil(draw, fits), draw())
}

func isContainer(t smith.Type) bool { return t.Array || t.Name == "jsonb" }

func (r *rewrite) has(c *smith.Column) bool { return slices.Contains(r.table.Columns, c) }

// candidate returns the trial's column if that can become a key, and otherwise another that can.
func (r *rewrite) candidate() *smith.Column {
	present := lists.Filter(r.candidates, r.has)
	if slices.Contains(present, r.column) {
		return r.column
	}
	return pick(r.g, present)
}

// uniqueKey returns a key of a candidate, sometimes with a second column.
func (r *rewrite) uniqueKey(c *smith.Column, primary bool) []smith.IndexColumn {
	columns := []*smith.Column{c}
	others := r.g.keyColumns(r.table, func(o *smith.Column) bool { return o != c && (o.NotNull || !primary) })
	if len(others) > 0 && r.g.chance(25) {
		columns = slices.Insert(columns, r.g.intN(2), others[0].Column)
	}
	return r.g.keyOfColumns(columns...)
}

// inGroups returns the predicate of a partial index, or no expression if the group has been dropped or converted.
func (r *rewrite) inGroups() smith.Expr {
	if !r.has(r.group) || !isNumber(r.group) {
		return smith.Expr{}
	}
	return smith.Expr{Format: pick(r.g, []string{"($1 > 0)", "($1 IN (1, 2))"}), Columns: []*smith.Column{r.group}, Type: smith.Type{Name: "bool"}}
}

func isNumber(c *smith.Column) bool {
	return !c.Type.Array && slices.Contains([]string{"int2", "int4", "int8", "numeric"}, c.Type.Name)
}

// newIndex returns an index that usually has the trial's column.
func (r *rewrite) newIndex(unique bool) *smith.Index {
	g, t := r.g, r.table
	columns := lists.Filter(t.Columns, func(c *smith.Column) bool { return !g.isRegionColumn(c) })
	if !unique && g.chance(40) {
		x := g.Smith.NewIndex(&smith.Table{Columns: columns, PrimaryKey: t.PrimaryKey})
		x.Unique = false
		return x
	}
	x := &smith.Index{Name: g.Smith.Name("i"), Unique: unique, Columns: g.keyOfColumns(r.column)}
	if unique {
		x.Columns = r.uniqueKey(r.candidate(), false)
	}
	if !unique && isContainer(r.column.Type) && g.chance(60) {
		return &smith.Index{Name: x.Name, Inverted: true, Columns: []smith.IndexColumn{{Column: r.column}}}
	}
	x.Storing = lists.Filter(columns, func(c *smith.Column) bool {
		return !inKey(x.Columns, c) && !inPrimaryKey(t, c) && !c.Virtual && g.chance(25)
	})
	first := x.Columns[0].Column
	if g.chance(10) || !first.Computed.IsZero() && g.chance(60) {
		// The expression keeps different values apart, so it can be in a unique key.
		format := "coalesce($1, " + g.Smith.Literal(first.Type) + ")"
		x.Columns[0] = smith.IndexColumn{Expr: smith.Expr{Format: format, Columns: []*smith.Column{first}, Type: first.Type}}
	}
	if g.chance(35) {
		x.Where = r.inGroups()
	}
	return x
}

// stages returns the creation of the tables, and then the changes.
func (r *rewrite) stages() []Stage {
	stages := []Stage{{Steps: []func() *Step{r.createTables}}}
	for range rewriteStages {
		stages = append(stages, Stage{Steps: []func() *Step{r.nextJob}, During: r.nextRival})
	}
	return stages
}

// createTables returns the step that creates and fills the table, with a parent and a child in some trials.
func (r *rewrite) createTables() *Step {
	g, t := r.g, r.table
	g.Smith.Schema.Tables = []*smith.Table{t}
	all := &Change{Statements: lists.Map(g.Smith.CreateTable(t), fromSmithDDL)}
	include := func(c *Change) {
		if c != nil {
			all.Statements = slices.Concat(all.Statements, c.Before, c.Statements)
			c.Commit()
		}
	}
	if g.regional() && g.chance(65) {
		include(r.changeLocality())
	}
	if g.chance(20) {
		r.column = pick(g, r.candidates[1:])
		include(r.addUniqueWithoutIndex())
	}
	all.Statements = append(all.Statements, r.load())
	if g.chance(25) {
		include(r.referenceParent(true))
	}
	if g.chance(25) {
		include(r.referenceFromChild(true))
	}
	if g.chance(15) {
		include(r.setOnUpdate())
	}
	return &Step{Change: all}
}

// load returns the statement that inserts the first rows. Those of group 0 duplicate the partial unique keys of others.
func (r *rewrite) load() serial.Statement {
	w := r.newCollider(nil)
	for i := range r.table.Rows {
		row := w.newRow()
		row.values[r.group] = untyped((i + 1) % groups)
		for _, c := range r.candidates[1:] {
			if row.values[r.group] == untyped(0) && r.inUniqueKey(c, true) && !r.inUniqueKey(c, false) {
				row.values[c] = w.rows[i-1].values[c]
			}
		}
		w.rows = append(w.rows, row)
	}
	return w.insert("INSERT", w.rows...).statement()
}

// uniqueKeys returns the primary key, if there is one, and the unique indexes and constraints.
func uniqueKeys(t *smith.Table) []*smith.Index {
	all := append([]*smith.Index{{Columns: t.PrimaryKey, Unique: len(t.PrimaryKey) > 0}}, t.Indexes...)
	return lists.Filter(all, func(x *smith.Index) bool { return x.Unique })
}

// inUniqueKey reports whether c is in a partial unique key, or in one of all rows.
func (r *rewrite) inUniqueKey(c *smith.Column, partial bool) bool {
	return slices.ContainsFunc(uniqueKeys(r.table), func(x *smith.Index) bool {
		return x.Where.IsZero() != partial && (&smith.Index{Columns: x.Columns}).Uses(c)
	})
}

func columnsOfKey(key []smith.IndexColumn) []*smith.Column {
	return lists.Map(key, func(k smith.IndexColumn) *smith.Column { return k.Column })
}

// newRelative returns a table with a counter, two spare columns, and a column for each of key. It also
// returns the statement that creates it.
func (r *rewrite) newRelative(key []*smith.Column) (*smith.Table, serial.Statement) {
	g := r.g
	t := &smith.Table{Name: r.newRelation("TABLE"), Columns: []*smith.Column{g.integerColumn(true), g.integerColumn(false), g.integerColumn(false)}}
	t.Columns[0].Counter = true
	t.PrimaryKey = g.keyOfColumns(t.Columns[0])
	for _, c := range key {
		t.Columns = append(t.Columns, &smith.Column{Name: g.Smith.Name("col"), Type: c.Type})
	}
	g.Smith.Schema.Tables = append(g.Smith.Schema.Tables, t)
	return t, ddl(&serial.Change{}, "%s", t.CreateSQL())
}

// referenceParent returns a foreign key from the group to a new table, or nil. If the parent lacks
// a group, the key is NOT VALID or fails.
func (r *rewrite) referenceParent(atOnce bool) *Change {
	if r.parent != nil || !r.has(r.group) || !isNumber(r.group) {
		return nil
	}
	g := r.g
	parent, create := r.newRelative([]*smith.Column{r.group})
	key := slices.Clone(parent.Columns[minColumns:])
	x := &smith.Index{Name: g.Smith.Name("i"), Unique: true, Columns: g.keyOfColumns(key...), Storing: slices.Clone(parent.Columns[1 : 1+g.intN(3)])}
	parent.Indexes = []*smith.Index{x}
	r.parent = parent
	c := r.foreignKey(r.table, &smith.ForeignKey{Columns: []*smith.Column{r.group}, Parent: parent, ParentColumns: key}, atOnce)
	first := 0
	if strings.HasSuffix(c.command, notValidClause) || !atOnce && g.chance(15) {
		first = 1
	}
	c.Before = []serial.Statement{create, ddl(&serial.Change{}, "%s", x.CreateSQL(parent)),
		write("INSERT INTO %s SELECT n, n, n, n FROM generate_series(%d, %d) AS g(n)", parent.Name, first, groups-1)}
	return c
}

// referenceFromChild returns a foreign key from a new table to a unique key, or nil.
func (r *rewrite) referenceFromChild(atOnce bool) *Change {
	keys := lists.Filter(uniqueKeys(r.table), isPlain)
	if r.child != nil || len(keys) == 0 {
		return nil
	}
	key := columnsOfKey(keys[max(r.g.intN(len(keys)), r.g.intN(len(keys)))].Columns)
	child, create := r.newRelative(key)
	r.child = child
	c := r.foreignKey(child, &smith.ForeignKey{Columns: slices.Clone(child.Columns[minColumns:]), Parent: r.table, ParentColumns: key}, atOnce)
	c.Before = []serial.Statement{create, write("INSERT INTO %s SELECT row_number() OVER (ORDER BY %s), 0, 0, %[2]s FROM %s WHERE %s %% 2 = 0",
		child.Name, smith.ColumnList(key), r.table.FullName(), r.candidates[0].Name)}
	return c
}

// foreignKey returns the change that adds f. With atOnce it may have the options that prevent a job.
func (r *rewrite) foreignKey(child *smith.Table, f *smith.ForeignKey, atOnce bool) *Change {
	g := r.g
	f.Name = g.Smith.Name("fk")
	r.reference = f
	f.MatchFull = g.chance(15)
	if atOnce {
		actions := []string{"CASCADE", "CASCADE", "CASCADE", ""}
		if !f.Columns[0].NotNull {
			actions = append(actions, "SET NULL", "SET DEFAULT")
		}
		f.OnDelete = pick(g, actions)
		f.OnUpdate = pick(g, actions)
	}
	notValid := atOnce && g.chance(50)
	return drawUntil(func() *Change { return g.addForeignKeyOf(child, f) }, func(c *Change) bool {
		return strings.HasSuffix(c.command, notValidClause) == notValid
	})
}
