package replaydb

import (
	"errors"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/sim/env"
	"simulacrum/workloads/replay"
)

// connection implements replay.Conn.
type connection struct {
	conn     *client.Conn
	env      env.Process
	timeout  time.Duration
	format   *types.Format
	follower *follower
}

func (c *connection) Label(label int)           { c.follower.label = label }
func (c *connection) Commit() history.Timestamp { return timestamp(c.conn.Commit()) }
func (c *connection) InTxn() bool               { return c.conn.Status() != conn.Idle }
func (c *connection) Broken() bool              { return c.conn.Broken() }
func (c *connection) Close()                    { c.conn.Close() }

func (c *connection) Exec(t env.Task, sql string) []serial.Result {
	defer t.SetDeadline(t.SetDeadline(env.DeadlineBy(t, c.env.Mono()+c.timeout)))
	out := &resultSink{format: c.format}
	return out.finish(c.conn.Query(t, sql, out))
}

// withExactFloats adds the setting that the PostgreSQL protocol has by default, so that casts of
// floats to text agree between a client of any protocol and the reference.
func withExactFloats(settings [][2]string) [][2]string {
	return append(slices.Clip(settings), [2]string{"extra_float_digits", "1"})
}

// formatFor returns the text format of a session. Floats keep all their digits.
func formatFor(settings [][2]string) *types.Format {
	f := types.DefaultFormat()
	f.ExtraFloat, f.Postgres = 1, slices.Contains(settings, replay.PostgresDialect())
	return &f
}

// resultSink is a conn.Sink that collects one result for each statement.
type resultSink struct {
	format  *types.Format
	rows    [][]string
	results []serial.Result
}

func (*resultSink) Columns([]conn.Column) error { return nil }
func (*resultSink) Notice(*sqlstate.Error)      {}
func (*resultSink) Parameter(string, string)    {}

func (s *resultSink) Rows(b *types.Batch) error {
	for i := range b.N {
		row := make([]string, len(b.Cols))
		for j, col := range b.Cols {
			row[j] = "NULL"
			if d := col.Get(i); d != nil {
				row[j] = types.FormatText(d, col.Type, s.format)
			}
		}
		s.rows = append(s.rows, row)
	}
	return nil
}

func (s *resultSink) Done(tag string) error {
	r := serial.Result{Rows: s.rows}
	r.SetTag(tag)
	s.results, s.rows = append(s.results, r), nil
	return nil
}

// finish returns the results of the completed statements, followed by the error if there is one.
func (s *resultSink) finish(err error) []serial.Result {
	if err != nil {
		return append(s.results, failure(err))
	}
	return s.results
}

func failure(err error) serial.Result {
	var e *sqlstate.Error
	if !errors.As(err, &e) {
		return serial.Result{Code: serial.CodeInternal, Message: err.Error()}
	}
	message := e.Message
	if names := strings.TrimSpace(e.Table + " " + e.Constraint); names != "" {
		message += " [" + names + "]"
	}
	return serial.Failure(string(e.Code), message)
}
