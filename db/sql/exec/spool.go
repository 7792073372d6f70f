package exec

import (
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// spool keeps rows to be read several times: in memory, and in a file once the budget is spent.
type spool struct {
	c    *Context
	cols []plan.Col
	mem  *rows
	disk *file
	n    int
}

func newSpool(c *Context, cols []plan.Col) *spool {
	return &spool{c: c, cols: cols, mem: newRows(c, cols)}
}

func (s *spool) add(b *types.Batch) error {
	s.n += b.N
	if s.disk != nil {
		return s.disk.write(b)
	}
	if s.mem.add(b) && !s.c.spillsEarly(s.mem.bytes, 0) {
		return nil
	}
	s.c.probe(probeSpillBuffer)
	f, err := s.c.newFile()
	if err != nil {
		return err
	}
	s.disk = f
	for at := 0; at < s.mem.n; at += s.c.batchRows() {
		if err := f.write(s.mem.batch(at, min(at+s.c.batchRows(), s.mem.n))); err != nil {
			return err
		}
	}
	s.mem.clear()
	return nil
}

// fill adds all that op gives, and closes it.
func (s *spool) fill(op Operator) error {
	defer op.Close()
	defer func(outer int64) { s.c.Demand = outer }(s.c.Demand)
	s.c.Demand = 0
	for {
		b, err := op.Next()
		if err != nil || b == nil {
			return err
		}
		if err := s.add(b); err != nil {
			return err
		}
	}
}

// read begins at the first row. Nothing may be added after that.
func (s *spool) read() (Operator, error) {
	if s.disk == nil {
		return &rowSource{r: s.mem}, nil
	}
	if err := s.disk.done(); err != nil {
		return nil, err
	}
	return s.disk.source(s.cols, false), nil
}

func (s *spool) close() {
	if s == nil {
		return
	}
	s.mem.recycle()
	s.disk.remove()
	s.disk = nil
}
