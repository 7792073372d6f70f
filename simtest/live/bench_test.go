package live

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/host/cputime"
)

func benchSession(b *testing.B) *Session {
	s, err := Start(Config{Pace: Fast})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if _, err := s.Stop(); err != nil {
			b.Error(err)
		}
	})
	return s
}

// accounts creates a table as pgbench -i does.
func accounts(ctx context.Context, c *pgx.Conn, rows int) error {
	if _, err := c.Exec(ctx, "DROP TABLE IF EXISTS accounts"); err != nil {
		return err
	}
	if _, err := c.Exec(ctx, "CREATE TABLE accounts (aid INT NOT NULL, bid INT, abalance INT, filler CHAR(84))"); err != nil {
		return err
	}
	var text strings.Builder
	for i := range rows {
		fmt.Fprintf(&text, "%d\t1\t0\t\n", i+1)
	}
	_, err := c.PgConn().CopyFrom(ctx, strings.NewReader(text.String()), "COPY accounts FROM STDIN")
	return err
}

// BenchmarkSelects has 32 clients read accounts by key, as pgbench -S -M prepared does. cpu-ns/op has the clients' part as well.
func BenchmarkSelects(b *testing.B) {
	ctx, s := context.Background(), benchSession(b)
	clients := make([]*pgx.Conn, 32)
	for i := range clients {
		c, err := pgx.Connect(ctx, s.URL(""))
		if err != nil {
			b.Fatal(err)
		}
		defer c.Close(ctx)
		clients[i] = c
	}
	if err := accounts(ctx, clients[0], 1000); err != nil {
		b.Fatal(err)
	}
	if _, err := clients[0].Exec(ctx, "ALTER TABLE accounts ADD PRIMARY KEY (aid)"); err != nil {
		b.Fatal(err)
	}
	b.ResetTimer()
	before := cputime.Used()
	var all sync.WaitGroup
	for i, c := range clients {
		all.Go(func() {
			for n := i; n < b.N; n += len(clients) {
				var balance int
				if err := c.QueryRow(ctx, "SELECT abalance FROM accounts WHERE aid = $1", 1+n%1000).Scan(&balance); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	all.Wait()
	b.ReportMetric(float64(cputime.Used()-before)/float64(b.N), "cpu-ns/op")
}

// BenchmarkLoad loads 100,000 rows, and gives them a primary key afterwards, as pgbench -i does.
func BenchmarkLoad(b *testing.B) {
	ctx, s := context.Background(), benchSession(b)
	c, err := pgx.Connect(ctx, s.URL(""))
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close(ctx)
	var load, key time.Duration
	for b.Loop() {
		began := cputime.Used()
		if err := accounts(ctx, c, 100_000); err != nil {
			b.Fatal(err)
		}
		loaded := cputime.Used()
		if _, err := c.Exec(ctx, "ALTER TABLE accounts ADD PRIMARY KEY (aid)"); err != nil {
			b.Fatal(err)
		}
		load, key = load+loaded-began, key+cputime.Used()-loaded
	}
	b.ReportMetric(load.Seconds()/float64(b.N), "cpu-s/load")
	b.ReportMetric(key.Seconds()/float64(b.N), "cpu-s/key")
}
