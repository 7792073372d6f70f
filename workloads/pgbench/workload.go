package pgbench

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Name is the workload's name in scenarios.
const Name = "pgbench"

// Definition returns the workload's entry in the registry. A run must call Workload.Attach.
func Definition() driver.Definition {
	return driver.Definition{
		Name: Name, Reads: "think pgbench", Doc: "your own schema and weighted pgbench scripts, from [workload.pgbench]", Transactional: true, SQL: true,
		New: func(b *driver.Base) (driver.Workload, error) { return newWorkload(b) },
	}
}

// Conn is a SQL connection.
type Conn interface {
	// Exec runs one or more statements, within a timeout. Errors of the database and of the connection
	// are of type *driver.SQLError; they also match driver.ErrAmbiguous if a commit may have happened.
	Exec(t env.Task, sql string, timeout time.Duration) ([]Result, error)
	// Name identifies the connection to the observers of its gateway.
	Name() string
	sqlclient.Conn
	// BeginScript is called before each attempt of a script, but not before the schema.
	BeginScript(client string)
}

// Cluster is what the workload needs to know about its run.
type Cluster struct {
	// Connect opens a connection to the client's gateway.
	Connect func(t env.Task, c *driver.Client) (Conn, error)
	// Clients are the names of all clients. A client's index is its :client_id.
	Clients []string
	Seed    uint64
	// Timeout is how long a client waits for the response to a statement.
	Timeout time.Duration
	// OpenReference starts a cluster on which a failed script is repeated, to distinguish a mistake in the
	// script from a bug in the database. If it is nil, every failure is a violation.
	OpenReference func() (Reference, error)
}

// Workload implements driver.Workload.
type Workload struct {
	*driver.Base
	cluster Cluster
	schema  *script // nil if there is none
	scripts []*script
	weights []int // of the scripts

	loader        string // the client that loads the schema
	setupAttempts int
	setupErr      error             // of the last attempt
	setupInvalid  bool              // setupErr is not transient
	ready         bool              // the schema is loaded
	loadedAt      history.Timestamp // of the schema's last commit

	executions []*execution
	started    map[string]int // number of executions by client
	completed  []int          // by script
	retries    int
	rejected   int
	failures   []failure // one for each line and SQLSTATE
}

var (
	_ driver.Workload = (*Workload)(nil)
	_ driver.Quota    = (*Workload)(nil)
)

// Limits of the options.
const maxScripts, maxWeight, defaultMaxTries = 128, 1_000_000, 10

var codePattern = regexp.MustCompile(`^[0-9A-Z]{2}([0-9A-Z]{3})?$`)

func newWorkload(b *driver.Base) (*Workload, error) {
	o := b.Pgbench
	if o == nil || len(o.Scripts) == 0 || len(o.Scripts) > maxScripts {
		return nil, fmt.Errorf(`the workload pgbench needs 1 to %d scripts: add [[workload.pgbench.script]] with file = "NAME.sql"`, maxScripts)
	}
	if err := validateOptions(o); err != nil {
		return nil, err
	}
	w := &Workload{Base: b, started: map[string]int{}, completed: make([]int, len(o.Scripts))}
	if o.Schema != nil {
		var err error
		if w.schema, err = parseScript(o.Schema.Name, o.Schema.Text); err != nil {
			return nil, err
		}
	}
	for _, s := range o.Scripts {
		parsed, err := parseScript(s.Name, s.Text)
		if err != nil {
			return nil, err
		}
		w.scripts = append(w.scripts, parsed)
		w.weights = append(w.weights, s.Weight)
	}
	return w, nil
}

