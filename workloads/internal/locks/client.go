package locks

import (
	"fmt"
	"strconv"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

// lockTimeout is long enough for a deadlock to be detected, and shorter than a client's time-out.
const lockTimeout = 3 * time.Second

// isConflict reports whether an error has ended a wait for another session.
func isConflict(err error) bool {
	code := driver.SQLState(err)
	return excuse.LockTimeout.Covers(code) || excuse.Deadlock.Covers(code)
}

// hold is one successful acquisition of a lock.
type hold struct {
	id              int64
	lock            int
	shared, forTxn  bool
	client, gateway string
	// granted is when the client learned that it has the lock. confirmed is when it sent the last
	// query that found the lock in pg_locks, or 0. Both are true times.
	granted, confirmed time.Duration
	// changed describes how the counter changed under a shared lock, if it did.
	changed string
}

func (h *hold) String() string {
	return fmt.Sprintf("hold %d (%s by %s at %s, granted at T+%v)", h.id, h.function("pg_advisory_", "lock"), h.client, h.gateway, h.granted)
}

// function returns a call of the SQL function for the hold's scope and mode.
func (h *hold) function(prefix, verb string) string {
	if h.forTxn {
		prefix += "xact_"
	}
	if h.shared {
		verb += "_shared"
	}
	return fmt.Sprintf("%s%s(%s)", prefix, verb, lockArguments(h.lock))
}

// lockArguments returns the key of a lock. Even locks have two keys.
func lockArguments(lock int) string {
	if lock%2 == 0 {
		return fmt.Sprint("-1, ", lock)
	}
	return fmt.Sprint(lock)
}

// client is one incarnation of a client, with its connection.
type client struct {
	*driver.Client
	w    *workload
	task env.Task
	conn *sessions.Conn // nil if it is not connected
	// lockTimeout is the session's lock_timeout.
	lockTimeout time.Duration

	// These describe the present turn.
	op            *history.Op
	idle          time.Duration // before it
	readCommitted bool
	requested     *excuse.Txn // nil if its locks are not recorded
}

func (c *client) disconnect() {
	if c.conn != nil {
		_ = c.conn.Close() // the server releases the locks either way
		c.conn = nil
	}
}

func (c *client) chance(percent int) bool { return c.Rand.IntN(100) < percent }

// query runs a query string and returns its last row, or "". It reports errors that can have no excuse.
func (c *client) query(format string, args ...any) (string, error) {
	sql := fmt.Sprintf(format, args...)
	sent := c.Now()
	rows, err := c.conn.Query(sql)
	code := driver.SQLState(err)
	if err == nil || code != "" {
		c.requested.Answered(c.Now(), isConflict(err))
	}
	claim := excuse.Claim{From: c.op.Call, Idle: c.idle, ReadCommitted: c.readCommitted, LockTimeout: c.lockTimeout}
	if isConflict(err) {
		claim.From = sent
	}
	tolerated := c.TolerateClaim(c.op, err, claim)
	if err != nil && !tolerated {
		c.w.unexpected = append(c.w.unexpected, fmt.Sprintf("%s failed with %v", sql, err))
	}
	if err != nil || len(rows) == 0 {
		return "", err
	}
	return rows[len(rows)-1], nil
}

// turn takes one or two locks, uses them and releases them. It returns an error if a fault interfered.
func (c *client) turn() (err error) {
	if c.conn == nil {
		if c.conn, err = sessions.Connect(sessions.Simulated(c.task, c.Client), database); err != nil {
			c.Tolerate(c.op, err)
			return err
		}
		_, err = c.query("SET lock_timeout = '%v'", lockTimeout)
		if err != nil {
			c.disconnect()
			return err
		}
	}
	if err = c.w.use(c); err == nil {
		return nil
	}
	// After an error response the session continues, so that releases follow commits with unknown outcomes.
	if driver.SQLState(err) == "" {
		c.disconnect()
	} else if _, failed := c.query("ROLLBACK; SELECT pg_advisory_unlock_all()"); failed != nil {
		c.disconnect()
	}
	if isConflict(err) {
		c.w.conflicts++
		return nil
	}
	return err
}

// mixWithRowLock takes an advisory lock and a row lock in either order, which can deadlock. It does
// not use the counter, because a transaction that has used a table keeps its snapshot.
func (c *client) mixWithRowLock() error {
	steps := []string{"UPSERT INTO contended VALUES (1)", "SAVEPOINT s; SELECT pg_advisory_xact_lock(0)"}
	c.Rand.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	c.request(steps[0], false)
	_, err := c.query("BEGIN; %s; SELECT pg_sleep(0.3)", steps[0])
	if err == nil {
		c.request(steps[1], false)
		_, err = c.query("%s; SELECT pg_blocking_pids(pid) FROM pg_locks WHERE NOT granted; ROLLBACK TO s; COMMIT", steps[1])
	}
	return err
}

// drawTickets takes up to a few hundred values of the sequence in one statement. Single values never
// make a gateway reserve a block and return its rest, and seldom use up the leaseholder's reserve.
func (c *client) drawTickets() error {
	n := 1 + c.Rand.IntN(1<<c.Rand.IntN(9))
	row, err := c.query("SELECT string_agg(nextval('tickets')::TEXT, ' ') FROM generate_series(1, %d)", n)
	c.w.drawn = append(c.w.drawn, c.w.parseNumbers(row)...)
	return err
}

// request records that the next query takes the lock with this name, as evidence for deadlocks.
func (c *client) request(name string, shared bool) {
	lock := excuse.Lock{Key: name, Mode: excuse.Exclusive}
	if shared {
		lock.Mode = excuse.Shared
	}
	c.requested.Request(c.Now(), lock)
}

// runSideQueries sometimes draws values of the sequence, and reads the outbox.
func (c *client) runSideQueries() (err error) {
	if c.chance(20) {
		err = c.drawTickets()
	}
	if err == nil && c.chance(15) {
		err = c.readEvents()
	}
	return err
}

// useLocks is one turn of the workload "advisory-locks".
func (c *client) useLocks() error {
	c.requested = c.Excuses.Begin()
	if err := c.runSideQueries(); err != nil {
		return err
	}
	if c.chance(12) {
		return c.writeEvent()
	}
	if c.chance(8) {
		return c.mixWithRowLock()
	}
	forTxn, locks := c.chance(30), c.Rand.Perm(c.w.Keys)
	if locks = locks[:min(2, len(locks))]; !c.chance(15) { // two locks in any order can deadlock
		locks = locks[:1]
	}
	if forTxn {
		if _, err := c.query("BEGIN"); err != nil {
			return err
		}
	}
	var held []*hold
	for _, k := range locks {
		h := &hold{lock: k + 1, shared: c.chance(25), forTxn: forTxn}
		if granted, err := c.acquire(h); err != nil {
			return err
		} else if granted {
			held = append(held, h)
		}
	}
	for _, h := range held {
		if err := c.work(h); err != nil {
			return err
		}
		if err := c.confirm(h); err != nil {
			return err
		}
	}
	return c.release(held, forTxn)
}

func (c *client) acquire(h *hold) (granted bool, err error) {
	prefix := "pg_advisory_"
	if c.chance(25) {
		prefix = "pg_try_advisory_"
	}
	c.request(lockArguments(h.lock), h.shared)
	result, err := c.query("SELECT %s", h.function(prefix, "lock"))
	if result == "f" {
		c.w.conflicts++
	}
	if err != nil || result == "f" {
		return false, err
	}
	h.id, h.client, h.gateway, h.granted = int64(len(c.w.holds)), c.Name(), c.Gateway(), time.Duration(c.Now())
	c.w.holds = append(c.w.holds, h)
	return true, nil
}

// work reads the counter and pauses. It then writes the next numbers or, under a shared lock, reads
// the counter again.
func (c *client) work(h *hold) error {
	const read = "SELECT coalesce(max(n), 0) FROM guarded WHERE lock = %d"
	before, err := c.query(read, h.lock)
	if err != nil {
		return err
	}
	n, err := strconv.Atoi(before)
	if err != nil {
		c.w.unexpected = append(c.w.unexpected, fmt.Sprintf("the counter of lock %d is %q", h.lock, before))
		return err
	}
	for range 1 + c.Rand.IntN(3) {
		if err := c.task.Sleep(driver.Exponential(c.Rand, c.w.Think/4)); err != nil {
			return err
		}
		if h.shared {
			after, err := c.query(read, h.lock)
			if err == nil && after != before {
				h.changed = fmt.Sprintf("from %s to %s", before, after)
			}
			return err
		}
		n++
		if _, err := c.query("INSERT INTO guarded (lock, n, hold) VALUES (%d, %d, %d)", h.lock, n, h.id); err != nil {
			return err
		}
	}
	return nil
}

// confirm asks whether the session still has a lock. A lost lock never comes back, so the session
// then has had it without interruption.
func (c *client) confirm(h *hold) error {
	sent := time.Duration(c.Now())
	n, err := c.query("SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND objid = %d AND granted", h.lock)
	if err == nil && n != "0" {
		h.confirmed = sent
	}
	return err
}

func (c *client) release(held []*hold, forTxn bool) (err error) {
	switch {
	case c.chance(5):
		c.disconnect()
	case forTxn && c.chance(85):
		_, err = c.query("COMMIT")
	case forTxn:
		_, err = c.query("ROLLBACK")
	default:
		for _, h := range held {
			unlock := h.function("pg_advisory_", "unlock")
			result, err := c.query("SELECT %s", unlock)
			if err != nil {
				return err
			}
			if result != "t" {
				c.w.unexpected = append(c.w.unexpected, fmt.Sprintf("%s returned %q for %s", unlock, result, h))
			}
		}
	}
	return err
}
