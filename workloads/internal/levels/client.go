package levels

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

type level int

const (
	readCommitted level = iota
	repeatableRead
	serializable
	levelCount
)

func (l level) String() string {
	return [...]string{"read committed", "repeatable read", "serializable"}[l]
}

// client is one incarnation of a client, with its connection.
type client struct {
	*driver.Client
	w    *workload
	task env.Task
	conn *sessions.Conn // nil if it is not connected

	defaultLevel level
	lockTimeout  time.Duration
	distsql      string
	settings     string // the SET statements of the session
}

func (c *client) disconnect() {
	if c.conn != nil {
		_ = c.conn.Close() // the gateway rolls back either way
		c.conn = nil
	}
}

func (c *client) chance(percent int) bool      { return c.Rand.IntN(100) < percent }
func (c *client) oneOf(texts ...string) string { return texts[c.Rand.IntN(len(texts))] }

// txn is one transaction. After an error its methods do nothing, so a body need not check each call.
type txn struct {
	*client
	level level
	round int // in which it began
	op    *history.Op
	err   error
	sent  int64 // when the last statement was sent
	// inBlock is set after BEGIN. Without it, the body runs one statement, or is a poll.
	inBlock bool
	// isPoll is set if the body runs several point reads. They do not count towards the quota.
	isPoll bool
	// refusals are the SQLSTATEs of the constraints that the body may violate.
	refusals []string
	// onEnd, if not nil, is called with the outcome.
	onEnd func(history.Outcome)
}

// phase is how long all clients prefer one kind of transaction. Spread over all tables, few would meet.
const phase = 700 * time.Millisecond

// untilNextRound returns the pause after a transaction. Clients start together, since independent
// pauses would let few of these short transactions overlap.
func (c *client) untilNextRound() time.Duration {
	round := c.roundLength()
	return round - time.Duration(c.Now())%round + c.Pause(round/20)
}

func (c *client) roundLength() time.Duration { return max(2*c.w.Think, time.Millisecond) }
func (c *client) roundNumber() int           { return int(time.Duration(c.Now()) / c.roundLength()) }

func (c *client) phaseNumber() int { return c.w.firstPhase + int(time.Duration(c.Now())/phase) }

// preferred returns the table of the transaction's round, and sometimes another. A run has only one
// or two phases of each kind, so a table for each phase would leave most constraints uncontended.
func (x *txn) preferred(tables []string) string {
	if x.chance(15) {
		return x.oneOf(tables...)
	}
	return tables[(x.w.firstPhase+x.round)%len(tables)]
}

// transact runs body in a transaction, and reports whether the connection is still usable.
func (c *client) transact(body func(*txn)) bool {
	x := &txn{client: c, round: c.roundNumber(), op: c.BeginOpaque(Name)}
	if c.conn == nil || c.chance(15) { // not each time, because SET invalidates the cached plans
		x.configureSession()
	}
	x.level, x.op.Text = c.defaultLevel, c.settings+"; "
	body(x)
	x.op.Kind = x.level.String()
	outcome, text := x.finish(), ""
	if x.err != nil {
		text = x.err.Error()
	} else if !x.isPoll {
		c.w.committed[x.level]++
	}
	if c.EndOpaque(x.op, outcome, text, history.Timestamp{}); x.onEnd != nil {
		x.onEnd(outcome)
	}
	return c.conn != nil
}

// usePhase runs the kind of transaction that the phase prefers, and sometimes another.
func (x *txn) usePhase() {
	bodies := []func(){x.useAccounts, x.useFamily, x.useUnique, x.useRoster, x.claimJob, x.useFamily, x.useLists, x.writeCarelessly}
	i := x.phaseNumber() % len(bodies)
	if x.chance(15) {
		i = x.Rand.IntN(len(bodies))
	}
	bodies[i]()
}

// runRound reports whether the connection is still usable. Bookings, seats and polls come in addition
// to the phases, so that those keep their share of a run.
func (c *client) runRound() bool {
	var extra func(*txn)
	switch c.roundNumber() % 8 {
	case 0:
		extra = (*txn).useBookings
	case 2, 6:
		extra = (*txn).pollRows
	case 4:
		extra = (*txn).useSeats
	}
	return c.transact((*txn).usePhase) && (extra == nil || c.transact(extra))
}

func (c *client) drawLevel() level { return level(sampling.Weighted(c.Rand, 2, 1, 1)) }

func (x *txn) configureSession() {
	if x.conn == nil {
		x.conn, x.err = sessions.Connect(sessions.Simulated(x.task, x.Client), database)
		x.Tolerate(x.op, x.err)
	}
	x.defaultLevel = x.drawLevel()
	dialect := x.oneOf("postgresql", "postgresql", "postgresql", "cockroachdb")
	x.lockTimeout = 3 * time.Second
	if x.Rand.IntN(6) == 0 {
		x.lockTimeout = 20 * time.Millisecond
	}
	x.distsql = x.oneOf("auto", "auto", "auto", "always")
	x.settings = fmt.Sprintf("SET default_transaction_isolation = '%s'; SET dialect = %s; SET lock_timeout = '%s'; SET distsql = %s", x.defaultLevel,
		dialect, x.lockTimeout, x.distsql)
	if x.query("%s; SET deadlock_timeout = '%s'", x.settings, x.oneOf("20ms", "100ms", "1s")); x.err != nil {
		x.disconnect()
	}
}

