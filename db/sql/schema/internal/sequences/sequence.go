package sequences

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Create runs CREATE SEQUENCE.
func Create(e *ddl.Statement, s *tree.CreateSequence) error {
	n := s.Name
	if s.Temporary {
		var err error
		if n, err = e.TemporaryName(n); err != nil {
			return err
		}
	}
	t, err := e.NewTable(n, s.IfNotExists, catalog.SequenceKind)
	if err != nil || t == nil {
		return err
	}
	t.Temporary = s.Temporary
	return newSequence(e, t, &s.Options, types.IntType)
}

func newSequence(e *ddl.Statement, t *catalog.Table, o *tree.SequenceOptions, typ *types.Type) error {
	t.Sequence = &catalog.Sequence{Increment: 1, Cache: 1, Type: typ, Virtual: o != nil && o.Virtual}
	for i, c := range []struct {
		name string
		typ  *types.Type
	}{{"last_value", types.IntType}, {"log_cnt", types.IntType}, {"is_called", types.BoolType}} {
		t.Columns = append(t.Columns, catalog.Column{ID: catalog.ColumnID(i + 1), Name: c.name, Type: c.typ, State: catalog.Public, NotNull: true})
	}
	t.NextColumn = 4
	if err := applyOptions(e, t, o, true); err != nil {
		return err
	}
	first := t.Sequence.Start
	if o != nil && o.Restart != nil {
		first = *o.Restart
	}
	if err := restartAt(e, t, first); err != nil {
		return err
	}
	return e.SaveTable(t)
}

// restartAt makes the next call of nextval return the given value.
func restartAt(e *ddl.Statement, t *catalog.Table, next int64) error {
	s := t.Sequence
	if next < s.Min || next > s.Max {
		return sqlstate.New(sqlstate.InvalidParameterValue, "RESTART value (%d) must be between MINVALUE (%d) and MAXVALUE (%d)", next, s.Min, s.Max)
	}
	e.Writer.SetCounter(t.ID, next-s.Increment) // the counter holds the last value
	return nil
}

// applyOptions validates and sets the options of a sequence, and the defaults that follow from
// them.
func applyOptions(e *ddl.Statement, t *catalog.Table, o *tree.SequenceOptions, create bool) error {
	s := t.Sequence
	if o == nil {
		o = &tree.SequenceOptions{}
	}
	typ := s.Type
	if o.As != nil {
		var err error
		typ, err = build.ResolveType(e.Catalog, o.As)
		if err != nil {
			return err
		}
		if typ.Family != types.IntFamily || typ.DomainID != 0 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "sequence type must be smallint, integer, or bigint")
		}
		if o.As.Sized && e.Session.NarrowInt { // as for a column
			typ = types.Int4Type
		}
	}
	setSequenceType(s, typ)
	if o.Increment != nil {
		s.Increment = *o.Increment
		if s.Increment == 0 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "INCREMENT must not be zero")
		}
	}
	if err := setSequenceBounds(s, o, create); err != nil {
		return err
	}
	if create {
		s.Start = s.Min
		if s.Increment < 0 {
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
		s.Cache = *o.Cache
		if s.Cache < 1 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "CACHE (%d) must be greater than zero", s.Cache)
		}
	}
	if o.Cycle != nil {
		s.Cycle = *o.Cycle
	}
	return setOwnedBy(e, t, o.OwnedBy)
}

// integerRange returns the least and the greatest value of an integer type.
func integerRange(t *types.Type) (low, high int64) {
	if t.Width >= 64 {
		return math.MinInt64, math.MaxInt64
	}
	return -1 << (t.Width - 1), 1<<(t.Width-1) - 1
}

// setSequenceType changes the type of a sequence. Bounds that were the limits of the old type
// become those of the new one.
func setSequenceType(s *catalog.Sequence, t *types.Type) {
	oldLow, oldHigh := integerRange(s.Type)
	low, high := integerRange(t)
	if s.Min == oldLow {
		s.Min = low
	}
	if s.Max == oldHigh {
		s.Max = high
	}
	s.Type = t
}

