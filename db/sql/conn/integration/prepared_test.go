package integration

import (
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// Placeholders that a text leaves out have no type, jobs may be named by one, and EXECUTE keeps to the columns that PREPARE saw.
func TestPreparedByText(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		defer c.Close(task)
		for _, x := range [][2]string{
			{"CREATE TABLE t (a INT PRIMARY KEY); PREPARE a AS SELECT * FROM t; EXECUTE a", ""},
			{"ALTER TABLE t ADD COLUMN b INT", ""},
			{"EXECUTE a", "cached plan must not change result type"},
			{"PREPARE b AS SELECT $1::INT + $3::INT", "could not determine data type of placeholder $2"},
			{"PREPARE d AS CANCEL JOB $1; EXECUTE d(123)", "job with ID 123 does not exist"},
			{"PREPARE e AS SELECT $1 = (3, 4); EXECUTE e((3, 4))", ""},
			{"SELECT ((1, 2) AS x)", "mismatch in tuple definition: 2 expressions, 1 labels"},
			{"SELECT * FROM t AS OF SYSTEM TIME '0.1us'", "too small"},
		} {
			err := c.Query(task, x[0], &printer{new(strings.Builder), nil})
			if (err == nil) != (x[1] == "") || err != nil && !strings.Contains(err.Error(), x[1]) {
				t.Errorf("%s: %v, want %q", x[0], err, x[1])
			}
		}
		return nil
	})
}
