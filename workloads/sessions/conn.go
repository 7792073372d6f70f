package sessions

import (
	"errors"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/wire"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Conn is a connection that runs query strings.
type Conn struct{ wire *wire.Conn }

// Connect opens a connection.
func Connect(server Server, database string) (*Conn, error) {
	stream, err := server.Dial()
	if err != nil {
		return nil, err
	}
	c := &Conn{wire.NewConn(stream)}
	if _, err = c.call(wire.Startup(pgproto3.ProtocolVersion30, "user", "root", "database", database)); err == nil && c.wire.Status == 0 {
		err = errors.New("the server requires a password")
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// call sends a request and returns the lines of receive. An error response is a *driver.SQLError.
func (c *Conn) call(request []byte) ([]string, error) {
	if _, err := c.wire.Write(request); err != nil {
		return nil, err
	}
	lines, detail, err := c.receive()
	if detail != "" {
		err = errors.New(detail)
	}
	for _, line := range lines {
		if code, ok := strings.CutPrefix(line, "error "); ok {
			err = &driver.SQLError{Code: code, Err: err}
		}
	}
	return lines, err
}

// Simulated returns the cluster of a simulated client as a Server, whose calls wait in task t.
func Simulated(t env.Task, c *driver.Client) Server { return simulated{t, c} }

// Setup runs each statement in a new connection until it succeeds, because a lost response must not
// leave a run without its tables. It returns an error only if the task ends.
func Setup(t env.Task, b *driver.Base, c *driver.Client, statements ...string) error {
	err := driver.AwaitNodes(t, c)
	for err == nil && len(statements) > 0 {
		if _, failed := Exec(simulated{t, c}, database, statements[0]); failed != nil {
			err = t.Sleep(b.Backoff(c))
		} else {
			statements = statements[1:]
		}
	}
	return err
}

// Query runs a query string and returns its rows, each with its values concatenated. An error
// response is returned as a *driver.SQLError.
func (c *Conn) Query(sql string) (rows []string, err error) {
	lines, err := c.call(wire.Encode(&pgproto3.Query{String: sql}))
	for _, line := range lines {
		if row, ok := strings.CutPrefix(line, "row "); ok {
			rows = append(rows, row)
		}
	}
	return rows, err
}

// Close closes the connection without a Terminate message.
func (c *Conn) Close() error { return c.wire.Close() }
