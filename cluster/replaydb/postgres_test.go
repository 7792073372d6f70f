package replaydb

import (
	"testing"

	"simulacrum/checker/history"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/serial"
)

// The second statement changes no catalog row, and leaves an invalidation that PostgreSQL processes
// only when its savepoint is released. A savepoint within that one fails with XX000.
func TestReplayOnPostgresReleasesSavepoints(t *testing.T) {
	soak.Slow(t)
	reference, err := Postgres(postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	x := &serial.Txn{Atomic: true, Commit: history.Timestamp{Wall: 1}, Sequence: 1}
	for _, sql := range []string{"CREATE DOMAIN d AS int NOT NULL", "ALTER DOMAIN d DROP CONSTRAINT IF EXISTS c", "ALTER DOMAIN d DROP NOT NULL"} {
		x.Steps = append(x.Steps, serial.Step{Statement: serial.Statement{SQL: sql, Writes: true}, Result: &serial.Result{}})
	}
	r, err := serial.Replay(&serial.Log{Txns: []*serial.Txn{x}}, reference)
	if err != nil || r.Mismatch != nil || r.Replayed != 1 {
		t.Errorf("got %+v, %v", r, err)
	}
}
