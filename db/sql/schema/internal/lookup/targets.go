package lookup

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// In PostgreSQL, indexes and composite types are relations, and tables are types. A name of the wrong
// kind therefore exists: it gives 42809, and IF EXISTS does not skip it. This file applies those rules
// before a statement of the PostgreSQL dialect runs.

// relationKinds is a set of kinds of relations. The first bits are in the order of catalog.Kind.
type relationKinds uint8

const (
	tableRelation relationKinds = 1 << iota
	viewRelation
	materializedRelation
	sequenceRelation
	catalogRelation
	indexRelation
	compositeRelation

	withRowType = tableRelation | viewRelation | materializedRelation | catalogRelation
)

// keywordKinds has the relations that each keyword of DROP, ALTER and COMMENT stands for.
var keywordKinds = map[string]relationKinds{"TABLE": tableRelation | catalogRelation, "VIEW": viewRelation,
	"MATERIALIZED VIEW": materializedRelation, "SEQUENCE": sequenceRelation, "INDEX": indexRelation}

// kindOf returns the kind of the relation with a name, or 0 if there is none.
func (c *Catalog) kindOf(n tree.TableName) relationKinds {
	switch o, _ := c.Find(n); {
	case o != nil && o.Table != nil:
		return 1 << o.Table.Kind
	case o != nil && o.Enum != nil && o.Enum.Attributes != nil:
		return compositeRelation
	case c.HasIndex(n):
		return indexRelation
	}
	return 0
}

// catalogError returns the error for a change of a virtual table.
func (c *Catalog) catalogError(name string) error {
	if c.Session.Postgres {
		return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied: %q is a system catalog", name)
	}
	return sqlstate.New(sqlstate.WrongObjectType, "%q is a virtual table and cannot be modified", name)
}

// target is a name in a statement. Its methods each check one rule.
type target struct {
	c    *Catalog
	name tree.TableName
	kind relationKinds
}

func resolveTarget(c *Catalog, n tree.TableName) target { return target{c, n, c.kindOf(n)} }

// among fails if the relation exists and has none of the kinds.
func (t target) among(kinds relationKinds, keyword string) error {
	if t.kind == 0 || t.kind&kinds != 0 || kinds&indexRelation != 0 && t.c.HasIndex(t.name) {
		return nil
	}
	noun := "a " + strings.ToLower(keyword)
	if keyword == "INDEX" {
		noun = "an index"
	}
	return sqlstate.New(sqlstate.WrongObjectType, "%q is not %s", t.name.Table, noun)
}

// is fails if the name belongs to another kind of relation or type than a keyword asks for.
func (t target) is(keyword string) error {
	if keyword == "DOMAIN" {
		return t.among(^withRowType, keyword)
	}
	return t.among(cmp.Or(keywordKinds[keyword], t.kind), keyword)
}

func (t target) exists() error {
	if t.kind == 0 {
		return sqlstate.New(sqlstate.UndefinedTable, "relation %q does not exist", DisplayName(t.name))
	}
	return nil
}

func (t target) notCatalog() error {
	if t.kind == catalogRelation {
		return t.c.catalogError(t.name.Table)
	}
	return nil
}

// notComposite refuses what only PostgreSQL can do with a composite type.
func (t target) notComposite(feature string) error {
	if t.kind == compositeRelation {
		return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported for a composite type", feature)
	}
	return nil
}

// CheckTargets fails if a statement of the PostgreSQL dialect names an object of the wrong kind.
func CheckTargets(c *Catalog, s tree.Statement) (err error) {
	if !c.Session.Postgres {
		return nil
	}
	switch s := s.(type) {
	case *tree.Drop:
		return checkDropTargets(c, s)
	case *tree.AlterTable:
		return checkAlterTarget(c, s)
	case *tree.CommentOn:
		return checkCommentTarget(c, s)
	case *tree.CreateTable:
		return checkSources(c, s)
	case *tree.AlterType:
		return resolveTarget(c, s.Name).among(^withRowType, "standalone type")
	case *tree.AlterDomain:
		return resolveTarget(c, s.Name).is("DOMAIN")
	case *tree.AlterComposite:
		t := resolveTarget(c, s.Name)
		return cmp.Or(t.exists(), t.notCatalog(), t.among(compositeRelation, "composite type"))
	case *tree.CreateTrigger:
		return resolveTarget(c, s.Table).notCatalog()
	case *tree.CreateIndex:
		return resolveTarget(c, s.Table).notCatalog()
	case *tree.CreateComposite:
		if !s.IfNotExists && c.kindOf(c.InCreationSchema(s.Name))&(indexRelation|sequenceRelation) != 0 {
			return DuplicateRelation(s.Name.Table)
		}
	case *tree.CreateView:
		if s.Replace && !s.Temporary {
			return resolveTarget(c, c.InCreationSchema(s.Name)).is("VIEW")
		}
	case *tree.Refresh:
		return resolveTarget(c, s.Name).among(withRowType&^viewRelation, "table or materialized view")
	case *tree.Grant:
		for _, n := range s.Names {
			if s.On == "SEQUENCE" {
				err = cmp.Or(err, resolveTarget(c, n).is(s.On))
			} else if s.On == "TABLE" {
				err = cmp.Or(err, resolveTarget(c, n).notCatalog())
			}
		}
	}
	return err
}

