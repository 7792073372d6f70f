package sqlmodel

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/sim/space"
)

// Options configure a Generator.
type Options struct {
	// Postgres restricts the statements to those that mean the same in PostgreSQL.
	Postgres bool
	// SchemaChanges adds schema changes and transactions, which tables in memory do not support.
	SchemaChanges bool
	// Regions are those of the current database, if it has any.
	Regions []string
	// Spaces counts pairs of operators or of schema changes. It may be nil.
	Spaces *space.Set
}

// Kind classifies statements.
type Kind int

// The kinds of statement.
const (
	Definition Kind = iota // also transaction control
	Write
	Query
	Audit // a query that reads one table through one index
)

// Statement is a statement with its only correct outcome.
type Statement struct {
	SQL  string
	Kind Kind
	// Rows has values as text, with "NULL" for NULL.
	Rows    [][]string
	Ordered bool
	// Codes, if not empty, are the SQLSTATEs with one of which the statement must fail.
	Codes []string
	// KeepsColumns is set for a schema change before which later statements can already be prepared.
	KeepsColumns bool
}

// database is the state that a rollback restores.
type database struct {
	tables []*table
	// renames has pairs of a name in the model and the name in the database, the newest first.
	renames []string
}

func (d database) clone() database { return database{each(d.tables, (*table).clone), d.renames} }

// draft is the state of the statement that is being generated.
type draft struct {
	aliases, work int
	discard       bool
	violated      []constraint
	written       []string // tables
	actions       []string // of foreign keys
	renaming      []string // a pair for database.renames
	parent        string   // the operator whose input is being generated
	pairs         [][2]string
	// repeatPercent is the chance that a constant is one of the statement's earlier constants.
	repeatPercent int
	constants     []expr
	// moreNullsPercent is added to the chance that a constant is NULL.
	moreNullsPercent int
	pair             *writePair // nil unless the statement has two writes
}

// focus is what most statements of one database are about. A bug needs several things at once, which
// a uniform mixture rarely brings together.
type focus int

const (
	onOperators focus = iota
	onIndexes         // short conditions on tables with many indexes
	onConstants       // operators over VALUES, whose row counts and keys an optimizer knows
	onWrites          // tables that are linked by foreign keys
	onConflicts       // upserts into one table with several unique keys
	onFunctions       // one level of scalar, aggregate or window functions over a table without indexes
)

// Generator generates the statements for one new database, and tracks their effects.
type Generator struct {
	Options
	database
	draft
	rng *rand.Rand

	// Each database has few types, values, operators and kinds of change that are common, so that
	// they meet often.
	focus               focus
	notNullPercent      int // of the columns
	nullPercent         int // of the values in other columns
	types               []*sqlType
	common              map[*sqlType][]value
	operators, favoured []operator
	changes             []change
	regionType          *sqlType // nil without regions
	sharded             bool     // whether indexes may be hash-sharded

	names      int
	inTxn      bool
	lastChange map[string]string // by table
	pending    []Statement

	operatorPairs, changePairs, violations *space.Counter
}

// New returns a generator whose first statements create and fill the tables.
func New(seed uint64, o Options) *Generator {
	g := &Generator{Options: o, rng: rand.New(rand.NewPCG(seed, 0x5e1ec7)), common: map[*sqlType][]value{}, lastChange: map[string]string{}}
	others := []*sqlType{intType, textType, textType, textType, decimalType, decimalType, floatType, boolType, arrayType, arrayType, jsonType, jsonType, enumType, unboundedType(oneOf(g, "FLOAT4", "FLOAT8", "DECIMAL"), o.Postgres)}
	others = append(others, shuffled(g, comparedTypes)[:5]...)
	g.nullPercent = oneOf(g, 22, 22, 22, 55)
	if g.types = append(some(g, others, 2), intType); slices.Contains(g.types, enumType) {
		g.add(Statement{SQL: "CREATE TYPE mood AS ENUM (" + commas(each(enumType.values, func(v value) string { return quote(v.s) })) + ")"})
	}
	if len(o.Regions) > 0 {
		g.regionType = orderedType("crdb_internal_region", slices.Sorted(slices.Values(o.Regions))...)
	}
	g.sharded = !o.Postgres && g.regionType == nil && !slices.Contains(g.types, enumType) && g.chance(40)
	g.focus, g.notNullPercent = oneOf(g, onOperators, onOperators, onOperators, onIndexes, onIndexes, onIndexes, onIndexes,
		onConstants, onConstants, onWrites, onWrites, onConflicts, onConflicts, onFunctions, onFunctions), oneOf(g, 15, 35, 35, 90)
	if g.regionType != nil && (g.focus == onConstants || g.focus == onFunctions) { // regions affect only the access to tables
		g.focus = onIndexes
	}
	if o.SchemaChanges {
		g.focus, g.notNullPercent = oneOf(g, onIndexes, onIndexes, onWrites), oneOf(g, 30, 90)
	} else if g.focus != onOperators && g.chance(50) {
		g.types = g.types[:1]
	}
	if g.focus == onIndexes && g.chance(12) { // inverted indexes have code of their own
		g.types = []*sqlType{oneOf(g, arrayType, jsonType, jsonType)}
	}
	if g.focus == onWrites || g.focus == onConflicts { // most writes should succeed, and SET NULL needs nullable columns
		g.notNullPercent = oneOf(g, 0, 15, 35)
	}
	g.operators = g.newOperators()
	g.favoured = some(g, g.operators, 3)
	if g.chance(40) {
		g.favoured = filter(g.operators, func(op operator) bool { return strings.HasSuffix(op.name, " join") })
	}
	for _, c := range g.newChanges() {
		g.changes = append(g.changes, slices.Repeat([]change{c}, c.weight*oneOf(g, 1, 1, 6))...)
	}
	if o.SchemaChanges {
		g.changePairs = pairCounter(o.Spaces, "change pairs", "change", "next change", each(g.newChanges(), func(c change) string { return c.name }))
	} else {
		g.operatorPairs = pairCounter(o.Spaces, "operator pairs", "operator", "input", each(g.operators, func(op operator) string { return op.name }))
	}
	g.violations = o.Spaces.Counter(&space.Space{Name: "violations", Axes: []space.Axis{
		{Name: "constraint", Values: slices.Sorted(maps.Values(constraintKinds))},
		{Name: "write", Values: each(g.writeForms(), func(f writeForm) string { return f.name })},
	}})
	for range max(1, map[focus]int{onOperators: g.between(1, 3), onWrites: g.between(2, 3)}[g.focus]) {
		g.addTable()
	}
	return g
}

