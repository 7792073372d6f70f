package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

var _, _ driver.Handles = (*Session)(nil), (*SQLSession)(nil)

// limit sets a task's deadline to the client's time-out, or d if that is not 0. It returns a function that
// restores the deadline.
func (s *Session) limit(t env.Task, d time.Duration) (restore func()) {
	before := t.SetDeadline(s.env.Mono() + cmp.Or(d, s.client.cluster.cfg.ClientTimeout))
	return func() { t.SetDeadline(before) }
}

// BeginTxn implements driver.Handles.
func (s *Session) BeginTxn(t env.Task) (driver.Handle, error) {
	defer s.limit(t, 0)()
	b := &begun{remote: s.txns}
	h, err := s.db.WithTxns(b).Begin(t, kv.TxnOptions{Name: "calls"})
	if err != nil {
		return nil, errors.Join(driver.ErrFailed, err)
	}
	return &kvHandle{tx: tx{handle: h}, s: s, begun: b}, nil
}

// kvHandle is a kv.TxnHandle as a driver.Handle. Each call has its own time-out.
type kvHandle struct {
	tx
	s                    *Session
	begun                *begun
	timeout, lockTimeout time.Duration
	deadline             driver.Timestamp
}

func (h *kvHandle) send(t env.Task, ops []driver.Op, method func(env.Task, kv.Header, ...kv.Request) (*kv.BatchResponse, error)) ([]driver.OpResult, error) {
	defer h.s.limit(t, h.timeout)()
	br, err := method(t, kv.Header{MaxKeys: limitOf(ops), LockTimeout: h.lockTimeout}, requests(ops)...)
	if err != nil {
		return nil, clientError(err)
	}
	return results(br), nil
}

func (h *kvHandle) Do(t env.Task, ops ...driver.Op) ([]driver.OpResult, error) {
	return h.send(t, ops, h.handle.Batch)
}

func (h *kvHandle) Commit(t env.Task, ops ...driver.Op) ([]driver.OpResult, error) {
	return h.send(t, ops, h.handle.CommitWith)
}

func (h *kvHandle) Restart(t env.Task) error {
	defer h.s.limit(t, 0)()
	err := h.handle.Restart(t)
	if err == nil {
		h.deadline = driver.Timestamp{}
	}
	return err
}

func (h *kvHandle) Rollback(t env.Task) { h.handle.Rollback(t) }

// SendInvalid sends a scan of an empty span.
func (h *kvHandle) SendInvalid(t env.Task) error {
	_, err := h.Do(t, driver.Op{Kind: driver.Scan, Key: []byte("b"), End: []byte("a")})
	return err
}

func (h *kvHandle) Set(t env.Task, o driver.Option, d time.Duration) error {
	switch o {
	case driver.OptionStatement:
		return h.beginStatement(t)
	case driver.OptionPriority:
		h.handle.SetPriority([]int32{kv.MinPriority, kv.MaxPriority}[d%2])
	case driver.OptionNoWait:
		h.handle.SetWaitPolicy(kv.WaitError)
	case driver.OptionLockTimeout:
		h.lockTimeout = d
	case driver.OptionTimeout:
		h.timeout = d
	case driver.OptionDeadline:
		// The transaction has no timestamp before its first request.
		if ts := h.handle.ReadTimestamp(); !ts.IsEmpty() && h.deadline == (driver.Timestamp{}) {
			ts = ts.Add(d)
			h.handle.SetDeadline(ts)
			h.deadline = driver.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
		}
	}
	return nil
}

// beginStatement makes the calls of driver.OptionStatement. The transaction is coordinated on its
// gateway, so the client must be refused its lock waits.
func (h *kvHandle) beginStatement(t env.Task) error {
	if _, err := h.handle.WaitsFor(t); err == nil {
		return errors.New("WaitsFor has answered for a transaction of another node")
	}
	h.handle.NextStatement()
	return errors.Join(h.handle.EnsureSnapshot(t), h.handle.ReadLatest(t))
}

func (h *kvHandle) Classify(err error) driver.ErrorKind {
	if _, ok := errors.AsType[*driver.ConditionError](err); ok {
		return driver.ErrorCondition
	}
	switch e := kv.AsError(err); {
	case e.Ambiguous():
		return driver.ErrorAmbiguous
	case e.Kind == kv.TransactionAborted:
		return driver.ErrorAborted
	case e.Retryable():
		return driver.ErrorRetry
	case e.Kind == kv.LockConflict:
		return driver.ErrorLockConflict
	case e.Kind == kv.BadRequest, e.Kind == kv.TransactionStatus:
		return driver.ErrorRejected
	}
	return driver.ErrorOther
}

func (h *kvHandle) Closed() bool { return false }

func (h *kvHandle) Result() (driver.TxnResult, driver.Timestamp) {
	ts := h.handle.CommitTimestamp()
	return driver.TxnResult{Commit: driver.Timestamp{Wall: ts.Wall, Logical: ts.Logical}, Gateway: h.begun.txn.Gateway()}, h.deadline
}

