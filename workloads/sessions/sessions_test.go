package sessions_test

import (
	"flag"
	"io"
	"math/rand/v2"
	"net"
	"path/filepath"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/cluster/sqltest"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/workloads/sessions"
)

var (
	count   = flag.Int("sessions", soak.Size(12, 30), "how many sessions to run, with 40 requests each")
	address = flag.String("address", "", "host:port of another server for TestPostgres, such as simulate serve")
)

// runSessions runs the same sessions on any server.
func runSessions(t *testing.T, server sessions.Server, database string) {
	if _, err := sessions.Exec(server, database, sessions.Schema); err != nil {
		t.Error(err)
		return
	}
	var all []*sessions.Session
	for seed := range *count {
		s := &sessions.Session{Options: sessions.Options{Database: database, Owner: int64(seed), Requests: 40}}
		if s.Run(server, rand.New(rand.NewPCG(uint64(seed), 0))); s.Mismatch != "" || s.Fault != nil {
			t.Errorf("%s\nfault: %v", s.Mismatch, s.Fault)
		}
		all = append(all, s)
	}
	if wrong, err := sessions.Verify(server, database, all); err != nil || len(wrong) > 0 {
		t.Errorf("final rows: %v %v", wrong, err)
	}
}

type socket struct{ network, address string }

func (s socket) Dial() (io.ReadWriteCloser, error) {
	c, err := net.Dial(s.network, s.address)
	if err != nil {
		return nil, err
	}
	return c, c.SetDeadline(time.Now().Add(time.Minute))
}

func (socket) Sleep(d time.Duration) { time.Sleep(d) }

// TestPostgres checks the model: PostgreSQL gives the predicted responses. With -address, the
// sessions run on that server instead.
func TestPostgres(t *testing.T) {
	soak.Slow(t)
	if *address != "" {
		runSessions(t, socket{"tcp", *address}, "defaultdb")
		return
	}
	runSessions(t, socket{"unix", filepath.Join(postgres.Start(t).Dir(), ".s.PGSQL.5432")}, "postgres")
}

type simulated struct {
	t env.Task
	s *cluster.Session
}

func (s simulated) Dial() (io.ReadWriteCloser, error) { return s.s.DialPostgres(s.t), nil }
func (s simulated) Sleep(d time.Duration)             { _ = s.t.Sleep(d) }

// TestSimulated runs the sessions on a cluster without faults, with default and with tiny buffers.
func TestSimulated(t *testing.T) {
	soak.Slow(t)
	tiny := map[string]int64{"sql.online": 0, "sql.results.buffer.bytes": 64, "sql.cache.statements": 1, "sql.copy.rows": 1, "sql.copy.read.bytes": 16, "sql.wire.flush.bytes": 16}
	for _, knobs := range []map[string]int64{nil, tiny} {
		w, done := sqltest.With(t, 1, knobs), false
		w.Cluster.Clients()[0].Run(func(task env.Task, s *cluster.Session) {
			runSessions(t, simulated{task, s}, "defaultdb")
			done = true
		})
		for !done && len(w.Sim.Findings()) == 0 && w.Sim.Step() {
		}
		for _, f := range w.Sim.Findings() {
			t.Fatalf("%s\n%s", f.String(), f.Stack)
		}
		if !done {
			t.Fatal("the sessions did not finish")
		}
	}
}
