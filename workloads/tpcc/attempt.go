package tpcc

import (
	"fmt"
	"strconv"
)

// attempt runs the statements of one attempt of a transaction. It keeps the first error and sends
// nothing after it, so that a transaction need not check each statement.
type attempt struct {
	run   Exec
	err   error
	wrong []string // results that contradict each other
}

func (x *attempt) fail(err error) {
	if x.err == nil {
		x.err = err
	}
}

// exec runs a statement and returns its rows, or nil after an error.
func (x *attempt) exec(sql string, args ...any) [][]string {
	if x.err != nil {
		return nil
	}
	a, err := x.run(sql, args...)
	if x.err = err; err != nil {
		return nil
	}
	return a.Rows
}

// value returns the first column of the only row. Without exactly one row, the attempt fails with a
// Missing that what and args describe.
func (x *attempt) value(rows [][]string, what string, args ...any) string {
	if len(rows) != 1 {
		x.fail(&Missing{fmt.Sprintf(what, args...)})
		return ""
	}
	return rows[0][0]
}

func (x *attempt) number(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	x.fail(err)
	return n
}
