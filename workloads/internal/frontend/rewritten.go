package frontend

import (
	"fmt"
	"strings"
)

// rewriters returns statements that insert the rows $rows, and then change the first one again with
// $set. The functions rewrite and rewrites make that change.
func rewriters() []string {
	const insert = "INSERT INTO t (k, v) VALUES $rows"
	return []string{
		"WITH a AS (" + insert + " RETURNING k) INSERT INTO t (k) SELECT min(k) FROM a ON CONFLICT (k) DO UPDATE SET $set",
		insert + " RETURNING rewrite()",
		"INSERT INTO t (k, v) SELECT k + rewrite(), v FROM (VALUES $rows) AS given (k, v)",
		"CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION rewrites(); " + insert,
		"CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION rewrites(); " + insert,
	}
}

// rewrittenRows checks unique constraints on rows that one statement writes twice. A constraint
// without a unique index is checked by a query at the end of the statement, which must recognize the
// row in its later form.
func (t *trial) rewrittenRows() {
	for _, statement := range rewriters() {
		t.repeat(2, func() { t.checkRewrite(statement) })
	}
}

// checkRewrite runs one of the rewriters on a new table. It must fail exactly if a row repeats the
// value of another.
func (t *trial) checkRewrite(statement string) {
	constraint := t.oneOf("UNIQUE (v)", "UNIQUE (v) DEFERRABLE", "UNIQUE WITHOUT INDEX (v)", "UNIQUE WITHOUT INDEX (v) WHERE v > 0")
	set, want := "k = 101", []string{"101 1 0", "2 2 0", "9 9 0"}
	if t.chance(25) {
		set, want[0] = "w = 1", "1 1 1"
	}
	value, code := 1, ""
	if t.chance(25) {
		value, code = 9, "23505"
	}
	parts := strings.NewReplacer("$set", set, "$rows", fmt.Sprintf("(1, %d), (2, 2)", value))
	c := t.root
	c.exec(parts.Replace("BEGIN; CREATE TABLE t (k INT PRIMARY KEY, v INT, w INT DEFAULT 0, " + constraint + "); INSERT INTO t VALUES (9, 9); " +
		"CREATE FUNCTION rewrite() RETURNS INT LANGUAGE sql AS $$ UPDATE t SET $set WHERE k = 1; SELECT 0 $$; " +
		"CREATE FUNCTION rewrites() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM rewrite(); RETURN NEW; END $$"))
	c.expect(code, parts.Replace(statement))
	if code == "" {
		c.rows("SELECT * FROM t ORDER BY v", want...)
	}
	c.exec("ROLLBACK")
}
