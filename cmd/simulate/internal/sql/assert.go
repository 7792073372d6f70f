package sql

import (
	"errors"
	"flag"
	"fmt"
	"regexp"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/scenarios"
	"simulacrum/simtest/run"
	"simulacrum/simtest/watchdog"
)

// checks is the state of the commands with which a script checks itself.
type checks struct {
	// rows and err are the outcome of the last statement. Both are nil before the first.
	rows      *result
	err       *sqlstate.Error
	named     map[string]repro.Result
	tolerated []string // prefixes of SQLSTATEs
}

// observe records the result that a statement is about to send to out.
func (c *checks) observe(out *copySink) {
	c.rows, c.err = nil, nil
	done := out.done
	out.done = func(r *result) {
		c.rows = r
		done(r)
	}
}

// noteError records the error of a statement, and reports whether the script tolerates it.
func (c *checks) noteError(err error) bool {
	c.rows, c.err = nil, nil
	return errors.As(err, &c.err) && repro.Tolerates(c.tolerated, string(c.err.Code))
}

// last returns the outcome of the last statement, if it has one.
func (c *checks) last() (r repro.Result, ok bool) {
	if c.err != nil {
		return repro.Result{Code: string(c.err.Code), Message: c.err.Message}, true
	} else if c.rows == nil {
		return r, false
	}
	r.SetTag(c.rows.tag)
	for _, row := range c.rows.rows {
		texts := make([]string, len(row))
		for i, value := range row {
			if texts[i] = "NULL"; value != nil {
				texts[i] = *value
			}
		}
		r.Rows = append(r.Rows, texts)
	}
	return r, true
}

func (s *shell) nameResult(name string) {
	r, ok := s.checks.last()
	switch {
	case !repro.IsName(name):
		s.complain(".result needs a name of letters and digits, such as .result before")
	case !ok:
		s.complain(".result must follow a statement")
	case s.checks.named == nil:
		s.checks.named = map[string]repro.Result{name: r}
	default:
		s.checks.named[name] = r
	}
}

func (s *shell) assert(assertion string) {
	switch outcome, err := repro.Assert(assertion, s.checks.named); {
	case err != nil:
		s.complain(".assert: %v", err)
	case outcome.Failure != "":
		s.complain("Assertion failed: %.200s\n%s", assertion, outcome.Failure)
	case outcome.Skipped != "":
		fmt.Fprintf(s.out, "Assertion skipped, because %s.\n", outcome.Skipped)
	default:
		fmt.Fprintf(s.out, "Assertion holds: %.200s\n", assertion)
	}
}

var sqlstatePrefix = regexp.MustCompile(`^[0-9A-Z]{2,5}$`)

func (s *shell) tolerate(arg string) {
	prefixes := strings.Fields(arg)
	for _, p := range prefixes {
		if !sqlstatePrefix.MatchString(p) || repro.IsInternal(p) {
			s.complain(".tolerate needs SQLSTATEs or their classes, such as 23505 or 22, except XX: not %s", p)
			return
		}
	}
	s.checks.tolerated = prefixes
}

func (s *shell) misplacedDeclaration(string) {
	s.complain(".cluster, .gateway and .knob must be the first lines of the script that simulate sql is started with")
}

// declaredWorld starts the cluster that a script declares.
func declaredWorld(f *flag.FlagSet, c repro.Cluster, seed uint64, dog *watchdog.Watchdog) (_ *world, err error) {
	f.Visit(func(given *flag.Flag) {
		if given.Name == "scenario" || given.Name == "nodes" {
			err = &run.UsageError{What: "the script declares its cluster", Remedy: "drop -" + given.Name + ", or remove .cluster from the script"}
		}
	})
	if err != nil {
		return nil, err
	}
	r, gateway, err := scenarios.ResolveCluster(c, seed)
	if err != nil {
		return nil, &run.UsageError{File: f.Arg(0), What: err.Error()}
	}
	r.Scenario.Isolation = f.Lookup("isolation").Value.String()
	return newWorldAt(r, gateway, dog)
}
