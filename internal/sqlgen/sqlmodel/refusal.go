package sqlmodel

import (
	"fmt"
	"slices"
)

// This file generates statements that must fail. Each is close to a valid one, because a database
// that accepts too much does so at the edge of a rule.

// SQLSTATEs of statements that are refused for another reason than a constraint.
const (
	codeUnsupported       = "0A000"
	codeCardinality       = "21000"
	codeDependents        = "2BP01"
	codeInvalidForeignKey = "42830"
	codeInvalidReference  = "42P10"
	codeInvalidTable      = "42P16"
)

// refused returns sql, and records that it must fail with the code.
func (g *Generator) refused(code, sql string) string {
	g.violated = append(g.violated, constraint{code: code})
	return sql
}

func sameNames(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// keysOn returns the unique indexes with exactly these columns. It leaves out a partial index only
// if some row is outside of it, since a database may simplify a predicate to true.
func (g *Generator) keysOn(t *table, columns []string) []index {
	return filter(t.indexes, func(x index) bool {
		return x.unique && sameNames(namesOf(x.key.exprs()), columns) &&
			(x.where == nil || len(filter(t.rows, g.holds(t.exprs(), *x.where))) == len(t.rows))
	})
}

// almostKey returns columns that are not declared unique, but often resemble a key.
func (g *Generator) almostKey(t *table) string {
	columns := namesOf(g.newKey(t, exprsOf(filter(g.ordinaryColumns(t), func(c column) bool { return !c.virtual }))).exprs())
	g.discardIf(len(g.keysOn(t, columns)) > 0)
	for _, x := range t.indexes { // an expression may simplify to its column
		g.discardIf(x.unique && slices.ContainsFunc(x.key, func(k sortKey) bool { return k.cell == nil }))
	}
	return "(" + commas(columns) + ")"
}

// invalidChange returns a schema change that would leave a constraint without its basis, or "".
func (g *Generator) invalidChange(t *table) string {
	alter := "ALTER TABLE " + t.name + " "
	inbound := filter(pick(g, g.tables).foreignKeys, func(f foreignKey) bool {
		return f.parent == t.name && !slices.ContainsFunc(t.foreignKeys, func(own foreignKey) bool { return own.name == f.name })
	})
	switch c := g.anyColumn(t); {
	case len(inbound) > 0 && g.chance(70):
		return g.orphan(t, pick(g, inbound))
	case t.inPrimaryKey(c.expr) && g.chance(20):
		return g.refused(codeInvalidTable, alter+"ALTER COLUMN "+c.sql+" DROP NOT NULL")
	}
	return g.refused(codeInvalidForeignKey, fmt.Sprintf("%sADD FOREIGN KEY %s REFERENCES %s %[2]s", alter, g.almostKey(t), t.name))
}

// orphan returns a change that removes the rows, the index or a column to which f refers.
func (g *Generator) orphan(t *table, f foreignKey) string {
	keys, c := g.keysOn(t, f.parentColumns), t.columns[t.position(pick(g, f.parentColumns))]
	switch {
	case len(keys) == 1 && !keys[0].unnamed && g.chance(50):
		return g.refused(codeDependents, dropIndexSQL(t, keys[0].name))
	// The primary key or a computed column would be another reason to refuse, perhaps with another code.
	case !t.inPrimaryKey(c.expr) && !t.isInput(c.expr) && g.chance(70):
		return g.refused(codeDependents, "ALTER TABLE "+t.name+" DROP COLUMN "+c.sql)
	case g.chance(50):
		return g.refused(codeDependents, "DROP TABLE "+t.name)
	}
	return g.refused(codeUnsupported, "TRUNCATE "+t.name)
}

// invalidUpsert returns an INSERT whose conflict target is no key, or that updates one row twice.
func (g *Generator) invalidUpsert(t *table) Statement {
	unique := filter(t.indexes, func(x index) bool { return x.unique })
	if g.discardIf(len(unique) == 0 || len(t.rows) == 0); g.discard {
		return Statement{}
	}
	x, r, columns := pick(g, unique), pick(g, t.rows), exprsOf(t.writable())
	proposed := each(columns, func(c expr) expr { return g.assignable(c.typ, r[t.position(c.sql)]) })
	sql := fmt.Sprintf("INSERT INTO %s (%s) %s ON CONFLICT", t.name, sqlList(columns), values([][]expr{proposed, proposed}).sql)
	if g.chance(50) {
		return Statement{Kind: Write, SQL: g.refused(codeInvalidReference, sql+" "+g.almostKey(t)+" DO NOTHING")}
	}
	g.discardIf(g.uniqueKey(t, x)(r) == nil || slices.ContainsFunc(g.constraints(t), func(c constraint) bool { return c.violatedBy(r) }))
	g.discardIf(!slices.Equal(t.touched(r), r)) // ON UPDATE could make the first update fail with another code
	set := fmt.Sprintf(" DO UPDATE SET %s = excluded.%[1]s", pick(g, columns).sql)
	return Statement{Kind: Write, SQL: g.refused(codeCardinality, sql+g.conflictTarget(x, unique)+set)}
}

// asValue returns a query of one column as a scalar subquery, which fails if it has several rows.
func (g *Generator) asValue(q query) query {
	return query{"SELECT (" + q.sql + ")", q.items, func() []row {
		rows := q.rows()
		if len(rows) > 1 {
			g.refused(codeCardinality, "")
		}
		return append(rows, row{{}})[:1]
	}}
}

// writeForm is a kind of statement that stores rows.
type writeForm struct {
	name     string
	generate func(*table) Statement
}

func (g *Generator) writeForms() []writeForm {
	return []writeForm{
		{"insert", func(t *table) Statement { return g.insert(t, oneOf(g, 1, 1, 2), oneOf(g, 0, 60, 100)) }},
		{"update", func(t *table) Statement { return g.updateOrDelete(t, false) }},
		{"any upsert", func(t *table) Statement { return g.upsert(t, 20, false) }},
		{"upsert that updates", func(t *table) Statement { return g.upsert(t, 100, true) }},
	}
}

// constraintKinds names the constraints by their SQLSTATEs.
var constraintKinds = map[string]string{codeNotNull: "not null", codeCheck: "check", codeUnique: "unique", codeForeignKey: "foreign key"}

// probeConstraints adds, for each constraint of a table, a write that violates no other one. All are
// of one form, since each form has its own code to check constraints.
func (g *Generator) probeConstraints(name string) {
	form, probed := pick(g, g.writeForms()), map[string]bool{}
	for range 4 * len(g.constraints(g.table(name))) {
		g.attempt(func() Statement {
			s := form.generate(g.table(name))
			if g.discardIf(len(g.violated) != 1 || probed[g.violated[0].name]); !g.discard {
				probed[g.violated[0].name] = true
				g.violations.Fill(constraintKinds[g.violated[0].code], form.name)
			}
			return s
		})
	}
}
