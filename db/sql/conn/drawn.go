package conn

import (
	"errors"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// drawnRun is a run of consecutive values that nextval has returned from one sequence.
type drawnRun struct {
	sequence     catalog.ID
	before, last int64 // the counter before and after the run
	schema       int64 // version of the catalog
	discarded    bool  // the attempt that drew the values has been rolled back
}

// drawnValues holds the latest run of each sequence since the point from which statements are
// retried. The client has seen nothing of a failed attempt, so the next one can draw its values
// again. Otherwise automatic retries would leave gaps that PostgreSQL does not have.
type drawnValues []drawnRun

// take removes the run of a sequence and returns it.
func (d *drawnValues) take(sequence catalog.ID) (run drawnRun, ok bool) {
	i := slices.IndexFunc(*d, func(r drawnRun) bool { return r.sequence == sequence })
	if i < 0 {
		return run, false
	}
	run = (*d)[i]
	*d = slices.Delete(*d, i, i+1)
	return run, true
}

func (d *drawnValues) add(seq *catalog.Table, value, schema int64) {
	before := value - seq.Sequence.Increment
	if run, ok := d.take(seq.ID); ok && run.last == before && !run.discarded && run.schema == schema {
		before = run.before
	}
	*d = append(*d, drawnRun{sequence: seq.ID, before: before, last: value, schema: schema})
}

// retry records that the attempt has failed. A retry that SQL itself has requested keeps its gap,
// because such statements use a sequence to count their attempts.
func (d *drawnValues) retry(cause error) {
	if errors.Is(cause, sqlstate.ErrRetry) {
		*d = nil
	}
	for i := range *d {
		(*d)[i].discarded = true
	}
}

// returnDrawn releases the values that a failed attempt has drawn from a sequence, unless another
// session has drawn later ones. After a schema change the sequence may have restarted, and the same
// values may belong to another session.
func (c *Conn) returnDrawn(t env.Task, seq *catalog.Table) {
	if !slices.ContainsFunc(c.drawn, func(r drawnRun) bool { return r.sequence == seq.ID && r.discarded }) {
		return
	}
	if run, _ := c.drawn.take(seq.ID); run.schema == c.txn.cat.Version() && !c.txn.cat.Changed() {
		c.rewindCounter(t, seq, run.last, run.before)
	}
}
