package smith

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
)

func ddl(sql string) Statement {
	return Statement{SQL: sql, Deterministic: true, Writes: true, ExactErrors: true}
}

// CreateDatabase returns the statement that creates a database with Options.Regions.
func (g *Generator) CreateDatabase(name string) string {
	sql := "CREATE DATABASE " + name
	if regions := g.options.Regions; len(regions) > 0 {
		sql += ` PRIMARY REGION "` + regions[0] + `" REGIONS "` + strings.Join(regions, `", "`) + `"`
	}
	return sql
}

// CreateSchema adds random objects to g.Schema and returns the statements that create and fill them.
func (g *Generator) CreateSchema() []Statement {
	var out []Statement
	s := g.Schema
	create := func(kind, prefix string, names *[]string, options string) {
		*names = append(*names, g.Name(prefix))
		out = append(out, ddl("CREATE "+kind+" "+(*names)[len(*names)-1]+options))
	}
	if g.use(OtherDatabases, 40) {
		create("DATABASE", "db", &s.Databases, "")
	}
	if g.use(OtherSchemas, 60) {
		create("SCHEMA", "sc", &s.Schemas, "")
	}
	if g.Has(Sequences) {
		create("SEQUENCE", "seq", &s.Sequences, g.oneOf("", " START 5 INCREMENT 3", " MINVALUE 0 MAXVALUE 20 CYCLE", " INCREMENT -1"))
	}
	if g.Has(Enums) {
		e := g.NewEnum()
		s.Enums, out = append(s.Enums, e), append(out, ddl(e.CreateSQL()))
	}
	for range g.between(2, 4) {
		t := g.NewTable()
		s.Tables = append(s.Tables, t)
		out = append(out, g.createAndLoad(t)...)
	}
	for g.use(Views, 45) {
		v := g.NewView()
		s.Tables, out = append(s.Tables, v), append(out, ddl(v.CreateSQL()))
	}
	for _, t := range g.Schema.BaseTables() {
		if g.use(Statistics, 70) {
			out = append(out, g.Statistics(t))
		}
	}
	return out
}

// createAndLoad creates some indexes before the rows and some after, so that both index
// maintenance and backfills produce entries.
func (g *Generator) createAndLoad(t *Table) []Statement {
	before, after := []Statement{ddl(t.CreateSQL())}, []Statement(nil)
	for _, x := range t.Indexes {
		if !x.Unique && g.chance(25) {
			after = append(after, ddl(x.CreateSQL(t)))
		} else {
			before = append(before, ddl(x.CreateSQL(t)))
		}
	}
	rows := g.between(g.options.MaxRows/4, g.options.MaxRows)
	if g.chance(8) {
		rows = g.between(0, 1)
	}
	return slices.Concat(before, g.LoadRows(t, rows), after)
}

// CreateTable returns the statements that create t and its indexes.
func (g *Generator) CreateTable(t *Table) []Statement {
	indexes := each(t.Indexes, func(x *Index) Statement { return ddl(x.CreateSQL(t)) })
	return append([]Statement{ddl(t.CreateSQL())}, indexes...)
}

// NewEnum returns an enum type whose labels are not in alphabetical order.
func (g *Generator) NewEnum() *Enum {
	return &Enum{Name: g.Name("e"), Labels: sample(g, []string{"low", "mid", "high", "a", "B", "ä", "x y", "10", "9"}, g.between(2, 5))}
}

// NewView returns a view over g.Schema, without adding it.
func (g *Generator) NewView() *Table {
	g.begin()
	defer g.begin()
	g.stmt.inView = true
	r := g.tighten(g.query(nil, emptyScope(), g.between(0, 1)))
	v := &Table{Name: g.Name("v"), View: r.sql, Reads: g.stmt.reads, Rows: r.rows}
	v.readRows = each(v.Reads, (*Table).estimatedRows)
	for i, o := range r.columns {
		v.Columns = append(v.Columns, &Column{Name: g.columnName(i + 1), Type: o.typ})
	}
	return v
}

