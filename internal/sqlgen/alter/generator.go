package alter

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// Generator generates schema changes. It shares the model and the random stream with Smith.
type Generator struct {
	Smith *smith.Generator
	opts  Options
	// large is a table for bulk statements. Smith does not know it, so it is never joined.
	large *smith.Table
	// regionType is the enum of the regions that are never dropped, or nil.
	regionType *smith.Enum
	// implicit holds the unique indexes that the database named itself, and constraints those
	// that were added with ADD CONSTRAINT.
	implicit, constraints []*smith.Index
	// byRow holds the tables whose rows clients can move between regions.
	byRow []*smith.Table
	// addedLabels are the enum labels that are unique words, which a rename requires.
	addedLabels []string
	weights     []int              // of kinds()
	issued      []serial.Statement // recent schema changes
	// focus is the column that changes must concern if they concern one, or nil.
	focus *smith.Column
}

// Options configure a Generator.
type Options struct {
	// Postgres restricts the statements to the dialect that PostgreSQL shares.
	Postgres bool
	// Regions are the cluster's regions, sorted. With fewer than two the database gets none.
	Regions []string
	// Nodes is the number of stores that ranges can be moved to.
	Nodes int
}

// Change is a sequence of statements that belong in one transaction.
type Change struct {
	Kind       string
	Statements []serial.Statement
	// NeedsTxn is set if even a single statement must run inside BEGIN and COMMIT, which keeps it
	// from becoming an online job.
	NeedsTxn bool
	// Copies is set if the change moves the rows to another primary index or column.
	Copies bool
	// Before holds writes that run first, each in a transaction of its own.
	Before []serial.Statement
	// Undone is set if the change must be rolled back even if it succeeds.
	Undone bool
	// Apply updates the model. It may be nil.
	Apply func()

	// table and command are set if the change is one command of ALTER TABLE.
	table   *smith.Table
	command string
	// added is the column of ADD COLUMN, or nil.
	added *smith.Column
	// volatile is set if the change gives rows values that differ on the reference.
	volatile bool
}

// kind is a family of changes. generate returns nil if the table offers no opportunity.
type kind struct {
	name     string
	weight   int
	postgres bool // PostgreSQL has it
	generate func(g *Generator, t *smith.Table) *Change
}

// tableKinds returns the kinds of changes that alter the definition or the rows of one table.
func tableKinds() []kind {
	return []kind{
		{"add column", 8, true, (*Generator).addColumn},
		{"drop column", 8, true, (*Generator).dropColumn},
		{"alter type", 6, true, (*Generator).alterType},
		{"column default", 2, true, (*Generator).alterDefault},
		{"column nullability", 3, true, (*Generator).alterNullability},
		{"column option", 1, false, (*Generator).alterColumnOption},
		{"create index", 12, true, (*Generator).createIndex},
		{"marginal index", 6, true, (*Generator).marginalIndex},
		{"drop index", 9, true, (*Generator).dropIndex},
		{"add unique", 3, true, (*Generator).addUnique},
		{"add check", 4, true, (*Generator).addCheck},
		{"add foreign key", 4, true, (*Generator).addForeignKey},
		{"drop constraint", 6, true, (*Generator).dropConstraint},
		{"validate constraint", 1, true, (*Generator).validateConstraint},
		{"alter primary key", 5, false, (*Generator).alterPrimaryKey},
		{"several commands", 5, true, (*Generator).severalCommands},
		{"rename", 4, true, (*Generator).rename},
		{"truncate", 4, true, (*Generator).truncate},
	}
}

func kinds() []kind {
	return append(tableKinds(), []kind{
		{"create table", 4, true, (*Generator).createTable},
		{"drop table", 3, true, (*Generator).dropTable},
		{"view", 3, true, (*Generator).changeView},
		{"enum", 3, true, (*Generator).changeEnum},
		{"statistics", 3, true, (*Generator).statistics},
		{"ranges", 6, true, (*Generator).changeRanges},
		{"locality", 14, true, (*Generator).setLocality},
		{"region column", 3, true, (*Generator).addRegionColumn},
		{"regions", 5, true, (*Generator).changeRegions},
		{"zone", 1, true, (*Generator).configureZone},
		{"other objects", 3, false, (*Generator).otherObjects},
		{"misdirected", 6, false, (*Generator).misdirected},
	}...)
}

