package waits

import (
	"fmt"
	"strings"
	"time"
)

// A statement that names its rows by key must not wait for the writers of other rows. It does wait
// if its plan scans a table, or if the plan of one of its checks or cascades does. An optimizer finds
// such a scan cheap when its statistics say that the table is small.

// relatedTables have each kind of constraint that reads rows. Every column of a constraint has an index.
// Parent 0 is never changed, so that new rows can refer to it. Parent 1 has rows to which actions cascade.
// $feature stands for another element of a table.
const relatedTables = `;
CREATE TABLE parents (k INT PRIMARY KEY, u INT UNIQUE, w INT, v INT, INDEX (w), UNIQUE WITHOUT INDEX (w)$feature);
CREATE TABLE cascading (k INT PRIMARY KEY, parent INT REFERENCES parents ON DELETE CASCADE ON UPDATE CASCADE, INDEX (parent)$feature);
CREATE TABLE nulling (k INT PRIMARY KEY, parent INT REFERENCES parents (u) ON DELETE SET NULL ON UPDATE SET NULL, INDEX (parent)$feature);
CREATE TABLE restricting (k INT PRIMARY KEY, parent INT REFERENCES parents DEFERRABLE, INDEX (parent)$feature);
INSERT INTO parents VALUES (0, 0, 0, 0), (1, 1, 1, 0);
INSERT INTO cascading VALUES (0, 1);
INSERT INTO nulling VALUES (0, 1);
INSERT INTO restricting VALUES (0, 0)`

func childTables() []string { return []string{"cascading", "nulling", "restricting"} }

// drawRelatedTables returns the statements that create relatedTables, in most runs with statistics.
func (x *Test) drawRelatedTables() string {
	// Virtual columns and partial indexes change how the optimizer sees a table.
	feature := oneOf(x, "", "", ", x INT AS (k + 1) VIRTUAL", ", INDEX ((k + 1))", ", INDEX (k DESC) WHERE k > 0")
	sql := strings.ReplaceAll(relatedTables, "$feature", feature)
	if x.chance(75) {
		for _, table := range append(childTables(), "parents") {
			sql += "; ANALYZE " + table
		}
	}
	return sql
}

// drawBystanders draws a transaction that keeps uncommitted rows in all of relatedTables, and one that
// meanwhile uses other rows. Both roll back, so the tables stay small.
func (x *Test) drawBystanders() (scale time.Duration) {
	scale = 2 * time.Second
	writer, bystander := x.addSession(0, x.Clients[0]), x.addSession(x.prompt, x.Clients[1])
	for _, s := range []*session{writer, bystander} {
		x.configureSQL(s, scale)
		// A time-out would end a needless wait before the model reports it.
		s.lockTimeout, s.statementTimeout, s.idleTimeout = 0, 0, 0
		s.ending = rollback
	}
	if x.chance(75) {
		bystander.level = serializable // the reads of other levels pass all writers
	}
	inserts := "INSERT INTO parents VALUES ($n, $n, $n, 0)"
	for _, child := range childTables() {
		inserts += "; INSERT INTO " + child + " VALUES ($n, $n)"
	}
	writer.steps = []step{{x.relatedOperation(inserts), scale}}
	for range 1 + x.rng.IntN(3) {
		bystander.steps = append(bystander.steps, step{operation: x.relatedOperation(x.drawKeyedStatement())})
	}
	return scale
}

// drawKeyedStatement returns a statement on relatedTables that succeeds after any other such statement.
func (x *Test) drawKeyedStatement() string {
	child, key := oneOf(x, childTables()...), oneOf(x, "k", "u", "w")
	where := " WHERE " + key + oneOf(x, " = 1", " = 1", " IN (1, $n)")
	parents := " INTO parents VALUES ($n, $n, $n, 0)" + oneOf(x, "", ", (-$n, -$n, -$n, 0)")
	children := " INTO " + child + " VALUES ($n, 0)" + oneOf(x, "", ", (-$n, 0)")
	return oneOf(x,
		"SELECT v FROM parents"+where+oneOf(x, "", " FOR SHARE", " FOR UPDATE"),
		oneOf(x, "INSERT", "UPSERT")+parents,
		"INSERT"+parents+" ON CONFLICT "+oneOf(x, "DO NOTHING", "("+key+") DO NOTHING", "("+key+") DO UPDATE SET v = 1"),
		oneOf(x, "INSERT", "UPSERT")+children,
		"UPDATE parents SET "+oneOf(x, "k", "u", "w", "v")+" = $n"+where,
		"DELETE FROM parents"+where,
		"SET CONSTRAINTS ALL DEFERRED; INSERT INTO restricting VALUES ($n, $n), (-$n, -$n); "+
			"INSERT INTO parents VALUES ($n, $n, $n, 0), (-$n, -$n, -$n, 0); SET CONSTRAINTS ALL IMMEDIATE",
		"UPDATE "+child+" SET parent = 0 WHERE "+oneOf(x, "k = 0", "parent = 1"),
		"DELETE FROM "+child+" WHERE "+oneOf(x, "k = 0", "parent = 1"),
	)
}

// relatedOperation returns a statement on relatedTables, with a new key in place of $n. It claims no
// row, so no other session is a reason for it to wait.
func (x *Test) relatedOperation(sql string) operation {
	x.inserted += 2
	op := statement(strings.ReplaceAll(sql, "$n", fmt.Sprint(x.inserted)))
	op.extraTime = leftoverDelay // an earlier round may have left intents on the same rows
	return op
}