// NewTable returns a table with constraints and indexes, without adding it to g.Schema.
func (g *Generator) NewTable() *Table {
	g.begin()
	t := &Table{Name: g.Name("t")}
	if len(g.Schema.Databases) > 0 && g.chance(25) {
		t.Database = pick(g, g.Schema.Databases)
	} else if len(g.Schema.Schemas) > 0 && g.chance(35) {
		t.Schema = pick(g, g.Schema.Schemas)
	}
	counter := &Column{Name: g.identifiers.Of("k"), Type: Type{Name: g.oneOf("int8", "int8", "int8", "int4")}, NotNull: true, Counter: true}
	t.Columns = []*Column{counter}
	for range g.between(2, 7) {
		t.Columns = append(t.Columns, g.newColumn(t, g.columnName(len(t.Columns))))
	}
	if g.options.RareAccessPaths {
		g.addEnumerableColumns(t)
	}
	g.addPrimaryKey(t, counter)
	for g.use(ForeignKeys, 45) && len(t.ForeignKeys) < 2 {
		g.addForeignKey(t)
	}
	if g.chance(30) { // keys need not come first
		t.Columns = sample(g, t.Columns, len(t.Columns))
	}
	g.addLocality(t)
	for g.use(Checks, 30) {
		t.Checks = append(t.Checks, g.NewCheck(t))
	}
	for range g.between(0, 4) {
		t.Indexes = append(t.Indexes, g.NewIndex(t))
	}
	if g.options.RareAccessPaths {
		g.addCoveringIndexes(t)
	}
	return t
}

func (g *Generator) addPrimaryKey(t *Table, counter *Column) {
	others := sample(g, filter(t.Columns, func(c *Column) bool { return c != counter && !c.Virtual }), g.between(1, 2))
	others = g.enumerableFirst(t, others)
	key := []*Column{counter}
	switch n := g.Rand.IntN(20); {
	case n < 2:
		return
	case n < 6 || n >= 14 && g.options.RareAccessPaths:
		key = append(others, counter)
	case n < 7:
		key = append(key, others...)
	case n < 9 && len(others) > 0:
		key = others
	}
	for _, c := range key {
		c.require()
		t.PrimaryKey = append(t.PrimaryKey, IndexColumn{Column: c, Desc: g.extension(20)})
	}
}

// require makes c NOT NULL, together with the columns that it is computed from.
func (c *Column) require() {
	c.NotNull = true
	for _, input := range c.Computed.Columns {
		input.NotNull = true
	}
}

// NewColumn returns a column that ADD COLUMN can add to t even if t has rows.
func (g *Generator) NewColumn(t *Table) *Column {
	g.begin()
	c := g.newColumn(t, g.Name("n"))
	c.NotNull = c.NotNull && c.Default != ""
	c.Unpredictable = c.VolatileDefault || c.Computed.unpredictable()
	return c
}

func (g *Generator) newColumn(t *Table, name string) *Column {
	c := &Column{Name: name, Type: g.Type(), NotNull: g.chance(15)}
	if t.Database != "" && c.Type.Enum != nil { // types belong to one database
		c.Type = textType
	}
	inputs := filter(t.Columns, func(c *Column) bool { return c.Computed.IsZero() && !c.Hidden })
	switch {
	case len(inputs) > 0 && g.use(ComputedColumns, 15):
		c.Computed = g.tableExpr(inputs)
		c.Type, c.NotNull, c.Virtual = c.Computed.Type, false, g.extension(40)
		if c.Type == numericType && c.Computed.Columns[0].Type.Modifier != "" && g.chance(50) {
			c.Type.Modifier = "(24,1)" // the result needs an assignment cast
		}
	case c.Type.isInteger() && t.Database == "" && g.use(Sequences, 6):
		c.Identity, c.NotNull, c.VolatileDefault = "GENERATED BY DEFAULT AS IDENTITY", true, true
	case g.use(Defaults, 35):
		c.Default, c.VolatileDefault = g.Default(c.Type)
		if t.Database != "" && strings.Contains(c.Default, "nextval") {
			c.Default, c.VolatileDefault = "", false
		}
	}
	return c
}

