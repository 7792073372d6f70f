package ddl

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/sqltext"
)

// OK is the SQLSTATE of a statement without an error.
const OK = "00000"

// The other SQLSTATEs that are predicted.
const (
	notNull         = "23502"
	duplicateKey    = "23505"
	violated        = "23514"
	noTable         = "42P01"
	tableThere      = "42P07"
	noColumn        = "42703"
	columnThere     = "42701"
	noObject        = "42704"
	constraintThere = "42710"
	inPrimaryKey    = "42P10"
	ofConstraint    = "2BP01"
)

// Statement is a statement, or several in one text, which are one transaction.
type Statement struct {
	SQL string
	// codes tells with which SQLSTATEs it may end on a table.
	codes func(t *Table) []string
	// after is the table after it has succeeded; nil: it stays what it was.
	after func(t *Table)
}

// Codes are the SQLSTATEs with which the statement may end if the table is t.
func (s *Statement) Codes(t *Table) []string { return s.codes(t) }

// After is the table after the statement has succeeded; t if it cannot.
func (s *Statement) After(t *Table) *Table {
	if s.after == nil || !slices.Contains(s.codes(t), OK) {
		return t
	}
	c := t.clone()
	s.after(c)
	return c
}

// pick returns one of four stored names that start with a letter. They are few, so that statements
// often name something that exists. The first is plain, and the others need quotes.
func pick(r *rand.Rand, letter string) string {
	n := r.IntN(4)
	stem := fmt.Sprint(letter, n)
	variants := sqlname.Variants(stem)
	switch n {
	case 0:
		return stem
	case 1:
		return variants[0] // a keyword, if one starts with the letter
	}
	return variants[len(variants)-1-(int(letter[0])+n)%6]
}

// sqlf formats a statement. It quotes each argument of type string or []string as a name.
func sqlf(format string, args ...any) string {
	for i, arg := range args {
		switch arg := arg.(type) {
		case string:
			args[i] = sqlname.Quote(arg)
		case []string:
			args[i] = strings.Join(lists.Map(arg, sqlname.Quote), ", ")
		}
	}
	return fmt.Sprintf(format, args...)
}

// fragment is an argument of sqlf that is already SQL.
type fragment string

// anyColumn is the name of a column that there may be.
func anyColumn(r *rand.Rand) string { return pick(r, string(kinds[r.IntN(len(kinds))])) }

// unused is a name that the table does not use, but in one of ten cases.
func unused(r *rand.Rand, prefix string, taken func(string) bool) string {
	name := pick(r, prefix)
	for i := 0; i < 10 && taken(name) && r.IntN(10) > 0; i++ {
		name = pick(r, prefix)
	}
	return name
}

// some is the name of a column of the table, but in one of fifteen cases.
func (t *Table) some(r *rand.Rand) string {
	if len(t.columns) == 0 || r.IntN(15) == 0 {
		return anyColumn(r)
	}
	return t.columns[r.IntN(len(t.columns))].name
}

// rule returns the SQLSTATEs that a statement may have on a table, or nil if it does not apply.
type rule func(t *Table) []string

// on returns the prediction for a statement that needs its table. The first rule that applies
// decides, so rules are in the order of the database's checks. If none applies, it succeeds.
func on(rules ...rule) rule {
	return func(t *Table) []string {
		if t.Gone {
			return []string{noTable}
		}
		for _, r := range rules {
			if codes := r(t); codes != nil {
				return codes
			}
		}
		return []string{OK}
	}
}

// when returns a rule that applies to the tables for which condition holds.
func when(condition func(t *Table) bool, codes ...string) rule {
	return func(t *Table) []string {
		if !condition(t) {
			return nil
		}
		return slices.Clone(codes)
	}
}

func needsColumns(names ...string) rule {
	return when(func(t *Table) bool {
		return slices.ContainsFunc(names, func(name string) bool { return t.column(name) == nil })
	}, noColumn)
}

func needsIndex(name string) rule {
	return when(func(t *Table) bool { return t.index(name) == nil }, noObject)
}

// Create makes the table.
func Create(name string) *Statement {
	return &Statement{
		SQL: sqlf("CREATE TABLE %s (k INT PRIMARY KEY, f0 INT, s0 INT AS (k + 1) STORED, INDEX i0 (f0))", name),
		codes: func(t *Table) []string {
			if !t.Gone {
				return []string{tableThere}
			}
			return []string{OK}
		},
		after: func(t *Table) {
			*t = Table{Name: t.Name, columns: []column{{name: "f0"}, {name: "s0"}}, indexes: []index{{name: "i0", columns: []string{"f0"}}}}
		},
	}
}

