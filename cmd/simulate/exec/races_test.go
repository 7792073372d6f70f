//go:build unix

package exec

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/soak"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

// depositTwice makes two deposits that read and then write. The second begins when the first has
// ended or is held, so only a hold makes them overlap.
func depositTwice() (err error) {
	ctx := context.Background()
	var conns [2]*pgx.Conn
	for i := range conns {
		conns[i], err = pgx.Connect(ctx, os.Getenv("DATABASE_URL"))
		if err != nil {
			return err
		}
		defer conns[i].Close(ctx)
	}
	deposit := func(tx pgx.Tx) error {
		var amount int
		err := tx.QueryRow(ctx, "SELECT amount FROM deposits WHERE id = $1", 0).Scan(&amount)
		if err == nil {
			_, err = tx.Exec(ctx, fmt.Sprint("UPDATE deposits SET amount = ", amount+1))
		}
		return err
	}
	var firstErr error
	firstEnded := make(chan struct{})
	go func() {
		defer close(firstEnded)
		firstErr = pgx.BeginFunc(ctx, conns[0], deposit)
	}()
	_, err = awaitHold(firstEnded)
	secondErr := pgx.BeginFunc(ctx, conns[1], deposit)
	<-firstEnded
	return errors.Join(err, firstErr, secondErr)
}

func TestEachRaceFindsLostUpdate(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	code, printed := simulateExec(t, dir, walletArgs("twice", "-each-race", "-seeds", "1-1", untilOvertaken)...)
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