// New returns a generator. Each seed stresses some kinds of changes and neglects others.
func New(s *smith.Generator, o Options) *Generator {
	g := &Generator{Smith: s, opts: o}
	for _, k := range kinds() {
		weight := k.weight * pick(g, []int{1, 4, 4, 12})
		if o.Postgres && !k.postgres {
			weight = 0
		}
		g.weights = append(g.weights, weight)
	}
	if g.regional() {
		g.regionType = &smith.Enum{Name: regionTypeName, Labels: o.Regions[:len(o.Regions)-1], Incomplete: true}
	}
	return g
}

// SetupWithoutTables returns the changes that create the objects which tables refer to, in order.
func (g *Generator) SetupWithoutTables() []*Change {
	var all []*Change
	if g.regional() {
		all = append(all, g.createRegions())
	}
	s := g.Smith.Schema
	create := func(feature smith.Feature, kind string, names *[]string) {
		if g.Smith.Has(feature) {
			*names = append(*names, g.Smith.Name(strings.ToLower(kind)))
			all = append(all, single(ddl(&serial.Change{}, "CREATE %s %s", kind, (*names)[0]), nil))
		}
	}
	create(smith.OtherDatabases, "DATABASE", &s.Databases)
	create(smith.OtherSchemas, "SCHEMA", &s.Schemas)
	create(smith.Sequences, "SEQUENCE", &s.Sequences)
	if g.Smith.Has(smith.Enums) {
		all = append(all, modeled(g.changeEnum(nil)))
	}
	return all
}

// modeled applies a change to the model before the database, so that later ones can refer to it.
func modeled(c *Change) *Change {
	c.Commit()
	c.Apply = nil
	return c
}

// Setup returns the changes that create and fill the initial schema, in order.
func (g *Generator) Setup() []*Change {
	all := g.SetupWithoutTables()
	for range minTables - 1 {
		all = append(all, modeled(g.createTable(nil)))
	}
	all = append(all, g.createLarge())
	if g.regional() {
		all = append(all, g.setLocality(g.large))
	}
	return all
}

// Next returns a random change. If t is not nil, the change concerns that table if it concerns
// any, so that callers can aim several changes at one table.
func (g *Generator) Next(t *smith.Table) *Change {
	all := kinds()
	for {
		i := sampling.Weighted(g.Smith.Rand, g.weights...)
		target := t
		if !slices.Contains(g.Tables(), t) {
			target = g.Table()
		}
		if c := all[i].generate(g, target); c != nil {
			c.Kind = all[i].name
			g.remember(c)
			return c
		}
	}
}

// Disruptive returns a change that removes or rewrites data of t, which a running job on t must
// survive or notice.
func (g *Generator) Disruptive(t *smith.Table) *Change {
	generate := pick(g, []func(*Generator, *smith.Table) *Change{(*Generator).truncate, (*Generator).truncate, (*Generator).dropTable,
		(*Generator).dropColumn, (*Generator).alterType, (*Generator).dropIndex, (*Generator).setLocality})
	if slices.Contains(g.Tables(), t) {
		if c := generate(g, t); c != nil {
			return c
		}
	}
	return g.Next(t)
}

// DescriptorOnly returns a schema change that neither reads nor writes rows.
func (g *Generator) DescriptorOnly(t *smith.Table) serial.Statement {
	for {
		generate := pick(g, []func(*Generator, *smith.Table) *Change{(*Generator).rename, (*Generator).alterDefault, (*Generator).dropConstraint,
			(*Generator).dropIndex, (*Generator).dropTable, (*Generator).truncate})
		if c := generate(g, t); c != nil {
			return c.Statements[0]
		}
	}
}

// Tables returns the tables of the model, without views.
func (g *Generator) Tables() []*smith.Table {
	tables := g.Smith.Schema.BaseTables()
	if g.large != nil {
		tables = append(tables, g.large)
	}
	return tables
}

// Table returns a random table.
func (g *Generator) Table() *smith.Table { return pick(g, g.Tables()) }

// Commit updates the model after the change has succeeded.
func (c *Change) Commit() {
	if c.Apply != nil {
		c.Apply()
	}
}

// Table returns the table of an ALTER TABLE or index change, or nil.
func (c *Change) Table() *smith.Table { return c.table }

// FromSmith converts a statement of package smith.
func FromSmith(s smith.Statement) serial.Statement {
	return serial.Statement{SQL: s.SQL, Ordered: s.Ordered, Writes: s.Writes, ExactErrors: s.ExactErrors, Physical: !s.Deterministic && !s.Writes}
}

