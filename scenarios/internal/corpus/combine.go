package corpus

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/lists"
)

// Independent variations seldom meet: two features rarely share a column, and two statements rarely
// share a row. A combination makes them meet. It gives one table several features, mostly on one
// column, and after each step follows a new row through a few statements.

// The sizes of a combination.
const combinedSteps, changesPerStep, rowsPerTarget, repeatedViolations = 4, 3, 2, 4

// createHost creates and fills the table of grafts.sql. It returns nil if that fails.
func (g *Generator) createHost() *table {
	g.grafted++
	name := fmt.Sprint("host", g.grafted)
	number := pick(g.rand, []string{"int", "int", "numeric"}) // equal decimals can differ in their scale
	for _, s := range g.corpus.grafts.Statements[:hostStatements] {
		g.run(s.rename(map[string]string{"host": name, "int": number}))
	}
	return g.readTable(name)
}

// readTable returns the table of a name with its columns and rows, or nil if it cannot be read.
func (g *Generator) readTable(name string) *table {
	t := lists.Find(g.tables, func(t *table) bool { return t.name.Table == name })
	if t == nil || !g.read(t) {
		return nil
	}
	return t
}

// combine runs a combination on t, whose columns must be known.
func (g *Generator) combine(t *table) {
	t.focus = t.columns[g.drawFocus(t)]
	older := len(g.tables)
	var role string
	for range combinedSteps {
		for range changesPerStep {
			if taken := g.changeSchema(t); taken != "" {
				role = taken
			}
		}
		// Rows also reach the table through the views, heirs and partitions that it has gained.
		targets := []*table{t, t}
		if added := g.tables[older:]; len(added) > 0 {
			targets = append(targets, pick(g.rand, added))
		}
		restricted := role != "" && g.chance(60) && g.exec("SET ROLE "+tree.Quote(role)) != nil
		for _, target := range targets {
			// A row costs far less than the schema changes before it.
			for i := 0; i < rowsPerTarget && g.read(target); i++ {
				g.followRow(target)
			}
		}
		if restricted {
			g.exec("RESET ROLE")
		}
		if g.chance(15) {
			g.spread(t)
		}
	}
	g.read(t)
}

// drawFocus returns a column of t. It prefers numbers, which most examples work with.
func (g *Generator) drawFocus(t *table) int {
	order := g.rand.Perm(len(t.columns))
	if i := slices.IndexFunc(order, func(column int) bool { return isNumber(t.types[column]) }); i >= 0 && g.chance(85) {
		return order[i]
	}
	return order[0]
}

// changeSchema grafts a schema change on t. If the change takes a role, it returns that role and
// resets it, since further changes need the owner.
func (g *Generator) changeSchema(t *table) (role string) {
	const maxDraws = 40
	fromScripts := g.chance(25)
	for range maxDraws {
		p := place{g.corpus.grafts, g.rand.IntN(len(g.corpus.grafts.Statements))}
		if fromScripts {
			p = g.corpus.drawExample(g.rand)
		}
		example := p.script.Statements[p.index]
		_, drops := example.Tree.(*tree.Drop)
		if drops || example.IsDML() || example.IsQuery() || example.IsPhysical() || !g.graft(p, t) {
			continue
		}
		if g.violatedConstraint() {
			// Earlier steps have stored duplicates and NULLs, which most new constraints refuse.
			g.exec("DELETE FROM " + t.String())
			g.graft(p, t)
			g.refill(t)
		}
		t.defers = t.defers || example.Mentions("deferred") && g.lastCode == ""
		if example.Mentions("role") {
			if r := g.exec("SELECT current_user WHERE current_user <> session_user"); r != nil && len(r.Rows) == 1 {
				role = string(r.Rows[0][0])
			}
			g.exec("RESET ROLE")
		}
		if example.Mentions("column") {
			g.read(t)
		}
		break
	}
	return role
}

// refill inserts a few distinct rows into a table that has been emptied.
func (g *Generator) refill(t *table) {
	for range 2 {
		if g.read(t) {
			g.exec(fmt.Sprintf("INSERT INTO %s VALUES %s", t, g.formatRow(t, g.newValues(t))))
		}
	}
}

// followRow inserts a row, and runs a few statements on it, often in one transaction.
func (g *Generator) followRow(t *table) {
	var opening []string
	if t.defers || g.chance(65) {
		opening = append(opening, "BEGIN")
		if g.chance(25) {
			opening = append(opening, "SET CONSTRAINTS ALL DEFERRED")
		}
	}
	g.execAll(opening)
	var insert string
	var row [][]byte
	for attempt := 0; row == nil && attempt < 3; attempt++ { // constraints refuse many special rows
		insert = fmt.Sprintf("INSERT INTO %s VALUES %s", t, g.specialRow(t))
		row = g.write(t, insert)
	}
	if row == nil && len(t.rows) > 0 {
		row = pick(g.rand, t.rows)
	}
	g.continueRow(t, row)
	if opening == nil {
		return
	}
	g.endTxn()
	// A transaction that only its commit refuses is rare, and has left the table unchanged. So it is
	// repeated with other statements, each of which must keep or resolve the pending violation.
	for i := 0; i < repeatedViolations && g.violatedConstraint(); i++ {
		g.execAll(opening)
		g.continueRow(t, g.write(t, insert))
		g.exec("COMMIT")
	}
}

