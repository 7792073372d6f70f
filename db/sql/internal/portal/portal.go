package portal

import (
	"math"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// MaxBuffered is how many bytes of rows one portal may keep in memory.
const MaxBuffered = 256 << 20

// DefaultScrollLimit is the ScrollLimit of a cursor that is declared with neither SCROLL nor NO SCROLL.
const DefaultScrollLimit = 8 << 20

// All is the row count that means "until the end".
const All = math.MaxInt64

// Source produces the rows of a running query on demand.
type Source interface {
	// Next returns at most limit rows, or nil at the end. The batch is valid until the next call.
	Next(t env.Task, limit int64) (*types.Batch, error)
	Close()
}

// Status is the stage of a portal's life.
type Status uint8

// The statuses.
const (
	// Bound means that the statement has not started.
	Bound Status = iota
	// Open means that the statement has a result set, from which rows can be fetched.
	Open
	// Done means that the statement has run and had no result set.
	Done
	// Failed means that running the portal has returned an error.
	Failed
)

// Portal is a statement with arguments and a position in its result.
type Portal struct {
	Name      string // set by AddPortal
	Statement *Statement
	Args      []types.Datum
	Formats   []int16  // result format codes of the Bind message
	Described []Column // the columns that Describe sent, or nil
	// Scroll allows backward fetches. Hold lets the portal outlive its transaction.
	Scroll, Hold bool
	// ScrollLimit, unless 0, is how many bytes of fetched rows the portal keeps before it clears Scroll.
	ScrollLimit int64
	Definition  string // the DECLARE statement of a cursor
	Created     int64  // in microseconds since 1970
	// KeyQuery, unless nil, runs in place of Statement. Its rows end with primary key columns for
	// WHERE CURRENT OF, which clients do not see. KeyTables has the table of each such column.
	KeyQuery  *Statement
	KeyTables []catalog.ID

	Status  Status
	Columns []Column // nil if the statement returns no rows
	Tag     string   // command tag of an Open portal

	source Source                    // rows that have not been read yet; nil if there are none
	buffer types.Batch               // rows that have been read and may still be fetched
	offset int64                     // number of rows before the buffer
	bytes  int64                     // size of the buffer
	pos    int64                     // number of the current row, from 1; the last row if atEnd
	atEnd  bool                      // the position is after the last row
	key    []types.Datum             // key columns of the current row
	rowIDs map[types.Int][]types.Int // see AddRowID

	sequence uint64 // order of creation within the Set
	held     bool   // the portal has outlived its transaction
}

// Start opens the portal. Its rows are those passed to Append, followed by those of source, which may be nil.
func (p *Portal) Start(cols []Column, tag string, source Source) {
	p.Status, p.Columns, p.Tag, p.source = Open, cols, tag, source
}

// Reset releases the result and returns the portal to status Bound.
func (p *Portal) Reset() {
	p.closeSource()
	p.Status, p.buffer, p.offset, p.bytes, p.pos, p.atEnd = Bound, types.Batch{}, 0, 0, 0, false
}

// Fail releases the result and prevents further use of the portal.
func (p *Portal) Fail() {
	p.Reset()
	p.Status = Failed
}

// Held reports whether the portal has outlived the transaction that created it.
func (p *Portal) Held() bool { return p.held }

func (p *Portal) closeSource() {
	if p.source != nil {
		p.source.Close()
		p.source = nil
	}
}

// Append copies rows into the buffer.
func (p *Portal) Append(b *types.Batch) error {
	for i, v := range b.Cols {
		for row := range b.N {
			p.bytes += v.RowMemory(row)
		}
		if p.bytes > MaxBuffered {
			return sqlstate.New(sqlstate.OutOfMemory, "a portal or cursor cannot keep more than %d MiB of rows", MaxBuffered>>20).
				WithHint("Use a cursor without SCROLL and WITH HOLD, which reads rows as they are fetched.")
		}
		if i == len(p.buffer.Cols) {
			p.buffer.Cols = append(p.buffer.Cols, types.NewVec(v.Type, b.N))
		}
		for row := range b.N {
			p.buffer.Cols[i].AppendFrom(v, row)
		}
	}
	p.buffer.N += b.N
	return nil
}

// materialize reads all remaining rows into the buffer.
func (p *Portal) materialize(t env.Task) error {
	for p.source != nil {
		b, err := p.source.Next(t, types.MaxBatch)
		if err != nil {
			return err
		}
		if b == nil {
			p.closeSource()
		} else if err := p.Append(b); err != nil {
			return err
		}
	}
	return nil
}

// Emit receives fetched rows. The batch is valid until it returns.
type Emit func(*types.Batch) error

func discard(*types.Batch) error { return nil }

// Forward passes the next rows to emit, at most limit of them, and returns how many there were.
func (p *Portal) Forward(t env.Task, limit int64, emit Emit) (n int64, err error) {
	for n < limit && !p.atEnd {
		b, err := p.next(t, min(limit-n, types.MaxBatch))
		if err != nil {
			return n, err
		}
		if b == nil {
			p.atEnd = true
			break
		}
		p.pos += int64(b.N)
		n += int64(b.N)
		if err := p.deliver(b, emit); err != nil {
			return n, err
		}
	}
	return n, nil
}

// next returns rows that follow the current position, or nil at the end.
func (p *Portal) next(t env.Task, limit int64) (*types.Batch, error) {
	if from := p.pos - p.offset; from < int64(p.buffer.N) {
		return p.copyRows(from, min(limit, int64(p.buffer.N)-from), 1), nil
	}
	if p.source == nil {
		return nil, nil
	}
	b, err := p.source.Next(t, limit)
	switch {
	case err != nil:
		return nil, err
	case b == nil:
		p.closeSource()
		return nil, nil
	case p.Scroll && p.ScrollLimit > 0 && p.bytes > p.ScrollLimit:
		p.Scroll, p.offset, p.buffer, p.bytes = false, p.offset+int64(p.buffer.N), types.Batch{}, 0
	case p.Scroll:
		return b, p.Append(b)
	}
	p.offset += int64(b.N)
	return b, nil
}

// copyRows returns n rows of the buffer, starting at index from and moving by step.
func (p *Portal) copyRows(from, n, step int64) *types.Batch {
	b := &types.Batch{N: int(n)}
	for _, v := range p.buffer.Cols {
		w := types.NewVec(v.Type, b.N)
		for i := range n {
			w.AppendFrom(v, int(from+i*step))
		}
		b.Cols = append(b.Cols, w)
	}
	return b
}

// position returns 0 before the first row, the row number on a row, and one more than the number of rows after the last.
func (p *Portal) position() int64 {
	if p.atEnd {
		return p.pos + 1
	}
	return p.pos
}

// backward passes the rows before the current one to emit in reverse order, at most limit of them.
func (p *Portal) backward(limit int64, emit Emit) (n int64, err error) {
	if !p.Scroll {
		return 0, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cursor can only scan forward").WithHint("Declare it with SCROLL option to enable backward scan.")
	}
	from := p.position()
	p.pos, p.atEnd = max(from-limit, 0), false
	total := max(min(limit, from-1), 0)
	for n < total {
		b := p.copyRows(from-2-n, min(total-n, types.MaxBatch), -1)
		n += int64(b.N)
		if err := p.deliver(b, emit); err != nil {
			return n, err
		}
	}
	return n, nil
}

// rewind moves before the first row and returns the number of rows that it passed.
func (p *Portal) rewind() (int64, error) {
	if p.position() == 0 {
		return 0, nil
	}
	return p.backward(All, discard)
}

// step moves by count rows in the direction of its sign, and emits the last row only.
func (p *Portal) step(t env.Task, count int64, emit Emit) (int64, error) {
	if count > 0 {
		if _, err := p.Forward(t, count-1, discard); err != nil {
			return 0, err
		}
		return p.Forward(t, 1, emit)
	}
	if count < -1 {
		if _, err := p.backward(-count-1, discard); err != nil {
			return 0, err
		}
	}
	return p.backward(1, emit)
}

// Fetch runs FETCH or MOVE and returns the count for the command tag. It passes rows to emit in both cases.
func (p *Portal) Fetch(t env.Task, f *tree.Fetch, emit Emit) (int64, error) {
	direction, count := f.Direction, max(f.Count, -All)
	if f.All {
		count = All
	}
	switch direction {
	case "PRIOR", "BACKWARD":
		count = -count
	case "FIRST":
		direction, count = "ABSOLUTE", 1
	case "LAST":
		direction, count = "ABSOLUTE", -1
	}
	switch {
	case direction == "ABSOLUTE":
		return p.fetchAbsolute(t, count, emit)
	case count == 0: // the current row again
		if p.pos == 0 || p.atEnd {
			return 0, nil
		}
		if f.Move {
			return 1, nil
		}
		return p.fetchAbsolute(t, p.pos, emit)
	case direction == "RELATIVE":
		return p.step(t, count, emit)
	case count > 0:
		return p.Forward(t, count, emit)
	case count == -All && f.Move:
		return p.rewind()
	}
	return p.backward(-count, emit)
}

// fetchAbsolute fetches row number n. A negative n counts from the end.
func (p *Portal) fetchAbsolute(t env.Task, n int64, emit Emit) (int64, error) {
	if n < 0 {
		if _, err := p.Forward(t, All, discard); err != nil {
			return 0, err
		}
		return p.step(t, n, emit)
	}
	if n <= p.position() {
		if _, err := p.rewind(); err != nil || n == 0 {
			return 0, err
		}
	}
	return p.step(t, n-p.position(), emit)
}
