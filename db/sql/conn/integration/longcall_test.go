package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

func TestTimeoutEndsLongCall(t *testing.T) {
	w := sqltest.New(t, 1)
	server := w.Cluster.Nodes()[0].Server()
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := server.SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		query := func(sql string) error { return c.Query(task, sql, &printer{new(strings.Builder), nil}) }
		if err := query("SELECT 1; SET statement_timeout = '3ms'"); err != nil {
			return err
		}
		for _, sql := range []string{
			"SELECT length(regexp_replace(repeat('ab ', 100000), '(a|b)+', 'c', 'g'))", // while it is planned
			"SELECT repeat('a', n) LIKE '%' || repeat('a', 1000) || 'b' FROM generate_series(10000, 10000) n",
			"SELECT iserror(repeat('a', n) ~ '(a?){900}b') FROM generate_series(10000, 10000) n",
			"SELECT repeat(' ', n)::int[] FROM generate_series(8000000, 8000000) n",
			"SELECT string_agg(repeat(' ', n), '') IS NULL FROM generate_series(5000000, 5000000) n",
		} {
			start := server.Env().Mono()
			err := query(sql)
			if took := server.Env().Mono() - start; err == nil || sqlstate.CodeOf(err) != sqlstate.QueryCanceled || took > 4*time.Millisecond {
				t.Errorf("%s: after %v, the error is %.100v", sql, took, err)
			}
		}
		return query("SELECT length(repeat('a', 1000000))")
	})
}
