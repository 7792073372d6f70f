package pgbench

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"time"

	"simulacrum/internal/sqlgen/sqlclient"
)

// Result is the outcome of one statement. Here NULL is "", as in pgbench.
type Result = sqlclient.Result

// host carries out the commands of a script that have effects.
type host interface {
	exec(sql string) ([]Result, error)
	sleep(d time.Duration) error
}

// maxSleep limits one \sleep.
const maxSleep = 24 * time.Hour

// run runs the script once. The error is an *Error.
func (s *script) run(ev *evaluator, h host) error {
	for next := 0; next < len(s.commands); {
		c := &s.commands[next]
		jump, err := c.run(ev, h)
		if err != nil {
			return &Error{s.name, c.line, err}
		}
		c.succeeded = true
		next++
		if jump {
			c.jumped = true
			next = c.target
		}
	}
	return nil
}

// wasDecided reports whether some run has jumped over command i from the start of its own branch.
func (s *script) wasDecided(i int) bool {
	for _, c := range slices.Backward(s.commands[:i]) {
		if c.target > i {
			return c.jumped
		}
	}
	return false
}

func (c *command) run(ev *evaluator, h host) (jump bool, err error) {
	switch c.kind {
	case commandJump:
		return true, nil
	case commandSQL:
		results, err := h.exec(ev.substitute(c.sql))
		if err != nil || c.capture == "" {
			return false, err
		}
		return false, c.store(ev, results)
	}
	v, err := ev.eval(c.expr)
	if err != nil {
		return false, err
	}
	switch c.kind {
	case commandSet:
		ev.variables[c.name] = v
	case commandSleep:
		if v.kind == kindDouble { // pgbench drops the fraction
			v.f = math.Trunc(v.f)
		}
		n, err := v.toInt()
		if err != nil || n > int64(maxSleep/c.unit) {
			return false, fmt.Errorf(`invalid time %s for \sleep: it must be a number, and at most %v`, v, maxSleep)
		}
		return false, h.sleep(time.Duration(max(n, 0)) * c.unit)
	}
	return c.kind == commandIf && !v.isTrue(), nil
}

// store assigns columns to variables: for \gset those of the only row of the last result, and for
// \aset those of the last row of each result.
func (c *command) store(ev *evaluator, results []Result) error {
	if c.capture == "gset" {
		rows := 0
		if n := len(results); n > 0 {
			results, rows = results[n-1:], len(results[n-1].Rows)
		}
		if rows != 1 {
			return fmt.Errorf(`\gset expected one row, got %d`, rows)
		}
	}
	for _, r := range results {
		if len(r.Rows) == 0 {
			continue
		}
		for i, column := range r.Columns {
			if !validName.MatchString(c.name + column) {
				return fmt.Errorf("invalid variable name %q: name the column with AS", c.name+column)
			}
			ev.variables[c.name+column] = textValue(r.Rows[len(r.Rows)-1][i])
		}
	}
	return nil
}

// referencePattern matches a variable, or the colons of a cast so that its type is not taken for one.
var referencePattern = regexp.MustCompile(`::+|:` + namePattern)

// substitute replaces the references to defined variables. Like pgbench, it also does so in quotes.
func (ev *evaluator) substitute(sql string) string {
	return referencePattern.ReplaceAllStringFunc(sql, func(reference string) string {
		if v, ok := ev.variables[reference[1:]]; ok {
			return v.String()
		}
		return reference
	})
}
