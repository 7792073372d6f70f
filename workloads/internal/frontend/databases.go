package frontend

import (
	"fmt"
	"strings"
)

// storedExpressions returns the ways to give the table $t an expression with the function $f.
func storedExpressions() []string {
	return []string{
		"ALTER TABLE $t ALTER v SET DEFAULT $f(1)",
		"ALTER TABLE $t ALTER v SET ON UPDATE $f(1)",
		"ALTER TABLE $t ADD CHECK ($f(k) > 0)",
		"ALTER TABLE $t ADD w INT AS ($f(k)) STORED",
		"CREATE INDEX ON $t ($f(k))",
		"CREATE INDEX ON $t (v) WHERE $f(k) > 0",
	}
}

// otherDatabases defines tables from a session whose database is not theirs. Their expressions call a
// function of the session's database, of the table's, or of both. A definition that is accepted must
// leave a table that sessions of both databases can write.
func (t *trial) otherDatabases() {
	other := t.databaseName("other")
	t.root.exec("CREATE DATABASE " + other)
	owner := t.connect("root", other)
	const create = "CREATE FUNCTION %s(INT) RETURNS INT IMMUTABLE LANGUAGE sql AS 'SELECT $1';"
	t.root.exec(fmt.Sprintf(create+create, "in_session", "in_both"))
	owner.exec(fmt.Sprintf(create+create, "in_table", "in_both"))
	for _, function := range []string{"in_session", "in_table", "in_both"} {
		t.repeat(2, func() { t.checkStoredCall(owner, other, function) })
	}
	owner.close()
	t.root.exec("DROP DATABASE " + other + " CASCADE")
}

// checkStoredCall creates a table that calls a function in the database of owner, or moves it there.
func (t *trial) checkStoredCall(owner *conn, database, function string) {
	table := database + ".public.t"
	definition := "CREATE TABLE $t (k INT PRIMARY KEY, v INT); " + pick(t.Rand, storedExpressions())
	first := table
	if t.chance(30) {
		first = "t"
		definition += "; ALTER TABLE t RENAME TO " + table
	}
	// The statements form one transaction, so a refusal leaves nothing behind.
	r := t.root.query(strings.NewReplacer("$t", first, "$f", function).Replace(definition))
	if r.Code != "" {
		isRefusal := r.Code == "0A000" || r.Code == "42883"
		t.check(isRefusal && function != "in_both", "the definition failed with %s: %s", r.Code, r.Message)
		return
	}
	for i, c := range []*conn{t.root, owner} {
		c.rows(fmt.Sprintf("INSERT INTO %s (k) VALUES (%d) RETURNING k", table, i+1), fmt.Sprint(i+1))
		c.rows(fmt.Sprintf("UPDATE %s SET k = k + 10 WHERE k < 10 RETURNING k", table), fmt.Sprint(i+11))
	}
	owner.exec("DROP TABLE t")
}
