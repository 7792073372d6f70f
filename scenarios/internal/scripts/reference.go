package scripts

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"simulacrum/cluster"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// scriptReference implements pgbench.Reference, in a simulation of its own.
type scriptReference struct {
	sim     *sim.Sim
	cluster *cluster.Cluster
	stop    func()
	options conn.Options
	format  *types.Format
}

// OpenReference waits until a new cluster serves, and returns it as a reference. stop ends its
// simulation, and is also called on an error.
func (c *Connector) OpenReference(s *sim.Sim, nodes *cluster.Cluster, stop func()) (pgbench.Reference, error) {
	r := &scriptReference{sim: s, cluster: nodes, stop: stop, options: c.options(), format: &c.format}
	if err := r.runUntil(nodes.Ready); err != nil {
		stop()
		return nil, err
	}
	return r, nil
}

// Close implements pgbench.Reference.
func (r *scriptReference) Close() { r.stop() }

// referenceLimit is the virtual time in which the reference must start, or finish a statement.
const referenceLimit = 5 * time.Minute

func (r *scriptReference) runUntil(done func() bool) error {
	for limit := r.sim.Now().Add(referenceLimit); !done(); {
		stepped := r.sim.Step()
		if found := r.sim.Findings(); len(found) > 0 {
			return fmt.Errorf("the reference cluster has failed: %s", &found[0])
		}
		if !stepped || r.sim.Halted() || r.sim.Now() > limit {
			return errors.New("the reference cluster does not answer")
		}
	}
	return nil
}

// call runs fn in a task of the first node.
func (r *scriptReference) call(fn func(env.Task) error) error {
	var err error
	task := r.cluster.Nodes()[0].Server().Env().Go("script", func(t env.Task) { err = fn(t) })
	if stuck := r.runUntil(task.Done); stuck != nil {
		return &driver.SQLError{Code: "XX000", Err: stuck}
	}
	return err
}

// Connect implements pgbench.Reference.
func (r *scriptReference) Connect() (pgbench.ReferenceConn, error) {
	c := &referenceConn{reference: r}
	err := r.call(func(t env.Task) (err error) {
		c.conn, err = r.cluster.Nodes()[0].Server().SQL().Open(t, r.options)
		return err
	})
	return c, err
}

// referenceConn implements pgbench.ReferenceConn.
type referenceConn struct {
	reference *scriptReference
	conn      *conn.Conn
}

func (c *referenceConn) InTxn() bool { return c.conn.Status() != conn.Idle }

func (c *referenceConn) Exec(sql string) ([]pgbench.Result, error) {
	out := &scriptSink{format: c.reference.format}
	err := c.reference.call(func(t env.Task) error {
		if err := c.conn.Query(t, sql, out); err != nil {
			return &driver.SQLError{Code: string(sqlstate.CodeOf(err)), Err: err}
		}
		return nil
	})
	return out.results, err
}

func (c *referenceConn) DisableOptimizer() error {
	_, err := c.Exec("SET optimizer_rules_off = " + tree.QuoteText(strings.Join(search.AllRules(), ",")))
	return err
}
