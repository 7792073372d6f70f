package conn

import (
	"errors"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// sequenceValues are the last values of nextval in a session, for currval and lastval.
type sequenceValues struct {
	values map[catalog.ID]int64
	last   catalog.ID // 0 if none
}

func (s *sequenceValues) set(id catalog.ID, v int64) {
	if s.values == nil {
		s.values = map[catalog.ID]int64{}
	}
	s.values[id], s.last = v, id
}

// reservation is one statement's use of a sequence. Each increment is a round trip, so a
// statement that keeps calling nextval reserves blocks of growing size and returns what it did not use.
type reservation struct {
	table  *catalog.Table
	last   int64 // last value handed out
	used   int64
	unused int64 // reserved values after last
}

const (
	singleIncrements = 4       // calls of nextval before a statement reserves blocks
	maxReserved      = 1 << 12 // size of the largest block
	// minCached is how many values the leaseholder of a counter hands out for one round of consensus.
	// Its failure skips at most these, like a crash of PostgreSQL. CACHE raises it up to maxCached.
	minCached = 32
	maxCached = 1 << 20
)

// findSequence returns the sequence that a text or regclass argument names.
func (e *evalSession) findSequence(arg types.Datum) (*catalog.Table, error) {
	return lookUp(e.exec.Task, e.c, func(cat *schema.Catalog) (*catalog.Table, error) { return sequenceIn(cat, arg) })
}

func sequenceIn(cat *schema.Catalog, arg types.Datum) (t *catalog.Table, err error) {
	switch arg := arg.(type) {
	case types.OID:
		t, err = cat.TableByID(catalog.ID(arg.ID))
	case types.String:
		name, parseErr := parser.ParseTableName(string(arg))
		if parseErr != nil {
			return nil, parseErr
		}
		t, err = cat.Table(*name)
	}
	if err != nil {
		return nil, err
	}
	if t == nil || t.Sequence == nil {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "%v is not a sequence", arg)
	}
	return t, nil
}

// Sequence implements scalar.Session.
func (e *evalSession) Sequence(function string, args []types.Datum) (types.Datum, error) {
	c := e.c
	switch function {
	case "unique_rowid":
		return types.Int(c.s.rowID()), nil
	case "lastval":
		if c.sequences.last == 0 {
			return nil, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "lastval is not yet defined in this session")
		}
		if t, err := c.txn.cat.TableByID(c.sequences.last); err == nil {
			if err := e.checkSequence(function, t); err != nil {
				return nil, err
			}
		}
		return types.Int(c.sequences.values[c.sequences.last]), nil
	}
	t, err := e.findSequence(args[0])
	if function == "next_identity" {
		function = "nextval"
	} else if err == nil {
		err = e.checkSequence(function, t)
	}
	if err != nil {
		return nil, err
	}
	if function == "currval" {
		v, ok := c.sequences.values[t.ID]
		if !ok {
			return nil, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "currval of sequence %q is not yet defined in this session", t.Name)
		}
		return types.Int(v), nil
	}
	if err := c.checkWritable(function + "()"); err != nil {
		return nil, err
	}
	// A retry does not undo the change of a counter, so stale descriptors must be noticed before it.
	if l := &c.txn.lease; l.assumed {
		l.assumed = false
		if err := c.verifyCatalog(e.exec.Task); err != nil {
			return nil, err
		}
	}
	if function == "setval" {
		return args[1], e.setval(t, int64(args[1].(types.Int)), len(args) < 3 || args[2] != types.Bool(false))
	}
	v, err := e.nextval(t)
	if err != nil {
		return nil, err
	}
	c.sequences.set(t.ID, v)
	if !t.Sequence.Virtual && !e.countsInTxn() {
		c.drawn.add(t, v, c.txn.cat.Version())
	}
	return types.Int(v), nil
}

// checkSequence fails unless the user may call a function on a sequence.
func (e *evalSession) checkSequence(function string, t *catalog.Table) error {
	cat, user := e.c.txn.cat, e.c.vars.Schema.User
	need := catalog.Update
	if function == "currval" || function == "lastval" {
		need = catalog.Select
	}
	if cat.Has(user, &t.Header, need) || function != "setval" && cat.Has(user, &t.Header, catalog.Usage) {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "%s(): user %s does not have %s privilege on relation %s", function, user, schema.PrivilegeNames(need)[0], t.Name)
}