func setSequenceBounds(s *catalog.Sequence, o *tree.SequenceOptions, create bool) error {
	low, high := integerRange(s.Type)
	defaultMin := int64(1)
	defaultMax := high
	if s.Increment < 0 {
		defaultMin = low
		defaultMax = -1
	}
	if o.MinValue != nil {
		s.Min = *o.MinValue
	} else if create || o.NoMin {
		s.Min = defaultMin
	}
	if o.MaxValue != nil {
		s.Max = *o.MaxValue
	} else if create || o.NoMax {
		s.Max = defaultMax
	}
	switch {
	case s.Min < low || s.Max > high:
		return sqlstate.New(sqlstate.InvalidParameterValue, "MINVALUE (%d) or MAXVALUE (%d) is out of range for sequence data type %s", s.Min, s.Max, s.Type)
	case s.Min > s.Max:
		return sqlstate.New(sqlstate.InvalidParameterValue, "MINVALUE (%d) must be less than MAXVALUE (%d)", s.Min, s.Max)
	}
	return nil
}

func setOwnedBy(e *ddl.Statement, seq *catalog.Table, by []string) error {
	if len(by) == 0 {
		return nil
	}
	if identityColumn(e.Catalog, seq) != nil {
		return sqlstate.New(sqlstate.FeatureNotSupported, "cannot change ownership of identity sequence")
	}
	if old := e.Catalog.Descriptor(seq.Sequence.OwnerTable); old != nil && !old.Table.Dropped {
		t, err := e.ModifyTable(old.Table)
		if err != nil {
			return err
		}
		if c := t.Column(seq.Sequence.OwnerColumn); c != nil {
			c.Owns = slices.DeleteFunc(c.Owns, func(id catalog.ID) bool { return id == seq.ID })
		}
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	seq.Sequence.OwnerTable = 0
	seq.Sequence.OwnerColumn = 0
	// A name of one part is OWNED BY NONE.
	if len(by) == 1 {
		return nil
	}
	n := tree.TableName{Table: by[len(by)-2]}
	if len(by) > 2 {
		n.Schema = by[len(by)-3]
	}
	old, err := e.Catalog.Table(n)
	switch {
	case err != nil:
		return err
	case old.Kind == catalog.VirtualKind:
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "sequence must be in same schema as table it is linked to")
	case e.Session.Postgres && old.Kind != catalog.TableKind && old.Kind != catalog.ViewKind:
		return sqlstate.New(sqlstate.WrongObjectType, "sequence cannot be owned by relation %q", old.Name)
	case old.Owner != seq.Owner && (e.Session.Postgres || e.Catalog.CheckAlter(old) != nil || e.Catalog.CheckOwner(&seq.Header, "sequence") != nil):
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "sequence must have same owner as table it is linked to")
	case old.Schema != seq.Schema && e.Session.Postgres:
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "sequence must be in same schema as table it is linked to")
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	c := t.ColumnNamed(by[len(by)-1])
	if c == nil {
		return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", by[len(by)-1])
	}
	c.Owns = append(c.Owns, seq.ID)
	seq.Sequence.OwnerTable = t.ID
	seq.Sequence.OwnerColumn = c.ID
	return e.SaveTable(t)
}

// Alter applies the options of ALTER SEQUENCE to t, which the caller saves.
func Alter(e *ddl.Statement, t *catalog.Table, o *tree.SequenceOptions) error {
	if t.Sequence == nil {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a sequence", t.Name)
	}
	before := *t.Sequence
	if err := applyOptions(e, t, o, false); err != nil {
		return err
	}
	restart := o.Restart
	if restart == nil && t.Sequence.Increment != before.Increment {
		// The counter of an unused sequence is one increment before its start, so it has to follow.
		if err := e.Writer.WriteCounters(); err != nil {
			return err
		}
		counter, err := e.Txn.Get(e.Task, records.SequenceKey(t.ID))
		if err != nil {
			return err
		}
		if records.Count(counter.Bytes) == before.Start-before.Increment {
			restart = &before.Start
		}
	}
	if o.RestartIt {
		restart = &t.Sequence.Start
	}
	if restart != nil {
		return restartAt(e, t, *restart)
	}
	return nil
}

