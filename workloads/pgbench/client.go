package pgbench

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// client is one incarnation of a client. It implements host.
type client struct {
	*driver.Client
	w       *Workload
	task    env.Task
	timeout time.Duration
	conn    Conn // nil until the next statement connects
	ev      evaluator
	current *execution
}

func (w *Workload) newClient(t env.Task, dc *driver.Client) *client {
	c := &client{Client: dc, w: w, task: t, timeout: w.cluster.Timeout, current: &execution{}}
	c.ev.debug = func(v value) { c.current.log = append(c.current.log, fmt.Sprintf("-- debug: %s %s", v.kind, v)) }
	c.ev.variables = w.initialVariables(dc.Name())
	return c
}

// initialVariables returns the variables with which a client starts.
func (w *Workload) initialVariables(client string) map[string]value {
	seeds := newGenerator(w.cluster.Seed)
	variables := map[string]value{
		"client_id": intValue(int64(slices.Index(w.cluster.Clients, client))), "scale": intValue(1),
		"random_seed": intValue(int64(w.cluster.Seed)), "default_seed": intValue(int64(seeds.next())),
	}
	for _, name := range slices.Sorted(maps.Keys(w.Pgbench.Variables)) {
		variables[name] = textValue(w.Pgbench.Variables[name])
	}
	return variables
}

// errUnavailable marks a failure to connect.
var errUnavailable = errors.New("cannot connect")

func (c *client) connect() error {
	if c.conn != nil && !c.conn.Broken() {
		return nil
	}
	c.disconnect()
	conn, err := c.w.cluster.Connect(c.task, c.Client)
	if err != nil {
		return fmt.Errorf("%w: %v", errUnavailable, err)
	}
	c.conn = conn
	return nil
}

func (c *client) disconnect() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// exec sends a statement, and records it and its answer in the current execution.
func (c *client) exec(sql string) ([]Result, error) {
	line := len(c.current.log)
	c.current.log = append(c.current.log, strings.Join(strings.Fields(sql), " "))
	before, sent := c.conn.Commit(), c.Now()
	results, err := c.conn.Exec(c.task, sql, c.timeout)
	if after := c.conn.Commit(); after != before {
		c.current.commit = after
	}
	if err == nil && strings.Contains(strings.ToLower(sql), "pg_sleep") {
		c.noteBreak(sent, c.Now(), true)
	} else if err == nil {
		c.noteBreak(c.Now(), c.Now(), false)
	}
	if n := len(results); err != nil {
		c.current.log[line] += " -- " + err.Error()
		c.current.lastWait = time.Duration(c.Now() - sent)
	} else if n > 0 && len(results[n-1].Rows) == 1 {
		c.current.log[line] += " -- returned " + strings.Join(results[n-1].Rows[0], ", ")
	}
	return results, err
}

// errStopped ends a script that is asleep when its client must stop.
var errStopped = errors.New("the client stopped during \\sleep")

// sleep runs \sleep.
func (c *client) sleep(d time.Duration) error {
	c.noteBreak(c.Now(), c.Now()+int64(max(d, 0)), d > 0 && c.conn.InTxn())
	if !c.w.Wait(c.task, c.Client, d) {
		return errStopped
	}
	return nil
}

// noteBreak records a time in which the script did not wait for the database. Others may wait for its locks.
func (c *client) noteBreak(from, to int64, holdsLocks bool) {
	if op := c.current.op; op != nil {
		op.Breaks = append(op.Breaks, history.Break{From: from, To: to})
	}
	if holdsLocks && c.Away != nil {
		c.Away(from, to)
	}
}

// attempt runs a script once, and leaves no transaction open.
func (c *client) attempt(s *script) error {
	if op := c.current.op; op != nil {
		op.Breaks = nil // an attempt that had to be retried was no progress
	}
	err := s.run(&c.ev, c)
	if c.conn.Broken() || !c.conn.InTxn() {
		return err
	}
	if _, rollbackErr := c.exec("ROLLBACK"); rollbackErr != nil {
		c.disconnect()
	}
	return cmp.Or(err, s.openTransactionError())
}

func (s *script) openTransactionError() error {
	return &Error{s.name, s.commands[len(s.commands)-1].line, errors.New("the script ends inside a transaction: add COMMIT")}
}

// internalErrorClass is the class of SQLSTATEs by which the database reports its own bugs.
const internalErrorClass = "XX"

// hasCode reports whether an error has a SQLSTATE that starts with one of the prefixes.
func hasCode(err error, prefixes ...string) bool {
	code := driver.SQLState(err)
	return code != "" && sqlclient.HasClass(code, prefixes...)
}

// isRetryable reports whether an error is a serialization failure or a deadlock.
func isRetryable(err error) bool { return hasCode(err, "40001", "40P01") }

// isTransient reports whether an error comes from faults or contention, and not from the script.
func (c *client) isTransient(err error) bool {
	return c.task.Err() != nil || errors.Is(err, errUnavailable) || errors.Is(err, errStopped) ||
		excuse.UserScript.Allows(excuse.Difference{Code: driver.SQLState(err)})
}

// setupTimeout replaces the client's timeout for the schema, which may load many rows.
const setupTimeout = 5 * time.Minute

// Setup implements driver.Workload. If a fault interrupts the schema, it starts again with an empty
// database, since the statements need not be idempotent.
func (w *Workload) Setup(t env.Task, dc *driver.Client) error {
	if err := driver.AwaitNodes(t, dc); err != nil {
		return err
	}
	for w.schema != nil && !w.ready && !w.setupInvalid {
		c := w.newClient(t, dc)
		w.loader = dc.Name()
		if w.setupErr = c.loadSchema(); w.setupErr == nil {
			w.loadedAt = c.current.commit
			break
		}
		w.setupInvalid = !c.isTransient(w.setupErr)
		if t.Sleep(w.Backoff(dc)) != nil || dc.Done() {
			return w.setupErr
		}
	}
	w.ready = !w.setupInvalid
	return w.setupErr
}