// fromSmithDDL converts a statement that creates or fills new objects.
func fromSmithDDL(s smith.Statement) serial.Statement {
	if strings.HasPrefix(s.SQL, "INSERT") {
		return write("%s", s.SQL)
	}
	return ddl(&serial.Change{}, "%s", s.SQL)
}

// ddl returns a statement that changes the schema.
func ddl(effects *serial.Change, format string, args ...any) serial.Statement {
	return serial.Statement{SQL: fmt.Sprintf(format, args...), Writes: true, ExactErrors: true, Change: effects}
}

// physical returns a change of one statement that the reference does not run.
func physical(effects *serial.Change, format string, args ...any) *Change {
	s := ddl(effects, format, args...)
	s.Physical = true
	return single(s, nil)
}

func single(s serial.Statement, apply func()) *Change {
	return &Change{Statements: []serial.Statement{s}, Apply: apply}
}

// tableChange is like single, for a statement that concerns the table t.
func tableChange(t *smith.Table, s serial.Statement, apply func()) *Change {
	return &Change{Statements: []serial.Statement{s}, Apply: apply, table: t}
}

// alterTable returns a change that consists of one command of ALTER TABLE.
func alterTable(t *smith.Table, command string, effects serial.Change, apply func()) *Change {
	effects.Names = append(effects.Names, t.Name)
	c := tableChange(t, ddl(&effects, "ALTER TABLE %s %s", t.FullName(), command), apply)
	c.command = command
	return c
}

// severalCommands joins commands for one table into a single ALTER TABLE.
func (g *Generator) severalCommands(t *smith.Table) *Change {
	generators := []func(*Generator, *smith.Table) *Change{
		(*Generator).addColumn, (*Generator).dropColumn, (*Generator).alterType, (*Generator).alterDefault, (*Generator).alterNullability,
		(*Generator).addUnique, (*Generator).addCheck, (*Generator).addForeignKey, (*Generator).dropConstraint,
	}
	if g.opts.Postgres { // PostgreSQL reorders commands by kind, so only independent ones agree
		generators = []func(*Generator, *smith.Table) *Change{(*Generator).addColumn, (*Generator).addCheck, (*Generator).addUnique}
	}
	var parts []*Change
	var commands, tolerated []string
	var effects serial.Change
	for range 2 + g.intN(3) {
		if c := pick(g, generators)(g, t); c != nil && g.combinable(c) {
			e := c.Statements[0].Change
			parts, commands, tolerated = append(parts, c), append(commands, c.command), append(tolerated, c.Statements[0].Tolerated...)
			effects.Names, effects.Reads = append(effects.Names, e.Names...), append(effects.Reads, e.Reads...)
			effects.Writes, effects.AllWrites = append(effects.Writes, e.Writes...), append(effects.AllWrites, e.AllWrites...)
		}
	}
	if len(parts) < 2 {
		return nil
	}
	c := alterTable(t, strings.Join(commands, ", "), effects, func() {
		for _, part := range parts {
			part.Commit()
		}
	})
	c.Statements[0].Tolerated, c.volatile = tolerated, slices.ContainsFunc(parts, func(part *Change) bool { return part.volatile })
	return c
}

func (g *Generator) intN(n int) int          { return g.Smith.Rand.IntN(n) }
func (g *Generator) chance(percent int) bool { return g.intN(100) < percent }

// optional returns text with the given probability, and "" otherwise.
func (g *Generator) optional(percent int, text string) string {
	return sqltext.If(g.chance(percent), text)
}

// pick returns a random element, or the zero value if there is none.
func pick[T any](g *Generator, list []T) T {
	if len(list) == 0 {
		var zero T
		return zero
	}
	return list[g.intN(len(list))]
}

// pickColumn returns a random candidate, or nil. If there is a focus, it is the only candidate.
func (g *Generator) pickColumn(candidates []*smith.Column) *smith.Column {
	return pick(g, lists.Filter(candidates, func(c *smith.Column) bool { return g.focus == nil || c == g.focus }))
}

// remove deletes x from the list. It does not modify the old slice, which a caller may hold.
func remove[T comparable](list *[]T, x T) {
	*list = lists.Filter(*list, func(y T) bool { return y != x })
}

// combinable reports whether a change can be one of several commands of ALTER TABLE. PostgreSQL checks
// USING INDEX before it runs any command, so it would report another error first.
func (g *Generator) combinable(c *Change) bool {
	return c.command != "" && c.Statements[0].Reference == "" && !(g.opts.Postgres && strings.Contains(c.command, " USING INDEX "))
}
