package conn

import (
	"strings"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"

	"github.com/cockroachdb/apd/v3"
)

// evalSession gives the expressions of one statement access to the session. It implements scalar.Session.
type evalSession struct {
	c     *Conn
	exec  *exec.Context // its Task is the one that runs the statement now
	pacer scalar.Pacer

	// mayReserve is set if returnReserved will be called when the statement ends. Cursors have no such end.
	mayReserve   bool
	reservations []reservation
}

var _ scalar.Session = (*evalSession)(nil)

// Random implements scalar.Session.
func (e *evalSession) Random() uint64 { return e.c.s.random().Uint64() }

// ClockMicros implements scalar.Session.
func (e *evalSession) ClockMicros() int64 { return e.c.s.now() }

// Subquery implements scalar.Session.
func (e *evalSession) Subquery(c *scalar.Context, q *scalar.Subquery) (types.Datum, error) {
	return e.exec.Subquery(c, q)
}

// Sleep implements scalar.Session.
func (e *evalSession) Sleep(seconds float64) error {
	if !(seconds > 0) { // also NaN
		return nil
	}
	e.c.locks.Flush(e.exec.Task)
	const century = 100 * 365 * 24 * 3600 // keeps the conversion from overflowing
	d := time.Duration(min(seconds, century) * float64(time.Second))
	defer e.c.StartTimer(d)()
	return e.exec.Task.Sleep(d)
}

// Setting implements scalar.Session.
func (e *evalSession) Setting(name string, value *string, local bool) (string, error) {
	if value != nil {
		if err := e.c.vars.Set(name, value, local); err != nil {
			return "", err
		}
	}
	return e.c.variable(name)
}

// resetSetting runs set_config with NULL as the value, and returns the variable's default.
func (e *evalSession) resetSetting(name string, local bool) (types.Datum, error) {
	if err := e.c.vars.Set(name, nil, local); err != nil {
		return nil, err
	}
	value, err := e.c.variable(name)
	return types.String(value), err
}

// Catalog implements scalar.Session.
func (e *evalSession) Catalog(function string, args []types.Datum) (types.Datum, error) {
	switch {
	case strings.Contains(function, "_advisory_"):
		return e.c.advisoryFunction(e.exec.Task, function, args)
	case function == "pg_blocking_pids", function == "pg_isolation_test_session_is_blocked", strings.HasSuffix(function, "_backend"):
		return monitor{e.c, e.exec.Task}.call(function, args)
	case strings.HasPrefix(function, "lo_"), function == "loread", function == "lowrite":
		return e.largeObjectFunction(function, args)
	case function == "reset_config":
		return e.resetSetting(string(args[0].(types.String)), bool(args[1].(types.Bool)))
	case function == "pg_current_snapshot":
		return e.c.currentSnapshot(e.exec.Task, e.exec.Txn)
	case function == "txid_current_if_assigned" && !e.c.txn.tx.Txn().IsLocking():
		return nil, nil
	case function == "txid_current", function == "txid_current_if_assigned":
		return e.c.currentTxid(e.exec.Task)
	case function == "txid_status":
		return e.c.txidStatus(e.exec.Task, int64(args[0].(types.Int)))
	case function == "pg_notify":
		return e.notifyFunction(args)
	case function == "pg_listening_channels":
		return e.c.listeningChannels(), nil
	case function == "pg_backend_pid":
		return types.Int(e.c.ProcessID()), nil
	}
	if function == "cluster_logical_timestamp" { // once it is known, the transaction must commit at it
		tx := e.c.txn.tx
		if tx.Txn().Isolation.Weak() {
			return nil, sqlstate.New(sqlstate.FeatureNotSupported, "cluster_logical_timestamp() requires SERIALIZABLE")
		}
		if err := tx.FixTimestamp(e.exec.Task, hlc.Timestamp{}); err != nil {
			return nil, err
		}
		d, _, err := apd.NewFromString(formatHLC(tx.ReadTimestamp()))
		return types.Decimal{Decimal: d}, err
	}
	if function == "pg_trigger_depth" {
		return types.Int(e.c.triggers.depth), nil
	}
	s, err := e.c.virtualSource(e.exec.Task)
	if err != nil {
		return nil, err
	}
	return virtual.Function(function, args, s)
}
