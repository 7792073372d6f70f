package replay

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// client is one incarnation of a client.
type client struct {
	*Workload
	*driver.Client
	task     env.Task
	conn     Conn // nil until the next transaction connects
	settings [][2]string
	last     snapshot // of the client's last commit
	// In a playback, nextSettings are those of new sessions. They stand for recordedSettings.
	recordedSettings, nextSettings [][2]string
}

func (c *client) chance(percent int) bool { return c.Rand.IntN(100) < percent }

// drawSettings returns session variables that change plans and thresholds, and those that change values.
func (c *client) drawSettings() [][2]string {
	mode := "off"
	if c.chance(c.Replay.Distributed) {
		mode = []string{"on", "always"}[c.Rand.IntN(2)]
	}
	settings := [][2]string{{"distsql", mode}}
	if c.Replay.Postgres {
		settings = append(settings, PostgresDialect())
	}
	if !c.Replay.Postgres { // PostgreSQL as the reference would also print its results in these styles
		for _, v := range serial.ValueVariables() {
			if c.chance(30) {
				settings = append(settings, [2]string{v.Name, v.Others[c.Rand.IntN(len(v.Others))]})
			}
		}
	}
	if c.chance(50) {
		settings = append(settings, [2]string{"optimizer_cost_seed", fmt.Sprint(1 + c.Rand.IntN(1000))})
	}
	if c.chance(15) {
		settings = append(settings, [2]string{"results_buffer_size", "0"})
	}
	return settings
}

func (c *client) connect(settings [][2]string) error {
	c.disconnect()
	conn, err := c.db.Connect(c.task, c.Client, settings)
	if err == nil {
		c.conn, c.settings = conn, settings
	}
	return err
}

func (c *client) disconnect() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// attempt is a transaction and what its client knows about it.
type attempt struct {
	*serial.Txn
	client *client
	op     *history.Op
	// err is the error that ended the transaction, or nil.
	err *serial.Result
	// acknowledged is set if the commit was reported to the client, and ambiguous if no outcome was.
	acknowledged, ambiguous bool

	// For Record: the requests, the session's settings, and the transaction whose snapshot a historical one reads.
	calls    []call
	settings [][2]string
	source   *attempt
}

// reconnectPercent is the chance that a transaction gets a new session with other settings.
const reconnectPercent = 4

// transact records a transaction whose statements body runs.
func (c *client) transact(body func(a *attempt)) *attempt {
	op := c.BeginOpaque(historyKey)
	a := &attempt{Txn: &serial.Txn{ID: op.ID, Client: op.Client, Invoked: c.Now(), Returned: history.Never}, client: c, op: op}
	if c.conn == nil || c.conn.Broken() || c.chance(reconnectPercent) && c.auditor == "" && c.playback == nil {
		settings := c.nextSettings
		if settings == nil {
			settings = c.drawSettings()
		}
		if err := c.connect(settings); err != nil {
			a.err = &serial.Result{Code: "08001", Message: err.Error()}
			c.Tolerate(op, err)
			c.EndOpaque(op, history.Fail, err.Error(), history.Timestamp{})
			return a
		}
	}
	a.settings = c.settings
	for _, s := range c.settings {
		a.Settings = append(a.Settings, fmt.Sprintf("SET %s = '%s'", s[0], s[1]))
	}
	c.log.Txns, c.attempts, c.inFlight = append(c.log.Txns, a.Txn), append(c.attempts, a), append(c.inFlight, a)
	defer func() { c.inFlight = slices.DeleteFunc(c.inFlight, func(o *attempt) bool { return o == a }) }()
	c.conn.Label(a.ID)
	body(a)
	if !c.conn.Broken() && c.conn.InTxn() {
		a.exec("ROLLBACK")
	}
	a.complete()
	return a
}

// complete records the outcome in the history.
func (a *attempt) complete() {
	c := a.client
	switch {
	case a.ambiguous:
		c.disconnect() // the next label must not be attributed to this transaction's commit
		c.EndOpaque(a.op, history.Info, a.err.String(), history.Timestamp{})
		return
	case a.err != nil && causedByFault(a.err):
		c.EndOpaque(a.op, history.Fail, a.err.String(), history.Timestamp{})
	default:
		c.EndOpaque(a.op, history.OK, "", a.Commit)
	}
	a.Returned = c.Now()
}

// interrupted reports whether a fault or contention ended the transaction.
func (a *attempt) interrupted() bool {
	return a.err != nil && causedByFault(a.err) && !a.canceledByTrial()
}

// canceledByTrial reports whether the transaction started a job that a trial has canceled. The job has
// then been rolled back, and the trial continues.
func (a *attempt) canceledByTrial() bool {
	return a.client.held != nil && a.err.Code == serial.CodeCanceled && strings.Contains(a.err.Message, "job canceled")
}

// exec runs a text and returns its results. It reports internal errors, and claims an excuse for
// interruptions.
func (a *attempt) exec(sql string) []serial.Result {
	from := a.client.Now()
	if strings.HasPrefix(sql, "CANCEL JOB") {
		a.client.Excuses.NoteCancel()
	}
	driver.MarkSchemaChange(a.op, sql)
	results := a.client.conn.Exec(a.client.task, sql)
	last := &results[len(results)-1]
	if causedByFault(last) {
		a.requireCause(sql, last)
		a.client.Interruptions = append(a.client.Interruptions, driver.Interruption{From: from, To: a.client.Now(), Case: func() repro.Case {
			panicked := &serial.Mismatch{Txn: a.Txn, Statement: &serial.Statement{SQL: sql}, Got: &serial.Result{Code: serial.CodeInternal}}
			c, _ := a.client.log.Case(panicked, a.client.builtIn) // an internal error always has a case
			return c
		}})
	}
	if last.Code == serial.CodeInternal {
		a.client.internal = append(a.client.internal, &serial.Mismatch{Txn: a.Txn, Statement: &serial.Statement{SQL: sql}, Got: last, Problem: "returned an internal error"})
	}
	return results
}

