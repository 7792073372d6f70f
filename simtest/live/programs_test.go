package live

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/observed"
)

// visit is one transaction of a program that writes values which are anything but unique: it reads some rows and spans, and then writes
// what depends on them.
func visit(ctx context.Context, c *pgx.Conn, rng *rand.Rand) error {
	a, b := rng.IntN(6), rng.IntN(6)
	exec := func(sql string, args ...any) error {
		_, err := c.Exec(ctx, sql, args...)
		return err
	}
	switch rng.IntN(12) { // of one statement, which commits with its write
	case 0:
		return exec("INSERT INTO leave SELECT $1::INT WHERE NOT EXISTS (SELECT 1 FROM leave WHERE id >= $2 AND id < $3)", a, a/3*3, a/3*3+3)
	case 1:
		return exec("UPDATE t SET v = (SELECT sum(v)::INT + 1 FROM t) % 4 WHERE id = $1", a)
	case 2:
		return exec("UPDATE t SET v = (SELECT v FROM t WHERE id = $1) WHERE id = $2", a, b)
	case 3: // blindly
		return exec("UPSERT INTO t SELECT $1, sum(v)::INT % 4 FROM t", a)
	case 6:
		return exec("UPSERT INTO t SELECT $1, v FROM t WHERE id = $2", a, b)
	case 7:
		return exec("UPSERT INTO t VALUES (0, $1), (1, $1), (2, $1), (3, $1), (4, $1), (5, $1)", a)
	case 4: // by key, which takes no transaction
		return exec("SELECT v FROM t WHERE id = $1", a)
	case 5:
		return exec("SELECT * FROM t AS OF SYSTEM TIME follower_read_timestamp()")
	}
	return pgx.BeginFunc(ctx, c, func(tx pgx.Tx) error {
		switch rng.IntN(5) {
		case 0: // only one of a group may be on leave
			group := a / 3 * 3
			var n int
			if err := tx.QueryRow(ctx, "SELECT count(*) FROM leave WHERE id >= $1 AND id < $2", group, group+3).Scan(&n); err != nil {
				return err
			}
			if n > 0 {
				_, err := tx.Exec(ctx, "DELETE FROM leave WHERE id >= $1 AND id < $2", group, group+3)
				return err
			}
			_, err := tx.Exec(ctx, "INSERT INTO leave VALUES ($1)", a)
			return err
		case 1:
			var sum int
			if err := tx.QueryRow(ctx, "SELECT sum(v) FROM t").Scan(&sum); err != nil {
				return err
			}
			return tx.QueryRow(ctx, "SELECT count(*) FROM leave").Scan(&sum)
		case 2: // a queue, of which each takes what no other has
			var id int
			err := tx.QueryRow(ctx, "SELECT id FROM t ORDER BY v, id LIMIT 1 FOR UPDATE SKIP LOCKED").Scan(&id)
			if errors.Is(err, pgx.ErrNoRows) {
				return nil
			}
			if err == nil {
				_, err = tx.Exec(ctx, "UPDATE t SET v = v + 1 WHERE id = $1", id)
			}
			return err
		}
		var v int
		if err := tx.QueryRow(ctx, "SELECT v FROM t WHERE id = $1", a).Scan(&v); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "UPDATE t SET v = $1 WHERE id = $2", (v+1)%4, b)
		return err
	})
}

// TestProgramsAreJudged claims that the transactions of programs that know nothing of the simulation are judged, through faults, and that the
// database gives them a serial order.
func TestProgramsAreJudged(t *testing.T) {
	soak.Slow(t)
	s, err := Start(Config{Pace: Fast, Dir: t.TempDir(), Seed: 5, Setup: func(s *Session) error {
		c, err := pgx.Connect(context.Background(), s.URL(""))
		if err == nil {
			defer c.Close(context.Background())
			_, err = c.Exec(context.Background(), "CREATE TABLE t (id INT PRIMARY KEY, v INT); CREATE TABLE leave (id INT PRIMARY KEY); INSERT INTO t SELECT i, 0 FROM generate_series(0, 5) AS g(i)")
		}
		return err
	}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	var clients sync.WaitGroup
	errs := make([]error, 9)
	var done atomic.Int64 // transactions whose clients were told that they committed
	for i := range errs {
		clients.Go(func() {
			rng := rand.New(rand.NewPCG(1, uint64(i)))
			url := s.URL([]string{"us-east", "us-west", "europe-west"}[i%3])
			var c *pgx.Conn
			for n := 0; n < 60 && ctx.Err() == nil; {
				if c == nil || c.IsClosed() {
					if c, errs[i] = pgx.Connect(ctx, url); errs[i] != nil {
						time.Sleep(time.Millisecond)
						continue
					}
				}
				err := visit(ctx, c, rng)
				var refused *pgconn.PgError
				if err == nil {
					done.Add(1)
				}
				if errs[i] = nil; err == nil || errors.As(err, &refused) {
					n++ // another transaction was in the way, or there is such a row
				}
			}
			if c != nil {
				c.Close(ctx)
			}
		})
	}
	for _, f := range []string{"clock-offset n1,n6 for 20s by=200ms", "crash n5 for 2s", "partition isolate n1 for 2s", "lease-transfer r2"} {
		if err := s.Fault(f); err != nil {
			t.Log(err)
		}
		time.Sleep(100 * time.Millisecond)
	}
	clients.Wait()
	res, err := s.Stop()
	if err := errors.Join(append(errs, err)...); err != nil {
		t.Fatal(err)
	}
	for _, v := range res.Verdicts {
		if v.Check != observed.Check {
			continue
		}
		t.Log(fmt.Sprint(v))
		if v.Valid != checker.OK || v.Count("transactions") < max(done.Load(), 300) || v.Count("versions found") < 1000 {
			t.Errorf("%d transactions have committed; not all are judged, or they have no serial order", done.Load())
		}
		return
	}
	t.Error("nothing judges the transactions of programs")
}
