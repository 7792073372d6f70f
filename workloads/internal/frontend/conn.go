package frontend

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/workloads/driver"
)

// conn is a connection of a trial.
type conn struct {
	*wire.Conn
	t    *trial
	open bool
	// copyData is sent when the server asks for COPY data.
	copyData [][]byte
	// cancelable is set while 57014 is an answer rather than a fault.
	cancelable bool
	// notifications holds those that have arrived, oldest first.
	notifications []notification
}

var errRunEnded = errors.New("the run has ended")

// limitsLockWait reports whether the last request gives up at a lock, which may be the trial's own.
func (t *trial) limitsLockWait() bool {
	if len(t.log) == 0 {
		return false
	}
	last := strings.ToUpper(t.log[len(t.log)-1])
	return strings.Contains(last, "NOWAIT") || strings.Contains(last, "STATISTICS") && strings.Contains(last, "AS OF")
}

// dial opens a connection without logging in.
func (t *trial) dial() *conn {
	c := &conn{Conn: &wire.Conn{}, t: t}
	if t.over() {
		return c
	}
	stream, err := t.server.Dial()
	if t.fault = err; err == nil {
		c.Conn, c.open, t.conns = wire.NewConn(stream), true, append(t.conns, c)
	}
	return c
}

// connect logs in with the identifiers of a user and a database. The settings override cluster settings that an interrupted trial may have left behind.
func (t *trial) connect(user, database string) *conn {
	c := t.dial()
	r := c.login(pgproto3.ProtocolVersion30, "user", sqlname.Stored(user), "database", sqlname.Stored(database), "default_int_size", "8", "distsql", "auto", "serial_normalization", "sql_sequence")
	t.check(r.Code == "", "login failed with %s: %s", r.Code, r.Message)
	return c
}

func (c *conn) login(version uint32, parameters ...string) *wire.Response {
	c.send(fmt.Sprintf("-- startup %#x %q", version, parameters), wire.Startup(version, parameters...))
	return c.receive()
}

func (c *conn) close() {
	if c.open {
		c.Close()
		c.open = false
	}
}

// send starts a request. The text is for reports.
func (c *conn) send(text string, data []byte) {
	t := c.t
	switch {
	case t.over():
	case !t.pause(text):
		t.fault = errRunEnded
	case !c.open:
		t.check(false, "the server has closed the connection")
	default:
		t.log = append(t.log, text)
		_, t.fault = c.Write(data)
	}
}

// receive reads up to ReadyForQuery or a fatal error.
func (c *conn) receive() *wire.Response {
	r, t := &wire.Response{}, c.t
	if !t.over() {
		if r, t.fault = c.Receive(c.handle); r.Fatal {
			c.close()
		}
	}
	if wire.Transient(r.Code) && !(c.cancelable && r.Code == "57014") && !t.over() {
		t.fault = &driver.SQLError{Code: r.Code, Err: errors.New(r.Message)}
	}
	if strings.HasPrefix(r.Code, "XX") {
		t.check(false, "internal error: %s", r.Message)
	}
	if t.over() {
		return &wire.Response{}
	}
	return r
}

// handle answers a request for COPY data, and collects notifications.
func (c *conn) handle(m pgproto3.BackendMessage) error {
	switch m := m.(type) {
	case *pgproto3.CopyInResponse:
		var messages []pgproto3.FrontendMessage
		for _, chunk := range c.copyData {
			messages = append(messages, &pgproto3.CopyData{Data: chunk})
		}
		c.copyData = nil
		return c.Send(append(messages, &pgproto3.CopyDone{})...)
	case *pgproto3.NotificationResponse:
		c.notifications = append(c.notifications, notification{m.Channel, m.Payload})
	}
	return nil
}

// query renames the objects in a simple query and sends it. The query may fail.
func (c *conn) query(sql string) *wire.Response {
	sql = c.t.names.Rename(sql)
	c.send(sql+";", wire.Encode(&pgproto3.Query{String: sql}))
	return c.receive()
}

// sync sends messages of the extended protocol and a Sync. It renames the objects in their queries.
func (c *conn) sync(text string, messages ...pgproto3.FrontendMessage) *wire.Response {
	for _, m := range messages {
		if parse, ok := m.(*pgproto3.Parse); ok {
			parse.Query = c.t.names.Rename(parse.Query)
		}
	}
	c.send(text, wire.Encode(append(messages, &pgproto3.Sync{})...))
	return c.receive()
}

// expect sends a simple query and checks its error code, which is "" for success.
func (c *conn) expect(code, sql string) *wire.Response {
	r := c.query(sql)
	c.t.check(r.Code == code, "got %s %s, want %s", cmp.Or(r.Code, "success"), r.Message, cmp.Or(code, "success"))
	return r
}

// exec sends a simple query that must succeed.
func (c *conn) exec(sql string) *wire.Response { return c.expect("", sql) }

// rows checks the rows of a query, in the form of Response.Lines.
func (c *conn) rows(sql string, want ...string) { c.t.equal("rows", c.exec(sql).Lines(), want) }

// bound runs a statement through the unnamed portal. oids may be nil.
func (c *conn) bound(sql string, oids []uint32, bind *pgproto3.Bind) *wire.Response {
	return c.sync(fmt.Sprintf("%s; -- types %d, parameters %q in formats %d, results in formats %d", sql, oids, bind.Parameters, bind.ParameterFormatCodes, bind.ResultFormatCodes),
		&pgproto3.Parse{Query: sql, ParameterOIDs: oids}, bind, &pgproto3.Describe{ObjectType: 'P'}, &pgproto3.Execute{})
}
