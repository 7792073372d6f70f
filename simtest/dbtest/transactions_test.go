package dbtest_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/dbtest"
)

const accounts = 4

// TestTransactions is a state machine for the database's transaction layer. Clients in all regions move
// money between accounts on different ranges, under faults. Each balance must equal the sum of the
// transfers in the log, which must have exactly the acknowledged ones.
func TestTransactions(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 4)
	cfg := dbtest.Config{
		Isolation: "upgraded",
		Setup: script(
			"CREATE TABLE accounts (id int PRIMARY KEY, balance int)",
			"CREATE TABLE transfers (id int PRIMARY KEY)",
			"INSERT INTO accounts SELECT i, 0 FROM generate_series(0, 3) AS i",
			"ALTER TABLE accounts SPLIT AT VALUES (0), (2), (3), (4)"),
		Always:    []string{"SELECT sum(balance) = 0 FROM accounts"},
		DrawKnobs: dbtest.Knobs("txn.", "lock.", "tscache."),
	}
	dbtest.Check(t, dbtest.WithoutRaces(cfg), func(t *rapid.T, c *dbtest.Cluster) {
		m := &ledger{cluster: c}
		m.transfer(t)() // so that even a few short cases test the invariant
		t.Repeat(map[string]func(*rapid.T){
			"transfer": func(t *rapid.T) { m.transfer(t)() },
			"race":     func(t *rapid.T) { c.Concurrently(t, m.transfer(t), m.transfer(t), m.audit(t)) },
			"fault":    func(t *rapid.T) { c.Inject(c.Faults().Draw(t, "fault")) },
		})
		c.Heal()
		m.check(t)
	})
}

// ledger is the model of TestTransactions.
type ledger struct {
	cluster   *dbtest.Cluster
	balances  [accounts]int
	transfers int
}

func (m *ledger) drawPool(t *rapid.T) *pgxpool.Pool {
	return m.cluster.Pool(rapid.SampledFrom(m.cluster.Regions()).Draw(t, "region"))
}

// transfer draws a transfer, and returns the function that makes it exactly once.
func (m *ledger) transfer(t *rapid.T) func() {
	pool := m.drawPool(t)
	ids := rapid.Permutation([]int{0, 1, 2, 3}).Draw(t, "accounts")
	style := rapid.SampledFrom([]string{"plain", "locking", "savepoint"}).Draw(t, "style")
	m.transfers++
	id := m.transfers // also the amount, so that errors do not cancel out
	m.balances[ids[0]] -= id
	m.balances[ids[1]] += id
	read := "SELECT balance FROM accounts WHERE id = $1"
	if style == "locking" {
		read += " FOR UPDATE"
	}
	return func() {
		transact(t, pool, func(ctx context.Context, tx pgx.Tx) error {
			tag, err := tx.Exec(ctx, "INSERT INTO transfers VALUES ($1) ON CONFLICT DO NOTHING", id)
			if err != nil || tag.RowsAffected() == 0 {
				return err
			}
			for i, delta := range []int{-id, id} {
				var balance int
				if err := tx.QueryRow(ctx, read, ids[i]).Scan(&balance); err != nil {
					return err
				}
				if _, err := tx.Exec(ctx, "UPSERT INTO accounts VALUES ($1, $2)", ids[i], balance+delta); err != nil {
					return err
				}
			}
			if style == "savepoint" {
				_, err = tx.Exec(ctx, fmt.Sprintf("SAVEPOINT s; UPDATE accounts SET balance = 1000 WHERE id IN (%d, %d); ROLLBACK TO s", ids[1], ids[2]))
			}
			return err
		})
	}
}

// audit returns a function that checks the sum of one snapshot.
func (m *ledger) audit(t *rapid.T) func() {
	pool := m.drawPool(t)
	return func() {
		if sum := query(t, pool, "SELECT sum(balance)::int FROM accounts"); sum[0] != 0 {
			t.Fatalf("the balances add up to %d", sum[0])
		}
	}
}

func (m *ledger) check(t *rapid.T) {
	pool := m.drawPool(t)
	if got := query(t, pool, "SELECT balance FROM accounts ORDER BY id"); !slices.Equal(got, m.balances[:]) {
		t.Fatalf("the balances are %v, want %v", got, m.balances)
	}
	if got := query(t, pool, "SELECT id FROM transfers"); len(got) != m.transfers {
		t.Fatalf("the log has the transfers %v, want %d", got, m.transfers)
	}
}

func query(t *rapid.T, pool *pgxpool.Pool, sql string) (values []int) {
	transact(t, pool, func(ctx context.Context, tx pgx.Tx) (err error) {
		rows, _ := tx.Query(ctx, sql) // CollectRows returns the error
		values, err = pgx.CollectRows(rows, pgx.RowTo[int])
		return err
	})
	return values
}

// transact repeats a transaction until it commits.
func transact(t *rapid.T, pool *pgxpool.Pool, fn func(context.Context, pgx.Tx) error) {
	for start := time.Now(); ; time.Sleep(200 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		err := pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return fn(ctx, tx) })
		cancel()
		if err == nil {
			return
		}
		if time.Since(start) > 15*time.Minute || strings.Contains(err.Error(), "SQLSTATE XX") {
			t.Fatal(err)
		}
	}
}