func pairCounter(set *space.Set, name, first, second string, values []string) *space.Counter {
	return set.Counter(&space.Space{Name: name, Axes: []space.Axis{{Name: first, Values: values}, {Name: second, Values: values}}})
}

// addTable adds a table with indexes and rows.
func (g *Generator) addTable() {
	for !g.attempt(g.createTable) {
	}
	name := g.tables[len(g.tables)-1].name
	indexes := g.between(0, 3)
	switch g.focus {
	case onIndexes:
		indexes = g.between(2, 4)
	case onConstants, onFunctions:
		indexes = 0
	}
	for range indexes {
		create := func() Statement { return Statement{SQL: g.createIndex(g.table(name))} }
		g.attempt(func() Statement { return g.anyShape(oneOf(g, 1, 8), create) })
	}
	if g.SchemaChanges { // few rows allow more new keys and constraints
		g.fill(name, g.between(1, 5))
	} else if g.focus == onFunctions {
		g.fill(name, maxRows)
	} else {
		g.fill(name, oneOf(g, 1, 3, 5, 6, 7, maxRows))
	}
}

// fill inserts rows until the table has about the given number, if its constraints allow that.
func (g *Generator) fill(name string, rows int) {
	for i := 0; i < 4*rows && len(g.table(name).rows) < rows; i++ {
		g.attempt(func() Statement {
			s := g.insert(g.table(name), g.between(1, 3), 15)
			g.discardIf(len(g.violated) > 0)
			return s
		})
	}
}

// Next returns the next few statements. They leave no transaction open. It may be called up to 200
// times, which is what the supply of names allows.
func (g *Generator) Next() []Statement {
	for len(g.pending) == 0 {
		name := pick(g, g.tables).name
		switch n := g.rng.IntN(100); {
		case g.SchemaChanges && n >= 90, !g.SchemaChanges && n == 98:
			g.convertAtLimits()
		case g.SchemaChanges && n < 8:
			g.transaction(name)
		case g.SchemaChanges && n < 62:
			g.changeSchema(name)
		case g.SchemaChanges && n < 70:
			g.fill(name, 5)
		case g.SchemaChanges && n < 76:
			g.storeQuery()
		case g.focus == onWrites && n >= 30 && n < 85:
			g.cascade()
		case (g.focus == onWrites || g.focus == onConflicts) && n < 12:
			g.probeConstraints(name)
		case g.SchemaChanges && n < 86, g.focus == onWrites && n < 85, g.focus == onConflicts, n < 4:
			g.writeAndAudit(name)
		case n == 99:
			g.add(Statement{SQL: "ANALYZE " + name})
		case g.focus == onFunctions && n < 25:
			g.computeAtLimits()
		case g.focus == onIndexes && n < 90, g.focus == onConstants, g.focus == onFunctions:
			for range 2 { // these are cheap
				g.attempt(g.queryStatement)
			}
		default:
			g.attempt(g.queryStatement)
		}
	}
	next := g.pending
	g.pending = nil
	return next
}

