package scenarios

import (
	"fmt"
	"time"

	"simulacrum/checker/history"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// attachPgbench connects the workload "pgbench" to the cluster.
func (x *run) attachPgbench() {
	w, ok := x.workload.(*pgbench.Workload)
	if !ok {
		return
	}
	format := types.DefaultFormat()
	format.ExtraFloat, format.Postgres = 1, x.Scenario.SessionDefaults() != nil
	connect := func(t env.Task, c *driver.Client) (pgbench.Conn, error) {
		s := x.sessions[c.Name()]
		sqlConn, err := s.SQL(t, conn.Options{Settings: x.Scenario.SessionDefaults()})
		if err != nil {
			return nil, err
		}
		script := &scriptConn{Conn: sqlConn, env: s.Env(), format: &format}
		if x.programs != nil {
			script.follower = x.programs.scripts[sqlConn.Name()]
			delete(x.programs.scripts, sqlConn.Name())
		}
		return script, nil
	}
	w.Attach(pgbench.Cluster{Connect: connect, Clients: clientNames(x.Topology), Seed: x.Seed, Timeout: time.Duration(x.Scenario.Workload.Timeout),
		OpenReference: func() (pgbench.Reference, error) { return x.openScriptReference(&format) }})
}

// scriptConn implements pgbench.Conn.
type scriptConn struct {
	*client.Conn
	env      env.Process
	format   *types.Format
	follower *follower // nil unless the run tracks races
}

// BeginScript implements pgbench.ScriptObserver.
func (c *scriptConn) BeginScript(client string) {
	if f := c.follower; f != nil {
		if f.trackRaces(); f.tracked() {
			f.races.BeginRequest(client)
		}
	}
}

func (c *scriptConn) InTxn() bool { return c.Status() != conn.Idle }

func (c *scriptConn) Commit() history.Timestamp {
	ts := c.Conn.Commit()
	return history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}

func (c *scriptConn) Exec(t env.Task, sql string, timeout time.Duration) ([]pgbench.Result, error) {
	defer t.SetDeadline(t.SetDeadline(env.DeadlineBy(t, c.env.Mono()+timeout)))
	out := &scriptSink{format: c.format}
	err := c.Query(t, sql, out)
	if err == nil {
		return out.results, nil
	}
	code := sqlstate.CodeOf(err)
	if code == sqlstate.StatementCompletionUnknown || code == client.ResolutionUnknown {
		err = fmt.Errorf("%w: %w", driver.ErrAmbiguous, err)
	}
	return nil, &driver.SQLError{Code: string(code), Err: err}
}

// scriptSink is a conn.Sink that collects one result for each statement.
type scriptSink struct {
	format  *types.Format
	current pgbench.Result
	results []pgbench.Result
}

func (*scriptSink) Notice(*sqlstate.Error)   {}
func (*scriptSink) Parameter(string, string) {}

func (s *scriptSink) Columns(columns []conn.Column) error {
	for _, c := range columns {
		s.current.Columns = append(s.current.Columns, c.Name)
	}
	return nil
}

func (s *scriptSink) Rows(b *types.Batch) error {
	for i := range b.N {
		row := make([]string, len(b.Cols))
		for j, column := range b.Cols {
			if d := column.Get(i); d != nil {
				row[j] = types.FormatText(d, column.Type, s.format)
			}
		}
		s.current.Rows = append(s.current.Rows, row)
	}
	return nil
}

func (s *scriptSink) Done(string) error {
	s.results, s.current = append(s.results, s.current), pgbench.Result{}
	return nil
}
