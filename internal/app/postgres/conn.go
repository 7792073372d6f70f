package postgres

import (
	"context"
	"errors"
	"io"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/db/sql/sqlstate"
)

// Conn is a connection.
type Conn struct {
	c       *pgconn.PgConn
	notices []string // of the running statement
}

// Result is the answer to a statement: values as text, NULL as nil.
type Result struct {
	Columns []string
	Types   []uint32
	Rows    [][]*string
	Changed int
	Tag     string
	Notices []string // the messages of all statements of the text
}

// Exec runs the statements of a text by the simple protocol and returns the result of the last one.
// What the server refuses is a *sqlstate.Error.
func (c *Conn) Exec(sql string) (Result, error) {
	var r Result
	all := c.c.Exec(context.Background(), sql)
	for all.NextResult() {
		r = Result{}
		one := all.ResultReader()
		for _, f := range one.FieldDescriptions() {
			r.Columns = append(r.Columns, f.Name)
			r.Types = append(r.Types, f.DataTypeOID)
		}
		for one.NextRow() {
			row := make([]*string, len(r.Columns))
			for i, v := range one.Values() {
				if v != nil {
					s := string(v)
					row[i] = &s
				}
			}
			r.Rows = append(r.Rows, row)
		}
		if tag, err := one.Close(); err == nil {
			r.Changed, r.Tag = int(tag.RowsAffected()), tag.String()
		}
	}
	return c.finish(r, all.Close())
}

// CopyFrom runs a COPY FROM STDIN with the given data.
func (c *Conn) CopyFrom(sql string, data io.Reader) (Result, error) {
	tag, err := c.c.CopyFrom(context.Background(), data, sql)
	return c.finish(Result{Changed: int(tag.RowsAffected()), Tag: tag.String()}, err)
}

// finish adds the notices to a result and converts the server's error.
func (c *Conn) finish(r Result, err error) (Result, error) {
	r.Notices, c.notices = c.notices, nil
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return r, &sqlstate.Error{Code: sqlstate.Code(e.Code), Message: e.Message, Detail: e.Detail, Hint: e.Hint, Position: int(e.Position), Constraint: e.ConstraintName}
	}
	return r, err
}

// Close ends the connection.
func (c *Conn) Close() { _ = c.c.Close(context.Background()) }

// Text returns the rows as text, with "NULL" for NULL.
func (r Result) Text() [][]string {
	rows := make([][]string, len(r.Rows))
	for i, row := range r.Rows {
		rows[i] = make([]string, len(row))
		for j, v := range row {
			if rows[i][j] = "NULL"; v != nil {
				rows[i][j] = *v
			}
		}
	}
	return rows
}