// InCreationSchema qualifies the name of a new object with the first existing schema of the search path.
func (c *Catalog) InCreationSchema(n tree.TableName) tree.TableName {
	db, err := c.Database(n.Catalog)
	for _, s := range c.SearchPath() {
		if err == nil && n.Schema == "" && c.Named(records.Name{Database: db.ID, Name: s}) != nil {
			n.Schema = s
		}
	}
	return n
}

func checkDropTargets(c *Catalog, s *tree.Drop) (err error) {
	for i, n := range s.Names {
		switch t := resolveTarget(c, n); {
		case i < len(s.Indexes) && s.Indexes[i] != "": // table@index
		case s.Kind == "TYPE" && t.kind&withRowType != 0:
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop type %s because relation %s requires it", n.Table, n.Table)
		case s.Kind == "TABLE":
			err = cmp.Or(err, t.is(s.Kind), t.notCatalog())
		default:
			err = cmp.Or(err, t.is(s.Kind))
		}
	}
	return err
}

func checkAlterTarget(c *Catalog, s *tree.AlterTable) error {
	t := resolveTarget(c, s.Name)
	switch {
	case s.Index != "" || t.kind == 0 && (s.IfExists || s.Kind != "INDEX"):
		return nil
	case t.kind == 0 || t.kind == catalogRelation:
		return cmp.Or(t.exists(), t.notCatalog())
	case s.Kind != "TABLE" && !(s.Kind == "INDEX" && RenamesRelation(s)):
		return t.is(s.Kind)
	case slices.ContainsFunc(s.Commands, needsRows):
		return t.among(^(indexRelation | compositeRelation), "TABLE")
	case !RenamesRelation(s) && slices.ContainsFunc(s.Commands, isRename):
		return t.notComposite("ALTER TABLE ... RENAME COLUMN")
	}
	return t.among(^compositeRelation, "TABLE")
}

func isRename(c tree.AlterCommand) bool {
	_, ok := c.(*tree.Rename)
	return ok
}

// needsRows reports whether a command of ALTER TABLE cannot apply to an index.
func needsRows(c tree.AlterCommand) bool {
	switch c := c.(type) {
	case *tree.AlterColumn:
		return c.Action != "SET STATISTICS"
	case *tree.Rename, *tree.SetOwner, *tree.TuneTable, *tree.SetOptions:
		return false
	}
	return true
}

func checkCommentTarget(c *Catalog, s *tree.CommentOn) error {
	// The padding stands for an omitted database and schema.
	parts := append([]string{"", "", "", ""}, s.Name...)
	if s.Kind == "COLUMN" {
		parts = parts[:len(parts)-1]
	}
	parts = parts[len(parts)-3:]
	switch t := resolveTarget(c, tree.TableName{Catalog: parts[0], Schema: parts[1], Table: parts[2]}); {
	case s.Index != "":
		return nil
	case s.Kind == "COLUMN":
		return cmp.Or(t.notComposite("COMMENT ON COLUMN"), t.among(withRowType, "table or view"))
	case s.Kind == "INDEX":
		return cmp.Or(t.exists(), t.is(s.Kind))
	default:
		return t.is(s.Kind)
	}
}

// checkSources checks the relations from which a new table takes its columns.
func checkSources(c *Catalog, s *tree.CreateTable) (err error) {
	for _, n := range s.Parents {
		err = cmp.Or(err, resolveTarget(c, n).notCatalog())
	}
	tree.Walk(s, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.LikeDef:
			t := resolveTarget(c, n.Table)
			err = cmp.Or(err, t.notComposite("LIKE"), t.among(withRowType, "table or view"))
		case *tree.ConstraintDef:
			if n.Ref != nil {
				err = cmp.Or(err, resolveTarget(c, n.Ref.Table).notCatalog())
			}
		}
	})
	return err
}

// RenamesRelation reports whether a statement gives the relation itself another name. As in
// CockroachDB, ALTER TABLE does that for tables and views, and not for sequences.
func RenamesRelation(s *tree.AlterTable) bool {
	return slices.ContainsFunc(s.Commands, func(c tree.AlterCommand) bool {
		r, ok := c.(*tree.Rename)
		return ok && r.What == ""
	})
}
