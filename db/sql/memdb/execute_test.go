package memdb

import (
	"fmt"
	"testing"
)

func mustExec(t *testing.T, db *DB, sql string) *Result {
	t.Helper()
	r, err := db.Exec(sql)
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return r
}

// newNumbers returns a database with tiny batches, and a table t of 20 rows.
func newNumbers(t *testing.T) *DB {
	db := New()
	db.Sizes.BatchRows = 2
	mustExec(t, db, `CREATE TABLE t (k INT, id INT, v INT, PRIMARY KEY (k, id));
		INSERT INTO t SELECT i % 10, i, i % 3 FROM generate_series(1, 20) AS g (i)`)
	return db
}

// Each attempt checks that the failed operators have released their files and memory.
func TestOperatorsSurviveFailingTempFiles(t *testing.T) {
	for _, sql := range []string{
		"SELECT count(*) FROM t AS a INNER HASH JOIN t AS b ON a.k = b.id",
		"SELECT id FROM t EXCEPT ALL SELECT k FROM t ORDER BY 1",
		"SELECT DISTINCT k, v FROM t ORDER BY k, v",
		"SELECT v, sum(k) FROM t GROUP BY v ORDER BY v",
	} {
		db := newNumbers(t)
		want := fmt.Sprint(mustExec(t, db, sql).Rows)
		db.FailTempFiles = true
		failures := 0
		for limit := range int64(16) {
			db.Sizes.SpillBytes = 1 + limit
			db.Distribute = limit%2 == 1
			r := mustExec(t, db, sql)
			failures += r.FailedAttempts
			if got := fmt.Sprint(r.Rows); got != want {
				t.Errorf("%s: got %s, want %s", sql, got, want)
			}
		}
		if failures == 0 {
			t.Errorf("%s: no operation on a file failed", sql)
		}
	}
}

// Each node reads all of b. The bound of that scan must not become the constant NULL, which stands
// for the NULLs in the index.
func TestRemoteScanWithNullArgument(t *testing.T) {
	db := newNumbers(t)
	db.Distribute = true
	db.Config.ForceGeneric = true
	mustExec(t, db, "PREPARE q AS SELECT count(b.k) FROM t AS a LEFT JOIN t AS b ON b.k >= $1::INT")
	for _, c := range [][2]string{{"9", "[[40]]"}, {"NULL::INT", "[[0]]"}} {
		if got := fmt.Sprint(mustExec(t, db, "EXECUTE q ("+c[0]+")").Rows); got != c[1] {
			t.Errorf("with %s: got %s, want %s", c[0], got, c[1])
		}
	}
}

func TestPreparedWriteFollowsNewIndex(t *testing.T) {
	db := newNumbers(t)
	r := mustExec(t, db, "PREPARE q AS DELETE FROM t WHERE k > 0; CREATE INDEX i ON t (v); EXECUTE q; SELECT v FROM t@i")
	if len(r.Rows) != 2 {
		t.Errorf("the index has %d entries, want 2", len(r.Rows))
	}
}

// The order comes from an expression index, whose column only a projection computes. Only the gateway
// evaluates least, and streams from below that projection could not be merged.
func TestOrderOfExpressionIndexSurvivesDistribution(t *testing.T) {
	db := New()
	db.Distribute = true
	mustExec(t, db, `CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR);
		CREATE INDEX i ON t (least('z'::TEXT, s));
		INSERT INTO t SELECT i, chr(110 - i) FROM generate_series(1, 12) AS g (i)`)
	for _, list := range []string{"least('z'::TEXT, s)", "s", "s, k + 1"} {
		sql := "SELECT " + list + " FROM t@i ORDER BY least('z'::TEXT, s)"
		got := ""
		for _, row := range mustExec(t, db, sql).Rows {
			got += fmt.Sprint(row[0])
		}
		if want := "bcdefghijklm"; got != want {
			t.Errorf("%s: got %s, want %s", sql, got, want)
		}
	}
}
