package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// TestClientOverStream: a client on its own machine uses SQL through a gateway, and learns what became of a connection whose
// gateway dies: an open transaction has no effect, a statement by itself is in doubt.
func TestClientOverStream(t *testing.T) {
	w := sqltest.New(t, 3)
	var log []string
	say := func(format string, args ...any) { log = append(log, fmt.Sprintf(format, args...)) }
	done := false
	w.Cluster.Clients()[0].Run(func(task env.Task, s *cluster.Session) {
		defer func() { done = true }()
		c, err := s.SQL(task, conn.Options{})
		if err != nil {
			say("open: %v", err)
			return
		}
		rows, err := c.Exec(task, "CREATE TABLE t (a INT PRIMARY KEY, b STRING); INSERT INTO t VALUES (1, 'x'), (2, NULL); SELECT * FROM t")
		say("%v %v %c", rows, err, c.Status())
		say("%v", c.Prepare(task, "p", "SELECT b FROM t WHERE a = $1"))
		rows, err = c.ExecPrepared(task, "p", types.Int(1))
		say("%v %v", rows, err)
		_, err = c.Exec(task, "SELECT * FROM nowhere")
		say("%s %v", sqlstate.CodeOf(err), err)
		_, err = c.Exec(task, "BEGIN; UPDATE t SET b = 'y'")
		say("%v %c", err, c.Status())
		gateway := s.Gateway()
		s.Env().After(50*time.Microsecond, "crash", func() { w.Cluster.Crash(gateway) })
		_, err = c.Exec(task, "SELECT * FROM t")
		say("%s broken %t", sqlstate.CodeOf(err), c.Broken())
		for {
			task.Sleep(time.Second)
			if c, err = s.SQL(task, conn.Options{}); err == nil {
				if rows, err = c.Exec(task, "SELECT b FROM t WHERE a = 1"); err == nil {
					break
				}
			}
			w.Cluster.Start(gateway)
		}
		say("%v", rows)
	})
	for end := w.Sim.Now() + sim.Time(5*time.Minute); !done && w.Sim.Now() < end; {
		w.Sim.RunUntil(w.Sim.Now() + sim.Time(time.Second))
	}
	want := []string{"[[1 x] [2 <nil>]] <nil> I", "<nil>", "[[x]] <nil>", `42P01 relation "nowhere" does not exist`, "<nil> T", "08006 broken true", "[[x]]"}
	for i := range want {
		if i >= len(log) || log[i] != want[i] {
			t.Fatalf("got %q\nwant %q", log, want)
		}
	}
}

func TestFailedOpenNamesItsCauseOnce(t *testing.T) {
	w := sqltest.New(t, 3)
	var err error
	w.Cluster.Clients()[0].Run(func(task env.Task, s *cluster.Session) {
		w.Cluster.Crash(s.Gateway())
		_, err = s.SQL(task, conn.Options{})
	})
	w.Sim.RunUntil(w.Sim.Now() + sim.Time(20*time.Second))
	if sqlstate.CodeOf(err) != client.CannotConnect || strings.Count(err.Error(), "gateway is lost") != 1 {
		t.Errorf("got %s %v", sqlstate.CodeOf(err), err)
	}
}