func (c *client) loadSchema() error {
	if err := c.connect(); err != nil {
		return err
	}
	defer c.disconnect()
	c.timeout, c.ev.random = setupTimeout, newGenerator(c.w.cluster.Seed)
	if c.w.setupAttempts++; c.w.setupAttempts > 1 {
		for _, sql := range []string{"SET database = postgres", "DROP DATABASE IF EXISTS defaultdb CASCADE", "CREATE DATABASE defaultdb", "SET database = defaultdb"} {
			if _, err := c.exec(sql); err != nil {
				return fmt.Errorf("emptying the database after a fault: %w", err)
			}
		}
	}
	return c.attempt(c.w.schema)
}

// Run implements driver.Workload.
func (w *Workload) Run(t env.Task, dc *driver.Client) {
	for !w.ready {
		if w.setupInvalid || dc.Done() || t.Sleep(100*time.Millisecond) != nil {
			return
		}
	}
	c := w.newClient(t, dc)
	defer c.disconnect()
	if w.OpenLoop.Rate > 0 {
		w.Loop(t, dc, func() driver.Outcome {
			start, _ := c.next(0) // an open loop has no schedule
			c.execute(start)
			return driver.Outcome{Op: c.current.op}
		})
		return
	}
	for pause := time.Duration(0); ; {
		start, ok := c.next(pause)
		if !ok || t.Err() != nil || !w.Wait(t, dc, start.At-time.Duration(dc.Now())) {
			return
		}
		w.started[dc.Name()]++
		if pause = dc.Pause(w.Think); !c.execute(start) || time.Duration(dc.Now()) <= start.At {
			pause = max(pause, w.Backoff(dc)) // otherwise virtual time might never advance
		}
	}
}

// next returns the client's next script run, or false if its schedule has no more.
func (c *client) next(pause time.Duration) (driver.ScriptStart, bool) {
	o := c.w.Pgbench
	if o.Schedule != nil {
		done := c.w.started[c.Name()]
		for _, start := range o.Schedule {
			if start.Client == c.Name() {
				if done--; done < 0 {
					return start, true
				}
			}
		}
		return driver.ScriptStart{}, false
	}
	i := sampling.Weighted(c.Rand, c.w.weights...)
	return driver.ScriptStart{At: time.Duration(c.Now()) + pause, Client: c.Name(), Script: o.Scripts[i].Name, Seed: int64(c.Rand.Uint32())}, true
}

// execute runs a script with retries and records it as one operation. It reports whether the
// database served it.
func (c *client) execute(start driver.ScriptStart) bool {
	w, index := c.w, c.w.Pgbench.ScriptIndex(start.Script)
	x := &execution{start: start, op: c.invoke(start.Script)}
	w.executions = append(w.executions, x)
	c.current = x
	err := c.connect()
	for try := 1; err == nil; try++ {
		x.conn, c.ev.random = c.conn.Name(), newGenerator(uint64(start.Seed))
		c.conn.BeginScript(c.Name())
		err = c.attempt(w.scripts[index])
		if !isRetryable(err) || try >= cmp.Or(w.Pgbench.MaxTries, defaultMaxTries) || c.conn == nil || c.Done() {
			break
		}
		w.retries++
		err = c.task.Sleep(w.Backoff(c.Client))
	}
	switch {
	case err == nil:
		w.completed[index]++
	case c.Excuses.Allows(excuse.Difference{Code: driver.SQLState(err)}, excuse.UserScript):
	case hasCode(err, w.Pgbench.AllowErrors...) && !c.isTransient(err):
		w.rejected++
		err = nil // the database has served the request
	case !c.isTransient(err) && !slices.ContainsFunc(w.failures, func(f failure) bool { return sameError(f.err, err) }):
		w.failures = append(w.failures, failure{err, x})
	}
	x.err = err
	x.endedLate = c.Done()
	x.op.Text = strings.Join(x.log, "; ")
	c.complete(x.op, err)
	return err == nil
}

func (c *client) invoke(kind string) *history.Op {
	op := c.BeginOpaque(historyKey)
	op.Kind = kind
	return op
}

func (c *client) complete(op *history.Op, err error) {
	switch {
	case err == nil:
		c.EndOpaque(op, history.OK, "", c.current.commit)
	case errors.Is(err, driver.ErrAmbiguous):
		c.EndOpaque(op, history.Info, err.Error(), history.Timestamp{})
	default:
		c.EndOpaque(op, history.Fail, err.Error(), history.Timestamp{})
	}
}

// Final implements driver.Workload. It checks that the client can read the catalog; the harness then
// reads the tables' indexes and constraints.
func (w *Workload) Final(t env.Task, dc *driver.Client) driver.Final {
	c := w.newClient(t, dc)
	defer c.disconnect()
	for began := dc.Now(); ; {
		op := c.invoke("final read")
		err := c.connect()
		if err == nil {
			_, err = c.exec("SELECT count(*) FROM information_schema.tables")
		}
		if c.complete(op, err); err == nil {
			return driver.Final{Slots: 1, Served: 1, Longest: time.Duration(dc.Now() - began), Slowest: "the catalog"}
		}
		if t.Sleep(w.Backoff(dc)) != nil || dc.Done() {
			return driver.Final{Slots: 1, Missing: "the catalog", LastError: err.Error()}
		}
	}
}
