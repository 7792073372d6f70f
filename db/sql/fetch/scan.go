package fetch

import (
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Spec says what is read of each row, and how.
type Spec struct {
	Table   *catalog.Table
	Index   *catalog.Index
	Columns []catalog.ColumnID // the columns of the batches, in order; the index must have them all
	Locking plan.Locking
	Probe   bool // read with kv.LockProbe
	// LockTimeout is how long to wait for any one lock; 0: as long as it takes.
	LockTimeout time.Duration
	Sizes       Sizes

	// Of scans alone:
	Reverse bool
	Limit   int64 // rows at most; 0: all
	Hint    int64 // rows that will probably be enough: the size of the first page; 0: unknown
	// Ahead has the next page read by a task of its own while the rows of this one are worked on; nil: it is not.
	Ahead env.Process
}

// Span is a part of an index by the values of its first columns, in the index's order, as plan.Span is
// by expressions. Empty prefixes are the index's beginning and end. A NULL is looked for like any value.
type Span struct {
	Start, End       []types.Datum
	StartOut, EndOut bool // the prefix itself is left out
}

// Spans are the keys of parts of an index; nil is the whole index. Empty parts are left out, and the
// others are in the order of the index, whatever order they came in; those that touch are joined.
// A value is compared with the column as it is: a cast to the column's type is the caller's.
func Spans(t *catalog.Table, x *catalog.Index, spans []Span) ([]keys.Span, error) {
	c, err := row.IndexOf(t, x)
	if err != nil {
		return nil, err
	}
	if spans == nil {
		return []keys.Span{c.Span()}, nil
	}
	out := make([]keys.Span, 0, len(spans))
	for i := range spans {
		s := &spans[i]
		if onePoint(c, s) {
			k, err := c.AppendPrefix(nil, s.Start)
			if err != nil {
				return nil, err
			}
			out = append(out, keys.Span{Key: k})
			continue
		}
		r, ok, err := c.Range(row.Bound{Values: s.Start, Out: s.StartOut}, row.Bound{Values: s.End, Out: s.EndOut})
		if err != nil {
			return nil, err
		}
		if ok {
			out = append(out, r)
		}
	}
	return joined(out), nil
}

// onePoint reports that s is exactly one key.
func onePoint(c *row.Index, s *Span) bool {
	if len(s.Start) != len(s.End) || s.StartOut || s.EndOut || !c.Unique(len(s.Start)) {
		return false
	}
	for i, d := range s.Start {
		if d == nil && !c.Primary() || types.Compare(d, s.End[i]) != 0 {
			return false
		}
	}
	return true
}

// joined sorts spans, and joins those that touch.
func joined(spans []keys.Span) []keys.Span {
	if len(spans) < 2 {
		return spans
	}
	slices.SortStableFunc(spans, func(a, b keys.Span) int { return a.Key.Compare(b.Key) })
	out := spans[:1]
	for _, s := range spans[1:] {
		last := &out[len(out)-1]
		switch {
		case last.IsPoint() && s.Key.Equal(last.Key):
			last.EndKey = s.EndKey
		case last.IsPoint() || last.EndKey.Less(s.Key) || s.IsPoint() && !last.ContainsKey(s.Key):
			out = append(out, s)
		case last.EndKey.Less(s.EndKey):
			last.EndKey = s.EndKey
		}
	}
	return out
}

// Sizes of pages. One must fit into a message, with room for the row that crosses the limit of bytes.
const (
	firstPage = 1000
	laterPage = 10_000
	pageBytes = 1 << 20
	pageSpans = 1000 // of one batch
)

// Scanner reads spans of an index. It is for one task.
type Scanner struct {
	tx     *kv.TxnHandle
	spec   Spec
	dec    *row.Decoder
	header kv.Header
	lock   kv.Locking

	spans []keys.Span // still to be read, in the order of reading
	left  int64       // rows that the limit leaves
	size  int64       // rows of the next page

	page  page // being worked on
	next  *env.Promise[page]
	batch types.Batch
	given int64 // rows, by now
	rows  int64
	bytes int64
}

// NewScanner begins a scan of spans, which are those that Spans returned: ascending and disjoint, also
// if the scan is downwards. Nothing is sent before Next.
func NewScanner(tx *kv.TxnHandle, s Spec, spans []keys.Span) (*Scanner, error) {
	x, err := row.IndexOf(s.Table, s.Index)
	if err != nil {
		return nil, err
	}
	dec, err := x.DecoderOf(s.Columns)
	if err != nil {
		return nil, err
	}
	s.Sizes = s.Sizes.withDefaults()
	sc := &Scanner{tx: tx, spec: s, dec: dec, left: s.Limit, size: firstPage}
	if s.Hint > 0 {
		sc.size = min(s.Hint, laterPage)
	}
	if s.Limit > 0 {
		sc.size = min(sc.size, s.Limit)
	}
	sc.header, sc.lock = s.locking()
	sc.spans = slices.Clone(spans)
	if s.Reverse {
		slices.Reverse(sc.spans)
	}
	sc.batch.Cols = vectors(s.Table, s.Columns)
	return sc, nil
}

func vectors(t *catalog.Table, cols []catalog.ColumnID) []*types.Vec {
	vecs := make([]*types.Vec, len(cols))
	for i, id := range cols {
		vecs[i] = types.NewVec(t.Column(id).Type, 0)
	}
	return vecs
}

// locking returns how requests lock, and how they wait for locks.
func (s *Spec) locking() (kv.Header, kv.Locking) {
	l, h, lock := s.Locking, kv.Header{LockTimeout: s.LockTimeout}, kv.Locking{}
	if s.Probe {
		lock.Lock = kv.LockProbe
	}
	switch l.Strength {
	case 1:
		lock.Lock = kv.LockShared
	case 2:
		lock.Lock = kv.LockExclusive
	}
	switch {
	case l.NoWait:
		h.WaitPolicy = kv.WaitError
	case l.SkipLocked:
		h.WaitPolicy = kv.WaitSkip
	}
	return h, lock
}

// Next returns the next rows, nil at the end. The batch and its columns are used again by the next call.
func (s *Scanner) Next(t env.Task) (*types.Batch, error) {
	for _, v := range s.batch.Cols {
		v.Reset()
	}
	s.batch.N = 0
	room := int(s.spec.Sizes.BatchRows)
	if s.spec.Limit > 0 {
		room = int(min(int64(room), s.spec.Limit-s.given))
	}
	for room > 0 && s.batch.N == 0 {
		if s.page.empty() {
			more, err := s.turn(t)
			if err != nil || !more {
				return nil, err
			}
		}
		for s.batch.N < room {
			key, value, _, ok := s.page.next()
			if !ok {
				break
			}
			if s.batch.N == 0 {
				for _, v := range s.batch.Cols {
					v.Grow(min(room, 1+len(s.page.rows)))
				}
			}
			if err := s.dec.Row(key, value, s.batch.Cols); err != nil {
				return nil, err
			}
			s.batch.N++
		}
	}
	if s.batch.N == 0 {
		return nil, nil
	}
	s.given += int64(s.batch.N)
	return &s.batch, nil
}

// turn has the next page in hand.
func (s *Scanner) turn(t env.Task) (more bool, err error) {
	if s.next == nil && (len(s.spans) == 0 || s.spec.Limit > 0 && s.left <= 0) {
		return false, nil
	}
	if s.next != nil {
		s.page, err = s.next.Wait(t, "sql: next page", -1)
		s.next = nil
	} else {
		s.page, err = s.read(t)
	}
	if err != nil {
		return false, err
	}
	if s.spec.Ahead != nil && len(s.spans) > 0 && (s.spec.Limit == 0 || s.left > 0) {
		p := new(env.Promise[page])
		s.next = p
		s.spec.Ahead.Go("sql scan ahead", func(t env.Task) { p.Resolve(s.read(t)) })
	}
	return true, nil
}

// read sends one batch, for the next spans of one kind, and notes what is left.
func (s *Scanner) read(t env.Task) (page, error) {
	sizes := &s.spec.Sizes
	defer sizes.double()
	n, points := min(len(s.spans), int(sizes.PageSpans)), s.spans[0].IsPoint()
	h := s.header
	if !points {
		h.MaxKeys, h.MaxBytes = sizes.pageRows(s.size), sizes.PageBytes
	} else if s.spec.Limit > 0 {
		n = min(n, int(s.size)) // no limit holds for points
	}
	for i, span := range s.spans[:n] {
		if span.IsPoint() != points {
			n = i // a limit cuts scans alone, and the order would be lost
			break
		}
	}
	requests := make([]kv.Request, n)
	for i, span := range s.spans[:n] {
		switch {
		case points:
			requests[i] = &kv.GetRequest{Key: span.Key, Locking: s.lock}
		case s.spec.Reverse:
			requests[i] = &kv.ReverseScanRequest{Key: span.Key, EndKey: span.EndKey, Locking: s.lock}
		default:
			requests[i] = &kv.ScanRequest{Key: span.Key, EndKey: span.EndKey, Locking: s.lock}
		}
	}
	br, err := s.tx.Batch(t, h, requests...)
	if err != nil {
		return page{}, err
	}
	left, before := s.spans[:0], s.rows
	for i, a := range br.Responses {
		if resume := kv.ResumeOf(a); !resume.IsPoint() {
			left = append(left, resume)
		}
		rows, bytes := size(requests[i], a)
		s.rows, s.bytes, s.left = s.rows+rows, s.bytes+bytes, s.left-rows
	}
	s.spans = append(left, s.spans[n:]...)
	switch {
	case s.spec.Hint == 0 || !s.spec.Locking.SkipLocked:
		s.size = laterPage
	case s.rows > before: // others find what is locked beyond need missing
		s.size = min(2*s.size, laterPage)
	}
	if s.spec.Limit > 0 {
		s.size = min(s.size, max(s.left, 1))
	}
	return page{asked: requests, answers: br.Responses}, nil
}

// Read tells how many rows and bytes the scan has read by now, for EXPLAIN ANALYZE.
func (s *Scanner) Read() (rows, bytes int64) { return s.rows, s.bytes }
