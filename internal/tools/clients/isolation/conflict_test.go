package isolation

import (
	"testing"

	"simulacrum/internal/host/soak"
)

// ON CONFLICT DO NOTHING waits for the writer of a row with its unique value. Meanwhile another session
// may insert its primary key, which matters only if the first conflict goes away.
func TestDoNothingAfterWaitForSecondKey(t *testing.T) {
	soak.Slow(t)
	const schema = generatedSchema + "; CREATE UNIQUE INDEX ON t ((v / 10)) WHERE v % 10 < 5"
	p := pair{newSimulated(t, 1), newReference(t)}
	p.ours.control(schema)
	p.theirs.control(schema)
	for _, test := range []struct{ change, values string }{
		{"UPDATE t SET v = 11", "(4, 40, 1)"},
		{"UPDATE t SET u = 7", "(4, 40, 1)"},
		{"DELETE FROM t", "(4, 40, 1)"},
		{"UPDATE t SET u = 7", "(4, 12, 4)"},
		{"UPDATE t SET v = 11", "(4, 12, 4)"},
		{"UPDATE t SET v = 16", "(4, 12, 4)"}, // the row leaves the partial index
		{"UPDATE t SET v = 60", "(4, 12, 4)"},
	} {
		for _, meanwhile := range []string{"SELECT 1", "INSERT INTO t VALUES (4, 50)"} {
			c := p.run(t, script{generatedRows, allRows, []step{
				{0, "BEGIN"}, {0, test.change + " WHERE id = 1"},
				{1, "INSERT INTO t VALUES " + test.values + " ON CONFLICT DO NOTHING"},
				{2, "BEGIN"}, {2, meanwhile},
				{0, "COMMIT"},
			}})
			if c.theirs[2].waits[1] == nil {
				t.Errorf("the insert did not wait:\n%s", c.theirs)
			}
			if c.verdict != agree {
				t.Errorf("%s:\n%s", c.verdict, c)
			}
		}
	}
}

// The new row conflicts with another row in each of two partial indexes. If the first of those rows
// goes away, DO UPDATE changes the second.
func TestDoUpdateWithTwoArbiters(t *testing.T) {
	soak.Slow(t)
	const schema = "CREATE TABLE z (k int4 PRIMARY KEY, a int4, b int4, n int4); " +
		"CREATE UNIQUE INDEX ON z (a) WHERE b > 0; CREATE UNIQUE INDEX ON z (a) WHERE b < 11"
	const upsert = "INSERT INTO z VALUES (9, 1, 5, 0) ON CONFLICT (a) WHERE b > 1 AND b < 11 DO UPDATE SET n = z.n + 1 RETURNING k"
	p := pair{newSimulated(t, 1), newReference(t)}
	p.ours.control(schema)
	p.theirs.control(schema)
	// At REPEATABLE READ, the statement waits for the lock on a newer row before it fails.
	interleavings := [][]step{{{1, "BEGIN ISOLATION LEVEL REPEATABLE READ"}, {1, "SELECT count(*) FROM z"},
		{0, "UPDATE z SET n = 5 WHERE k = 1"}, {0, "BEGIN"}, {0, "SELECT k FROM z WHERE k = 1 FOR UPDATE"}, {1, upsert}, {0, "COMMIT"}}}
	for _, change := range []string{"DELETE FROM z", "UPDATE z SET n = 5", "UPDATE z SET a = 7", "UPDATE z SET k = 7"} {
		interleavings = append(interleavings, []step{{0, "BEGIN"}, {0, change + " WHERE k = 1"}, {1, upsert}, {0, "COMMIT"}})
	}
	for _, steps := range interleavings {
		c := p.run(t, script{"DELETE FROM z; INSERT INTO z VALUES (1, 1, 12, 0), (2, 1, -1, 0)", "SELECT * FROM z ORDER BY k", steps})
		if c.verdict != agree {
			t.Errorf("%s:\n%s", c.verdict, c)
		}
	}
}

// ON CONFLICT waits for an uncommitted entry of a partial index only if its own row belongs in the index.
func TestConflictInPartialIndex(t *testing.T) {
	soak.Slow(t)
	p := pair{newSimulated(t, 1), newReference(t)}
	testConflictInPartialIndex(t, p, "(a) WHERE b > 0")
	testConflictInPartialIndex(t, p, "(abs(a)) WHERE b > 0")
}

func testConflictInPartialIndex(t *testing.T, p pair, index string) {
	schema := "DROP TABLE IF EXISTS z; CREATE TABLE z (k int4 PRIMARY KEY, a int4, b int4, n int4); CREATE UNIQUE INDEX ON z " + index
	p.ours.control(schema)
	p.theirs.control(schema)
	for _, change := range []string{"INSERT INTO z VALUES (2, 2, 1, 0)", "UPDATE z SET a = 2", "UPDATE z SET b = 0", "DELETE FROM z"} {
		for _, values := range []string{"(9, 1, 1, 0)", "(9, 1, 0, 0)", "(9, 2, 1, 0)", "(9, 2, 0, 0)"} {
			for _, action := range []string{"DO NOTHING", index + " DO UPDATE SET n = z.n + 1"} {
				c := p.run(t, script{"DELETE FROM z; INSERT INTO z VALUES (1, 1, 1, 0)", "SELECT * FROM z ORDER BY k", []step{
					{0, "BEGIN"}, {0, change}, {1, "INSERT INTO z VALUES " + values + " ON CONFLICT " + action}, {0, "COMMIT"},
				}})
				if c.verdict != agree {
					t.Errorf("%s:\n%s", c.verdict, c)
				}
			}
		}
	}
}
