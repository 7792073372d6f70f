package alter

import (
	"fmt"
	"slices"

	"simulacrum/workloads/serial"
	"simulacrum/workloads/smith"
)

// Tables keep between minColumns and maxColumns columns.
const minColumns, maxColumns = 3, 9

// SQLSTATEs and classes that writers can get from an element that a job has only half built.
const (
	classData       = "22"
	classConstraint = "23"
	codeForeignKey  = "23503"
	codeUnique      = "23505"
	codeCheck       = "23514"
)

// visibleColumns returns the columns whose values the reference shares.
func visibleColumns(t *smith.Table) []*smith.Column {
	return filter(t.Columns, func(c *smith.Column) bool { return !c.Hidden && !c.Unpredictable })
}

// plainColumns returns the visible columns that statements assign and that do not locate rows.
func (g *Generator) plainColumns(t *smith.Table) []*smith.Column {
	return filter(visibleColumns(t), func(c *smith.Column) bool {
		return c.Computed.IsZero() && c.Identity == "" && !c.Counter && !g.isRegionColumn(c)
	})
}

func inPrimaryKey(t *smith.Table, c *smith.Column) bool {
	return slices.ContainsFunc(t.PrimaryKey, func(k smith.IndexColumn) bool { return k.Column == c })
}

// withDependents returns a column and the computed columns that use it.
func withDependents(t *smith.Table, c *smith.Column) []*smith.Column {
	return filter(t.Columns, func(o *smith.Column) bool { return o == c || o.Computed.Uses(c) })
}

func columnNames(columns []*smith.Column) []string {
	var names []string
	for _, c := range columns {
		names = append(names, c.Name)
	}
	return names
}

func (g *Generator) addColumn(t *smith.Table) *Change {
	if len(t.Columns) >= maxColumns {
		return nil
	}
	return g.addColumnOf(t, g.Smith.NewColumn(t))
}

func (g *Generator) addColumnOf(t *smith.Table, c *smith.Column) *Change {
	effects := serial.Change{Names: []string{c.Name}}
	if !c.Computed.IsZero() {
		effects.Transient = []string{classData}
	}
	command := "ADD COLUMN " + g.optional(10, "IF NOT EXISTS ") + c.Definition()
	return alterTable(t, command, effects, func() { t.Columns = append(t.Columns, c) })
}

func (g *Generator) dropColumn(t *smith.Table) *Change {
	c := pick(g, filter(t.Columns, func(c *smith.Column) bool {
		return !c.Hidden && !c.Counter && !g.isRegionColumn(c) && !slices.ContainsFunc(withDependents(t, c), func(o *smith.Column) bool { return inPrimaryKey(t, o) })
	}))
	if c == nil || len(t.Columns) <= minColumns || g.opts.Postgres && g.hasDependents(t, c) {
		return nil
	}
	names := columnNames(withDependents(t, c))
	effects := serial.Change{Names: names, Transient: []string{classData, classConstraint}, AllWrites: names, Reads: names}
	if slices.ContainsFunc(t.Indexes, func(x *smith.Index) bool { return x.Unique && slices.ContainsFunc(withDependents(t, c), x.Uses) }) {
		effects.Writes, effects.Reads = []string{t.Name}, []string{t.Name}
	}
	cascade := g.optional(25, " CASCADE")
	change := alterTable(t, "DROP COLUMN "+c.Name+cascade, effects, func() {
		for _, gone := range withDependents(t, c) {
			g.forgetColumn(t, gone)
		}
	})
	if g.regional() { // a computed region column is part of the key here, but not on the reference
		change.Statements[0].Tolerated = []string{"42P10"}
	}
	return change
}

// hasDependents reports whether anything but a plain index uses the column. PostgreSQL has other
// rules than CockroachDB for dropping such a column or changing its type.
func (g *Generator) hasDependents(t *smith.Table, c *smith.Column) bool {
	uses := func(f *smith.ForeignKey) bool {
		return slices.Contains(f.Columns, c) || slices.Contains(f.ParentColumns, c)
	}
	return len(withDependents(t, c)) > 1 ||
		slices.ContainsFunc(t.Checks, func(k *smith.Check) bool { return k.Expr.Uses(c) }) ||
		slices.ContainsFunc(t.Indexes, func(x *smith.Index) bool { return x.Uses(c) && !isPlain(x) }) ||
		slices.ContainsFunc(g.Smith.Schema.Tables, func(o *smith.Table) bool {
			return slices.Contains(o.Reads, t) || slices.ContainsFunc(o.ForeignKeys, uses)
		}) || slices.ContainsFunc(t.ForeignKeys, uses)
}

// isPlain reports whether an index is neither partial nor inverted, and has no expression.
func isPlain(x *smith.Index) bool {
	return !x.Inverted && x.Where.IsZero() && !slices.ContainsFunc(x.Columns, func(k smith.IndexColumn) bool { return k.Column == nil })
}

// forgetColumn removes a column from the model with everything that uses it.
func (g *Generator) forgetColumn(t *smith.Table, c *smith.Column) {
	remove(&t.Columns, c)
	t.Indexes = filter(t.Indexes, func(x *smith.Index) bool { return !x.Uses(c) })
	t.Checks = filter(t.Checks, func(k *smith.Check) bool { return !k.Expr.Uses(c) })
	for _, o := range g.Tables() {
		o.ForeignKeys = filter(o.ForeignKeys, func(f *smith.ForeignKey) bool {
			return !slices.Contains(f.Columns, c) && !slices.Contains(f.ParentColumns, c)
		})
	}
}

