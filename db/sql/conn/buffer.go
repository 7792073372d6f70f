package conn

import (
	"slices"

	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// resultBuffer buffers results until they exceed the limit, so that a transaction can be retried
// without the client noticing.
type resultBuffer struct {
	sink  Sink // nil during calls that return no results
	limit int64
	// omitColumns is set for Execute, whose client has asked for the columns with Describe.
	omitColumns bool
	// described are the columns that the client expects, or nil.
	described []Column

	events []event
	size   int64
	// streaming is set once results have reached the client. From then on they bypass the buffer,
	// and the transaction cannot be retried.
	streaming bool
	// sentNotices is set once notices of the current attempt have been sent ahead of its results.
	sentNotices bool
	start       int // index of the running statement's first event
	spare       []*types.Batch

	// lastColumns and lastTag describe the result of the last statement.
	lastColumns []Column
	lastTag     string
}

// event is one buffered call of a Sink. If no pointer is set, it is Done.
type event struct {
	cols   []Column
	rows   *types.Batch
	notice *sqlstate.Error
	tag    string
}

// reset directs the buffer to a sink. Notices of calls without a sink stay buffered for this one.
func (b *resultBuffer) reset(sink Sink, limit int64) {
	b.sink, b.limit, b.omitColumns, b.described, b.streaming = sink, limit, false, nil, false
}

func (b *resultBuffer) add(e event) error {
	if b.streaming {
		return b.deliver(&e)
	}
	b.events = append(b.events, e)
	return nil
}

func (b *resultBuffer) deliver(e *event) error {
	switch {
	case e.rows != nil:
		return b.sink.Rows(e.rows)
	case e.cols != nil:
		return b.sink.Columns(e.cols)
	case e.notice != nil:
		b.sink.Notice(e.notice)
		return nil
	}
	return b.sink.Done(e.tag)
}

// columns begins a result set.
func (b *resultBuffer) columns(cols []Column) error {
	b.lastColumns = cols
	if err := portal.CheckColumns(b.described, cols); err != nil || b.omitColumns {
		return err
	}
	return b.add(event{cols: cols})
}

// done ends a statement.
func (b *resultBuffer) done(tag string) error {
	b.lastTag = tag
	return b.add(event{tag: tag})
}

func (b *resultBuffer) notice(n *sqlstate.Error) {
	_ = b.add(event{notice: n}) // Sink.Notice cannot fail
}

// sendNotices sends the events from an index on, which must be notices, ahead of the running
// statement's rows. They stay buffered if they would overtake another notice or statement. A retry
// remains possible, and raises them again.
func (b *resultBuffer) sendNotices(from int) {
	sink, ok := b.sink.(interface{ FlushNotices() })
	if !ok || slices.ContainsFunc(b.events[:from], func(e event) bool { return e.cols == nil && e.rows == nil }) {
		return
	}
	for _, e := range b.events[from:] {
		b.sink.Notice(e.notice)
	}
	b.truncate(bufferMark{from, b.size})
	b.sentNotices = true
	sink.FlushNotices()
}

// rows adds a copy of a batch, because the caller reuses it.
func (b *resultBuffer) rows(batch *types.Batch) error {
	if b.streaming {
		return b.sink.Rows(batch)
	}
	c := b.emptyBatch(batch)
	for i, v := range batch.Cols {
		c.Cols[i].AppendRows(v, nil)
		b.size += c.Cols[i].Memory()
	}
	b.events = append(b.events, event{rows: c})
	if b.size > b.limit {
		return b.stream()
	}
	return nil
}

// emptyBatch returns a batch with the column types and row count of like, and no values.
func (b *resultBuffer) emptyBatch(like *types.Batch) *types.Batch {
	c := &types.Batch{}
	if n := len(b.spare); n > 0 {
		c, b.spare = b.spare[n-1], b.spare[:n-1]
	}
	for i, v := range like.Cols {
		if i < len(c.Cols) && c.Cols[i].Type == v.Type {
			c.Cols[i].Reset()
			continue
		}
		c.Cols = append(c.Cols[:i], types.NewVec(v.Type, like.N))
	}
	c.Cols, c.N = c.Cols[:len(like.Cols)], like.N
	return c
}

// result adds a complete result set and its command tag.
func (b *resultBuffer) result(r *admin.Result, tag string) error {
	batch := &types.Batch{N: len(r.Rows)}
	for i, typ := range r.Types {
		v := types.NewVec(typ, batch.N)
		for _, row := range r.Rows {
			v.Append(row[i])
		}
		batch.Cols = append(batch.Cols, v)
	}
	err := b.columns(columnsOf(r))
	if err == nil && batch.N > 0 {
		err = b.rows(batch)
	}
	if err != nil {
		return err
	}
	return b.done(tag)
}

func columnsOf(r *admin.Result) []Column {
	cols := make([]Column, len(r.Names))
	for i, name := range r.Names {
		cols[i] = Column{Name: name, Type: r.Types[i]}
	}
	return cols
}

// flush delivers the buffered events. Later events are buffered again.
func (b *resultBuffer) flush() (err error) {
	if b.sink == nil {
		return nil
	}
	for i := 0; i < len(b.events) && err == nil; i++ {
		err = b.deliver(&b.events[i])
	}
	b.truncate(bufferMark{})
	b.streaming = false
	return err
}

// stream delivers the buffered events and stops buffering, which rules out an automatic retry.
func (b *resultBuffer) stream() error {
	err := b.flush()
	b.streaming = true
	return err
}

// beginStatement marks the start of a statement's events.
func (b *resultBuffer) beginStatement() { b.start, b.lastColumns = len(b.events), nil }

// discardColumns drops the buffered columns of the running statement, and their rows.
func (b *resultBuffer) discardColumns() {
	b.discardStatement()
	kept := slices.DeleteFunc(b.events[b.start:], func(e event) bool { return e.cols != nil })
	b.events = b.events[:b.start+len(kept)]
}

// discardStatement drops the rows and the tag of the last statement, which has failed or whose commit
// has. Its columns and notices preceded the failure and stay.
func (b *resultBuffer) discardStatement() {
	kept := b.events[:b.start]
	for _, e := range b.events[b.start:] {
		if e.notice != nil || e.cols != nil {
			kept = append(kept, e)
		}
	}
	clear(b.events[len(kept):])
	b.events = kept
}

// bufferMark is a position in a resultBuffer. It is valid until the buffer starts streaming.
type bufferMark struct {
	events int
	size   int64
}

func (b *resultBuffer) mark() bufferMark { return bufferMark{len(b.events), b.size} }

// truncate drops the events after a mark.
func (b *resultBuffer) truncate(m bufferMark) {
	for _, e := range b.events[m.events:] {
		if e.rows != nil && len(b.spare) < 4 {
			b.spare = append(b.spare, e.rows)
		}
	}
	clear(b.events[m.events:])
	b.events, b.size, b.start = b.events[:m.events], m.size, min(b.start, m.events)
}

// rowSink is a Sink that passes on rows and, if notice is not nil, notices.
type rowSink struct {
	rows   func(*types.Batch) error
	notice func(*sqlstate.Error)
}

func (rowSink) Columns([]Column) error      { return nil }
func (s rowSink) Rows(b *types.Batch) error { return s.rows(b) }
func (rowSink) Done(string) error           { return nil }
func (rowSink) Parameter(string, string)    {}

func (s rowSink) Notice(n *sqlstate.Error) {
	if s.notice != nil {
		s.notice(n)
	}
}

func discardRows(*types.Batch) error { return nil }

// capture calls fn and passes the rows that it produces to emit instead of the client. It returns
// their columns and the command tag.
func (c *Conn) capture(emit func(*types.Batch) error, fn func() error) (cols []Column, tag string, err error) {
	outer := c.out
	inner := &resultBuffer{sink: rowSink{emit, outer.notice}, limit: outer.limit}
	c.out = inner
	if err = fn(); err == nil {
		err = inner.flush()
	}
	c.out = outer
	return inner.lastColumns, inner.lastTag, err
}