// Change draws a change of a table.
func Change(r *rand.Rand, t *Table) *Statement {
	switch r.IntN(23) {
	case 20, 21:
		return retype(r, t)
	case 22:
		return newKey(t)
	case 0, 1, 2, 3, 4:
		return addColumn(r, t)
	case 5, 6:
		return dropColumn(r, t)
	case 7, 8, 9, 10, 11, 12:
		return createIndex(r, t)
	case 13, 14:
		return dropIndex(r, t)
	case 15, 16:
		return addCheck(r, t)
	case 17:
		return dropCheck(r, t)
	case 18:
		return renameColumn(r, t)
	}
	first := Change(r, t)
	second := Change(r, first.After(t))
	return both(first, second)
}

// both are two changes in one transaction.
func both(a, b *Statement) *Statement {
	return &Statement{
		SQL: a.SQL + "; " + b.SQL,
		codes: func(t *Table) []string {
			first := a.codes(t)
			if !slices.Contains(first, OK) {
				return first
			}
			return append(slices.DeleteFunc(slices.Clone(first), func(c string) bool { return c == OK }), b.codes(a.After(t))...)
		},
		after: func(t *Table) { *t = *b.After(a.After(t)) },
	}
}

func addColumn(r *rand.Rand, t *Table) *Statement {
	kind := string(kinds[r.IntN(len(kinds))])
	c := column{name: unused(r, kind, func(n string) bool { return t.column(n) != nil })}
	def := "INT"
	switch c.kind() {
	case filled:
		c.notNull, def = r.IntN(2) == 0, "INT DEFAULT 3"
	case random:
		c.notNull, def = r.IntN(2) == 0, "UUID DEFAULT gen_random_uuid()"
	case computed:
		def = "INT AS (k + 1) STORED"
	}
	def += sqltext.If(c.notNull, " NOT NULL")
	return &Statement{
		SQL:   sqlf("ALTER TABLE %s ADD COLUMN %s %s", t.Name, c.name, fragment(def)),
		codes: on(when(func(t *Table) bool { return t.column(c.name) != nil }, columnThere)),
		after: func(t *Table) { t.columns = append(t.columns, c) },
	}
}

func dropColumn(r *rand.Rand, t *Table) *Statement {
	name := t.some(r)
	if r.IntN(20) == 0 {
		name = Key
	}
	return &Statement{
		SQL: sqlf("ALTER TABLE %s DROP COLUMN %s", t.Name, name),
		codes: on(when(func(*Table) bool { return name == Key }, inPrimaryKey),
			needsColumns(name)),
		after: func(t *Table) {
			t.columns = slices.DeleteFunc(t.columns, func(c column) bool { return c.name == name })
			t.indexes = slices.DeleteFunc(t.indexes, func(x index) bool { return slices.Contains(x.columns, name) })
			t.checks = slices.DeleteFunc(t.checks, func(c check) bool { return c.column == name })
		},
	}
}

func renameColumn(r *rand.Rand, t *Table) *Statement {
	from := t.some(r)
	to := unused(r, from[:1], func(n string) bool { return t.column(n) != nil })
	renamed := func(name string) string {
		if name == from {
			return to
		}
		return name
	}
	return &Statement{
		SQL: sqlf("ALTER TABLE %s RENAME COLUMN %s TO %s", t.Name, from, to),
		codes: on(needsColumns(from),
			when(func(t *Table) bool { return from != to && t.column(to) != nil }, columnThere)),
		after: func(t *Table) {
			t.column(from).name = to
			for i := range t.indexes {
				t.indexes[i].columns = lists.Map(t.indexes[i].columns, renamed)
			}
			for i := range t.checks {
				t.checks[i].column = renamed(t.checks[i].column)
			}
		},
	}
}

// retype returns a change of a numeric column to a type that encodes the same values differently.
func retype(r *rand.Rand, t *Table) *Statement {
	name := t.some(r)
	if kind := name[0]; kind == random || kind == computed {
		return createIndex(r, t)
	}
	to := []string{"DECIMAL", "INT"}[r.IntN(2)]
	return &Statement{
		SQL:   sqlf("ALTER TABLE %s ALTER COLUMN %s TYPE %s", t.Name, name, fragment(to)),
		codes: on(needsColumns(name)),
	}
}

