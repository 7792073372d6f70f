package live

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/host/soak"
)

// TestFastWhileOneThinks claims that in pace fast no long time passes for a program that waits for a lock while another thinks within a transaction.
func TestFastWhileOneThinks(t *testing.T) {
	soak.Slow(t)
	s, err := Start(Config{Pace: Fast, Seed: 4})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var c [2]*pgx.Conn
	for i := range c {
		if c[i], err = pgx.Connect(ctx, s.URL("")); err != nil {
			t.Fatal(err)
		}
	}
	exec := func(c *pgx.Conn, sql string) {
		t.Helper()
		if _, err := c.Exec(ctx, sql); err != nil {
			t.Errorf("%s: %v", sql, err)
		}
	}
	exec(c[0], "CREATE TABLE t (a INT PRIMARY KEY, b INT)")
	exec(c[0], "INSERT INTO t VALUES (1, 0)")
	exec(c[0], "BEGIN")
	exec(c[0], "UPDATE t SET b = 1")
	waited := make(chan struct{})
	go func() {
		exec(c[1], "UPDATE t SET b = 2")
		close(waited)
	}()
	// The wall clock is read first and last, so a delay between two readings cannot fail the test.
	wall := time.Now()
	before := s.Now()
	time.Sleep(300 * time.Millisecond)
	if virtual, real := s.Now()-before, time.Since(wall); virtual > real+catchUp {
		t.Errorf("%v have passed in %v", virtual, real)
	}
	exec(c[0], "COMMIT")
	<-waited
}
