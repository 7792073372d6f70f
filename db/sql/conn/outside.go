package conn

import (
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/apd/v3"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
	"simulacrum/sim/env"
)

// outside is what expressions of one statement may ask for. It implements scalar.Session.
type outside struct {
	c    *Conn
	exec *exec.Context // with the task that runs the statement now
}

var _ scalar.Session = (*outside)(nil)

// Random implements scalar.Session.
func (o *outside) Random() uint64 { return o.c.s.rand.Uint64() }

// ClockMicros implements scalar.Session.
func (o *outside) ClockMicros() int64 { return o.c.s.cfg.Env.Wall() / 1000 }

// Subquery implements scalar.Session.
func (o *outside) Subquery(c *scalar.Context, q *scalar.Subquery) (types.Datum, error) {
	return o.exec.Subquery(c, q)
}

// Sleep implements scalar.Session.
func (o *outside) Sleep(seconds float64) error {
	return o.exec.Task.Sleep(time.Duration(seconds * float64(time.Second)))
}

// Setting implements scalar.Session.
func (o *outside) Setting(name string, value *string, local bool) (string, error) {
	if value != nil {
		if err := o.c.setting(name, value, local); err != nil {
			return "", err
		}
	}
	v, ok := o.c.Setting(name)
	if !ok {
		return "", unknownVariable(name)
	}
	return v, nil
}

// Catalog implements scalar.Session.
func (o *outside) Catalog(function string, args []types.Datum) (types.Datum, error) {
	if function == "cluster_logical_timestamp" { // who has seen it must find the transaction there
		tx := o.c.txn.tx
		if err := tx.FixTimestamp(o.exec.Task, hlc.Timestamp{}); err != nil {
			return nil, err
		}
		at := tx.ReadTimestamp()
		d, _, err := apd.NewFromString(fmt.Sprintf("%d.%010d", at.Wall, at.Logical))
		return types.Decimal{Decimal: d}, err
	}
	s, err := o.c.source(o.exec.Task)
	if err != nil {
		return nil, err
	}
	return virtual.Function(function, args, s)
}

// sequence finds the sequence that an argument names, by text or as a regclass.
func (o *outside) sequence(arg types.Datum) (*catalog.Table, error) {
	cat, err := o.c.catalog(o.exec.Task)
	if err != nil {
		return nil, err
	}
	var t *catalog.Table
	switch arg := arg.(type) {
	case types.OID:
		t, err = cat.TableByID(catalog.ID(arg.ID))
	case types.String:
		n, perr := parser.ParseTableName(string(arg))
		if perr != nil {
			return nil, perr
		}
		t, err = cat.Table(*n)
	}
	if err != nil {
		return nil, err
	}
	if t == nil || t.Sequence == nil {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "%v is not a sequence", arg)
	}
	return t, nil
}

// Sequence implements scalar.Session. Sequences count outside of transactions: what was given once is never given again, whatever becomes
// of the transaction. Only one that changes the schema counts within itself, since no other transaction may see its sequences yet.
func (o *outside) Sequence(function string, args []types.Datum) (types.Datum, error) {
	c := o.c
	if function == "unique_rowid" {
		return types.Int(c.s.rowID()), nil
	}
	if function == "lastval" {
		if c.lastSeq == 0 {
			return nil, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "lastval is not yet defined in this session")
		}
		return types.Int(c.sequences[c.lastSeq]), nil
	}
	t, err := o.sequence(args[0])
	if err != nil {
		return nil, err
	}
	id, s := uint64(t.ID), t.Sequence
	if function != "currval" && !c.txn.cat.Has(c.session.User, &t.Header, catalog.Update) && !c.txn.cat.Has(c.session.User, &t.Header, catalog.Usage) {
		return nil, sqlstate.New(sqlstate.InsufficientPrivilege, "%s(): user %s does not have UPDATE privilege on relation %s", function, c.session.User, t.Name)
	}
	if function != "currval" && c.txn.readOnly {
		return nil, sqlstate.New(sqlstate.ReadOnlyTransaction, "cannot execute %s() in a read-only transaction", function)
	}
	switch function {
	case "currval":
		v, ok := c.sequences[id]
		if !ok {
			return nil, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "currval of sequence %q is not yet defined in this session", t.Name)
		}
		return types.Int(v), nil
	case "setval":
		v := int64(args[1].(types.Int))
		if v < s.Min || v > s.Max {
			return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "value %d is out of bounds for sequence %q (%d..%d)", v, t.Name, s.Min, s.Max)
		}
		last := v
		if len(args) > 2 && args[2] == types.Bool(false) {
			last -= s.Increment
		} else if c.settings.Postgres { // CockroachDB's currval is about nextval alone
			c.sequences[id], c.lastSeq = v, id
		}
		return types.Int(v), o.count(t, func(put func(int64) error, _ func(int64) (int64, error)) error { return put(last) })
	}
	if s.Virtual {
		v := c.s.rowID()
		c.sequences[id], c.lastSeq = v, id
		return types.Int(v), nil
	}
	var v int64
	err = o.count(t, func(put func(int64) error, inc func(int64) (int64, error)) (err error) {
		if v, err = inc(s.Increment); err != nil {
			var full *kv.Error
			if !errors.As(err, &full) || full.Kind != kv.BadRequest { // the counter is at the end of 64 bits
				return err
			}
		} else if v >= s.Min && v <= s.Max {
			return nil
		}
		if !s.Cycle {
			word, bound := "maximum", s.Max
			if s.Increment < 0 {
				word, bound = "minimum", s.Min
			}
			return sqlstate.New("2200H", "nextval: reached %s value of sequence %q (%d)", word, t.Name, bound)
		}
		if v = s.Min; s.Increment < 0 {
			v = s.Max
		}
		return put(v)
	})
	if err != nil {
		return nil, err
	}
	c.sequences[id], c.lastSeq = v, id
	return types.Int(v), nil
}

// count changes the counter of a sequence.
func (o *outside) count(t *catalog.Table, do func(put func(int64) error, inc func(int64) (int64, error)) error) error {
	key := schema.SequenceKey(t.ID)
	tx := o.c.txn.tx
	if o.c.txn.cat.Changed() {
		return do(func(v int64) error { return tx.Put(o.exec.Task, key, schema.Counter(v)) }, func(by int64) (int64, error) { return tx.Inc(o.exec.Task, key, by) })
	}
	db := o.c.s.cfg.DB
	return do(func(v int64) error {
		_, err := db.Put(o.exec.Task, key, schema.Counter(v))
		return err
	}, func(by int64) (int64, error) {
		for {
			v, err := db.Inc(o.exec.Task, key, by)
			if err != nil && kv.AsError(err).Ambiguous() && o.exec.Task.Err() == nil {
				continue // a number may be left out
			}
			return v, err
		}
	})
}

// sequenceRow is what SELECT reads from a sequence. One that has not counted yet shows its first value in PostgreSQL, and the one before in
// CockroachDB, which does not know whether it was called.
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
	if c.settings.Postgres && last == s.Start-s.Increment {
		last, called = s.Start, false
	}
	return [][]types.Datum{{types.Int(last), types.Int(0), types.Bool(called)}}, nil
}