// newKey returns a change that rebuilds the primary index. The old key stays as a unique constraint.
func newKey(t *Table) *Statement {
	return &Statement{
		SQL:   sqlf("ALTER TABLE %s ALTER PRIMARY KEY USING COLUMNS (%s)", t.Name, Key),
		codes: on(),
		after: func(t *Table) {
			base := t.Name + "_" + Key + "_key"
			name := base
			for n := 1; t.index(name) != nil; n++ {
				name = fmt.Sprintf("%s%d", base, n)
			}
			t.indexes = append(t.indexes, index{name: name, columns: []string{Key}, unique: true, constraint: true})
		},
	}
}

// Control stops, resumes or cancels a change of some table that is under way.
func Control(r *rand.Rand) string {
	verb, status := []string{"PAUSE", "RESUME", "CANCEL"}[r.IntN(3)], "running"
	if verb == "RESUME" {
		status = "paused"
	}
	return fmt.Sprintf("%s JOBS (SELECT job_id FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND status = '%s' ORDER BY job_id LIMIT 1)", verb, status)
}

// Resume has all changes go on that were stopped.
const Resume = "RESUME JOBS (SELECT job_id FROM [SHOW JOBS] WHERE status = 'paused')"

// Controlled are the SQLSTATEs of changes whose job was stopped or canceled.
var Controlled = []string{"55000", "57014"}

func createIndex(r *rand.Rand, t *Table) *Statement {
	x := index{name: unused(r, "i", func(n string) bool { return t.index(n) != nil }), columns: []string{t.some(r)}, unique: r.IntN(3) == 0, partial: r.IntN(5) == 0}
	if second := t.some(r); r.IntN(3) == 0 && second != x.columns[0] {
		x.columns = append(x.columns, second)
	}
	sql := "CREATE " + sqltext.If(x.unique, "UNIQUE ") + "INDEX " + sqltext.If(r.IntN(4) == 0, "CONCURRENTLY ") +
		sqlf("%s ON %s (%s)", x.name, t.Name, x.columns) + sqltext.If(x.partial, " WHERE k > 50")
	return &Statement{
		SQL: sql,
		codes: on(needsColumns(x.columns...),
			when(func(t *Table) bool { return t.index(x.name) != nil }, tableThere),
			when(func(*Table) bool { return x.unique && shared(x.columns) }, OK, duplicateKey)),
		after: func(t *Table) { t.indexes = append(t.indexes, x) },
	}
}

func dropIndex(r *rand.Rand, t *Table) *Statement {
	name := pick(r, "i")
	if len(t.indexes) > 0 && r.IntN(10) > 0 {
		name = t.indexes[r.IntN(len(t.indexes))].name
	}
	return &Statement{
		SQL: sqlf("DROP INDEX %s@%s", t.Name, name),
		codes: on(needsIndex(name),
			when(func(t *Table) bool { return t.index(name).constraint }, ofConstraint)),
		after: func(t *Table) { t.indexes = slices.DeleteFunc(t.indexes, func(x index) bool { return x.name == name }) },
	}
}

func addCheck(r *rand.Rand, t *Table) *Statement {
	c := check{name: unused(r, "x", func(n string) bool { return t.check(n) != nil }), column: t.some(r)}
	if c.column[0] == random { // it is no number
		return createIndex(r, t)
	}
	c.tight = shared([]string{c.column}) && r.IntN(3) == 0
	return &Statement{
		SQL: sqlf("ALTER TABLE %s ADD CONSTRAINT %s CHECK (%s)", t.Name, c.name, fragment(c.condition())),
		codes: on(when(func(t *Table) bool { return t.check(c.name) != nil }, constraintThere),
			needsColumns(c.column),
			when(func(*Table) bool { return c.tight }, OK, violated)),
		after: func(t *Table) { t.checks = append(t.checks, c) },
	}
}

func dropCheck(r *rand.Rand, t *Table) *Statement {
	name := pick(r, "x")
	if len(t.checks) > 0 && r.IntN(10) > 0 {
		name = t.checks[r.IntN(len(t.checks))].name
	}
	return &Statement{
		SQL:   sqlf("ALTER TABLE %s DROP CONSTRAINT %s", t.Name, name),
		codes: on(when(func(t *Table) bool { return t.check(name) == nil }, noObject)),
		after: func(t *Table) { t.checks = slices.DeleteFunc(t.checks, func(c check) bool { return c.name == name }) },
	}
}
