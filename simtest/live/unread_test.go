package live

import (
	"context"
	"net"
	"net/url"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/host/soak"
)

// TestClientThatNeverReads claims that a program which asks for much and reads nothing holds up only itself: what waits for it is limited, and others are
// served.
func TestClientThatNeverReads(t *testing.T) {
	soak.Slow(t)
	s, err := Start(Config{Pace: Fast})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	u, err := url.Parse(s.URL(""))
	if err != nil {
		t.Fatal(err)
	}
	deaf, err := net.Dial("tcp", u.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer deaf.Close()
	hello, err := (&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "root"}}).Encode(nil)
	if err == nil {
		hello, err = (&pgproto3.Query{String: "SELECT repeat('x', 1000) FROM generate_series(1, 200000)"}).Encode(hello)
	}
	if err == nil {
		_, err = deaf.Write(hello)
	}
	if err != nil {
		t.Fatal(err)
	}
	c, err := pgx.Connect(ctx, s.URL(""))
	if err != nil {
		t.Fatal(err)
	}
	waiting := func() (bytes int) {
		s.mu.Lock()
		x := s.conns[1]
		s.mu.Unlock()
		x.mu.Lock()
		defer x.mu.Unlock()
		for _, b := range x.queue {
			bytes += len(b)
		}
		return bytes
	}
	last := 0
	for i := 0; i < 200; i++ {
		var n int
		if err := c.QueryRow(ctx, "SELECT count(*) FROM generate_series(1, 1000)").Scan(&n); err != nil || n != 1000 {
			t.Fatalf("%d rows, %v", n, err)
		}
		last = waiting()
	}
	if last > 8<<20 {
		t.Errorf("%d MB wait for a program that reads nothing", last>>20)
	}
	if last == 0 {
		t.Error("nothing waits for the program that reads nothing: it was not asked for enough")
	}
	c.Close(ctx)
}
