package sqlclient

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/checker/history"
)

// Session runs statements one at a time. A statement that fails has a Result with a Code, and the
// session accepts further ones. Exec returns an error only if the database cannot be reached.
type Session interface {
	Exec(sql string) (Result, error)
}

// Runner keeps the first error of a series of statements and sends nothing after it, so that its
// caller need not check each statement.
type Runner struct {
	Send func(sql string, args ...any) (Result, error)
	Err  error
}

// Exec runs a statement. After an error it returns an empty result.
func (r *Runner) Exec(sql string, args ...any) (res Result) {
	if r.Err == nil {
		res, r.Err = r.Send(sql, args...)
	}
	if r.Err != nil {
		return Result{}
	}
	return res
}

// Conn is the state of a connection that faults can break.
type Conn interface {
	// Commit returns the timestamp of the last transaction that committed.
	Commit() history.Timestamp
	// InTxn reports whether a transaction block is open.
	InTxn() bool
	// Broken reports whether the connection has ended.
	Broken() bool
	Close()
}

// Cursor is the model of a cursor over fixed rows.
type Cursor struct {
	Rows     []string
	Position int // 0 before the first row, and len(Rows)+1 after the last
}

// MoveTo moves the cursor and returns the row there, if there is one.
func (c *Cursor) MoveTo(position int) []string {
	if c.Position = min(max(position, 0), len(c.Rows)+1); c.Position < 1 || c.Position > len(c.Rows) {
		return nil
	}
	return []string{c.Rows[c.Position-1]}
}

// Scan returns up to count rows in the direction of step.
func (c *Cursor) Scan(step, count int) (rows []string) {
	for range count {
		rows = append(rows, c.MoveTo(c.Position+step)...)
	}
	return rows
}

// Timestamp is a reading of the database's hybrid clock. Zero means none.
type Timestamp struct {
	Wall    int64
	Logical int32
}

// Less reports whether a is before b.
func (a Timestamp) Less(b Timestamp) bool {
	return a.Wall < b.Wall || a.Wall == b.Wall && a.Logical < b.Logical
}

// Result is the outcome of one statement. A session leaves out what its callers do not need.
type Result struct {
	Columns []string
	Rows    [][]string // as text, with NULL for a NULL
	Changed int64      // the number at the end of the command tag
	Commit  Timestamp  // of a statement that committed by itself
	// Code is the SQLSTATE, or "" on success.
	Code, Message string
	// Accesses are the cells of queries.Alternatives.Space that the plan has filled.
	Accesses [][]string
}

// SetTag sets Changed from a command tag. A tag without a number gives 0.
func (r *Result) SetTag(tag string) {
	r.Changed, _ = strconv.ParseInt(tag[strings.LastIndexByte(tag, ' ')+1:], 10, 64)
}

// Lines returns each row as one string, in the form of an assertion's literals.
func (r Result) Lines() []string {
	lines := make([]string, len(r.Rows))
	for i, row := range r.Rows {
		lines[i] = strings.Join(row, " | ")
	}
	return lines
}

// Failed reports whether the statement returned an error.
func (r *Result) Failed() bool { return r.Code != "" }

// MaxPrintedRows limits the rows of a result in a report.
const MaxPrintedRows = 20

// String formats the result for a report.
func (r *Result) String() string {
	if r.Failed() {
		return fmt.Sprintf("error %s: %s", r.Code, r.Message)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d rows", max(r.Changed, int64(len(r.Rows))))
	for i, row := range r.Rows {
		if i == MaxPrintedRows {
			b.WriteString("\n  ...")
			break
		}
		fmt.Fprintf(&b, "\n  %.300s", strings.Join(row, " | "))
	}
	return b.String()
}

// HasClass reports whether a SQLSTATE starts with one of the prefixes.
func HasClass(code string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(code, p) })
}
