package suite

import (
	"strings"
	"testing"
)

func TestEnvironmentLacksWhatDriversRefuse(t *testing.T) {
	got, err := environment([]string{"PGGSSENCMODE=require", "PGSERVICE=shop"}, "postgres://root@127.0.0.1:9/d", 1, nil)
	const want = "DATABASE_URL=postgresql://root@127.0.0.1:9/d PGHOST=127.0.0.1 PGPORT=9 PGUSER=root PGDATABASE=d PGSSLMODE=disable SIMULATE_SEED=1"
	if err != nil || strings.Join(got, " ") != want {
		t.Errorf("got %q, %v", got, err)
	}
}
