package scenarios

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

// TestReplayOnPostgres replays a run on a real PostgreSQL, as -reference does.
func TestReplayOnPostgres(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	pg := postgres.Start(t)
	for _, name := range soak.Size([]string{"sql-routines"}, []string{"serial-replay-distributed", "sql-routines"}) {
		t.Run(name, func(t *testing.T) { replayOnPostgres(t, name, pg) })
	}
}

func replayOnPostgres(t *testing.T, scenario string, pg *postgres.Server) {
	s, err := Load(scenario)
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	res, err := Run(r, Options{Reference: pg.ConnString()})
	if err != nil {
		t.Fatal(err)
	}
	replayed := false
	for _, v := range res.Verdicts {
		if v.Valid != checker.OK {
			t.Error(v)
		}
		replayed = replayed || v.Check == "serial-replay" && !v.Unjudged && strings.Contains(v.Summary, "agree with PostgreSQL")
	}
	if !replayed {
		t.Error("nothing was replayed on PostgreSQL")
	}
}
