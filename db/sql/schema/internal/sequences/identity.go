package sequences

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// An identity column owns a sequence, and has nextval of it as its default. That sequence is the
// only entry of Column.Sequences, because the default cannot be changed.

// MakeIdentity makes c an identity column. kind is "ALWAYS" or "BY DEFAULT"; o may be nil.
func MakeIdentity(e *ddl.Statement, t *catalog.Table, c *catalog.Column, kind string, o *tree.SequenceOptions) error {
	if err := checkIdentityType(c.Type); err != nil {
		return err
	}
	if o != nil && (o.As != nil || o.OwnedBy != nil) {
		return sqlstate.New(sqlstate.SyntaxError, "conflicting or redundant options").
			WithDetail("The column determines the type and the owner of its sequence.")
	}
	c.Identity = kind
	c.Sequences = nil
	return CreateOwned(e, t, c, o)
}

func checkIdentityType(t *types.Type) error {
	if t.Family != types.IntFamily || t.DomainID != 0 {
		return sqlstate.New(sqlstate.InvalidParameterValue, "identity column type must be smallint, integer, or bigint")
	}
	return nil
}

// IDentitySequence returns the sequence of an identity column, or nil for other columns.
func IDentitySequence(cat *lookup.Catalog, c *catalog.Column) *catalog.Table {
	if c.Identity == "" || len(c.Sequences) == 0 {
		return nil
	}
	seq, _ := cat.TableByID(c.Sequences[0])
	return seq
}

// identityColumn returns the identity column that a sequence belongs to, or nil.
func identityColumn(cat *lookup.Catalog, seq *catalog.Table) *catalog.Column {
	t, err := cat.TableByID(seq.Sequence.OwnerTable)
	if err != nil {
		return nil
	}
	if c := t.Column(seq.Sequence.OwnerColumn); c != nil && c.Identity != "" && slices.Contains(c.Sequences, seq.ID) {
		return c
	}
	return nil
}

// OptionsOf returns the options that create a sequence like s.
func OptionsOf(s *catalog.Sequence) *tree.SequenceOptions {
	return &tree.SequenceOptions{Increment: &s.Increment, MinValue: &s.Min, MaxValue: &s.Max, Start: &s.Start, Cache: &s.Cache, Cycle: &s.Cycle}
}

// AddIdentity runs ALTER COLUMN ... ADD GENERATED AS IDENTITY.
func AddIdentity(e *ddl.Statement, t *catalog.Table, col *catalog.Column, c *tree.AlterColumn) error {
	problem := ""
	switch {
	case !col.NotNull:
		problem = "must be declared NOT NULL before identity can be added"
	case col.Identity != "":
		problem = "is already an identity column"
	case col.Default != "" || col.Computed != "":
		problem = "already has a default value"
	default:
		return MakeIdentity(e, t, col, c.Identity, c.Sequence)
	}
	return cmp.Or[error](checkIdentityType(col.Type),
		sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "column %q of relation %q %s", col.Name, t.Name, problem))
}

// AlterIdentity runs SET GENERATED, SET of a sequence option, RESTART and DROP IDENTITY.
func AlterIdentity(e *ddl.Statement, t *catalog.Table, col *catalog.Column, c *tree.AlterColumn) error {
	seq := IDentitySequence(e.Catalog, col)
	switch {
	case seq == nil && c.IfExists:
		e.Runner.Notice("column %q of relation %q is not an identity column, skipping", col.Name, t.Name)
		return nil
	case seq == nil:
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "column %q of relation %q is not an identity column", col.Name, t.Name)
	case c.Action == "DROP IDENTITY":
		col.Identity = ""
		col.Default = ""
		col.Sequences = nil
		col.Owns = slices.DeleteFunc(col.Owns, func(id catalog.ID) bool { return id == seq.ID })
		return DropOwned(e, seq.ID, t, col.ID, false)
	}
	col.Identity = cmp.Or(c.Identity, col.Identity)
	return ChangeIdentitySequence(e, col, c.Sequence)
}

// ChangeIdentitySequence applies options, which may be nil, and the type of an identity column to
// its sequence. It does nothing for other columns.
func ChangeIdentitySequence(e *ddl.Statement, col *catalog.Column, o *tree.SequenceOptions) error {
	old := IDentitySequence(e.Catalog, col)
	if old == nil {
		return nil
	}
	if err := checkIdentityType(col.Type); err != nil {
		return err
	}
	seq, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	setSequenceType(seq.Sequence, col.Type)
	if err := Alter(e, seq, cmp.Or(o, &tree.SequenceOptions{})); err != nil {
		return err
	}
	return e.SaveTable(seq)
}