// BeginTxn implements driver.Handles. The transaction uses the savepoint of the client-side retry
// protocol, so its block can outlast a restart, a commit and a failed commit.
func (s *SQLSession) BeginTxn(t env.Task) (driver.Handle, error) {
	defer s.limit(t, 0)()
	if err := s.connect(t); err != nil {
		return nil, err
	}
	h := &sqlHandle{sqlTx: sqlTx{s: s}}
	if err := h.query(t, "BEGIN; SAVEPOINT cockroach_restart"); err != nil {
		h.Rollback(t)
		return nil, err
	}
	return h, nil
}

// sqlHandle is a SQL transaction block as a driver.Handle.
type sqlHandle struct{ sqlTx }

// errBlockEnded prevents a statement from running in a transaction of its own.
var errBlockEnded = errors.New("the transaction block has ended")

// call runs statements of the block within the client's time-out.
func (h *sqlHandle) call(t env.Task, f func() error) error {
	defer h.s.limit(t, 0)()
	err := f()
	var condition *driver.ConditionError
	if err == nil || errors.As(err, &condition) {
		return err
	}
	return sqlError(err)
}

func (h *sqlHandle) query(t env.Task, sql string) error {
	return h.call(t, func() error { return h.s.conn.Query(t, sql, nil) })
}

// Do runs one statement for each operation. If a condition fails, it undoes the earlier ones.
func (h *sqlHandle) Do(t env.Task, ops ...driver.Op) (results []driver.OpResult, err error) {
	if h.Closed() {
		return nil, errBlockEnded
	}
	err = h.call(t, func() error { results, err = h.sqlTx.Do(t, ops...); return err })
	return results, err
}

// Commit sends COMMIT, or commits by releasing the first savepoint.
func (h *sqlHandle) Commit(t env.Task, ops ...driver.Op) ([]driver.OpResult, error) {
	if len(ops) > 0 || h.Closed() {
		return nil, errBlockEnded
	}
	sql := []string{"COMMIT", "RELEASE SAVEPOINT cockroach_restart"}[h.s.env.Rand("sql commit").IntN(2)]
	var r client.Result
	err := h.call(t, func() error { return h.s.conn.Query(t, sql, &r) })
	if err == nil && slices.Contains(r.Tags, "ROLLBACK") {
		return nil, errBlockEnded
	}
	return nil, err
}

func (h *sqlHandle) Savepoint(t env.Task) (s driver.Savepoint, err error) {
	err = h.call(t, func() error { s, err = h.sqlTx.Savepoint(t); return err })
	return s, err
}

func (h *sqlHandle) RollbackTo(t env.Task, s driver.Savepoint) error {
	return h.call(t, func() error { return h.sqlTx.RollbackTo(t, s) })
}

func (h *sqlHandle) Fix(t env.Task) (ts driver.Timestamp, err error) {
	err = h.call(t, func() error { ts, err = h.sqlTx.Fix(t); return err })
	return ts, err
}

func (h *sqlHandle) Restart(t env.Task) error {
	return h.query(t, "ROLLBACK TO SAVEPOINT cockroach_restart")
}

func (h *sqlHandle) Rollback(t env.Task) {
	if !h.Closed() {
		_ = h.query(t, "ROLLBACK") // it fails only if the connection breaks, which also rolls back
	}
}

func (h *sqlHandle) SendInvalid(t env.Task) error { return h.query(t, "SELECT 1 / 0") }

func (h *sqlHandle) Set(t env.Task, o driver.Option, d time.Duration) error {
	switch o {
	case driver.OptionPriority:
		return h.query(t, "SET TRANSACTION PRIORITY "+[]string{"LOW", "HIGH"}[d%2])
	case driver.OptionNoWait:
		return h.query(t, "SET LOCAL lock_timeout = 1")
	case driver.OptionLockTimeout:
		return h.query(t, fmt.Sprint("SET LOCAL lock_timeout = ", d.Milliseconds()))
	case driver.OptionTimeout:
		return h.query(t, fmt.Sprint("SET LOCAL statement_timeout = ", d.Milliseconds()))
	}
	return fmt.Errorf("SQL has no option %q", o)
}

func (h *sqlHandle) Classify(err error) driver.ErrorKind {
	var condition *driver.ConditionError
	var told *driver.SQLError
	switch {
	case errors.As(err, &condition):
		return driver.ErrorCondition
	case errors.Is(err, driver.ErrAmbiguous):
		return driver.ErrorAmbiguous
	case !errors.As(err, &told):
		return driver.ErrorOther
	case told.Code == string(sqlstate.SerializationFailure):
		return driver.ErrorRetry
	case told.Code == string(sqlstate.LockNotAvailable):
		return driver.ErrorLockConflict
	case slices.Contains([]string{"22", "25", "3B"}, told.Code[:2]):
		return driver.ErrorRejected
	}
	return driver.ErrorOther
}

func (h *sqlHandle) Closed() bool { return h.s.conn.Broken() || h.s.conn.Status() == conn.Idle }

func (h *sqlHandle) Result() (driver.TxnResult, driver.Timestamp) {
	ts := h.s.conn.Commit()
	return driver.TxnResult{Commit: driver.Timestamp{Wall: ts.Wall, Logical: ts.Logical}, Gateway: h.s.conn.Server()}, driver.Timestamp{}
}
