package memdb

import (
	"errors"
	"math/rand/v2"

	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// execution is a plan with its inputs.
type execution struct {
	db       *DB
	plan     *plan.Plan
	settings *scalar.Settings
	args     []types.Datum
}

// run executes the plan and stores its rows in r. With DB.FailTempFiles, a later operation fails in
// each attempt, until an attempt does not return that error. So if an operator ignores the error,
// the caller gets the rows of that attempt.
func (e execution) run(r *Result) error {
	if !e.db.FailTempFiles || e.db.Sizes.SpillBytes == 0 {
		return e.attempt(r, &tempFS{})
	}
	// The seed does not depend on earlier queries, which a reduced script lacks.
	rng := rand.New(rand.NewPCG(uint64(e.db.Sizes.SpillBytes), uint64(e.db.store.sequence())))
	for failAt := 0; ; {
		// The stride grows, so that all attempts together cost only a few complete ones.
		failAt += 1 + rng.IntN(4+2*failAt)
		err := e.attempt(r, &tempFS{failAt: failAt})
		if !errors.Is(err, errInjected) {
			return err
		}
		r.FailedAttempts++
	}
}

// attempt executes the plan once, and undoes its writes if it fails. It returns an internal error if
// the operators have not released their files and memory.
func (e execution) attempt(r *Result, fs *tempFS) (err error) {
	db, c, p := e.db, e.newContext(fs), e.plan
	if db.Distribute {
		if p, err = db.distributed(c, p); err != nil {
			return err
		}
	}
	before := db.store.sequence()
	db.store.Step()
	r.Rows = nil
	r.Count, _, err = c.Run(p, exec.RunOptions{Step: db.txn.Step, Out: func(b *types.Batch) error {
		if !p.Count {
			r.Rows = appendRows(r.Rows, b)
		}
		return nil
	}})
	if fs.files != 0 || c.Budget.Used() != 0 {
		err = sqlstate.New(sqlstate.Internal, "the statement has leaked resources: %d temporary files and %d bytes of memory, after the error %v",
			fs.files, c.Budget.Used(), err)
	}
	if err != nil {
		db.store.undo(before)
	}
	return err
}

func (e execution) newContext(fs *tempFS) *exec.Context {
	c := &exec.Context{Txn: e.db.txn, Budget: &exec.Budget{Limit: 1 << 30}, Sizes: e.db.Sizes}
	if c.Sizes.SpillBytes > 0 {
		c.TempFS = fs
	}
	c.Gather = gather
	c.Eval = &scalar.Context{Settings: e.settings, Args: e.args, Session: &session{db: e.db, c: c}, TxnStart: 1e15, StatementStart: 1e15}
	return c
}
