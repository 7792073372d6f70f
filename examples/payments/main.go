// Command payments is an HTTP payment service on a PostgreSQL database, with a wrong retry. It does
// not import the simulator, which finds the bug: see docs/applications.md.
//
//	payments -database URL -bank URL    the service
//	payments -be-bank                   the bank, which receives the charges
//
// A payment and its message to the bank are committed together, the message to an outbox table. A
// relay delivers each message at least once, and the bank ignores those that it has seen.
package main

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"strconv"
	"sync"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
)

var (
	databaseURL = flag.String("database", "", "URL of the database")
	bankURL     = flag.String("bank", "", "URL of the bank")
	beBank      = flag.Bool("be-bank", false, "run the bank instead of the service")
	fixed       = flag.Bool("fixed", false, "keep the ID of a payment across retries, which corrects the bug")
)

const schema = `
CREATE TABLE IF NOT EXISTS accounts (name TEXT PRIMARY KEY, last_order BIGINT NOT NULL);
CREATE TABLE IF NOT EXISTS payments (id TEXT PRIMARY KEY, account TEXT NOT NULL, order_id BIGINT NOT NULL);
CREATE TABLE IF NOT EXISTS outbox (payment TEXT PRIMARY KEY, order_id BIGINT NOT NULL)`

const (
	maxAttempts = 3
	timeout     = 5 * time.Second // of a request, or of one round of the relay
	pause       = 500 * time.Millisecond
)

func main() {
	flag.Parse()
	if *beBank {
		runBank()
		return
	}
	db, err := sql.Open("pgx", *databaseURL)
	if err != nil {
		log.Fatal(err)
	}
	s := &service{db}
	for err := s.migrate(); err != nil; err = s.migrate() {
		log.Printf("migration: %v", err)
		time.Sleep(pause)
	}
	go s.relay()
	http.HandleFunc("POST /accounts/{account}/payments", s.handlePay)
	http.HandleFunc("GET /accounts/{account}/last-order", s.handleLastOrder)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

type service struct{ db *sql.DB }

func (s *service) migrate() error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_, err := s.db.ExecContext(ctx, schema)
	return err
}

// handlePay charges an account for the order whose number is the request's body.
func (s *service) handlePay(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(io.LimitReader(r.Body, 32))
	order, err := strconv.ParseInt(string(body), 10, 64)
	if err != nil {
		http.Error(w, "the body must be an order number", http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	id := rand.Text()
	for range maxAttempts {
		if err = s.pay(ctx, id, r.PathValue("account"), order); err == nil {
			return
		}
		log.Printf("order %d, payment %s: %v", order, id, err)
		if !*fixed {
			// The bug: an error does not mean that the transaction was rolled back. If only the
			// response to COMMIT was lost, a new ID charges the order a second time.
			id = rand.Text()
		}
	}
	http.Error(w, err.Error(), http.StatusServiceUnavailable)
}

// pay records a payment and its message. It does nothing if the payment exists.
func (s *service) pay(ctx context.Context, id, account string, order int64) error {
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	result, err := tx.ExecContext(ctx, `INSERT INTO payments VALUES ($1, $2, $3) ON CONFLICT (id) DO NOTHING`, id, account, order)
	if err != nil {
		return err
	}
	if n, err := result.RowsAffected(); err != nil || n == 0 {
		return err
	}
	if _, err := tx.ExecContext(ctx, `INSERT INTO outbox VALUES ($1, $2)`, id, order); err != nil {
		return err
	}
	const setLastOrder = `INSERT INTO accounts VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET last_order = $2`
	if _, err := tx.ExecContext(ctx, setLastOrder, account, order); err != nil {
		return err
	}
	return tx.Commit()
}

func (s *service) handleLastOrder(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	var order int64
	switch err := s.db.QueryRowContext(ctx, `SELECT last_order FROM accounts WHERE name = $1`, r.PathValue("account")).Scan(&order); {
	case errors.Is(err, sql.ErrNoRows):
		http.NotFound(w, r)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		fmt.Fprint(w, order)
	}
}

// relay delivers the messages of the outbox for as long as the process runs.
func (s *service) relay() {
	for {
		err := s.deliverOne()
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			log.Printf("relay: %v", err)
		}
		if err != nil {
			time.Sleep(pause)
		}
	}
}

// deliverOne sends one message to the bank, and then deletes it.
func (s *service) deliverOne() error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var id string
	var order int64
	if err := s.db.QueryRowContext(ctx, `SELECT payment, order_id FROM outbox LIMIT 1`).Scan(&id, &order); err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, "PUT", fmt.Sprintf("%s/charges/%s?order=%d", *bankURL, id, order), nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the bank answered %s", response.Status)
	}
	_, err = s.db.ExecContext(ctx, `DELETE FROM outbox WHERE payment = $1`, id)
	return err
}

// runBank stands in for a payment provider. It logs each charge once.
func runBank() {
	var seen sync.Map
	http.HandleFunc("PUT /charges/{id}", func(_ http.ResponseWriter, r *http.Request) {
		if _, repeated := seen.LoadOrStore(r.PathValue("id"), true); !repeated {
			log.Printf("charged order %s, payment %s", r.FormValue("order"), r.PathValue("id"))
		}
	})
	log.Fatal(http.ListenAndServe(":9090", nil))
}
