package integration

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// awaitBackfill returns when a job has filled the first rows in its nth pass over the table.
func (s *testSession) awaitBackfill(n int) {
	s.t.Helper()
	progress := regexp.MustCompile(`(\d+) rows`)
	s.w.DoAt(0, func(task env.Task, _ env.Env, _ *kv.DB) error {
		last := math.MaxInt
		for range 3000 {
			var out strings.Builder
			if err := s.conn.Query(task, "SELECT running_status FROM crdb_internal.jobs", &printer{&out, nil}); err != nil {
				return err
			}
			if m := progress.FindStringSubmatch(out.String()); m != nil {
				rows, _ := strconv.Atoi(m[1])
				if rows < last {
					n--
				}
				last = rows
			}
			if n == 0 {
				return nil
			}
			if err := task.Sleep(10 * time.Millisecond); err != nil {
				return err
			}
		}
		return errors.New("the pass has not begun")
	})
}

// Row 1 and the last row share keys in the new indexes, permanently or within one statement. The write comes after the
// backfill has filled the first rows, and before it reaches the last.
func TestWriteKeepsCopiedEntriesOfAnotherRow(t *testing.T) {
	const byRow = `ALTER DATABASE defaultdb SET PRIMARY REGION "us-east"; ALTER DATABASE defaultdb ADD REGION "us-west"; `
	const newKey, leaveRegions = "ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (n)", "ALTER TABLE t SET LOCALITY REGIONAL BY TABLE"
	for _, c := range []struct {
		name, index, last, change, write, where string
		pass, rows                              int
	}{
		{"delete", "INDEX i (v)", "300, 1, 1", newKey, "DELETE FROM t WHERE k = 300", "v = 1", 1, 299},
		{"new key", "INDEX i (v)", "300, 1, 1", newKey, "UPDATE t SET n = 300 WHERE k = 300", "v = 1 AND k <> 300", 1, 300},
		{"inverted", "INVERTED INDEX i (a)", "300, 1, 1, ARRAY[1]", newKey, "DELETE FROM t WHERE k = 300", "a @> ARRAY[1]", 1, 299},
		{"unique across regions", "UNIQUE INDEX i (v)", "300, 300, 0", leaveRegions, "UPDATE t SET v = v - 1 WHERE k IN (1, 300)", "v = 0", 2, 300},
		{"primary key across regions", "INDEX i (v)", "0, 300, 1", leaveRegions, "UPDATE t SET k = k - 1 WHERE k < 2", "v = 1 AND n = 1", 1, 300},
		{"move behind the backfill", "INDEX i (v)", "0, 300, 1", leaveRegions, "UPDATE t SET k = k - 1, crdb_region = 'us-east' WHERE k < 2", "v = 1 AND n = 1", 1, 300},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := sqltest.Regions(t, 1, map[string]int64{"sql.online": 1, "sql.backfill.rows": 2})
			s := openSession(t, w, 0)
			create := "CREATE TABLE t (k INT PRIMARY KEY, n INT NOT NULL, v INT, a INT[], " + c.index + ")"
			last := "INSERT INTO t VALUES (" + c.last + ")"
			if c.change == leaveRegions {
				s.run(byRow)
				create += " LOCALITY REGIONAL BY ROW"
				last = "INSERT INTO t (k, n, v, crdb_region) VALUES (" + c.last + ", 'us-west')"
			}
			s.run(create)
			s.run("INSERT INTO t SELECT i, i, i, ARRAY[i] FROM generate_series(1, 299) AS g (i)")
			s.run(last)
			change := openSession(t, w, 0).start(c.change)
			s.awaitBackfill(c.pass)
			s.run(c.write)
			change("ALTER TABLE")
			s.expect("SELECT n FROM t@i WHERE "+c.where, "n\n  1\n")
			// Only the primary index has all of these columns.
			s.expect("SELECT count(ROW(n, v, a)::TEXT) AS rows FROM t", fmt.Sprintf("rows\n  %d\n", c.rows))
		})
	}
}