// CreateOwned creates the sequence of a SERIAL or identity column, and makes it the column's default.
func CreateOwned(e *ddl.Statement, t *catalog.Table, c *catalog.Column, o *tree.SequenceOptions) error {
	taken := func(n string) bool {
		return e.Catalog.Named(records.Name{Database: t.Database, Schema: t.Schema, Name: n}) != nil || e.Catalog.IndexNameTaken(t, n)
	}
	base := t.Name + "_" + c.Name + "_seq"
	n := base
	switch {
	case o != nil && o.Name != nil:
		n = o.Name.Table
		if o.Name.Schema != "" && o.Name.Schema != e.Catalog.FullName(t).Schema {
			return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "sequence must be in same schema as table it is linked to")
		}
		if taken(n) || n == t.Name {
			return lookup.DuplicateRelation(n)
		}
	case e.Session.Postgres:
		n = lookup.GeneratedName(t.Name, []string{c.Name}, "seq", taken)
	default:
		for i := 1; taken(n); i++ {
			n = base + strconv.Itoa(i)
		}
	}
	id, err := e.Writer.NewID()
	if err != nil {
		return err
	}
	seq := &catalog.Table{Header: catalog.Header{ID: id, Version: 1, Name: n, Owner: t.Owner}, Kind: catalog.SequenceKind,
		Database: t.Database, Schema: t.Schema, Temporary: t.Temporary}
	ddl.GrantDefaults(e.Catalog, &seq.Header, t.Database, t.Schema, "SEQUENCES")
	typ := types.IntType
	if c.Identity != "" || e.Session.Postgres {
		typ = c.Type
	}
	if err := newSequence(e, seq, o, typ); err != nil {
		return err
	}
	seq.Sequence.OwnerTable = t.ID
	seq.Sequence.OwnerColumn = c.ID
	if err := e.SaveTable(seq); err != nil {
		return err
	}
	c.Default = "nextval(" + tree.QuoteText(sequenceLiteral(e.Catalog, seq, t)) + "::regclass)"
	c.Owns = append(c.Owns, id)
	c.Sequences = append(c.Sequences, id)
	c.NotNull = true
	return nil
}

// sequenceLiteral returns the name by which a default of t refers to a sequence.
func sequenceLiteral(c *lookup.Catalog, seq, t *catalog.Table) string {
	n := c.FullName(seq)
	if seq.Database == t.Database {
		n.Catalog = ""
	}
	return tree.String(n)
}

