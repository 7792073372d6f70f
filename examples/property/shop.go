// Package property is a small shop with property tests on the simulated database. It has three planted
// bugs, which are off by default:
//
//	go test ./examples/property
//	go test ./examples/property -run TestShop -bug lost-update
package property

import (
	"context"
	"database/sql"
	"fmt"
	"time"
)

// Bug selects a planted bug. The empty Bug is the correct shop.
type Bug string

// The planted bugs.
const (
	// LostUpdate reads a balance without a lock, and writes it back.
	LostUpdate Bug = "lost-update"
	// DoublePayment takes a failed COMMIT for a rollback, and pays again.
	DoublePayment Bug = "double-payment"
	// LostOrder takes a timeout for a slow success, and acknowledges the order.
	LostOrder Bug = "lost-order"
)

// InitialBalance is what the accounts 1 and 2 start with.
const InitialBalance = 1_000_000

// Migrate creates the tables and the accounts.
func Migrate(db *sql.DB) error {
	_, err := db.Exec(fmt.Sprintf(`
		CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
		CREATE TABLE payments (id int PRIMARY KEY, amount int);
		CREATE TABLE orders (id int PRIMARY KEY);
		INSERT INTO accounts VALUES (1, %[1]d), (2, %[1]d)`, InitialBalance))
	return err
}

// Shop is the application. It knows nothing of the simulator.
type Shop struct {
	DB  *sql.DB
	Bug Bug
}

// Pay charges an account, once for each payment ID.
func (s Shop) Pay(id, account, amount int) error {
	return retry(5*time.Second, func(ctx context.Context) error {
		tx, err := s.DB.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		defer tx.Rollback()
		result, err := tx.ExecContext(ctx, "INSERT INTO payments VALUES ($1, $2) ON CONFLICT DO NOTHING", id, amount)
		if err != nil {
			return err
		}
		if inserted, _ := result.RowsAffected(); inserted == 0 && s.Bug != DoublePayment {
			return nil // an earlier attempt has committed
		}
		query := "SELECT balance FROM accounts WHERE id = $1"
		if s.Bug != LostUpdate {
			query += " FOR UPDATE"
		}
		var balance int
		if err := tx.QueryRowContext(ctx, query, account).Scan(&balance); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "UPDATE accounts SET balance = $1 WHERE id = $2", balance-amount, account); err != nil {
			return err
		}
		return tx.Commit()
	})
}

// Order stores an order. A nil error acknowledges it.
func (s Shop) Order(id int) error {
	return retry(1500*time.Millisecond, func(ctx context.Context) error {
		err := s.insertOrder(ctx, id)
		if s.Bug == LostOrder && ctx.Err() != nil {
			return nil
		}
		return err
	})
}

func (s Shop) insertOrder(ctx context.Context, id int) error {
	tx, err := s.DB.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.ExecContext(ctx, "INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING", id); err != nil {
		return err
	}
	return tx.Commit()
}

// Totals are the sum of all charges and the number of orders.
type Totals struct{ Charged, Orders int }

// Totals returns the current totals.
func (s Shop) Totals() (t Totals, err error) {
	err = retry(5*time.Second, func(ctx context.Context) error {
		const query = "SELECT sum($1 - balance), (SELECT count(*) FROM orders) FROM accounts"
		return s.DB.QueryRowContext(ctx, query, InitialBalance).Scan(&t.Charged, &t.Orders)
	})
	return t, err
}

// retry repeats an idempotent request for up to ten minutes, with a timeout for each attempt.
func retry(timeout time.Duration, attempt func(context.Context) error) error {
	start := time.Now()
	for backoff := 50 * time.Millisecond; ; backoff = min(2*backoff, 2*time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		err := attempt(ctx)
		cancel()
		if err == nil || time.Since(start) > 10*time.Minute {
			return err
		}
		time.Sleep(backoff)
	}
}
