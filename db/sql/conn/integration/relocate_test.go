package integration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
)

// TestRelocatedAmongWriters: a table becomes REGIONAL BY ROW, gets a unique index and ceases to be so again, each by a job, while clients of
// three regions write rows and compete for unique values.
func TestRelocatedAmongWriters(t *testing.T) {
	soak.Slow(t)
	w := sqltest.Regions(t, 1, leases)
	said := amongWithPause(t, w, soak.Size(80*time.Millisecond, 20*time.Millisecond), `ALTER DATABASE defaultdb SET PRIMARY REGION "us-east"; ALTER DATABASE defaultdb ADD REGION "us-west";
		ALTER DATABASE defaultdb ADD REGION "europe-west"; CREATE TABLE t (k INT PRIMARY KEY, u INT UNIQUE, v INT, o INT, INDEX i (v));
		INSERT INTO t SELECT i, i, i % 7, i FROM generate_series(1, 300) AS g(i)`,
		func(r *rand.Rand) string {
			k := r.IntN(500)
			return []string{
				fmt.Sprintf("INSERT INTO t VALUES (%d, %d, %d, %d)", k, r.IntN(600), r.IntN(9), k),
				fmt.Sprintf("UPSERT INTO t VALUES (%d, %d, %d, %d)", k, r.IntN(600), r.IntN(9), k),
				fmt.Sprintf("UPDATE t SET v = %d WHERE k = %d", r.IntN(9), k),
				fmt.Sprintf("DELETE FROM t WHERE u = %d", k),
			}[r.IntN(4)]
		}, []sqlstate.Code{sqlstate.UniqueViolation},
		"ALTER TABLE t SET LOCALITY REGIONAL BY ROW",
		"CREATE UNIQUE INDEX o ON t (o)",
		"SELECT count(DISTINCT crdb_region) FROM t",
		"ALTER TABLE t SET LOCALITY REGIONAL BY TABLE",
		"SELECT count(*) FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND status = 'succeeded'",
	)
	for i, want := range []string{"ALTER TABLE\n", "CREATE INDEX\n", "count\n  3\n", "ALTER TABLE\n", "count\n  3\n"} {
		if !strings.HasPrefix(said[i], want) {
			t.Errorf("statement %d: %s, not %s", i, said[i], want)
		}
	}
	agree(t, w, "t", "t_u_key", "k, u")
	agree(t, w, "t", "i", "k, v")
	agree(t, w, "t", "o", "k, o")
}
