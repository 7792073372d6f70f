package cluster

import (
	"cmp"
	"errors"
	"slices"

	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Do implements workloads.KV. It runs the batch as one transaction on the table, because Session.Do
// would use keys that the client's transactions never see. A bounded-staleness read reads the present.
func (s *SQLSession) Do(t env.Task, ops []driver.Op, opt driver.Options) (driver.Result, error) {
	var results []driver.OpResult
	var failed *driver.ConditionError
	res, err := s.Txn(t, driver.TxnOptions{At: opt.AtTimestamp}, func(tx driver.Tx) (err error) {
		results, err = tx.Do(t, ops...)
		failed, _ = errors.AsType[*driver.ConditionError](err)
		if failed != nil {
			return nil // a failed condition is a read, and commits to get its timestamp
		}
		return err
	})
	if err != nil {
		return driver.Result{}, err
	}
	if failed != nil {
		failed.Timestamp = res.Commit
		return driver.Result{}, failed
	}
	return driver.Result{Ops: results, Timestamp: res.Commit}, nil
}

// Do implements workloads.Tx. As in a key-value batch, a failed condition undoes the operations before it.
func (x *sqlTx) Do(t env.Task, ops ...driver.Op) ([]driver.OpResult, error) {
	isConditional := func(o driver.Op) bool { return o.Kind == driver.CPut || o.Kind == driver.InitPut }
	if len(ops) > 1 && slices.ContainsFunc(ops[1:], isConditional) {
		if err := x.s.conn.Query(t, "SAVEPOINT batch", nil); err != nil {
			return nil, err
		}
	}
	results, err := x.runOps(t, ops)
	if failed, ok := errors.AsType[*driver.ConditionError](err); ok && failed.Index > 0 {
		err = cmp.Or(x.s.conn.Query(t, "ROLLBACK TO SAVEPOINT batch", nil), err)
	}
	return results, err
}

// delete deletes a row. A key-value deletion leaves a version even if the key is absent, and the checks
// look for that version. So with alwaysDeletes a missing row is first inserted.
func (x *sqlTx) delete(t env.Task, k []byte) error {
	_, deleted, err := x.run(t, "delete", types.Bytes(k))
	if err != nil || deleted > 0 || !x.alwaysDeletes {
		return err
	}
	if err := x.put(t, k, []byte("0")); err != nil {
		return err
	}
	_, _, err = x.run(t, "delete", types.Bytes(k))
	return err
}
