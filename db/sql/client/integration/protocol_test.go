package integration

import (
	"fmt"
	"slices"
	"testing"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// wideOffsets returns times whose text and binary formats are no valid input.
const wideOffsets = "SELECT '10:00 UTC+20'::TIMETZ, ARRAY['10:00:01.5 UTC-16:30', '09:00+01']::TIMETZ[]"

// dialogue returns what a client sees of some requests.
func dialogue(t *testing.T, p client.Protocol) (log []string) {
	w, done := sqltest.With(t, 1, map[string]int64{client.ProtocolKnob: int64(p), "sql.wire.flush.bytes": 16}), false
	w.Cluster.Clients()[0].Run(func(task env.Task, s *cluster.Session) {
		defer func() { done = true }()
		_, err := s.SQL(task, conn.Options{Settings: [][2]string{{"no_such_variable", "1"}}})
		log = append(log, string(sqlstate.CodeOf(err)))
		c, err := s.SQL(task, conn.Options{})
		if err != nil {
			t.Error(err)
			return
		}
		note := func(call func(*client.Result) error) {
			var r client.Result
			before := c.Commit()
			err := call(&r)
			log = append(log, fmt.Sprintf("%v %q %v notices=%d %v %c %s committed=%t", r.Names, r.Texts(), r.Tags, len(r.Notices), err, c.Status(), c.Server(), before.Less(c.Commit())))
		}
		for _, sql := range []string{
			"CREATE TYPE e AS ENUM ('a'); CREATE TABLE t (k INT PRIMARY KEY, b BYTES, d DECIMAL, e e)", "BEGIN", "INSERT INTO t VALUES (1, '', 1e3, 'a'), (2, NULL, 1.50, NULL)",
			"COMMIT", "BEGIN ISOLATION LEVEL READ COMMITTED", "SELECT *, (k, e), ARRAY[d], '1 day'::INTERVAL, B'01' FROM t", "SELECT 1 / 0", "SELECT 1", "ROLLBACK", "",
			wideOffsets,
		} {
			note(func(r *client.Result) error { return c.Query(task, sql, r) })
		}
		for _, sql := range []string{"SELECT nothing", "UPDATE t SET b = $1, d = $2 WHERE k = ANY ($3) RETURNING *, '2020-01-02'::DATE"} {
			log = append(log, fmt.Sprint(c.Prepare(task, "p", sql), c.Prepared("p")))
		}
		note(func(r *client.Result) error {
			return c.Run(task, "p", r, types.Bytes("\x00\xff"), nil, types.NewArray(types.IntType, []types.Datum{types.Int(2)}))
		})
		log = append(log, fmt.Sprint(c.Prepare(task, "wide", wideOffsets)))
		note(func(r *client.Result) error { return c.Run(task, "wide", r) })
		for _, sql := range []string{"COPY t FROM STDIN", "COPY t TO STDOUT", "SELECT 1"} {
			log = append(log, fmt.Sprint(c.Query(task, sql, nil) == nil, c.Broken()))
		}
	})
	for !done && len(w.Sim.Findings()) == 0 && w.Sim.Step() {
	}
	if !done {
		t.Fatalf("protocol %d: the client did not finish: %v", p, w.Sim.Findings())
	}
	return log
}

func TestProtocolsAgree(t *testing.T) {
	want := dialogue(t, client.Native)
	for _, p := range []client.Protocol{client.PostgresSimple, client.PostgresExtended} {
		if got := dialogue(t, p); !slices.Equal(got, want) {
			for i := range min(len(got), len(want)) {
				if got[i] != want[i] {
					t.Errorf("protocol %d, request %d:\ngot  %s\nwant %s", p, i, got[i], want[i])
				}
			}
			t.Errorf("protocol %d differs from the native one", p)
		}
	}
}
