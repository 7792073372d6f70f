//go:build unix

package exec

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/soak"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

// depositTwice makes two deposits that read and then write. The second begins when the first has
// ended, or has been delayed for half a second of virtual time. So only a hold makes them overlap.
func depositTwice() error {
	ctx, url := context.Background(), os.Getenv("DATABASE_URL")
	deposit := func() error {
		c, err := pgx.Connect(ctx, url)
		if err != nil {
			return err
		}
		defer c.Close(ctx)
		return pgx.BeginFunc(ctx, c, func(tx pgx.Tx) error {
			var amount int
			if err = tx.QueryRow(ctx, "SELECT amount FROM deposits WHERE id = $1", 0).Scan(&amount); err == nil {
				_, err = tx.Exec(ctx, fmt.Sprint("UPDATE deposits SET amount = ", amount+1))
			}
			return err
		})
	}
	first := make(chan error, 1)
	go func() { first <- deposit() }()
	for len(first) == 0 {
		time.Sleep(50 * time.Millisecond)
		held, err := query(url, "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'UPDATE%' AND query_start < now() - interval '0.5s'")
		if err != nil {
			return err
		} else if held != "0" {
			break
		}
	}
	return errors.Join(deposit(), <-first)
}

func TestEachRaceFindsLostUpdate(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	code, printed := simulateExec(t, dir, walletArgs("twice", "-each-race", "-seeds", "1-1")...)
	expect(t, code, run.ExitSafety, printed, "held at 2 places", "lost update: SELECT amount FROM deposits WHERE id = ?; UPDATE deposits SET amount = ?",
		"UPDATE deposits SET amount = 6", "Under SERIALIZABLE the race disappears", "1 transaction ended with 40001")

	replay, err := runner.Scenarios{}.Run(run.Request{Scenario: filepath.Join(dir, "exec", "each-race-1", "scenario.toml"), Seed: 1})
	if err != nil || replay.Exit != run.ExitSafety || len(replay.Notes) > 0 {
		t.Errorf("the recording does not repeat the race: %+v, %v", replay, err)
	}
	code, printed = simulateExec(t, dir, walletArgs("twice", "-each-race", "-seeds", "1-1", "-pairs", "0", "-accept", "UPDATE deposits")...)
	expect(t, code, run.ExitOK, printed)
}

func TestHoldsAreVacuousWithoutConcurrency(t *testing.T) {
	soak.Slow(t)
	code, printed := simulateExec(t, t.TempDir(), walletArgs("idempotent", "-each-race", "-hold", "50ms", "-seeds", "1-1")...)
	expect(t, code, run.ExitVacuous, printed, "the sweep is vacuous", "no other connection was active: a race before the commit of INSERT INTO deposits")
}

func TestSweepReportsUpgrade(t *testing.T) {
	soak.Slow(t)
	code, printed := simulateExec(t, t.TempDir(), walletArgs("idempotent", "-fault", "cut before commit 1")...)
	expect(t, code, run.ExitOK, printed, "upgraded to SERIALIZABLE", "-isolation read-committed")
}
