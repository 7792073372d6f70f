package sqltest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/internal/host/soak"
)

// Writers that start at the same instant never commit overlapping rows, and one of them succeeds.
func TestExclusionUnderConcurrency(t *testing.T) {
	soak.Slow(t)
	sessions, rng := []string{"a", "b", "c"}, rand.New(rand.NewPCG(1, 1))
	for _, w := range []*sqltest.World{sqltest.ReadCommitted(t, 3), sqltest.With(t, 3, nil)} {
		db := &simulatedSessions{t: t, w: w, open: map[string]*gateway{}, results: map[string]string{}}
		for i, s := range sessions {
			db.open[s] = openGateway(t, w, i, "")
		}
		db.open["a"].expect(t, `CREATE EXTENSION btree_gist; CREATE TABLE x (k int, r int4range, EXCLUDE USING gist (k WITH =, r WITH &&));
			CREATE TABLE y (k int, r int4range, EXCLUDE USING gist (k WITH =, r WITH &&) INITIALLY DEFERRED)`, "")
		for round := range soak.Size(12, 300) {
			table, clause := []string{"x", "y", "x"}[round%3], []string{"", "", "ON CONFLICT DO NOTHING"}[round%3]
			for i, s := range sessions {
				level := []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}[rng.IntN(3)]
				db.start(s, fmt.Sprintf("SET TRANSACTION ISOLATION LEVEL %s; INSERT INTO %s VALUES (%d, '[%d,9)') %s", level, table, round, i, clause))
			}
			for _, s := range sessions {
				got := db.result(s, false)
				if got != "none" && !strings.HasPrefix(got, "error 40") && (clause != "" || !strings.HasPrefix(got, "error 23P01")) {
					t.Fatalf("round %d: %s", round, got)
				}
			}
			db.open["a"].expect(t, fmt.Sprintf("SELECT count(*) FROM %s WHERE k = %d", table, round), "count: 1")
		}
	}
}
