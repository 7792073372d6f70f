package sessions

import (
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Conn is a connection that runs query strings.
type Conn struct{ client *client }

// Connect opens a connection.
func Connect(server Server, database string) (*Conn, error) {
	c, err := connect(server, database)
	if err != nil {
		return nil, err
	}
	return &Conn{c}, nil
}

// Simulated returns the cluster of a simulated client as a Server, whose calls wait in task t.
func Simulated(t env.Task, c *driver.Client) Server { return simulated{t, c} }

// Query runs a query string and returns its rows, each with its values concatenated. An error
// response is returned as a *driver.SQLError.
func (c *Conn) Query(sql string) (rows []string, err error) {
	lines, err := c.client.call(&pgproto3.Query{String: sql})
	for _, line := range lines {
		if row, ok := strings.CutPrefix(line, "row "); ok {
			rows = append(rows, row)
		} else if code, ok := strings.CutPrefix(line, "error "); ok {
			err = &driver.SQLError{Code: code, Err: err}
		}
	}
	return rows, err
}

// Close closes the connection without a Terminate message.
func (c *Conn) Close() error { return c.client.Close() }