func (e *evalSession) setval(t *catalog.Table, v int64, called bool) error {
	s := t.Sequence
	if v < s.Min || v > s.Max {
		return sqlstate.New(sqlstate.NumericValueOutOfRange, "value %d is out of bounds for sequence %q (%d..%d)", v, t.Name, s.Min, s.Max)
	}
	e.reservations = slices.DeleteFunc(e.reservations, func(r reservation) bool { return r.table.ID == t.ID })
	e.c.drawn.take(t.ID)
	if !called {
		v -= s.Increment
	} else if e.c.vars.Eval.Postgres { // CockroachDB's currval reflects only nextval
		e.c.sequences.set(t.ID, v)
	}
	return e.putCounter(t, v)
}

func (e *evalSession) nextval(t *catalog.Table) (v int64, err error) {
	s := t.Sequence
	if s.Virtual {
		return e.c.s.rowID(), nil
	}
	i := slices.IndexFunc(e.reservations, func(r reservation) bool { return r.table.ID == t.ID })
	if i < 0 {
		i, e.reservations = len(e.reservations), append(e.reservations, reservation{table: t})
		e.c.returnDrawn(e.exec.Task, t)
		if e.countsInTxn() {
			e.c.storeExactCounter(e.exec.Task, t)
		}
	}
	r := &e.reservations[i]
	if n := min(r.used*2, maxReserved); r.unused == 0 && r.used >= singleIncrements && e.mayReserve && farFromBound(s, r.last) {
		end, err := e.addToCounter(t, n*s.Increment)
		if err != nil {
			return 0, err
		}
		if end >= s.Min && end <= s.Max {
			r.last, r.unused = end-n*s.Increment, n
		}
	}
	if r.unused > 0 {
		r.last += s.Increment
		r.unused--
	} else if r.last, err = e.increment(t); err != nil {
		return 0, err
	}
	r.used++
	return r.last, nil
}

// farFromBound reports whether many blocks fit between v and the end of a sequence.
func farFromBound(s *catalog.Sequence, v int64) bool {
	distance, step := uint64(s.Max-v), uint64(s.Increment)
	if s.Increment < 0 {
		distance, step = uint64(v-s.Min), uint64(-s.Increment)
	}
	return step < 1<<32 && distance/step > 64*maxReserved
}

// increment takes one value from the stored counter.
func (e *evalSession) increment(t *catalog.Table) (int64, error) {
	s := t.Sequence
	v, err := e.addToCounter(t, s.Increment)
	var failure *kv.Error
	switch {
	case err == nil && v >= s.Min && v <= s.Max:
		return v, nil
	case err != nil && (!errors.As(err, &failure) || failure.Kind != kv.BadRequest): // BadRequest is an overflow
		return 0, err
	}
	word, bound, first := "maximum", s.Max, s.Min
	if s.Increment < 0 {
		word, bound, first = "minimum", s.Min, s.Max
	}
	if !s.Cycle {
		return 0, sqlstate.New("2200H", "nextval: reached %s value of sequence %q (%d)", word, t.Name, bound)
	}
	return first, e.putCounter(t, first)
}

// returnReserved gives back the values that the statement has reserved and not used, unless another
// session has advanced the counter meanwhile. A failure only leaves a gap.
func (e *evalSession) returnReserved() {
	for _, r := range e.reservations {
		if r.unused == 0 || e.exec.Task.Err() != nil {
			continue
		}
		if e.countsInTxn() {
			_ = e.putCounter(r.table, r.last)
			continue
		}
		e.c.rewindCounter(e.exec.Task, r.table, r.last+r.unused*r.table.Sequence.Increment, r.last)
	}
	e.reservations = nil
}

// rewindCounter sets the counter of a sequence back to an earlier value, if it still equals from.
func (c *Conn) rewindCounter(t env.Task, seq *catalog.Table, from, to int64) {
	q := counterRequest(seq, to-from)
	q.Conditional, q.Expected = true, from
	_, _ = c.s.cfg.DB.Batch(t, kv.Header{}, q) // a failure only leaves a gap
}

