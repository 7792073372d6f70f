package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// divided is rows in files by the hash of their key.
type divided struct {
	c     *Context
	cols  []plan.Col
	at    []int
	level int
	files [partitions]*file
	where []uint8
	idx   []int32
	buf   []byte
	part  *types.Batch
}

func newDivided(c *Context, cols []plan.Col, at []int, level int) *divided {
	return &divided{c: c, cols: cols, at: at, level: level, part: newBatch(cols, 0)}
}

// add writes the rows for which keep is true; a nil keep means all.
func (d *divided) add(b *types.Batch, keep func(row int) bool) error {
	d.where, d.buf = partition(b, d.at, d.level, d.buf, d.where)
	for p := range d.files {
		d.idx = d.idx[:0]
		for i, w := range d.where {
			if int(w) == p && (keep == nil || keep(i)) {
				d.idx = append(d.idx, int32(i))
			}
		}
		if len(d.idx) == 0 {
			continue
		}
		if d.files[p] == nil {
			f, err := d.c.newFile()
			if err != nil {
				return err
			}
			d.files[p] = f
		}
		resetBatch(d.part)
		for i, v := range d.part.Cols {
			gather(v, b.Cols[i], d.idx)
		}
		d.part.N = len(d.idx)
		if err := d.files[p].write(d.part); err != nil {
			return err
		}
	}
	return nil
}

// fill adds all rows of op, and closes it.
func (d *divided) fill(op Operator) error {
	defer op.Close()
	for {
		b, err := op.Next()
		if err != nil || b == nil {
			return err
		}
		if err := d.add(b, nil); err != nil {
			return err
		}
	}
}

// source returns an operator that reads a partition and removes its file at the end. After an error
// the file is removed, and the operator is empty and not nil, because the caller will still close it.
func (d *divided) source(p int) (Operator, error) {
	f := d.files[p]
	if f == nil {
		return empty{}, nil
	}
	if err := f.done(); err != nil {
		f.remove()
		return empty{}, err
	}
	return f.source(d.cols, true), nil
}

func (d *divided) close() {
	for _, f := range d.files {
		f.remove()
	}
}

// fillBoth spills the two inputs of an operator. buffered has the rows that were already read from
// the right input. After an error it removes all files, because the operator does not own them yet.
func fillBoth(left, right *divided, leftInput, rightInput Operator, buffered *rows) error {
	err := right.add(buffered.all(), nil)
	buffered.clear()
	if err == nil {
		err = right.fill(rightInput)
	}
	if err == nil {
		err = left.fill(leftInput)
	}
	if err != nil {
		left.close()
		right.close()
	}
	return err
}

// empty has no rows.
type empty struct{}

func (empty) Next() (*types.Batch, error) { return nil, nil }
func (empty) Close()                      {}