// conversion is a change of type. using is a format for the USING expression, or "".
type conversion struct {
	to    smith.Type
	using string
}

// conversions returns the changes of a type. Some keep the encoding, some rewrite every row, and
// some fail for particular values.
func conversions(from smith.Type) []conversion {
	named := func(name, modifier string) smith.Type { return smith.Type{Name: name, Modifier: modifier} }
	text, int8 := named("text", ""), named("int8", "")
	all := []conversion{{named("bool", ""), "%s IS NULL"}}
	if from.Array {
		return append(all, conversion{int8, "cardinality(%s)"})
	}
	if from.Enum != nil {
		return append(all, conversion{text, "%s::TEXT"})
	}
	switch from.Name {
	case "int2", "int4", "int8":
		all = []conversion{{int8, ""}, {named("int4", ""), ""}, {named("int2", ""), ""}, {named("numeric", ""), ""},
			{named("numeric", "(12,2)"), ""}, {text, "%s::TEXT"}, {int8, "%s %% 7"}}
	case "numeric":
		all = append(all, conversion{named("numeric", ""), ""}, conversion{named("numeric", "(10,1)"), ""}, conversion{int8, "%s::INT8"})
	case "text", "varchar", "bpchar":
		all = []conversion{{text, ""}, {named("varchar", "(300)"), ""}, {named("varchar", "(4)"), ""}, {int8, "length(%s)"}, {text, "left(%s, 2)"}}
	case "bool":
		all = append(all, conversion{named("int4", ""), "%s::INT4"}, conversion{text, "%s::TEXT"})
	case "date":
		all = append(all, conversion{named("timestamp", ""), ""})
	case "timestamp":
		all = append(all, conversion{named("date", ""), ""}, conversion{named("timestamp", "(0)"), ""})
	case "uuid", "inet", "jsonb":
		all = append(all, conversion{text, "%s::TEXT"})
	}
	return all
}

func (g *Generator) alterType(t *smith.Table) *Change {
	c := pick(g, g.plainColumns(t))
	// Expressions were generated for the old type: under another they may fail or lose their
	// defined result. Foreign keys and views make the database refuse the change.
	if c == nil || c.VolatileDefault || g.hasDependents(t, c) && (g.opts.Postgres || usedInExpression(t, c)) {
		return nil
	}
	conv := pick(g, conversions(c.Type))
	if c.Default != "" && (conv.using != "" || g.opts.Postgres) {
		return g.dropDefault(t, c)
	}
	command := fmt.Sprintf("ALTER COLUMN %s TYPE %s", c.Name, conv.to.SQL())
	if conv.using != "" {
		command += " USING " + fmt.Sprintf(conv.using, c.Name)
	}
	names := []string{c.Name}
	effects := serial.Change{Names: names, Transient: []string{classData, codeUnique}, Writes: names, Reads: names}
	return alterTable(t, command, effects, func() { c.Type = conv.to })
}

func usedInExpression(t *smith.Table, c *smith.Column) bool {
	return len(withDependents(t, c)) > 1 || slices.ContainsFunc(t.Checks, func(k *smith.Check) bool { return k.Expr.Uses(c) }) ||
		slices.ContainsFunc(t.Indexes, func(x *smith.Index) bool {
			return x.Where.Uses(c) || slices.ContainsFunc(x.Columns, func(k smith.IndexColumn) bool { return k.Expr.Uses(c) })
		})
}

func (g *Generator) alterDefault(t *smith.Table) *Change {
	c := pick(g, g.plainColumns(t))
	if c == nil || c.VolatileDefault {
		return nil
	}
	value, volatile := g.Smith.Default(c.Type)
	if volatile || g.chance(30) {
		return g.dropDefault(t, c)
	}
	return alterTable(t, "ALTER COLUMN "+c.Name+" SET DEFAULT "+value, serial.Change{}, func() { c.Default = value })
}

func (g *Generator) dropDefault(t *smith.Table, c *smith.Column) *Change {
	return alterTable(t, "ALTER COLUMN "+c.Name+" DROP DEFAULT", serial.Change{}, func() { c.Default = "" })
}

func (g *Generator) alterNullability(t *smith.Table) *Change {
	c := pick(g, g.plainColumns(t))
	if c == nil {
		return nil
	}
	notNull, verb := !c.NotNull, "SET"
	if !notNull {
		verb = "DROP"
	}
	return alterTable(t, "ALTER COLUMN "+c.Name+" "+verb+" NOT NULL", serial.Change{}, func() { c.NotNull = notNull })
}

// alterColumnOption changes what only CockroachDB has.
func (g *Generator) alterColumnOption(t *smith.Table) *Change {
	c := pick(g, filter(visibleColumns(t), func(c *smith.Column) bool { return !c.Counter && !inPrimaryKey(t, c) && !g.isRegionColumn(c) }))
	switch {
	case c == nil:
		return nil
	case !c.Computed.IsZero() && !c.Virtual:
		return alterTable(t, "ALTER COLUMN "+c.Name+" DROP STORED", serial.Change{}, func() { c.Computed = smith.Expr{} })
	case !c.Computed.IsZero() || g.regional(): // moving a row would fire ON UPDATE here alone
		return nil
	case g.chance(50):
		return alterTable(t, "ALTER COLUMN "+c.Name+" SET ON UPDATE "+g.Smith.Literal(c.Type), serial.Change{}, nil)
	}
	return alterTable(t, "ALTER COLUMN "+c.Name+" DROP ON UPDATE", serial.Change{}, nil)
}
