package logins

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/wire"
)

// TestModelOnPostgres checks the model and the client: PostgreSQL gives the predicted outcomes.
func TestModelOnPostgres(t *testing.T) {
	soak.Slow(t)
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
	// A login takes PostgreSQL a while, so only one of each kind is tried.
	r, exists, tried := rand.New(rand.NewPCG(1, 0)), false, map[string]bool{}
	for i := range 1000 {
		sql, s := drawChange(r, "u", fmt.Sprint("secret", i), exists)
		l := drawLogin(r, "u", s.password)
		want := l.outcomes([]state{s})
		kind := cmp.Or(string(l.flaw), fmt.Sprint(want, s.exists, s.expired, s.password == "", want[0] == loggedIn && strings.Contains(sql, mechanism)))
		if tried[kind] || slices.Contains(l.becomeRoot, "session_authorization") { // PostgreSQL ignores that parameter
			continue
		}
		exec(sql)
		exists, tried[kind], tried[want[0]] = s.exists, true, true
		if got := try(l); !slices.Equal(want, []string{got}) {
			t.Errorf("after %s, %+v: got %s, want %v", sql, l, got, want)
		}
	}
	for _, outcome := range []string{loggedIn, wrongPassword, noLogin, malformed, "42501"} {
		if !tried[outcome] {
			t.Errorf("no login had the outcome %s", outcome)
		}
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
