package tpcc

import (
	"cmp"
	"fmt"
	"strconv"

	"simulacrum/internal/sqlgen/sqlclient"
)

// attempt runs the statements of one attempt of a transaction.
type attempt struct {
	sqlclient.Runner
	wrong []string // results that contradict each other
}

// runAttempt runs the body of a transaction once. It returns the contradictions and the first error.
func runAttempt(send Exec, body func(*attempt)) (wrong []string, err error) {
	x := &attempt{Runner: sqlclient.Runner{Send: send}}
	body(x)
	return x.wrong, x.Err
}

func (x *attempt) fail(err error) { x.Err = cmp.Or(x.Err, err) }

// exec runs a statement and returns its rows, or nil after an error.
func (x *attempt) exec(sql string, args ...any) [][]string { return x.Exec(sql, args...).Rows }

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
