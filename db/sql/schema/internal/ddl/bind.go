package ddl

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Bind returns the text of an expression for a descriptor. That text means in every session what x means
// in this one. site needs no Catalog.
func (e *Statement) Bind(site build.Site, x tree.Expr) string {
	text, _ := e.bind(site, x)
	return text
}

// BindImmutable is like Bind for an expression whose results are stored or indexed, and fails unless it
// depends only on its row. clause names its place. BindRoutines checks the routines that it calls.
func (e *Statement) BindImmutable(site build.Site, x tree.Expr, clause string) (string, error) {
	text, immutable := e.bind(site, x)
	if !immutable {
		return "", sqlstate.New(sqlstate.InvalidObjectDefinition, "functions in %s must be marked IMMUTABLE", clause).
			WithDetail("The value of %s can depend on the time, the session or the catalog.", tree.Unmarked(tree.String(x))).
			WithHint("State what it depends on, as in (ts AT TIME ZONE 'UTC')::date.")
	}
	return text, nil
}

func (e *Statement) bind(site build.Site, x tree.Expr) (text string, immutable bool) {
	text = sqltext.QualifyTypes(e.Catalog, tree.String(x), true)
	own, err := parser.ParseExpr(text) // a copy, since partitions share the statement's tree
	if err != nil {
		return text, true // the statement fails when it compiles the text
	}
	site.Catalog = e.Catalog
	own, immutable = site.Bind(own, e.evalSettings())
	return tree.String(own), immutable
}

// BindQuery is like Bind for the query of a view or policy, which it changes. It returns the relations
// that literals name.
func (e *Statement) BindQuery(q *tree.Select) []catalog.ID {
	_, nullsLast := e.Runner.Settings()
	return build.BindQuery(e.Catalog.As(records.Root), q, e.evalSettings(), nullsLast)
}

func (e *Statement) evalSettings() *scalar.Settings {
	settings, _ := e.Runner.Settings()
	settings.Now = records.Now(e.Txn)
	return settings
}

// FollowRelationNames makes the literals in stored texts use the new names of relations. rename gets
// names with all three parts. unsaved is a table that the caller has changed and will save, or nil.
func (e *Statement) FollowRelationNames(unsaved *catalog.Table, rename func(tree.TableName) tree.TableName) error {
	follow := func(o *records.Object, write bool) (changed bool) {
		for _, text := range sqltext.OfObject(o) {
			if !strings.Contains(*text, "val(") && !strings.Contains(strings.ToLower(*text), "regclass") {
				continue
			}
			database := e.Catalog.Descriptor(o.Name().Database).Header().Name
			if renamed := renameLiterals(*text, database, rename); renamed != *text {
				if changed = true; write {
					*text = renamed
				}
			}
		}
		return changed
	}
	if unsaved != nil {
		follow(&records.Object{Table: unsaved}, true)
	}
	users := e.Catalog.Descriptors(func(o *records.Object) bool {
		return (unsaved == nil || o.Header().ID != unsaved.ID) && follow(o, false)
	})
	for _, user := range slices.Clone(users) {
		o, err := e.Writer.Modify(user.Header().ID)
		if err != nil {
			return err
		}
		follow(o, true)
		if err := e.Writer.Save(o); err != nil {
			return err
		}
	}
	return nil
}

// renameLiterals applies rename to the qualified relation literals in a stored text of a database.
func renameLiterals(text, database string, rename func(tree.TableName) tree.TableName) string {
	root, changed := sqltext.ParseStored(text), false
	for _, literal := range build.RelationLiterals(root) {
		written, err := parser.ParseTableName(literal.Value)
		if err != nil || written.Schema == "" {
			continue
		}
		from := tree.TableName{Catalog: cmp.Or(written.Catalog, database), Schema: written.Schema, Table: written.Table}
		if to := rename(from); to != from {
			if to.Catalog == database {
				to.Catalog = ""
			}
			literal.Value, changed = tree.String(to), true
		}
	}
	if !changed {
		return text
	}
	return tree.String(root)
}
