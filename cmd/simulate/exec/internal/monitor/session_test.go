//go:build unix

package monitor

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/cmd/simulate/exec/internal/upstream"
	"simulacrum/internal/postgres"
	"simulacrum/scenarios/outside"
)

// BenchmarkQuery compares the cheapest queries with and without a session in between. They are the
// worst case for the overhead of -upstream.
func BenchmarkQuery(b *testing.B) {
	check := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	target := postgres.Start(b).ConnString()
	server, err := upstream.Open(b.Context(), target+" dbname=template1")
	check(err)
	defer server.Close()
	database, err := server.Copy()
	check(err)
	session, err := Start(Config{Copy: database})
	check(err)
	defer session.Stop()
	_, err = session.Count(outside.Filter{})
	check(err)
	for _, route := range []struct{ name, address string }{{"direct", target}, {"proxy", session.URL()}} {
		b.Run(route.name, func(b *testing.B) {
			c, err := pgconn.Connect(b.Context(), route.address)
			for err == nil && b.Loop() {
				err = c.Exec(context.Background(), "SELECT relname FROM pg_class WHERE oid = 1259").Close()
			}
			if err != nil {
				b.Fatal(err)
			}
		})
	}
}
