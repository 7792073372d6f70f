package scripts

import (
	"fmt"
	"regexp"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/scenarios/internal/txnwatch"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// Connector opens the connections of one run's scripts.
type Connector struct {
	// LogIn makes new sessions apply the defaults that ALTER DATABASE and ALTER ROLE have stored.
	LogIn bool

	settings [][2]string
	format   types.Format
	// unclaimed holds the followers of connections that Connect has yet to return. Looked up only.
	unclaimed map[string]*txnwatch.Follower
}

// NewConnector returns a Connector whose sessions have the given variables. Values are printed as
// in PostgreSQL if postgres is set.
func NewConnector(settings [][2]string, postgres bool) *Connector {
	c := &Connector{settings: settings, format: types.DefaultFormat(), unclaimed: map[string]*txnwatch.Follower{}}
	c.format.ExtraFloat = 1
	c.format.Postgres = postgres
	return c
}

var alterDefaults = regexp.MustCompile(`(?i)\bALTER\s+(DATABASE|ROLE|USER)\b`)

// MayStoreDefaults reports whether a schema needs Connector.LogIn, which costs each connection a
// read of the catalog.
func MayStoreDefaults(schema string) bool { return alterDefaults.MatchString(schema) }

func (c *Connector) options() conn.Options {
	o := conn.Options{Settings: c.settings}
	if c.LogIn {
		o.User = schema.Root
	}
	return o
}

// Offer passes on the follower of a new connection, in case the connection is that of a script.
// The gateway creates the follower before the client learns the connection's name.
func (c *Connector) Offer(name string, f *txnwatch.Follower) { c.unclaimed[name] = f }

// Connect opens a connection from a client's session.
func (c *Connector) Connect(t env.Task, s *cluster.Session) (pgbench.Conn, error) {
	sqlConn, err := s.SQL(t, c.options())
	if err != nil {
		return nil, err
	}
	follower := c.unclaimed[sqlConn.Name()]
	delete(c.unclaimed, sqlConn.Name())
	return &scriptConn{Conn: sqlConn, env: s.Env(), format: &c.format, follower: follower}, nil
}

// scriptConn implements pgbench.Conn.
type scriptConn struct {
	*client.Conn
	env      env.Process
	format   *types.Format
	follower *txnwatch.Follower // nil unless the run tracks races
}

// BeginScript implements pgbench.Conn.
func (c *scriptConn) BeginScript(client string) {
	if c.follower != nil {
		c.follower.BeginRequest(client)
	}
}

func (c *scriptConn) InTxn() bool { return c.Status() != conn.Idle }

func (c *scriptConn) Commit() history.Timestamp {
	ts := c.Conn.Commit()
	return history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}

func (c *scriptConn) Exec(t env.Task, sql string, timeout time.Duration) ([]pgbench.Result, error) {
	previous := t.SetDeadline(env.DeadlineBy(t, c.env.Mono()+timeout))
	defer t.SetDeadline(previous)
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
	s.results = append(s.results, s.current)
	s.current = pgbench.Result{}
	return nil
}