func validateOptions(o *driver.Pgbench) error {
	total := 0
	for i, s := range o.Scripts {
		if total += s.Weight; s.Weight < 0 || s.Weight > maxWeight {
			return fmt.Errorf("the script %s has weight = %d: use 0 to %d", s.Name, s.Weight, maxWeight)
		}
		if o.ScriptIndex(s.Name) != i {
			return fmt.Errorf("two scripts are named %s: rename one of the files", s.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(o.Variables)) {
		if !validName.MatchString(name) {
			return fmt.Errorf("invalid variable name %q: use letters, digits and underscores", name)
		}
	}
	for _, code := range o.AllowErrors {
		if !codePattern.MatchString(code) || code[:2] == internalErrorClass {
			return fmt.Errorf(`allow-errors has %q: use a SQLSTATE such as "23505", or a class such as "23", other than that of internal errors`, code)
		}
	}
	for _, start := range o.Schedule {
		if o.ScriptIndex(start.Script) < 0 {
			return fmt.Errorf("the schedule names the unknown script %q", start.Script)
		}
	}
	switch {
	case total == 0:
		return errors.New("all scripts have weight = 0: give one a weight")
	case o.MaxTries < 0:
		return fmt.Errorf("max-tries = %d: use at least 1", o.MaxTries)
	}
	return nil
}

// Attach connects the workload to its run.
func (w *Workload) Attach(c Cluster) { w.cluster = c }

// Splits implements driver.Workload. The schema may split its own tables.
func (w *Workload) Splits() [][]byte { return nil }

// Registers implements driver.Workload.
func (w *Workload) Registers(driver.Context) checker.Options { return checker.Options{} }

// historyKey is the only key in the workload's history. The workload does not know which rows a script
// uses, so its availability is judged by scripts.
const historyKey = "scripts"

// Universe implements driver.Workload.
func (w *Workload) Universe() []string { return []string{historyKey} }

// Loaded reports whether the schema has been loaded, and returns the timestamp of its last commit.
func (w *Workload) Loaded() (history.Timestamp, bool) { return w.loadedAt, w.ready }

// Completed returns how often the script with the given index has run to its end.
func (w *Workload) Completed(script int) int { return w.completed[script] }

// Unsent returns the lines of the SQL statements of a script that never succeeded, and the number of
// all its statements.
func (w *Workload) Unsent(script int) (lines []int, statements int) {
	for _, c := range w.scripts[script].commands {
		if c.kind != commandSQL {
			continue
		}
		statements++
		if !c.succeeded {
			lines = append(lines, c.line)
		}
	}
	return lines, statements
}

// UsesResults reports whether any script stores the result of a query in a variable.
func (w *Workload) UsesResults() bool {
	return slices.ContainsFunc(w.scripts, func(s *script) bool {
		return slices.ContainsFunc(s.commands, func(c command) bool { return c.capture != "" })
	})
}

// Skipped returns the SQL statements that a client has passed over, because the \if around them chose
// another branch.
func (w *Workload) Skipped() (statements []string) {
	for _, s := range w.scripts {
		for i, c := range s.commands {
			if c.kind == commandSQL && s.wasDecided(i) {
				statements = append(statements, c.sql)
			}
		}
	}
	return statements
}

// Starved returns the clients that started a script several times, and that the database never served.
func (w *Workload) Starved(script int) (clients []string) {
	attempts, served := map[string]int{}, map[string]bool{}
	for _, x := range w.executions {
		if x.start.Script == w.Pgbench.Scripts[script].Name {
			attempts[x.start.Client]++
			served[x.start.Client] = served[x.start.Client] || x.op.Outcome == history.OK
		}
	}
	for _, name := range w.cluster.Clients {
		if attempts[name] > 1 && !served[name] {
			clients = append(clients, name)
		}
	}
	return clients
}

// Retries returns how often a script was run again after a serialization failure or a deadlock.
func (w *Workload) Retries() int { return w.retries }

// ExpectedScripts returns the indexes of the scripts that a run must complete: those of the schedule,
// or without one, those that have a weight.
func ExpectedScripts(o *driver.Pgbench) (indexes []int) {
	for i, s := range o.Scripts {
		scheduled := slices.ContainsFunc(o.Schedule, func(start driver.ScriptStart) bool { return start.Script == s.Name })
		if scheduled || o.Schedule == nil && s.Weight > 0 {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// neverCompleted returns the name of a script that should have completed and has not, or "".
func (w *Workload) neverCompleted() string {
	for _, i := range ExpectedScripts(w.Pgbench) {
		if w.completed[i] == 0 {
			return w.Pgbench.Scripts[i].Name
		}
	}
	return ""
}

// BelowQuota implements driver.Quota.
func (w *Workload) BelowQuota(*history.History) bool {
	return !w.setupInvalid && len(w.failures) == 0 && w.neverCompleted() != ""
}

// Check implements driver.Workload.
func (w *Workload) Check(h *history.History, _ driver.Context) []checker.Verdict {
	vacuity := checker.Vacuity(h, nil)
	scripts := checker.Verdict{Check: "scripts", Valid: checker.OK}
	for _, f := range w.failures {
		scripts.Details = append(scripts.Details, fmt.Sprintf("%v\n%s", f.err, f.x))
	}
	completed := 0
	for i, s := range w.scripts {
		completed += w.completed[i]
		scripts.Counts = append(scripts.Counts, checker.Count{Name: s.name, N: int64(w.completed[i])})
	}
	scripts.Counts = append(scripts.Counts, checker.Count{Name: "retries", N: int64(w.retries)}, checker.Count{Name: "allowed errors", N: int64(w.rejected)})
	scripts.Summary = fmt.Sprintf("%d of %s completed; retries: %d, allowed errors: %d", completed, checker.Plural(len(w.executions), "script run"), w.retries, w.rejected)
	switch name := w.neverCompleted(); {
	case w.setupInvalid:
		scripts.Valid, scripts.Summary = checker.Violation, "the schema failed: "+w.setupErr.Error()
	case len(w.failures) > 0:
		scripts.Valid, scripts.WrongOps = checker.Violation, []int{w.failures[0].x.op.ID}
		scripts.Summary, _, _ = strings.Cut(scripts.Details[0], "\n")
	case !w.ready:
		vacuity.Valid, vacuity.Summary = checker.Vacuous, "the schema was never loaded: let the run last longer, or the faults begin later"
		if w.setupErr != nil {
			vacuity.Details = []string{"The last attempt failed: " + w.setupErr.Error()}
		}
	case name != "":
		vacuity.Valid, vacuity.Summary = checker.Vacuous, fmt.Sprintf("the script %s never ran to its end", name)
	}
	if e := w.mistake(); e != nil {
		scripts.InputError = &checker.InputError{File: e.File, Line: e.Line, What: e.Err.Error(),
			Remedy: "correct the file: one client on a new cluster without faults gets the same error"}
	}
	return []checker.Verdict{vacuity, scripts}
}