// continueRow runs one or two statements on a stored row, unless that is nil.
func (g *Generator) continueRow(t *table, row [][]byte) {
	for n := 1 + g.rand.IntN(2); n > 0 && row != nil; n-- {
		row = g.useRow(t, row)
	}
}

// violatedConstraint reports whether a constraint has refused the last statement.
func (g *Generator) violatedConstraint() bool { return !g.ended && strings.HasPrefix(g.lastCode, "23") }

// useRow runs a statement on a stored row. It returns the row as it is afterwards, or nil if it is gone.
func (g *Generator) useRow(t *table, row [][]byte) [][]byte {
	column := g.rand.IntN(len(t.columns))
	value := g.value(t, column)
	if equal := equalValue(t.types[column], row[column]); equal != literal(row[column]) && g.chance(40) {
		value = equal // a write that looks redundant
	}
	assignment := tree.Quote(t.columns[column]) + " = " + value
	update := fmt.Sprintf("UPDATE %s SET %s WHERE %s", t, assignment, g.identify(t, row))
	var changed [][]byte
	switch n := g.rand.IntN(20); {
	case n < 11:
		changed = g.write(t, update)
	case n < 13:
		key := tree.Quote(t.columns[g.drawColumn(t)])
		action := pick(g.rand, []string{"DO NOTHING", fmt.Sprintf("(%s) DO UPDATE SET %s", key, assignment)})
		changed = g.write(t, fmt.Sprintf("INSERT INTO %s VALUES %s ON CONFLICT %s", t, g.formatRow(t, lists.Map(row, literal)), action))
	case n < 15 && g.session.InTxn():
		g.exec("SAVEPOINT undone")
		g.write(t, update)
		g.exec("ROLLBACK TO undone")
	case n < 17:
		if g.write(t, fmt.Sprintf("DELETE FROM %s WHERE %s", t, g.identify(t, row))) != nil {
			return nil
		}
	default:
		column = g.drawColumn(t)
		g.exec(fmt.Sprintf("SELECT * FROM %s WHERE %s", t, hasValue(t.columns[column], row[column])))
	}
	if changed != nil {
		return changed
	}
	return row
}

// write runs a statement with RETURNING, and returns the row if it has written exactly one. With
// more, their order would decide the following statements.
func (g *Generator) write(t *table, sql string) [][]byte {
	r := g.exec(sql + " RETURNING *")
	if r == nil || len(r.Rows) != 1 || len(r.Rows[0]) != len(t.columns) {
		return nil
	}
	return r.Rows[0]
}

// drawColumn returns the focus of t more often than its other columns.
func (g *Generator) drawColumn(t *table) int {
	if i := slices.Index(t.columns, t.focus); i >= 0 && g.chance(70) {
		return i
	}
	return g.rand.IntN(len(t.columns))
}

// specialRow returns a row in which one column has a stored value, NULL or a boundary value. The
// others are new, so that no other constraint refuses the row first.
func (g *Generator) specialRow(t *table) string {
	values := g.newValues(t)
	column := g.drawColumn(t)
	switch n := g.rand.IntN(10); {
	case (n < 4 || t.defers && g.chance(50)) && len(t.rows) > 0:
		values[column] = g.storedValue(t, pick(g.rand, t.rows), column)
	case n < 7:
		values[column] = "NULL"
	case n < 9:
		values[column] = g.value(t, column)
	}
	return g.formatRow(t, values)
}

func (g *Generator) newValues(t *table) []string {
	values := make([]string, len(t.columns))
	for column := range values {
		values[column] = g.newValue(t, column)
	}
	return values
}

// newValue returns a literal that is not NULL and that no row has in the column, if it finds one.
func (g *Generator) newValue(t *table, column int) (value string) {
	for range 6 {
		value = g.value(t, column)
		if isNumber(t.types[column]) {
			value = tree.QuoteText(strconv.Itoa(1 + g.rand.IntN(len(t.rows)+12)))
		}
		stored := slices.ContainsFunc(t.rows, func(row [][]byte) bool { return literal(row[column]) == value })
		if !stored && value != "NULL" {
			break
		}
	}
	return value
}

// formatRow returns a row of VALUES, with DEFAULT in the generated columns.
func (g *Generator) formatRow(t *table, values []string) string {
	for column, name := range t.columns {
		if g.generated[name] {
			values[column] = "DEFAULT"
		}
	}
	return "(" + strings.Join(values, ", ") + ")"
}

// identify returns a condition that row satisfies, and if possible no other row of t.
func (g *Generator) identify(t *table, row [][]byte) string {
	best, fewest := 0, len(t.rows)+1
	for _, column := range g.rand.Perm(len(t.columns)) {
		equal := lists.Filter(t.rows, func(other [][]byte) bool { return literal(other[column]) == literal(row[column]) })
		if len(equal) < fewest {
			best, fewest = column, len(equal)
		}
	}
	return hasValue(t.columns[best], row[best])
}

func hasValue(column string, value []byte) string {
	if value == nil {
		return tree.Quote(column) + " IS NULL"
	}
	return tree.Quote(column) + " = " + literal(value)
}