// begin opens a block at a level of its own.
func (x *txn) begin() {
	x.inBlock, x.level = true, x.drawLevel()
	if x.query("BEGIN ISOLATION LEVEL %s", x.level); x.chance(20) && x.err == nil {
		x.w.receipts = append(x.w.receipts, x.op)
		x.query("INSERT INTO receipts VALUES (%d)", x.op.ID)
	}
}

// finish commits a block, also after an error response: the gateway must then roll it back.
func (x *txn) finish() history.Outcome {
	failedInBlock := x.inBlock && x.err != nil
	if failedInBlock && driver.SQLState(x.err) != "" && x.conn != nil {
		if _, err := x.conn.Query("COMMIT"); err != nil {
			x.disconnect()
		}
	} else if x.inBlock {
		x.query("COMMIT")
	}
	if x.err == nil {
		return history.OK
	}
	code := driver.SQLState(x.err)
	if code == "" || strings.HasPrefix(code, "57P") {
		x.disconnect()
	}
	if !failedInBlock && (x.conn == nil || code == "40003") {
		return history.Info
	}
	return history.Fail
}

func (x *txn) pause(mean time.Duration) {
	if x.err == nil {
		x.err = x.task.Sleep(driver.Exponential(x.Rand, max(mean, time.Millisecond)))
	}
}

// query runs a statement and returns its rows. In a block it may pause first, to let others interleave.
func (x *txn) query(format string, args ...any) (rows []string) {
	if x.inBlock && x.chance(50) {
		x.pause(x.w.Think / 4)
	}
	if x.err != nil {
		return nil
	}
	sql := fmt.Sprintf(format, args...)
	x.op.Text += sql + "; "
	x.sent = x.Now()
	if x.inBlock && x.distsql == "always" && strings.HasPrefix(sql, "SELECT ") && !strings.Contains(sql, " FOR ") {
		done := x.Excuses.NoteRemoteRead(x.sent)
		defer func() { done(x.Now()) }()
	}
	rows, x.err = x.conn.Query(sql)
	if x.err != nil {
		x.checkError(sql)
		return nil
	}
	return rows
}

// checkError reports the error of a statement, unless it is an expected refusal or may have an excuse.
func (x *txn) checkError(sql string) {
	code := driver.SQLState(x.err)
	claim := excuse.Claim{From: x.op.Call, Idle: x.roundLength(), ReadCommitted: x.level == readCommitted,
		NoWait: strings.Contains(sql, " NOWAIT"), LockTimeout: x.lockTimeout}
	if excuse.LockTimeout.Covers(code) || excuse.Deadlock.Covers(code) {
		claim.From = x.sent
	}
	if claim.ReadCommitted && excuse.Restart.Covers(code) {
		restart := finding(x.op, x.err.Error())
		restart.When = x.Now()
		x.w.restarts = append(x.w.restarts, restart)
	}
	tolerated := x.TolerateClaim(x.op, x.err, claim)
	if !tolerated && !slices.Contains(x.refusals, code) {
		x.report("unexpected error: %v", x.err)
	}
}

// number runs a query that must return one integer.
func (x *txn) number(format string, args ...any) int {
	rows := x.query(format, args...)
	n, err := strconv.Atoi(strings.Join(rows, ","))
	if err != nil && x.err == nil {
		x.report("expected one number, got %q", rows)
	}
	return n
}

// try runs a statement. In a block it may use a savepoint, and then continues after a refusal or a
// lock timeout, or undoes the statement anyway.
func (x *txn) try(sql string) {
	if !x.inBlock || x.chance(70) {
		x.query("%s", sql)
		return
	}
	if x.query("SAVEPOINT s"); x.err != nil {
		return
	}
	x.query("%s", sql)
	if code := driver.SQLState(x.err); code == "55P03" || slices.Contains(x.refusals, code) || x.err == nil && x.chance(30) {
		x.err = nil
		x.query("ROLLBACK TO s")
	}
}

// runSome runs one drawn statement by itself, or a few in a block.
func (x *txn) runSome(draw func() string) {
	n := 1
	if x.chance(65) {
		x.begin()
		n += x.Rand.IntN(3)
	}
	for range n {
		x.try(draw())
	}
}

func (x *txn) onCommit(fn func()) {
	x.onEnd = func(outcome history.Outcome) {
		if outcome == history.OK {
			fn()
		}
	}
}

func (x *txn) report(format string, args ...any) {
	x.w.wrong = append(x.w.wrong, finding(x.op, fmt.Sprintf(format, args...)))
}
