package txnlog

import (
	"strings"
	"testing"

	"simulacrum/db/sql/conn"
)

func stepOf(sql string) Step {
	var statements []conn.Statement
	for text := range strings.SplitSeq(sql, ";") {
		statements = append(statements, conn.Statement{Text: text})
	}
	s := new(Namer).Step(statements, true)
	s.Eligible = true
	return s
}

func stepsOf(transactions ...string) (all Steps) {
	for _, sql := range transactions {
		all.Add(stepOf(sql))
	}
	return all
}

// The transactions of one row have the same name, and those of different rows do not.
func TestNames(t *testing.T) {
	seen := map[string]bool{}
	for _, row := range [][]string{
		{"UPDATE t", "UPDATE t SET a = 1", `update "x".t set a=-2 /* id 7 */`, "BEGIN; SAVEPOINT abc; SELECT 1; UPDATE t SET a = $1; UPDATE t SET a = 3; COMMIT"},
		{"UPDATE t", "UPDATE t SET b = 1"},
		{"INSERT t1; DELETE t2", "INSERT INTO t1 VALUES (1, 'a'); DELETE FROM t2 WHERE a IN (1)", "INSERT INTO t1 VALUES (1, 'a'), (2, 'b'); DELETE FROM t2 WHERE a IN (1, 2)"},
		{"DELETE tmp_*", "DELETE FROM tmp_20260101", "WITH d AS (SELECT 1) SELECT 2; DELETE FROM tmp_a81f22"},
		{"SELECT t", "SELECT count(*) FROM t FOR UPDATE"},
		{"SELECT pay", "SELECT pay(1)"},
		{"CREATE TABLE; TRUNCATE; CALL", "CREATE TABLE t (a int); TRUNCATE t; CALL p()"},
	} {
		want := stepOf(row[1]).Name
		if !Matches(row[0], want) || Matches(row[0][:len(row[0])-1], want) || seen[want] {
			t.Errorf("%s is named %q, want a new name for %q", row[1], want, row[0])
		}
		seen[want] = true
		for _, sql := range row[2:] {
			if got := stepOf(sql).Name; got != want {
				t.Errorf("%s is named %q, want %q", sql, got, want)
			}
		}
	}
}

const insert1, insert2 = "INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)"

func TestNthCountsEligibleStepsByName(t *testing.T) {
	all := stepsOf(insert1, insert1, "DELETE FROM t", insert2)
	all[0].Eligible = false
	if step, n := all.Nth(3); !Matches("INSERT t", step.Name) || n != 2 {
		t.Errorf("got occurrence %d of %q", n, step.Name)
	}
}

func TestRetried(t *testing.T) {
	for _, c := range []struct {
		name          string
		run, baseline Steps
		want          bool
	}{
		{"retry", stepsOf(insert1, insert1), stepsOf(insert1), true},
		{"random values", stepsOf(insert1, insert1), stepsOf(insert2), true},
		{"fixture of the next test", stepsOf(insert1, insert1), stepsOf(insert1, insert1), false},
		{"fixture with random values", stepsOf(insert1, insert1), stepsOf(insert2, insert2), false},
		{"other values", stepsOf(insert1, insert2), stepsOf(insert1), false},
	} {
		committed, rolledBack := c.run.Retried(c.run[0], 1, true, c.baseline), c.run[1:].Retried(c.run[0], 0, false, c.baseline)
		if committed != c.want || rolledBack != c.want {
			t.Errorf("%s: got %t after the commit and %t before it", c.name, committed, rolledBack)
		}
	}
}

// Recordings contain names, and replay exactly only while those keep their meaning.
func TestNamesAreStable(t *testing.T) {
	const want = "UPDATE t; INSERT u #496403"
	if got := stepOf("UPDATE s.t SET a = -1 WHERE b IN ($1, 'x'); INSERT INTO u VALUES (1), (2)").Name; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOrderOfStatementsIsIgnored(t *testing.T) {
	first := stepOf("INSERT INTO a VALUES (1); INSERT INTO b VALUES (2)").exact
	if stepOf("INSERT INTO b VALUES (2); INSERT INTO a VALUES (1)").exact != first {
		t.Error("another order is another transaction")
	}
	if stepOf("INSERT INTO a VALUES (2); INSERT INTO b VALUES (1)").exact == first {
		t.Error("exchanged values are the same transaction")
	}
}
