package replaydb

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/types"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/replay"
)

// statementLimit bounds the virtual time, and thereby the work, of a statement on the reference.
// Without the optimizer a join is a cross product.
const statementLimit = "200ms"

// Reference returns the built-in reference. If postgres is set, it uses the PostgreSQL dialect.
func Reference(postgres bool) *serial.Reference {
	settings := [][2]string{{"distsql", "off"}}
	if postgres {
		settings = append(settings, replay.PostgresDialect())
	}
	return &serial.Reference{
		Name:      "one node without the optimizer",
		Open:      func() (serial.Session, error) { return openNode(settings) },
		Plain:     fmt.Sprintf("SET optimizer_rules_off = '%s'; SET statement_timeout = '%s'", strings.Join(search.AllRules(), ","), statementLimit),
		Optimized: optimizedPlans(),
	}
}

// optimizedPlans returns settings under which the optimizer chooses the best plan, and random ones.
func optimizedPlans() []string {
	var plans []string
	for seed := range 8 {
		plans = append(plans, fmt.Sprintf("SET optimizer_rules_off = ''; SET optimizer_cost_seed = %d; SET statement_timeout = '60s'", seed))
	}
	return plans
}

// node is a session on a cluster in a simulation of its own.
type node struct {
	sim    *sim.Sim
	env    env.Env
	conn   *conn.Conn
	format *types.Format // nil: that of the session
}

// bootReference starts the cluster of the built-in reference in a new simulation.
func bootReference(clients int, isolation kv.IsolationPolicy) (*sim.Sim, *cluster.Cluster) {
	s := sim.New(sim.Config{Seed: 1, Epoch: 1_700_000_000e9, Knobs: map[string]int64{"sql.online": 0}})
	c := cluster.New(s, cluster.Config{Topology: cluster.Uniform([]string{"reference"}, 1, 1, clients), MaxOffset: 500 * time.Millisecond, Isolation: isolation})
	c.Boot()
	return s, c
}

func openNode(settings [][2]string) (serial.Session, error) {
	s, c := bootReference(0, kv.IsolationPolicy{})
	n := &node{sim: s, format: formatFor(settings)}
	err := n.runUntil(c.Ready)
	if err == nil {
		server := c.Nodes()[0].Server()
		n.env = server.Env()
		var openErr error
		task := n.env.Go("reference", func(t env.Task) {
			if n.conn, openErr = server.SQL().Open(t, conn.Options{Settings: withExactFloats(settings)}); openErr == nil {
				openErr = n.conn.Query(t, "SET CLUSTER SETTING sql.stats.automatic_collection.enabled = false", &resultSink{})
			}
		})
		err = errors.Join(n.runUntil(task.Done), openErr)
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("starting the reference: %w", err)
	}
	return n, nil
}

// Server is the configuration of a built-in reference that speaks PostgreSQL's protocol.
type Server struct{ Isolation kv.IsolationPolicy }

// With calls use as a PostgreSQL client of a new built-in reference. It returns an error if
// the node panics or hangs.
func (r Server) With(use func(dial func() (io.ReadWriteCloser, error))) error {
	s, c := bootReference(1, r.Isolation)
	defer s.Close()
	n := &node{sim: s}
	if err := n.runUntil(c.Ready); err != nil {
		return err
	}
	done := false
	c.Clients()[0].Run(func(t env.Task, session *cluster.Session) {
		use(func() (io.ReadWriteCloser, error) { return session.DialPostgres(t), nil })
		done = true
	})
	return n.runUntil(func() bool { return done })
}

// hangLimit is the virtual time after which the reference is considered to hang.
const hangLimit = 5 * time.Minute

func (n *node) runUntil(done func() bool) error {
	limit := n.sim.Now().Add(hangLimit)
	for !done() && len(n.sim.Findings()) == 0 {
		if !n.sim.Step() || n.sim.Now() > limit {
			return fmt.Errorf("no answer within %v", hangLimit)
		}
	}
	if found := n.sim.Findings(); len(found) > 0 {
		return errors.New(found[0].String() + "\n  " + strings.Join(found[0].Frames(), "\n  "))
	}
	return nil
}

// Exec implements serial.Session. A panic or a hang is a bug in the database, so it is returned
// as an internal error of the statement.
func (n *node) Exec(sql string) (serial.Result, error) {
	if n.conn == nil {
		return serial.Result{}, nil // after a panic; lets the caller finish with ROLLBACK
	}
	var results []serial.Result
	task := n.env.Go("reference", func(t env.Task) {
		out := &resultSink{format: cmp.Or(n.format, n.conn.Format())}
		results = out.finish(n.conn.Query(t, sql, out))
	})
	if err := n.runUntil(task.Done); err != nil {
		n.conn = nil
		return failure(err), nil
	}
	return results[len(results)-1], nil
}

// Close implements serial.Session.
func (n *node) Close() error {
	n.sim.Close()
	return nil
}
