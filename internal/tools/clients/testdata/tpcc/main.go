// Command tpcc runs go-tpc's TPC-C workload on PostgreSQL's protocol. The release that module proxies have speaks MySQL: its statements pass
// through a driver that gives placeholders, two types and a join the names that PostgreSQL knows.
//
//	tpcc URL prepare|run|check THREADS [TRANSACTIONS]
package main

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/lib/pq"
	"github.com/pingcap/go-tpc/tpcc"
)

// translate is a statement for PostgreSQL. None of the workload's has a question mark within a text.
func translate(q string) string {
	q = strings.NewReplacer("DATETIME", "TIMESTAMP", "STRAIGHT_JOIN", "CROSS JOIN").Replace(q)
	var b strings.Builder
	n := 0
	for _, r := range q {
		if r != '?' {
			b.WriteRune(r)
			continue
		}
		n++
		b.WriteString("$" + strconv.Itoa(n))
	}
	return b.String()
}

type connector struct{ driver.Connector }

func (c connector) Connect(ctx context.Context) (driver.Conn, error) {
	x, err := c.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return conn{x}, nil
}

type conn struct{ driver.Conn }

func (c conn) PrepareContext(ctx context.Context, q string) (driver.Stmt, error) {
	s, err := c.Conn.(driver.ConnPrepareContext).PrepareContext(ctx, translate(q))
	if err != nil {
		return nil, exitIfLost(err)
	}
	return stmt{s}, nil
}

type stmt struct{ driver.Stmt }

func (s stmt) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	rows, err := s.Stmt.(driver.StmtQueryContext).QueryContext(ctx, args)
	return rows, exitIfLost(err)
}

func (s stmt) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	result, err := s.Stmt.(driver.StmtExecContext).ExecContext(ctx, args)
	return result, exitIfLost(err)
}

// exitIfLost ends the program if a statement's connection is lost, and otherwise returns err. The workload runs
// statements of a sql.Conn while a transaction holds it, so database/sql would wait for ever to close it.
func exitIfLost(err error) error {
	if errors.Is(err, driver.ErrBadConn) {
		fmt.Println("the connection is lost")
		os.Exit(1)
	}
	return err
}

func (c conn) QueryContext(ctx context.Context, q string, args []driver.NamedValue) (driver.Rows, error) {
	return c.Conn.(driver.QueryerContext).QueryContext(ctx, translate(q), args)
}

func (c conn) ExecContext(ctx context.Context, q string, args []driver.NamedValue) (driver.Result, error) {
	return c.Conn.(driver.ExecerContext).ExecContext(ctx, translate(q), args)
}

func (c conn) BeginTx(ctx context.Context, o driver.TxOptions) (driver.Tx, error) {
	return c.Conn.(driver.ConnBeginTx).BeginTx(ctx, o)
}

func (c conn) Ping(ctx context.Context) error { return c.Conn.(driver.Pinger).Ping(ctx) }

func main() {
	if len(os.Args) < 4 {
		fmt.Fprintln(os.Stderr, "usage: tpcc URL prepare|run|check THREADS [TRANSACTIONS]")
		os.Exit(2)
	}
	threads, err := strconv.Atoi(os.Args[3])
	count := 0
	if err == nil && len(os.Args) > 4 {
		count, err = strconv.Atoi(os.Args[4])
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	base, err := pq.NewConnector(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	db := sql.OpenDB(connector{base})
	w, err := tpcc.NewWorkloader(db, &tpcc.Config{Threads: threads, Parts: 1, Warehouses: 1, CheckAll: os.Args[2] == "prepare"})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	var all sync.WaitGroup
	var mu sync.Mutex
	failed, retried, done := 0, 0, 0
	for i := range threads {
		all.Go(func() {
			ctx := w.InitThread(context.Background(), i)
			defer w.CleanupThread(ctx, i)
			defer func() { // the workload panics when it loses a connection while it prepares, and then waits for itself to clean up
				if p := recover(); p != nil {
					fmt.Println("the workload gave up:", p)
					os.Exit(1)
				}
			}()
			once := map[string]func(context.Context, int) error{"prepare": w.Prepare, "check": w.Check}[os.Args[2]]
			if once != nil {
				if err := once(ctx, i); err != nil {
					mu.Lock()
					defer mu.Unlock()
					fmt.Println(os.Args[2], "failed:", err)
					failed++
				}
				return
			}
			for n := 0; n < count/threads; {
				err := w.Run(ctx, i)
				mu.Lock()
				switch {
				case err == nil:
					n++
					done++
				case retryable(err):
					retried++
				default:
					fmt.Println("transaction failed:", err)
					failed++
					n++
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()
	fmt.Printf("%s: %d transactions, %d run again, %d errors\n", os.Args[2], done, retried, failed)
	if failed > 0 {
		os.Exit(1)
	}
}

// retryable reports what an application runs again. The workload wraps errors as text.
func retryable(err error) bool {
	for _, s := range []string{"restart transaction", "40001", "bad connection", "EOF", "connection reset", "cannot connect now"} {
		if strings.Contains(err.Error(), s) {
			return true
		}
	}
	return false
}