// FollowRename rewrites the defaults that use a sequence, which is about to be saved under
// another name.
func FollowRename(e *ddl.Statement, seq *catalog.Table) error {
	users := e.Catalog.Descriptors(func(o *records.Object) bool {
		return o.Table != nil && slices.ContainsFunc(o.Table.Columns, func(c catalog.Column) bool { return slices.Contains(c.Sequences, seq.ID) })
	})
	for _, o := range users {
		t, err := e.ModifyTable(o.Table)
		if err != nil {
			return err
		}
		for i := range t.Columns {
			c := &t.Columns[i]
			x, err := parser.ParseExpr(c.Default)
			if err != nil || !slices.Contains(c.Sequences, seq.ID) {
				continue
			}
			for _, literal := range build.SequenceLiterals(x) {
				old := cmp.Or(build.RecordedSequence(e.Catalog, c, literal.Value), sequenceNamed(e.Catalog, literal.Value, t))
				if old != nil && old.ID == seq.ID {
					literal.Value = sequenceLiteral(e.Catalog, seq, t)
				}
			}
			c.Default = tree.String(x)
		}
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	return nil
}

// callsSequence reports whether the default of a column uses a sequence. Column.Sequences also has
// the sequences that the column only owns.
func callsSequence(cat *lookup.Catalog, t *catalog.Table, c *catalog.Column, seq *catalog.Table) bool {
	if uses := slices.Contains(c.Sequences, seq.ID); !uses || !slices.Contains(c.Owns, seq.ID) {
		return uses
	}
	x, err := parser.ParseExpr(c.Default)
	return err == nil && slices.ContainsFunc(build.SequenceLiterals(x), func(literal build.SequenceLiteral) bool {
		named := sequenceNamed(cat, literal.Value, t)
		return named == nil || named.ID == seq.ID // the search path may hide it
	})
}

// sequenceNamed returns the sequence that a default of t names, or nil.
func sequenceNamed(c *lookup.Catalog, literal string, t *catalog.Table) *catalog.Table {
	n, err := parser.ParseTableName(literal)
	if err != nil {
		return nil
	}
	seq, err := c.Table(*n)
	// The default belongs to t, whose database may not be the session's.
	if n.Catalog == "" && (err != nil || seq.Database != t.Database) {
		n.Catalog = c.DatabaseOf(t)
		if own, ownErr := c.Table(*n); ownErr == nil {
			seq = own
			err = nil
		}
	}
	if err != nil || seq.Sequence == nil {
		return nil
	}
	return seq
}

// RecordUses records which sequences a default uses, so that they are not dropped.
func RecordUses(cat *lookup.Catalog, t *catalog.Table, c *catalog.Column, x tree.Expr) {
	c.Sequences = slices.Clone(c.Owns)
	for _, literal := range build.SequenceLiterals(x) {
		if seq := sequenceNamed(cat, literal.Value, t); seq != nil && !slices.Contains(c.Sequences, seq.ID) {
			c.Sequences = append(c.Sequences, seq.ID)
		}
	}
}

// ReleaseUsers returns an error if a default uses a sequence that is being dropped, or with cascade
// drops those defaults. goes reports whether a table is dropped too.
func ReleaseUsers(e *ddl.Statement, seq *catalog.Table, cascade bool, goes func(catalog.ID) bool) error {
	if c := identityColumn(e.Catalog, seq); c != nil && !goes(seq.Sequence.OwnerTable) {
		return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop sequence %s because column %s requires it", seq.Name, c.Name).
			WithHint("Use ALTER COLUMN ... DROP IDENTITY.")
	}
	users := e.Catalog.Descriptors(func(o *records.Object) bool {
		return o.Table != nil && slices.ContainsFunc(o.Table.Columns, func(c catalog.Column) bool { return slices.Contains(c.Sequences, seq.ID) })
	})
	for _, o := range users {
		if goes(o.Table.ID) {
			continue
		}
		calls := func(c catalog.Column) bool { return callsSequence(e.Catalog, o.Table, &c, seq) }
		if !cascade && slices.ContainsFunc(o.Table.Columns, calls) {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop sequence %s because other objects depend on it", seq.Name).
				WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		}
		t, err := e.ModifyTable(o.Table)
		if err != nil {
			return err
		}
		for i := range t.Columns {
			c := &t.Columns[i]
			dropped := func(id catalog.ID) bool { return id == seq.ID }
			if calls(*c) {
				c.Default = ""
				c.Sequences = nil
			}
			c.Sequences = slices.DeleteFunc(c.Sequences, dropped)
			c.Owns = slices.DeleteFunc(c.Owns, dropped)
		}
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	return nil
}

// DropOwned drops a sequence with the column of t that owns it. If other defaults use it, it fails,
// or with cascade drops them.
func DropOwned(e *ddl.Statement, id catalog.ID, t *catalog.Table, column catalog.ColumnID, cascade bool) error {
	o := e.Catalog.Descriptor(id)
	if o == nil || o.Table.Dropped {
		return nil
	}
	if !cascade {
		users := e.Catalog.Descriptors(func(o *records.Object) bool {
			return o.Table != nil && slices.ContainsFunc(o.Table.Columns, func(c catalog.Column) bool {
				return slices.Contains(c.Sequences, id) && (o.Table.ID != t.ID || column != 0 && c.ID != column)
			})
		})
		if len(users) > 0 {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop table %s because other objects depend on it", t.Name).
				WithDetail("Table %s counts with sequence %s.", users[0].Table.Name, o.Table.Name).WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		}
	} else if err := ReleaseUsers(e, o.Table, true, func(user catalog.ID) bool { return user == t.ID }); err != nil {
		return err
	}
	for i := range t.Columns { // the caller saves t
		if c := &t.Columns[i]; cascade && column != 0 && c.ID != column && callsSequence(e.Catalog, t, c, o.Table) {
			c.Default = ""
			c.Sequences = slices.Clone(c.Owns)
		}
	}
	seq, err := e.ModifyTable(o.Table)
	if err != nil {
		return err
	}
	seq.Dropped = true
	return e.SaveTable(seq)
}
