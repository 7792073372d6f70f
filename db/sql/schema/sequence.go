package schema

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/build"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// SequenceKey holds the last value that a sequence gave, or the one before its first, as kv.Increment counts.
func SequenceKey(id catalog.ID) keys.Key { return systemKey(sequenceTable, id) }

// Count is the number that Counter made a value of.
func Count(b []byte) int64 {
	n, _ := number(b) // a counter that was never written is 0
	return n
}

// Counter is a number as kv.Increment keeps it.
func Counter(v int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(v)) }

func (e *Editor) createSequence(s *tree.CreateSequence) error {
	n := s.Name
	if s.Temporary {
		var err error
		if n, err = e.temporaryName(n); err != nil {
			return err
		}
	}
	t, err := e.newTable(n, s.IfNotExists, catalog.SequenceKind)
	if err != nil || t == nil {
		return err
	}
	t.Temporary = s.Temporary
	return e.newSequence(t, &s.Options)
}

func (e *Editor) newSequence(t *catalog.Table, o *tree.SequenceOptions) error {
	t.Sequence = &catalog.Sequence{Increment: 1, Cache: 1, Type: types.IntType, Virtual: o != nil && o.Virtual}
	for i, c := range []struct {
		name string
		typ  *types.Type
	}{{"last_value", types.IntType}, {"log_cnt", types.IntType}, {"is_called", types.BoolType}} {
		t.Columns = append(t.Columns, catalog.Column{ID: catalog.ColumnID(i + 1), Name: c.name, Type: c.typ, State: catalog.Public, NotNull: true})
	}
	t.NextColumn = 4
	if err := e.options(t, o, true); err != nil {
		return err
	}
	e.values = append(e.values, &kv.PutRequest{Key: SequenceKey(t.ID), Value: Counter(t.Sequence.Start - t.Sequence.Increment)})
	return e.saveTable(t)
}

// options sets what was said, and what follows from it.
func (e *Editor) options(t *catalog.Table, o *tree.SequenceOptions, create bool) error {
	s := t.Sequence
	if o == nil {
		o = &tree.SequenceOptions{}
	}
	if o.As != nil {
		typ, err := build.ResolveType(e, o.As)
		if err != nil {
			return err
		}
		if typ.Family != types.IntFamily {
			return sqlstate.New(sqlstate.InvalidParameterValue, "sequence type must be smallint, integer, or bigint")
		}
		s.Type = typ
	}
	if o.Increment != nil {
		if s.Increment = *o.Increment; s.Increment == 0 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "INCREMENT must not be zero")
		}
	}
	low, high := int64(math.MinInt64), int64(math.MaxInt64)
	if s.Type.Width < 64 {
		low, high = -1<<(s.Type.Width-1), 1<<(s.Type.Width-1)-1
	}
	if create || o.NoMin || o.NoMax || o.As != nil {
		if s.Min, s.Max = 1, high; s.Increment < 0 {
			s.Min, s.Max = low, -1
		}
	}
	if o.MinValue != nil {
		s.Min = *o.MinValue
	}
	if o.MaxValue != nil {
		s.Max = *o.MaxValue
	}
	if s.Min > s.Max {
		return sqlstate.New(sqlstate.InvalidParameterValue, "MINVALUE (%d) must be less than MAXVALUE (%d)", s.Min, s.Max)
	}
	if create {
		if s.Start = s.Min; s.Increment < 0 {
			s.Start = s.Max
		}
	}
	if o.Start != nil {
		s.Start = *o.Start
	}
	switch {
	case s.Start < s.Min:
		return sqlstate.New(sqlstate.InvalidParameterValue, "START value (%d) cannot be less than MINVALUE (%d)", s.Start, s.Min)
	case s.Start > s.Max:
		return sqlstate.New(sqlstate.InvalidParameterValue, "START value (%d) cannot be greater than MAXVALUE (%d)", s.Start, s.Max)
	}
	if o.Cache != nil {
		if s.Cache = *o.Cache; s.Cache < 1 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "CACHE (%d) must be greater than zero", s.Cache)
		}
	}
	if o.Cycle != nil {
		s.Cycle = *o.Cycle
	}
	return e.ownedBy(t, o.OwnedBy)
}

func (e *Editor) ownedBy(seq *catalog.Table, by []string) error {
	if len(by) == 0 {
		return nil
	}
	if old := e.snap.objects[seq.Sequence.OwnerTable]; old != nil && !old.Table.Dropped {
		t, err := e.modifyTable(old.Table)
		if err != nil {
			return err
		}
		if c := t.Column(seq.Sequence.OwnerColumn); c != nil {
			c.Owns = slices.DeleteFunc(c.Owns, func(id catalog.ID) bool { return id == seq.ID })
		}
		if err := e.saveTable(t); err != nil {
			return err
		}
	}
	seq.Sequence.OwnerTable, seq.Sequence.OwnerColumn = 0, 0
	if len(by) == 1 {
		return nil
	}
	n := tree.TableName{Table: by[len(by)-2]}
	if len(by) > 2 {
		n.Schema = by[len(by)-3]
	}
	old, err := e.Table(n)
	if err != nil {
		return err
	}
	t, err := e.modifyTable(old)
	if err != nil {
		return err
	}
	c := t.ColumnNamed(by[len(by)-1])
	if c == nil {
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", by[len(by)-1])
	}
	c.Owns = append(c.Owns, seq.ID)
	seq.Sequence.OwnerTable, seq.Sequence.OwnerColumn = t.ID, c.ID
	return e.saveTable(t)
}

