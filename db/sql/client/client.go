// Package client is the other end of a SQL connection: what a simulated client holds in its hand. It reaches the
// gateway by a stream, as a driver reaches a server by a socket.
//
//	Conn --conn.Request--> stream --> conn.Server of the gateway --conn.Response--> Sink
//
// With OpenWith, the stream can carry the PostgreSQL protocol instead: see Protocol.
//
// When the stream breaks the connection is over, and with it its transaction. Whether a commit that was on its way took
// effect is unknown then (08007); all that was not committed has no effect.
//
// Histories need commit timestamps, so a client of the PostgreSQL protocol sends the startup option
// _pq_.report_commits. The server then reports gateway and commit_timestamp in ParameterStatus
// messages.
package client

import (
	"strings"

	"simulacrum/db/hlc"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Codes of connections that break.
const (
	ConnectionFailure  sqlstate.Code = "08006" // and nothing was, or can be, committed
	ResolutionUnknown  sqlstate.Code = "08007" // a commit may have taken effect
	CannotConnect      sqlstate.Code = "08001"
	ConnectionNotThere sqlstate.Code = "08003"
)

// Conn is a connection to a gateway. It is for one task at a time.
type Conn struct {
	stream  *rpc.Stream
	dialect dialect
	status  conn.Status
	commit  hlc.Timestamp
	server  string
	ends    map[string]bool // prepared statements that may commit
}

// Open connects to a gateway. Errors are of type *sqlstate.Error, as those of all methods.
func Open(t env.Task, n *rpc.Node, gateway string, o conn.Options) (*Conn, error) {
	return OpenWith(t, n, gateway, o, Native)
}

// OpenWith is like Open, with a choice of protocol. Over the PostgreSQL protocol, values of enums, records,
// bit strings and OID types arrive as text, and extra_float_digits defaults to 1.
func OpenWith(t env.Task, n *rpc.Node, gateway string, o conn.Options, p Protocol) (*Conn, error) {
	var d dialect = native{}
	if p != Native {
		d = newPostgres(p)
	}
	kind, first := d.connect(o)
	s, err := n.Open(gateway, kind, first)
	if err != nil {
		return nil, broken(CannotConnect, err)
	}
	c := &Conn{stream: s, dialect: d}
	if err := c.answer(t, nil); err != nil {
		c.Close()
		if e, ok := err.(*sqlstate.Error); ok && e.Code == ResolutionUnknown {
			e.Code = CannotConnect // no statement was sent, so no outcome is unknown
		}
		return nil, err
	}
	return c, nil
}

func broken(code sqlstate.Code, err error) *sqlstate.Error {
	e := sqlstate.New(code, "the connection to the gateway is lost: %v", err)
	e.Cause = err
	return e
}

// Status is that of the transaction, as the gateway last told it.
func (c *Conn) Status() conn.Status { return c.status }

// Commit is the timestamp of the last transaction that committed.
func (c *Conn) Commit() hlc.Timestamp { return c.commit }

// Server names the gateway with its incarnation, such as "n3/2".
func (c *Conn) Server() string { return c.server }

// Broken reports that the connection is over.
func (c *Conn) Broken() bool { return c.stream.Err() != nil }

// Close ends the connection. An open transaction is rolled back.
func (c *Conn) Close() { c.stream.Close() }

// Query runs the statements of a string: see conn.Conn.Query. out may be nil.
func (c *Conn) Query(t env.Task, sql string, out conn.Sink) error {
	return c.ask(t, c.dialect.query(sql), out, mayCommit(sql))
}

// Prepare keeps a statement under a name, in place of one that had it.
func (c *Conn) Prepare(t env.Task, name, sql string) error {
	err := c.ask(t, c.dialect.prepare(name, sql), nil, false)
	if err == nil {
		if c.ends == nil {
			c.ends = map[string]bool{}
		}
		c.ends[name] = mayCommit(sql)
	}
	return err
}

// Prepared reports whether a statement is kept under the name.
func (c *Conn) Prepared(name string) bool {
	_, ok := c.ends[name]
	return ok
}

// Run runs a prepared statement with values for its placeholders.
func (c *Conn) Run(t env.Task, name string, out conn.Sink, args ...types.Datum) error {
	err := c.ask(t, c.dialect.run(name, args), out, c.ends[name])
	if e, ok := err.(*sqlstate.Error); ok && e.Code == sqlstate.FeatureNotSupported {
		// The result type of a described statement may have changed. Drivers prepare it again.
		delete(c.ends, name)
	}
	return err
}

// ask sends a request and takes the answer. commits tells that it may end an explicit transaction; one that is implicit always may.
func (c *Conn) ask(t env.Task, q env.Message, out conn.Sink, commits bool) error {
	if err := c.stream.Err(); err != nil {
		return broken(ConnectionNotThere, err)
	}
	if err := c.stream.Send(t, q); err != nil {
		c.stream.Close()
		return broken(ConnectionFailure, err)
	}
	explicit := c.status != conn.Idle
	err := c.answer(t, out)
	if e, ok := err.(*sqlstate.Error); ok && e.Code == ResolutionUnknown && explicit && !commits {
		e.Code = ConnectionFailure
	}
	return err
}

// answer reads responses up to the one that is Ready. A client that gives up waiting gives up the connection.
func (c *Conn) answer(t env.Task, out conn.Sink) error {
	var failed error
	for {
		r, err := c.dialect.receive(t, c.stream)
		if err != nil {
			c.stream.Close()
			return broken(ResolutionUnknown, err)
		}
		if r.Ready != nil {
			c.status, c.commit = r.Ready.Status, r.Ready.Commit
			if r.Ready.Server != "" {
				c.server = r.Ready.Server
			}
			if r.Ready.Err != nil {
				return r.Ready.Err
			}
			return failed
		}
		if out == nil || failed != nil {
			continue
		}
		switch {
		case r.Rows != nil:
			failed = out.Rows(r.Rows)
		case r.Done != nil:
			failed = out.Done(*r.Done)
		case r.Notice != nil:
			out.Notice(r.Notice)
		default:
			failed = out.Columns(r.Columns)
		}
	}
}

// mayCommit reports whether a statement may commit an explicit transaction. RELEASE does so for the
// savepoint of the retry protocol.
func mayCommit(sql string) bool {
	sql = strings.ToLower(sql)
	return strings.Contains(sql, "commit") || strings.Contains(sql, "end") || strings.Contains(sql, "release")
}
