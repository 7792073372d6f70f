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

// reservation is one statement's use of a sequence. Each increment is a round of consensus, so a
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
)

// findSequence returns the sequence that a text or regclass argument names.
func (e *evalSession) findSequence(arg types.Datum) (*catalog.Table, error) {
	cat, err := e.c.catalog(e.exec.Task)
	if err != nil {
		return nil, err
	}
	var t *catalog.Table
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
		return types.Int(c.sequences.values[c.sequences.last]), nil
	}
	t, err := e.findSequence(args[0])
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
	if user := c.vars.Schema.User; !c.txn.cat.Has(user, &t.Header, catalog.Update) && !c.txn.cat.Has(user, &t.Header, catalog.Usage) {
		return nil, sqlstate.New(sqlstate.InsufficientPrivilege, "%s(): user %s does not have UPDATE privilege on relation %s", function, user, t.Name)
	}
	if err := c.checkWritable(function + "()"); err != nil {
		return nil, err
	}
	if function == "setval" {
		return args[1], e.setval(t, int64(args[1].(types.Int)), len(args) < 3 || args[2] != types.Bool(false))
	}
	v, err := e.nextval(t)
	if err != nil {
		return nil, err
	}
	c.sequences.set(t.ID, v)
	return types.Int(v), nil
}

func (e *evalSession) setval(t *catalog.Table, v int64, called bool) error {
	s := t.Sequence
	if v < s.Min || v > s.Max {
		return sqlstate.New(sqlstate.NumericValueOutOfRange, "value %d is out of bounds for sequence %q (%d..%d)", v, t.Name, s.Min, s.Max)
	}
	e.reservations = slices.DeleteFunc(e.reservations, func(r reservation) bool { return r.table.ID == t.ID })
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
		end := r.last + r.unused*r.table.Sequence.Increment
		_, _ = e.c.s.cfg.DB.CPut(e.exec.Task, schema.SequenceKey(r.table.ID), schema.Counter(r.last), schema.Counter(end))
	}
	e.reservations = nil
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
	key := schema.SequenceKey(t.ID)
	if e.countsInTxn() {
		return e.c.txn.tx.Inc(e.exec.Task, key, delta)
	}
	for {
		// Repeating an ambiguous increment can only leave a gap.
		if v, err := e.c.s.cfg.DB.Inc(e.exec.Task, key, delta); err == nil || !kv.AsError(err).Ambiguous() || e.exec.Task.Err() != nil {
			return v, err
		}
	}
}

// sequenceRow returns what SELECT reads from a sequence. An unused sequence shows its first value in
// PostgreSQL, and the value before that in CockroachDB.
func (c *Conn) sequenceRow(t env.Task, seq *catalog.Table) ([][]types.Datum, error) {
	get := c.s.cfg.DB.Get
	if c.txn.cat.Changed() {
		get = c.txn.tx.Get
	}
	v, err := get(t, schema.SequenceKey(seq.ID))
	if err != nil {
		return nil, err
	}
	s := seq.Sequence
	last, called := min(schema.Count(v.Bytes), s.Max), true
	if s.Increment < 0 {
		last = max(schema.Count(v.Bytes), s.Min)
	}
	if c.vars.Eval.Postgres && last == s.Start-s.Increment {
		last, called = s.Start, false
	}
	return [][]types.Datum{{types.Int(last), types.Int(0), types.Bool(called)}}, nil
}
