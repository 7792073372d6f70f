//go:build unix

package monitor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/upstream"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis/faultspec"
)

// overlap runs a transaction twice, the second time while the first pauses after the statement held.
// A short hold there makes the session inspect both commits.
// In a statement, ":n" stands for the last result with that name.
func overlap(t *testing.T, template *upstream.Copy, held string, statements []string) checker.Verdict {
	database, err := template.Clone()
	check(t, err)
	session, err := Start(Config{Copy: database})
	check(t, err)
	check(t, session.Inject(faultspec.Spec{Action: faultspec.Hold, Hold: faultspec.HoldSpec{Limit: time.Millisecond, Statement: race.StatementName(held)}}))
	ended := make(chan error, 2)
	request := func(pause func()) {
		c, err := pgconn.Connect(t.Context(), session.URL())
		n := ""
		for i := 0; err == nil && i < len(statements); i++ {
			r := c.ExecParams(t.Context(), strings.ReplaceAll(statements[i], ":n", n), nil, nil, nil, nil).Read()
			if len(r.Rows) > 0 && r.FieldDescriptions[0].Name == "n" {
				n = string(r.Rows[0][0])
			}
			err = r.Err
			if statements[i] == held {
				pause()
			}
		}
		ended <- err
	}
	paused, resume := make(chan struct{}), make(chan struct{})
	go request(func() {
		close(paused)
		<-resume
	})
	select {
	case <-paused:
	case err := <-ended:
		t.Fatal(err)
	}
	go request(func() {})
	for waiting := false; !waiting && len(ended) == 0; time.Sleep(time.Millisecond) {
		rows, err := session.inspector.query(database.Database(), "SELECT 1 FROM pg_locks WHERE NOT granted")
		check(t, err)
		waiting = len(rows) > 0
	}
	close(resume) // the second request has ended, or waits for a lock
	check(t, <-ended)
	check(t, <-ended)
	return session.Stop().Verdicts[0]
}

func TestLostUpdatesOnARealServer(t *testing.T) {
	soak.Slow(t)
	template := newTemplate(t, `CREATE TABLE t (id int PRIMARY KEY, n int, other int); INSERT INTO t VALUES (0, 5, 0);
		CREATE TABLE pause (); CREATE VIEW v AS SELECT id, n AS total FROM t;
		CREATE FUNCTION get() RETURNS int STABLE LANGUAGE sql AS 'SELECT total FROM v';
		CREATE FUNCTION put(x int) RETURNS void LANGUAGE sql AS 'UPDATE t SET n = x'`)
	const (
		pause   = "SELECT count(*) FROM pause"
		read    = "SELECT n FROM t; " + pause + "; "
		write   = "UPDATE t SET n = :n + 1"
		prepare = "PREPARE w(int) AS UPDATE t SET n = "
		cte     = "WITH c AS (SELECT n FROM t %s) UPDATE t SET n = c.n + 1 FROM c; " + pause
	)
	cases := []struct{ lost, sound string }{
		{read + "UPDATE t SET other = 1 RETURNING *; " + write, read + "UPDATE t SET other = 1 RETURNING n; " + write},
		{fmt.Sprintf(cte, ""), fmt.Sprintf(cte, "FOR UPDATE")},
		{"SELECT get() AS n; " + pause + "; " + write, read + "SELECT total AS n FROM v FOR UPDATE; " + write},
		{read + "DELETE FROM t; INSERT INTO t VALUES (0, :n * 2)", read + "DELETE FROM t RETURNING n; INSERT INTO t VALUES (0, :n + 1)"},
		{read + write + " WHERE n >= 0", read + write + " WHERE n = :n"},
		{read + "UPDATE v SET total = :n + 1", read + "UPDATE v SET total = total + 1"},
		{read + "SELECT put(:n + 1)", "SELECT n FROM t FOR UPDATE; " + pause + "; SELECT put(:n + 1)"},
		{"UPDATE t SET n = (SELECT n + 1 FROM t); " + pause, "UPDATE t SET n = (SELECT n + 1); " + pause},
		{"UPDATE t SET n = u.n + 1 FROM t u; " + pause, "UPDATE t SET n = t.n + 1 FROM t u; " + pause},
		{"UPDATE t SET n = get() + 1; " + pause, "UPDATE t SET n = n + sign(get()); " + pause},
		{prepare + "$1; " + read + "EXECUTE w(:n + 1)", prepare + "n + $1; SELECT n FROM t FOR UPDATE; " + pause + "; EXECUTE w(1)"},
		{read + "MERGE INTO t USING (SELECT) s ON true WHEN MATCHED THEN UPDATE SET n = :n + 1", read + "MERGE INTO t USING (SELECT) s ON true WHEN MATCHED THEN UPDATE SET n = n + 1"},
	}
	for _, c := range cases[:soak.Size(4, len(cases))] {
		for _, script := range []string{c.lost, c.sound} {
			v := overlap(t, template, pause, strings.Split("BEGIN; "+script+"; COMMIT", "; "))
			want := "no failing pattern"
			switch {
			case script == c.lost:
				want = "lost update: "
			case strings.Contains(script, "MERGE"): // the parser lacks it, so its assignment is unknown
				want = "1 race may be harmful, which this check cannot decide"
			}
			if !strings.Contains(v.Summary, want) {
				t.Errorf("%s: got %q, want %q", script, v.Summary, want)
			}
		}
	}
}
