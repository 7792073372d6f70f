package integration

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// testClient is a connection to n1 that fails the test on any error.
type testClient struct {
	t        *testing.T
	wire     *wire
	frontend *pgproto3.Frontend
}

func connect(t *testing.T, task env.Task, session *cluster.Session) *testClient {
	stream, err := session.Postgres("n1", []byte("\x00\x00\x00\x13\x00\x03\x00\x00user\x00root\x00\x00"))
	if err != nil {
		t.Error(err)
	}
	c := &testClient{t: t, wire: &wire{t: task, s: stream}}
	c.frontend = pgproto3.NewFrontend(c.wire, c.wire)
	c.receive()
	return c
}

func (c *testClient) send(sql string) {
	c.frontend.Send(&pgproto3.Query{String: sql})
	if err := c.frontend.Flush(); err != nil {
		c.t.Error(err)
	}
}

// receive reads up to ReadyForQuery, and returns the first value of the last row.
func (c *testClient) receive() (value string) {
	for {
		message, err := c.frontend.Receive()
		if err != nil {
			c.t.Error(err)
			return ""
		}
		switch m := message.(type) {
		case *pgproto3.DataRow:
			value = string(m.Values[0])
		case *pgproto3.ErrorResponse:
			c.t.Error(m.Message)
		case *pgproto3.ReadyForQuery:
			return value
		}
	}
}

func (c *testClient) query(sql string) string {
	c.send(sql)
	return c.receive()
}

func TestDisconnectEndsLockWait(t *testing.T) {
	const increment = "UPDATE t SET v = v + 1 WHERE k = 1"
	for _, c := range []struct {
		name   string
		locked time.Duration // how long the row stays locked after the client has left
		want   string
	}{
		{"long wait", 1500 * time.Millisecond, "0"},
		{"short wait", 100 * time.Millisecond, "1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := sqltest.New(t, 3)
			got := ""
			w.Cluster.Clients()[0].Run(func(task env.Task, session *cluster.Session) {
				holder, leaver := connect(t, task, session), connect(t, task, session)
				holder.query("CREATE TABLE t (k INT PRIMARY KEY, v INT)")
				holder.query("INSERT INTO t VALUES (1, 0)")
				holder.query("BEGIN; " + increment)
				leaver.send(increment)
				_ = task.Sleep(100 * time.Millisecond)
				leaver.wire.s.Close()
				_ = task.Sleep(c.locked)
				holder.query("ROLLBACK")
				_ = task.Sleep(time.Second)
				got = holder.query("SELECT v FROM t")
			})
			w.Sim.RunUntil(w.Sim.Now() + sim.Time(15*time.Second))
			if got != c.want {
				t.Errorf("%q increments of the departed client took effect, want %q", got, c.want)
			}
		})
	}
}
