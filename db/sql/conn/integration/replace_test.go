package integration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
)

// TestReplacedAmongWriters: a column goes, another gets another type, and the table another primary key, each by a job, while clients write
// rows and find them.
func TestReplacedAmongWriters(t *testing.T) {
	soak.Slow(t)
	w := sqltest.With(t, 3, leases)
	said := among(t, w, `CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT, s STRING NOT NULL, INDEX i (v), INDEX j (v) STORING (s));
		INSERT INTO t SELECT i, i + 1000, i % 7, 'x' FROM generate_series(1, 500) AS g(i)`,
		func(r *rand.Rand) string {
			k := r.IntN(800)
			return []string{
				fmt.Sprintf("INSERT INTO t (k, o, v) VALUES (%d, %d, %d) ON CONFLICT DO NOTHING", k, k+1000, r.IntN(9)),
				fmt.Sprintf("INSERT INTO t (k, o, v, s) VALUES (%d, %d, %d, 'y') ON CONFLICT DO NOTHING", k, k+1000, r.IntN(9)),
				fmt.Sprintf("UPDATE t SET v = %d WHERE k = %d", r.IntN(9), k),
				fmt.Sprintf("DELETE FROM t WHERE o = %d", k+1000),
			}[r.IntN(4)]
		}, []sqlstate.Code{sqlstate.NotNullViolation, sqlstate.UndefinedColumn}, // of the column, before and after it has gone
		"ALTER TABLE t DROP COLUMN s",
		"ALTER TABLE t ALTER COLUMN v TYPE DECIMAL",
		"ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (o)",
		"SELECT count(*) FROM t WHERE o <> k + 1000 OR v IS NULL",
		"SELECT string_agg(column_name || ' ' || data_type, ', ') AS c FROM [SHOW COLUMNS FROM t]",
		"SELECT index_name, string_agg(column_name, ', ' ORDER BY seq_in_index) AS c FROM [SHOW INDEXES FROM t] GROUP BY index_name ORDER BY index_name",
		"SELECT count(*) FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND status = 'succeeded'",
	)
	for i, want := range []string{"ALTER TABLE\n", "ALTER TABLE\n", "ALTER TABLE\n", "count\n  0\n", "c\n  k INT8, o INT8, v DECIMAL\n",
		"index_name | c\n  i | v, o\n  primary | o\n  t_k_key | k, o\n", "count\n  3\n"} {
		if !strings.HasPrefix(said[i], want) {
			t.Errorf("statement %d: %s, not %s", i, said[i], want)
		}
	}
	agree(t, w, "t", "t_k_key", "k, v, o")
	agree(t, w, "t", "i", "k, v, o")
}