// countsInTxn reports whether counters are written in the transaction. Normally they are not, so that a
// value is never handed out twice. A transaction that changes the schema may have created the sequence.
func (e *evalSession) countsInTxn() bool { return e.c.txn.cat.Changed() }

func (e *evalSession) putCounter(t *catalog.Table, v int64) error {
	if e.countsInTxn() {
		return e.c.txn.tx.Put(e.exec.Task, schema.SequenceKey(t.ID), schema.Counter(v))
	}
	_, err := e.c.s.cfg.DB.Put(e.exec.Task, schema.SequenceKey(t.ID), schema.Counter(v))
	return err
}

func (e *evalSession) addToCounter(t *catalog.Table, delta int64) (int64, error) {
	return e.c.addToCounter(e.exec.Task, t, delta)
}

// addToCounter adds delta to the counter of a sequence and returns the sum.
func (c *Conn) addToCounter(t env.Task, seq *catalog.Table, delta int64) (int64, error) {
	if c.txn.cat.Changed() {
		return c.txn.tx.Inc(t, schema.SequenceKey(seq.ID), delta)
	}
	for {
		br, err := c.s.cfg.DB.Batch(t, kv.Header{}, counterRequest(seq, delta))
		if err == nil {
			return br.Responses[0].(*kv.CounterResponse).Value, nil
		}
		// Repeating an ambiguous increment can only leave a gap.
		if !kv.AsError(err).Ambiguous() || t.Err() != nil {
			return 0, err
		}
	}
}

// counterRequest returns the request that adds delta to the counter of a sequence. A short sequence
// has no reserve, because a failure would skip a noticeable part of its values.
func counterRequest(seq *catalog.Table, delta int64) *kv.CounterRequest {
	const minReserves = 512 // that fit into a sequence
	s, q := seq.Sequence, &kv.CounterRequest{Key: schema.SequenceKey(seq.ID), By: delta}
	cached, step := min(max(s.Cache, minCached), maxCached), uint64(max(s.Increment, -s.Increment))
	if step < 1<<32 && uint64(s.Max-s.Min)/step >= minReserves*minCached {
		q.Reserve = min(cached, int64(uint64(s.Max-s.Min)/step/minReserves)) * s.Increment
	}
	return q
}

// storeExactCounter makes the leaseholder give up its reserve, before a transaction uses the stored
// counter. It fails if the transaction has written the counter already, and otherwise a failure
// only leaves a gap.
func (c *Conn) storeExactCounter(t env.Task, seq *catalog.Table) {
	_, _ = c.s.cfg.DB.Batch(t, kv.Header{WaitPolicy: kv.WaitError}, &kv.CounterRequest{Key: schema.SequenceKey(seq.ID)})
}

// sequenceRow returns what SELECT reads from a sequence. An unused sequence shows its first value in
// PostgreSQL, and the value before that in CockroachDB.
func (c *Conn) sequenceRow(t env.Task, seq *catalog.Table) ([][]types.Datum, error) {
	last, called, err := c.lastValue(t, seq)
	if err != nil {
		return nil, err
	}
	if !c.vars.Eval.Postgres {
		called = true
	} else if !called {
		last = seq.Sequence.Start
	}
	return [][]types.Datum{{types.Int(last), types.Int(0), types.Bool(called)}}, nil
}

// lastValue returns the counter of a sequence, and whether it has left its initial value.
func (c *Conn) lastValue(t env.Task, seq *catalog.Table) (last int64, called bool, err error) {
	if c.txn.cat.Changed() {
		c.storeExactCounter(t, seq)
	}
	v, err := c.addToCounter(t, seq, 0)
	if err != nil {
		return 0, false, err
	}
	s := seq.Sequence
	last = min(v, s.Max)
	if s.Increment < 0 {
		last = max(v, s.Min)
	}
	return last, last != s.Start-s.Increment, nil
}

// lastValues returns the last value of each of the sequences that has been used.
func (c *Conn) lastValues(t env.Task, sequences []*catalog.Table) (map[catalog.ID]types.Datum, error) {
	values := map[catalog.ID]types.Datum{}
	for _, seq := range sequences {
		last, called, err := c.lastValue(t, seq)
		if err != nil {
			return nil, err
		}
		if called {
			values[seq.ID] = types.Int(last)
		}
	}
	return values, nil
}
