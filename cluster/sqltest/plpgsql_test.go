package sqltest_test

import (
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/internal/host/soak"
)

func TestPLpgSQLScripts(t *testing.T) {
	soak.Slow(t)
	runScripts(t, "plpgsql", nil)
}

func TestPLpgSQLScriptsOnPostgres(t *testing.T) {
	soak.Slow(t)
	runScriptsOnPostgres(t, "plpgsql")
}

// TestCancelEndlessLoop checks that a loop lets other events happen, and that no handler catches a cancel.
func TestCancelEndlessLoop(t *testing.T) {
	w := sqltest.New(t, 1)
	g := openGateway(t, w, 0, "")
	for _, body := range []string{"LOOP END LOOP", "LOOP BEGIN PERFORM 1; EXCEPTION WHEN OTHERS OR query_canceled THEN NULL; END; END LOOP"} {
		w.Sim.Schedule(20*time.Millisecond, "cancel", g.conn.Cancel)
		g.expect(t, "DO $$ BEGIN "+body+"; END $$", "error 57014")
	}
	g.expect(t, "SELECT 1 AS alive", "alive: 1")
}