// queryStatement returns a short query with its rows.
func (g *Generator) queryStatement() Statement {
	g.repeatPercent = oneOf(g, 0, 0, 0, 25, 70)
	q, ordered := g.query()
	if g.discardIf(len(q.sql) > oneOf(g, 400, 600, 1200)); g.discard { // several short queries find more
		return Statement{}
	}
	if len(q.items) == 1 && g.chance(10) {
		q = g.asValue(q)
	}
	rows := q.rows()
	g.discardIf(len(rows) == 0 && g.focus != onConstants && g.chance(50)) // an empty result shows fewer bugs
	return Statement{SQL: q.sql, Kind: Query, Rows: texts(rows), Ordered: ordered}
}

// cascade refills the tables, which earlier cascades have emptied, and writes to a referenced one.
func (g *Generator) cascade() {
	parent := pick(g, g.tables).name
	for _, t := range slices.Clone(g.tables) {
		if len(t.foreignKeys) > 0 && (g.chance(50) || len(g.referencedColumns(g.table(parent))) == 0) {
			parent = pick(g, t.foreignKeys).parent
		}
		if len(t.rows) < 3 {
			g.fill(t.name, 4)
		}
	}
	g.writeAndAudit(parent)
}

// writeAndAudit adds a statement with one or two writes, and reads the tables that it may have changed.
func (g *Generator) writeAndAudit(name string) {
	write := func() Statement {
		s := oneOf(g, g.write, g.write, g.writeTwice)(g.table(name)) // most pairs are discarded
		g.discardIf((len(g.violated) > 0 || len(g.written) == 0) && g.chance(60))
		return s
	}
	cascading := func() Statement {
		s := g.changeRows(g.table(name))
		g.discardIf(len(g.actions) == 0 || len(g.violated) > 0 && g.chance(60))
		return s
	}
	cascaded := len(g.referencedColumns(g.table(name))) > 0 && g.chance(85) && g.attempt(func() Statement { return g.anyShape(8, cascading) })
	for !cascaded && !g.attempt(write) {
	}
	if len(g.violated) > 0 && !g.SchemaChanges { // a rollback in memory runs no code of the database
		return
	}
	for _, t := range g.tables {
		if t.name == name || slices.Contains(g.written, t.name) {
			g.audit(t)
		}
	}
}

// attempt adds the statement that generate returns, and reports false if it was discarded instead.
// generate changes the tables as if the statement succeeded. Pointers to tables become invalid.
func (g *Generator) attempt(generate func() Statement) bool {
	before, names := g.database.clone(), g.names
	g.draft = draft{}
	s := generate()
	if g.discard {
		g.database, g.names = before, names
		return false
	}
	for _, pair := range g.pairs {
		g.operatorPairs.Fill(pair[:]...)
	}
	if len(g.violated) == 0 {
		g.add(s)
		g.renames = slices.Concat(g.renaming, g.renames)
		return true
	}
	codes := each(g.violated, func(c constraint) string { return c.code })
	slices.Sort(codes)
	g.database, s.Rows, s.Codes = before, nil, slices.Compact(codes)
	if g.inTxn {
		g.add(Statement{SQL: "SAVEPOINT failure"})
		defer g.add(Statement{SQL: "ROLLBACK TO failure"})
	}
	g.add(s)
	return true
}

func (g *Generator) add(s Statement) {
	for pair := range slices.Chunk(g.renames, 2) {
		s.SQL = strings.ReplaceAll(s.SQL, pair[0], pair[1])
	}
	g.pending = append(g.pending, s)
}

func (g *Generator) discardIf(condition bool) { g.discard = g.discard || condition }

// texts returns rows as clients receive them. Booleans are shorter there than in a cast to text.
func texts(rows []row) [][]string {
	return each(rows, func(r row) []string {
		return each(r, func(v value) string {
			if slices.Contains(boolType.values, v) {
				return v.s[:1]
			}
			return v.String()
		})
	})
}

func (g *Generator) chance(percent int) bool               { return g.rng.IntN(100) < percent }
func (g *Generator) between(low, high int) int             { return low + g.rng.IntN(high-low+1) }
func (g *Generator) optional(percent int, s string) string { return when(g.chance(percent), s) }

func when(condition bool, s string) string {
	if condition {
		return s
	}
	return ""
}

func pick[T any](g *Generator, list []T) T   { return list[g.rng.IntN(len(list))] }
func oneOf[T any](g *Generator, list ...T) T { return pick(g, list) }

func shuffled[T any](g *Generator, list []T) []T {
	list = slices.Clone(list)
	g.rng.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// some returns at least one and at most limit different elements, in random order.
func some[T any](g *Generator, list []T, limit int) []T {
	return slices.Clip(shuffled(g, list)[:g.between(1, min(limit, len(list)))])
}

func repeat[T any](n int, f func() T) []T {
	return each(make([]T, n), func(T) T { return f() })
}