func (e *Editor) setSequence(t *catalog.Table, o *tree.SequenceOptions) error {
	if t.Sequence == nil {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a sequence", t.Name)
	}
	if err := e.options(t, o, false); err != nil {
		return err
	}
	restart := o.Restart
	if o.RestartIt {
		restart = &t.Sequence.Start
	}
	if restart != nil {
		e.values = append(e.values, &kv.PutRequest{Key: SequenceKey(t.ID), Value: Counter(*restart - t.Sequence.Increment)})
	}
	return nil
}

// ownSequence makes the sequence of a SERIAL or identity column, whose default it is.
func (e *Editor) ownSequence(t *catalog.Table, c *catalog.Column, o *tree.SequenceOptions) error {
	base := t.Name + "_" + c.Name + "_seq"
	seq := *t // in the same place
	seq.Header = catalog.Header{Version: 1, Name: base, Owner: t.Owner}
	for n := 1; e.object(name{t.Database, t.Schema, seq.Name}) != nil; n++ {
		seq.Name = base + strconv.Itoa(n)
	}
	id, err := e.newID()
	if err != nil {
		return err
	}
	seq = catalog.Table{Header: seq.Header, Kind: catalog.SequenceKind, Database: t.Database, Schema: t.Schema}
	seq.ID = id
	if err := e.newSequence(&seq, o); err != nil {
		return err
	}
	seq.Sequence.OwnerTable, seq.Sequence.OwnerColumn = t.ID, c.ID
	if err := e.saveTable(&seq); err != nil {
		return err
	}
	full := e.FullName(&seq)
	c.Default = "nextval(" + tree.QuoteText(tree.Quote(full.Schema)+"."+tree.Quote(full.Table)) + "::regclass)"
	c.Owns, c.Sequences, c.NotNull = append(c.Owns, id), append(c.Sequences, id), true
	return nil
}

// useSequences notes which sequences a default counts with, so that they are not dropped.
func (e *Editor) useSequences(_ *catalog.Table, c *catalog.Column, x tree.Expr) {
	c.Sequences = slices.Clone(c.Owns)
	for _, n := range sequenceNames(x) {
		at, err := parser.ParseTableName(n)
		if err != nil {
			continue
		}
		if t, err := e.Table(*at); err == nil && t.Sequence != nil && !slices.Contains(c.Sequences, t.ID) {
			c.Sequences = append(c.Sequences, t.ID)
		}
	}
}

// unusedSequence fails if a column counts with a sequence that is to be dropped. With cascade it loses its default.
func (e *Editor) unusedSequence(seq *catalog.Table, cascade bool, goes func(catalog.ID) bool) error {
	users := e.snap.sorted(func(o *object) bool {
		return o.Table != nil && slices.ContainsFunc(o.Table.Columns, func(c catalog.Column) bool { return slices.Contains(c.Sequences, seq.ID) })
	})
	for _, o := range users {
		if goes(o.Table.ID) {
			continue
		}
		if !cascade {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop sequence %s because other objects depend on it", seq.Name).
				WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		}
		t, err := e.modifyTable(o.Table)
		if err != nil {
			return err
		}
		for i := range t.Columns {
			if c := &t.Columns[i]; slices.Contains(c.Sequences, seq.ID) {
				c.Default, c.Sequences, c.Owns = "", nil, slices.DeleteFunc(c.Owns, func(id catalog.ID) bool { return id == seq.ID })
			}
		}
		if err := e.saveTable(t); err != nil {
			return err
		}
	}
	return nil
}

// dropSequence drops a sequence with the column of t that owns it, unless other tables count with it.
func (e *Editor) dropSequence(id catalog.ID, t *catalog.Table, column catalog.ColumnID, cascade bool) error {
	o := e.snap.objects[id]
	if o == nil || o.Table.Dropped {
		return nil
	}
	if !cascade {
		users := e.snap.sorted(func(o *object) bool {
			return o.Table != nil && slices.ContainsFunc(o.Table.Columns, func(c catalog.Column) bool {
				return slices.Contains(c.Sequences, id) && (o.Table.ID != t.ID || column != 0 && c.ID != column)
			})
		})
		if len(users) > 0 {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop table %s because other objects depend on it", t.Name).
				WithDetail("Table %s counts with sequence %s.", users[0].Table.Name, o.Table.Name).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		}
	}
	seq, err := e.modifyTable(o.Table)
	if err != nil {
		return err
	}
	seq.Dropped = true
	return e.saveTable(seq)
}