// requireCause makes the run fail unless it has the evidence for an error that is causedByFault.
func (a *attempt) requireCause(sql string, got *serial.Result) {
	claim := excuse.Claim{From: a.op.Call, NoWait: strings.Contains(sql, " NOWAIT")}
	if a.source != nil && excuse.ClaimCode(got.Code, got.Message) == excuse.CodeExpired {
		claim.From = a.source.Invoked
	}
	a.client.TolerateClaim(a.op, &driver.SQLError{Code: got.Code, Err: errors.New(got.Message)}, claim)
}

// control runs BEGIN or COMMIT, unless the transaction has failed. It reports whether that has succeeded.
func (a *attempt) control(sql string) bool {
	if a.err != nil {
		return false
	}
	a.note(call{Control: sql})
	return a.mustExec(sql)
}

// mustExec runs a statement whose failure ends the transaction.
func (a *attempt) mustExec(sql string) bool {
	results := a.exec(sql)
	if last := &results[len(results)-1]; last.Failed() {
		a.err = last
		if !causedByFault(last) && last.Code != serial.CodeInternal && sql != "COMMIT" && !a.Historical {
			a.client.internal = append(a.client.internal, &serial.Mismatch{Txn: a.Txn, Statement: &serial.Statement{SQL: sql}, Got: last, Problem: "failed with " + last.Code})
		}
	}
	return a.err == nil
}

func (a *attempt) add(s serial.Statement) *serial.Step {
	if s.Generated == 0 {
		s.Generated = a.client.Now()
	}
	a.Steps = append(a.Steps, serial.Step{Statement: s})
	return &a.Steps[len(a.Steps)-1]
}

// implicit runs statements as one text, which is one implicit transaction.
func (a *attempt) implicit(statements ...serial.Statement) {
	a.note(call{Statements: statements, Implicit: true})
	var texts []string
	for _, s := range statements {
		a.add(s)
		texts = append(texts, s.SQL)
	}
	a.Implicit, a.ambiguous = len(statements) == 1, true // until an answer comes: the client may die
	results := a.exec(strings.Join(texts, "; "))
	last := &results[len(results)-1]
	if a.ambiguous = false; last.Failed() {
		a.fail(last, &statements[min(len(results), len(statements))-1])
		a.ambiguous = mayHaveCommitted(last) && !a.canceledByTrial()
		if a.Implicit && !causedByFault(last) {
			a.Steps[0].Result = last
		}
		return
	}
	for i := range a.Steps {
		a.Steps[i].Result = &results[i]
	}
	a.acknowledge()
}

// fail ends the transaction with the error of a statement.
func (a *attempt) fail(err *serial.Result, s *serial.Statement) {
	a.err = err
	// A statement without an answer may hang. Final runs it again on the healed, idle cluster.
	if c := a.client; strings.HasPrefix(err.Code, "08") && strings.Contains(err.Message, "deadline") && !s.Physical && s.Change == nil && c.auditor == "" {
		c.timedOut = append(c.timedOut, hang{*s, c.settings})
	}
}

func (a *attempt) acknowledge() {
	a.acknowledged = true
	// Physical statements such as SPLIT AT need not run in a transaction, which would leave the
	// connection with the timestamp of an earlier one.
	if slices.ContainsFunc(a.Steps, func(s serial.Step) bool { return !s.Physical || s.Writes }) {
		a.Commit = a.client.conn.Commit()
	}
	if c := a.client; c.ready && !a.Commit.IsZero() && !a.Historical {
		c.remember(a)
		c.committed++
	}
}

// savepoint says how a statement of an explicit transaction is protected.
type savepoint int

const (
	unprotected savepoint = iota // an error aborts the transaction
	protected                    // an error is rolled back, and the transaction continues
	undone                       // the statement is rolled back in any case
)

// run runs a statement in an explicit transaction. It returns nil if the statement failed.
func (a *attempt) run(s serial.Statement, mode savepoint) *serial.Result {
	if a.err != nil {
		return nil
	}
	a.note(call{Statements: []serial.Statement{s}, Savepoint: mode})
	step, sql := a.add(s), s.SQL
	if mode != unprotected {
		sql = "SAVEPOINT s; " + sql
	}
	results := a.exec(sql)
	res := &results[len(results)-1]
	// A text that does not parse fails before its savepoint is set.
	if res.Failed() && (mode == unprotected || causedByFault(res) || len(results) == 1) {
		a.fail(res, &s)
		return nil
	}
	step.Result = res
	if step.Undone = res.Failed() || mode == undone; step.Undone {
		a.mustExec("ROLLBACK TO SAVEPOINT s")
		return nil
	}
	return res
}

func (a *attempt) commit() {
	if a.err != nil {
		return
	}
	a.ambiguous = true // until an answer comes: the client may die
	ok := a.control("COMMIT")
	if a.ambiguous = !ok && mayHaveCommitted(a.err); ok {
		a.acknowledge()
	}
}
