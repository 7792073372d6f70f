package logins

import (
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/postgres"
	"simulacrum/workloads/internal/wire"
)

// TestModelOnPostgres checks the model and the client: PostgreSQL gives the predicted outcomes.
func TestModelOnPostgres(t *testing.T) {
	server := postgres.Start(t)
	root, err := server.Connect("postgres", "root")
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	exec := func(sql string) {
		if _, err := root.Exec(sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	try := func(l *login) string {
		c, err := net.Dial("unix", filepath.Join(server.Dir(), ".s.PGSQL.5432"))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		outcome, err := l.run(wire.NewConn(c), "postgres")
		if err != nil {
			t.Fatalf("%+v: %v", l, err)
		}
		return outcome
	}
	exec(fmt.Sprintf("COPY (SELECT 'local all all scram-sha-256') TO '%s/data/pg_hba.conf'; SELECT pg_reload_conf()", server.Dir()))
	for start := time.Now(); try(&login{user: "u"}) != wrongPassword; time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			t.Fatal("PostgreSQL does not ask for passwords")
		}
	}
	r, s, seen := rand.New(rand.NewPCG(1, 0)), state{}, map[string]bool{}
	for i := 0; i < 100 && (i < len(flaws) || len(seen) < 5); i++ {
		var sql string
		sql, s = drawChange(r, "u", fmt.Sprint("secret", i), s.exists)
		if i == 1 && s.exists { // rarely drawn
			sql, s.canLogin = sql+"; ALTER ROLE u NOLOGIN", false
		}
		exec(sql)
		logins := []*login{drawLogin(r, "u", s.password)}
		if i < len(flaws) {
			logins = append(logins, &login{user: "u", password: s.password, flaw: flaws[i]}, &login{user: "u", password: s.password, becomeRoot: []string{"role", "root"}})
		}
		for _, l := range logins {
			if slices.Contains(l.becomeRoot, "session_authorization") {
				continue // PostgreSQL ignores this startup parameter
			}
			got := try(l)
			if seen[got] = true; !slices.Equal(l.outcomes([]state{s}), []string{got}) {
				t.Errorf("after %s, %+v: got %s, want %v", sql, l, got, l.outcomes([]state{s}))
			}
		}
	}
	if len(seen) != 5 {
		t.Errorf("only these outcomes occurred: %v", seen)
	}
}

func TestPossibleStates(t *testing.T) {
	at := func(password string, outcome history.Outcome, call, end int64) change {
		return change{state{password: password}, &history.Op{Outcome: outcome, Call: call, Return: end}}
	}
	changes := []change{
		at("unknown", history.Info, 1, 2), at("replaced", history.OK, 3, 4), at("racing", history.OK, 5, 7), at("last", history.OK, 6, 8),
		at("failed", history.Fail, 9, 10), at("overlapping", history.OK, 11, 13), at("later", history.OK, 15, 16),
	}
	var got []string
	for _, s := range possibleStates(changes, &history.Op{Call: 12, Return: 14}, false) {
		got = append(got, s.password)
	}
	if want := []string{"unknown", "racing", "last", "overlapping"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