// Default returns a DEFAULT expression for a column of type t, and whether it is volatile. Its
// type may differ from t, so that it needs an assignment cast.
func (g *Generator) Default(t Type) (sql string, volatile bool) {
	if g.chance(30) {
		switch {
		case t.family() == numberFamily && len(g.Schema.Sequences) > 0 && g.chance(40):
			return "nextval(" + quote(pick(g, g.Schema.Sequences)) + ")", true
		case t == intType && g.extension(20):
			return "unique_rowid()", true
		case t.family() == numberFamily:
			return "(random() * 100)", true
		case t.is("uuid", "text"):
			return "gen_random_uuid()", true
		case t.family() == timestampFamily:
			return g.oneOf("now()", "clock_timestamp()", "current_date"), true
		case t.is("bool"):
			return "(random() < 0.5)", true
		}
	}
	sql = g.Literal(t)
	if g.chance(50) {
		sql = g.assignable(t)
	}
	if g.chance(40) { // the same value, from an expression that is not a constant
		sql = substitute(g.oneOf("coalesce($1, $1)", "greatest($1, $1)", "(CASE WHEN true THEN $1 END)", "nullif($1, NULL)"), []string{sql})
	}
	return sql, false
}

// assignable returns a constant of another type, or without the modifier of t, that an assignment
// converts to t.
func (g *Generator) assignable(t Type) string {
	from := t.base()
	switch {
	case t.Modifier != "" && (t.element().family() == textFamily || t.Name == "varbit"): // a longer value is an error
		return g.Literal(t)
	case t.family() == numberFamily:
		return g.oneOf("1", "2.5", "1.005", "3.5::FLOAT8", "-0.5", "7::INT2", "(1 + 2)", "12.345678")
	case t.Modifier != "" && t.element().family() == numberFamily: // an element of the base type can overflow
		return g.Literal(t)
	case t.is("text", "varchar"):
		from = pick(g, []Type{intType, numericType, boolType, {Name: "date"}})
	case t.family() == timestampFamily:
		return literal(pick(g, timestamps), g.relatedType(t))
	}
	return g.Literal(from)
}

// addForeignKey adds columns to t that reference a unique key of t or of an existing table.
func (g *Generator) addForeignKey(t *Table) {
	f := g.foreignKeyTo(t)
	if f == nil {
		return
	}
	for _, p := range f.ParentColumns {
		c := &Column{Name: g.columnName(len(t.Columns)), Type: p.Type}
		t.Columns, f.Columns = append(t.Columns, c), append(f.Columns, c)
	}
	t.ForeignKeys = append(t.ForeignKeys, f)
	if g.chance(50) {
		t.Indexes = append(t.Indexes, &Index{Name: g.Name("i"), Columns: each(f.Columns, func(c *Column) IndexColumn { return IndexColumn{Column: c} })})
	}
}

// foreignKeyTo returns a foreign key of t without its referencing columns, or nil.
func (g *Generator) foreignKeyTo(t *Table) *ForeignKey {
	parent := pick(g, append(g.Schema.BaseTables(), t))
	keys := filter(parent.uniqueKeys(), func(key []*Column) bool {
		return !slices.ContainsFunc(key, func(c *Column) bool { return c.Virtual || c.Hidden })
	})
	if len(keys) == 0 || parent.Database != t.Database {
		return nil
	}
	action := func() string {
		return g.oneOf("", "CASCADE", "CASCADE", "CASCADE", "SET NULL", "SET NULL", "SET DEFAULT", "RESTRICT")
	}
	return &ForeignKey{Name: g.Name("fk"), Parent: parent, ParentColumns: pick(g, keys), OnDelete: action(), OnUpdate: action(), MatchFull: g.chance(15)}
}

