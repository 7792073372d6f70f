package integration

import (
	"errors"
	"fmt"
	"testing"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// writeInSteps writes each number from first to last to one key, with a step after each.
func writeInSteps(task env.Task, tx *kv.TxnHandle, first, last int) (err error) {
	for i := first; i <= last && err == nil; i++ {
		err = errors.Join(tx.Put(task, leafKey("a"), fmt.Append(nil, i)), tx.Step())
	}
	return err
}

// No handle can read below the settled number, so the test moves a leaf back to see what the intent has.
func TestLaterStepsDropHiddenValues(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, other, _ *kv.DB) error {
		if err := writeInSteps(task, tx, 1, 8); err != nil {
			return err
		}
		l, err := tx.Leaf(task)
		if err != nil {
			return err
		}
		l.Seq = 3
		leaf, _, err := other.Leaf(l)
		if err != nil {
			return err
		}
		got, err := leaf.Get(task, leafKey("a"))
		if got.Exists {
			t.Errorf("the intent still has the value %q", got.Bytes)
		}
		return err
	})
}

// An intent forgets the values of earlier steps, except those to which a reader can still return.
func TestLaterStepsKeepWhatIsStillVisible(t *testing.T) {
	type reader func() (*kv.TxnHandle, error)
	for _, c := range []struct {
		name string
		keep func(task env.Task, tx *kv.TxnHandle, other *kv.DB) (reader, error)
	}{
		{"savepoint", func(task env.Task, tx *kv.TxnHandle, _ *kv.DB) (reader, error) {
			at, err := tx.Savepoint(task)
			return func() (*kv.TxnHandle, error) { return tx, tx.RollbackTo(task, at) }, err
		}},
		{"saved step", func(_ env.Task, tx *kv.TxnHandle, _ *kv.DB) (reader, error) {
			restore, err := tx.SaveStep()
			return func() (*kv.TxnHandle, error) { restore(); return tx, nil }, err
		}},
		{"snapshot", func(_ env.Task, tx *kv.TxnHandle, _ *kv.DB) (reader, error) {
			snapshot, err := tx.Snapshot()
			return func() (*kv.TxnHandle, error) { return snapshot, nil }, err
		}},
		{"leaf", func(task env.Task, tx *kv.TxnHandle, other *kv.DB) (reader, error) {
			l, err := tx.Leaf(task)
			return func() (*kv.TxnHandle, error) {
				leaf, _, err := other.Leaf(l)
				return leaf, err
			}, err
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			rooted(t, func(task env.Task, tx *kv.TxnHandle, other, _ *kv.DB) error {
				if err := writeInSteps(task, tx, 1, 3); err != nil {
					return err
				}
				back, err := c.keep(task, tx, other)
				if err = errors.Join(err, writeInSteps(task, tx, 4, 8)); err != nil {
					return err
				}
				earlier, err := back()
				if err != nil {
					return err
				}
				got, err := earlier.Get(task, leafKey("a"))
				if string(got.Bytes) != "3" {
					t.Errorf("read %q, want 3", got.Bytes)
				}
				return err
			})
		})
	}
}
