package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// holdsVariable has the URL at which the test process answers isHolding.
const holdsVariable = "EXEC_TEST_HOLDS"

// isHolding reports whether the run that has started this process is holding a connection.
func isHolding() (holding bool, err error) {
	response, err := http.Get(os.Getenv(holdsVariable) + "?port=" + os.Getenv("PGPORT"))
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&holding)
	return holding, err
}

// awaitHold waits until a connection is held or ended is closed, and reports whether one was held.
func awaitHold(ended <-chan struct{}) (held bool, err error) {
	for !held && err == nil {
		select {
		case <-ended:
			return false, nil
		case <-time.After(5 * time.Millisecond):
			held, err = isHolding()
		}
	}
	return held, err
}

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

// runRequests runs each request on its own connection, and starts the next when it has ended, or
// when a connection is held during one of its statements that begin with *.
//
// In a statement, $ is the request's last result other than an id, $+ is that plus one, and # is the
// request's number. The statement "on time" fails a request that was
// held, "in order" one that a later request has passed, and "current" such a one if its result is 0.
// "after the first" waits until the first request has ended, unless that is held.
func runRequests(requests []string) error {
	ctx := context.Background()
	conns, errs := make([]*pgconn.PgConn, len(requests)), make([]error, len(requests))
	for i := range conns {
		conns[i], errs[i] = pgconn.Connect(ctx, "")
		if errs[i] != nil {
			return errs[i]
		}
		defer conns[i].Close(ctx)
	}
	var running sync.WaitGroup
	var lastEnded atomic.Int64
	first, endFirst := context.WithCancel(ctx)
	defer endFirst()
	for i, request := range requests {
		turn, startNext := context.WithCancel(ctx)
		running.Go(func() {
			if i == 0 {
				defer endFirst()
			}
			defer startNext()
			defer lastEnded.Store(int64(i))
			last := ""
			for sql := range strings.SplitSeq(request, "; ") {
				switch passed := lastEnded.Load() > int64(i); {
				case sql == "on time" && turn.Err() != nil, sql == "in order" && passed, sql == "current" && passed && last == "0":
					errs[i] = errors.Join(errs[i], errors.New("not ok 1 "+sql))
				case sql == "after the first":
					_, err := awaitHold(first.Done())
					errs[i] = errors.Join(errs[i], err)
				case sql != "on time" && sql != "in order" && sql != "current":
					n, _ := strconv.Atoi(last) // only numbers are used with $+
					r := execMarked(conns[i], strings.NewReplacer("$+", strconv.Itoa(n+1), "$", last, "#", strconv.Itoa(i)).Replace(sql), startNext)
					errs[i] = errors.Join(errs[i], r.Err)
					if len(r.Rows) > 0 && r.FieldDescriptions[0].Name != "id" {
						last = string(r.Rows[0][0])
					}
				}
			}
		})
		<-turn.Done()
	}
	running.Wait()
	return errors.Join(errs...)
}

// execMarked runs a statement of runRequests. If that is marked, it calls onHeld when a hold begins.
func execMarked(c *pgconn.PgConn, sql string, onHeld func()) (r *pgconn.Result) {
	sql, marked := strings.CutPrefix(sql, "*")
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r = c.ExecParams(context.Background(), sql, nil, nil, nil, nil).Read()
	}()
	var held bool
	var err error
	if marked {
		held, err = awaitHold(ended)
	}
	if held {
		onHeld()
	}
	<-ended
	r.Err = errors.Join(r.Err, err)
	return r
}
