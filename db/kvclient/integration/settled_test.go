package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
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

// No handle can read a dropped value, so the test moves a leaf back to see what the intent has.
func TestLaterStepsDropHiddenValues(t *testing.T) {
	type around func(task env.Task, tx *kv.TxnHandle, write func() error) error
	inSavepoint := func(task env.Task, tx *kv.TxnHandle, write func() error) error {
		at, err := tx.Savepoint(task)
		defer tx.Release(at)
		return errors.Join(err, write())
	}
	inStatement := func(_ env.Task, tx *kv.TxnHandle, write func() error) error {
		restore, err := tx.SaveStep()
		err = errors.Join(err, write())
		restore()
		return errors.Join(err, tx.Step())
	}
	alone := func(_ env.Task, _ *kv.TxnHandle, write func() error) error { return write() }
	for _, c := range []struct {
		name      string
		all, each around
	}{
		{"steps", alone, alone},
		{"in one savepoint", inSavepoint, alone},
		{"each in a savepoint", inSavepoint, inSavepoint},
		{"each in a nested statement", inStatement, inStatement},
	} {
		t.Run(c.name, func(t *testing.T) {
			rooted(t, func(task env.Task, tx *kv.TxnHandle, other, _ *kv.DB) error {
				if err := tx.Step(); err != nil {
					return err
				}
				err := c.all(task, tx, func() (err error) {
					for i := 1; i <= 8 && err == nil; i++ {
						err = c.each(task, tx, func() error { return writeInSteps(task, tx, i, i) })
					}
					return err
				})
				if err != nil {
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
		})
	}
}

// There are more savepoints than a batch has exceptions, and each shares its number with a released one.
func TestManySavepointsKeepTheirValues(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, _, _ *kv.DB) error {
		var open []kv.Savepoint
		for i := range len(kv.Settled{}.Except) + 3 {
			err := writeInSteps(task, tx, 10*i, 10*i+2)
			at, err1 := tx.Savepoint(task)
			twin, err2 := tx.Savepoint(task)
			if err := errors.Join(err, err1, err2); err != nil {
				return err
			}
			tx.Release(twin)
			open = append(open, at)
		}
		if err := writeInSteps(task, tx, 100, 103); err != nil {
			return err
		}
		for i, at := range slices.Backward(open) {
			if err := tx.RollbackTo(task, at); err != nil {
				return err
			}
			if got, err := tx.Get(task, leafKey("a")); err != nil || string(got.Bytes) != fmt.Sprint(10*i+2) {
				t.Errorf("savepoint %d reads %q, want %d; error: %v", i, got.Bytes, 10*i+2, err)
			}
		}
		return nil
	})
}

func TestReleasedSavepointIsRefused(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, _, _ *kv.DB) error {
		at, err := tx.Savepoint(task)
		tx.Release(at)
		if err := tx.RollbackTo(task, at); err == nil || !strings.Contains(err.Error(), "was released") {
			t.Errorf("the rollback returned %v", err)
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