// NewForeignKey returns a foreign key from existing columns of t, or nil if it finds none. The rows
// of t may violate it.
func (g *Generator) NewForeignKey(t *Table) *ForeignKey {
	f := g.foreignKeyTo(t)
	if f == nil {
		return nil
	}
	for _, p := range f.ParentColumns {
		c, ok := pickWhere(g, t.Columns, func(c *Column) bool {
			return c.Type.base() == p.Type.base() && c != p && c.Computed.IsZero() && !c.Hidden && !c.Unpredictable &&
				!c.VolatileDefault && !slices.Contains(f.Columns, c)
		})
		if !ok {
			return nil
		}
		f.Columns = append(f.Columns, c)
	}
	return f
}

// NewCheck returns a CHECK constraint that the loaded rows of t satisfy, and most later ones.
func (g *Generator) NewCheck(t *Table) *Check {
	check := &Check{Name: g.Name("ck"), Expr: Expr{Format: "true", Type: boolType}}
	c, ok := pickWhere(g, t.Columns, func(c *Column) bool {
		return c.Computed.IsZero() && !c.Hidden && !c.Unpredictable && !c.VolatileDefault && foreignKeyOf(t, c) == nil
	})
	if !ok {
		return check
	}
	check.Expr.Columns = []*Column{c}
	switch k := t.Counter(); {
	case c == k:
		check.Expr.Format = g.oneOf("($1 >= 0)", "($1 BETWEEN 0 AND 1000000)", "($1 <> -1)")
	case k != nil && g.chance(50):
		check.Expr.Format, check.Expr.Columns = "("+g.columnPredicate(c, "$1")+" OR $2 % 50 <> 49 OR $2 < 1000)", []*Column{c, k}
	default: // the optimizer can enumerate the values
		values := each(g.domain(c), func(text string) string { return literal(text, c.Type) })
		if c.Default != "" {
			values = append(values, "CAST("+c.Default+" AS "+c.Type.SQL()+")")
		}
		check.Expr.Format = "($1 IN (" + commas(values) + "))"
	}
	return check
}

func foreignKeyOf(t *Table, c *Column) *ForeignKey {
	return lists.Find(t.ForeignKeys, func(f *ForeignKey) bool { return slices.Contains(f.Columns, c) })
}

// Locality returns a locality that t can have, or "" if the database has no regions.
func (g *Generator) Locality(t *Table) string {
	if len(g.options.Regions) == 0 || t.Database != "" {
		return ""
	}
	if g.options.RareAccessPaths && g.chance(20) {
		return "GLOBAL"
	}
	return g.oneOf("GLOBAL", "REGIONAL BY TABLE", `REGIONAL BY TABLE IN "`+pick(g, g.options.Regions)+`"`, "REGIONAL BY ROW", "REGIONAL BY ROW", "REGIONAL BY ROW")
}

// addLocality gives t a locality, and a region column if its rows have regions.
func (g *Generator) addLocality(t *Table) {
	if t.Locality = g.Locality(t); t.Locality != "REGIONAL BY ROW" {
		return
	}
	c := &Column{Name: g.identifiers.Of("region"), Type: Type{Enum: g.regionEnum}, NotNull: true}
	switch g.Rand.IntN(3) {
	case 0:
		c.Name, c.Hidden, c.VolatileDefault = "crdb_region", true, true // the default is the gateway's region
	case 1:
		format := "CASE $1 % " + strconv.Itoa(len(g.options.Regions))
		for i, r := range g.options.Regions[1:] {
			format += " WHEN " + strconv.Itoa(i+1) + " THEN " + literal(r, c.Type)
		}
		if len(g.options.Regions) > 1 {
			c.Computed = Expr{Format: "(" + format + " ELSE " + literal(g.options.Regions[0], c.Type) + " END)", Columns: []*Column{t.Counter()}, Type: c.Type}
		}
	}
	if t.Columns = append(t.Columns, c); !c.Hidden {
		t.Locality += " AS " + c.Name
	}
}
