package corpus

import (
	"fmt"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/lists"
)

// Contention is what concurrent sessions run on one table after the first session of an episode.
type Contention struct {
	// Units are transactions without their COMMIT, or single statements. Each runs in its own session.
	Units [][]*Statement
	// Serializable is set if all units are serializable transactions that only read and write rows.
	// Otherwise they also change the schema, lock and send signals, and need have no serial order.
	Serializable bool
}

// The sizes of a contention.
const serializableUnits, mixedUnits, statementsPerUnit = 4, 9, 2

// Contention must be called after Run. It has no units if the episode has no table with rows.
func (g *Generator) Contention() Contention {
	filled := lists.Filter(g.tables, func(t *table) bool { return len(t.rows) > 0 })
	if len(filled) == 0 {
		return Contention{Serializable: true}
	}
	t := pick(g.rand, filled)
	c := Contention{Serializable: g.chance(55)}
	if c.Serializable {
		for range serializableUnits {
			c.Units = append(c.Units, transaction("SERIALIZABLE", func() *Statement { return Parse(g.rowStatement(t)) }))
		}
		return c
	}
	// Units that draw from a few statements often run the same one, or change the same object.
	changes := []*Statement{g.concurrentExample(t), g.concurrentExample(t), g.concurrentExample(t), g.concurrentExample(t)}
	draw := func() *Statement {
		if g.chance(45) {
			return pick(g.rand, changes)
		}
		return Parse(g.rowStatement(t))
	}
	for range mixedUnits {
		if s := pick(g.rand, changes); s != nil && g.chance(25) {
			c.Units = append(c.Units, []*Statement{s})
			continue
		}
		level := pick(g.rand, []string{"READ COMMITTED", "READ COMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"})
		c.Units = append(c.Units, transaction(level, draw))
	}
	return c
}

// transaction returns BEGIN and some statements from draw, which may return nil.
func transaction(level string, draw func() *Statement) []*Statement {
	statements := []*Statement{Parse("BEGIN ISOLATION LEVEL " + level)}
	for range statementsPerUnit {
		if s := draw(); s != nil {
			statements = append(statements, s)
		}
	}
	return statements
}

// concurrentExample returns a statement of concurrent.sql or grafts.sql for t, or nil. Unlike a
// graft, it runs no prerequisites, and its objects keep their names.
func (g *Generator) concurrentExample(t *table) *Statement {
	script := pick(g.rand, []*Script{g.corpus.concurrent, g.corpus.concurrent, g.corpus.grafts})
	s := pick(g.rand, script.Statements[hostStatements:])
	if s.isGlobal() || s.Mentions("role") {
		return nil
	}
	names := g.matchColumns(script.Statements[0].Tree.(*tree.CreateTable), t)
	names["host"], names["guest"] = t.String(), fmt.Sprint("guest_", g.database)
	return s.rename(names)
}

// Signals reports whether the statement cancels or ends other sessions.
func (s *Statement) Signals() bool { return s.Mentions("pg_cancel_backend", "pg_terminate_backend") }

// MayChangeSchema reports whether the statement is neither DML nor controls a transaction.
func (s *Statement) MayChangeSchema() bool { return !s.IsDML() && !s.ControlsTransaction() }
