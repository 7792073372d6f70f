package integration

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// TestDroppedColumnsAreEmptied: when a column has been dropped, or has got another type, no row keeps what it had there. Earlier versions do
// until the GC TTL has passed.
func TestDroppedColumnsAreEmptied(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"sql.online": 1, "gc.ttl": int64(20 * time.Second), "gc.interval": int64(time.Second)})
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		ask := func(sql string) {
			if err := c.Query(task, sql, &printer{new(strings.Builder), nil}); err != nil {
				t.Errorf("%s: %v", sql, err)
			}
		}
		count := func(what string) (rows, versions int) {
			found, err := db.Scan(task, keys.TablePrefix(52), keys.TablePrefix(60), 0)
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range found {
				rows += bytes.Count(r.Value, []byte(what))
			}
			it := w.Cluster.Nodes()[0].Server().Engine().NewIter(keys.TablePrefix(52), keys.TablePrefix(60))
			defer it.Close()
			for ok := it.First(); ok; ok = it.Next() {
				versions += bytes.Count(it.Value(), []byte(what))
			}
			return rows, versions
		}
		ask("CREATE TYPE pair AS (a STRING, b STRING)")
		ask("CREATE TABLE t (k INT PRIMARY KEY, gone STRING, typed STRING, kept STRING, half pair DEFAULT ROW('what is half', NULL))")
		ask("INSERT INTO t SELECT i, 'what is dropped', 'what is typed', 'what stays' FROM generate_series(1, 450) AS g(i)") // three transactions of a job
		for _, x := range []struct{ what, change string }{
			{"what is dropped", "ALTER TABLE t DROP COLUMN gone"},
			{"what is half", "ALTER TABLE t DROP COLUMN half"},
			{"what is typed", "ALTER TABLE t ALTER COLUMN typed TYPE BYTES USING 'other'"},
		} {
			if rows, _ := count(x.what); rows != 450 {
				t.Errorf("%d rows have %q at first", rows, x.what)
			}
			ask(x.change)
			if rows, versions := count(x.what); rows != 0 || versions < 450 {
				t.Errorf("%s: %d rows have its values, and %d versions of rows", x.change, rows, versions)
			}
		}
		task.Sleep(time.Minute)
		if _, versions := count("what is"); versions != 0 {
			t.Errorf("%d versions of rows have values of dropped columns when the GC TTL has passed", versions)
		}
		if rows, _ := count("what stays"); rows != 450 {
			t.Errorf("%d rows are left with the column that stays", rows)
		}
		return nil
	})
}
