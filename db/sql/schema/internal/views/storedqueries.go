package views

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Views and policies store their queries as text. This file keeps the meaning of that text when
// the relations that it reads change. See docs/decisions/schema.md.

// StoredQuery is the query of a view, or a condition of a policy.
type StoredQuery struct {
	*catalog.View
	Owner  *catalog.Table
	index  int    // in owner.Queries
	Policy string // "" for a view
	parsed *tree.Select
}

// QueriesUsing returns the stored queries that depend on a descriptor, directly or through views.
func QueriesUsing(c *lookup.Catalog, id catalog.ID) (all []StoredQuery) {
	for _, o := range c.Descriptors(func(o *records.Object) bool {
		return o.Table != nil && (o.Table.View != nil || o.Table.Policies != nil)
	}) {
		for i, v := range o.Table.Queries() {
			if !slices.Contains(v.DependsOn, id) {
				continue
			}
			q := StoredQuery{View: v, Owner: o.Table, index: i}
			if at := slices.IndexFunc(o.Table.Policies, func(p catalog.Policy) bool { return p.Using == v || p.Check == v }); at >= 0 {
				q.Policy = o.Table.Policies[at].Name
			}
			all = append(all, q)
		}
	}
	return all
}

// blocks returns the error for a change that the query prevents.
func (q *StoredQuery) blocks(verb, kind, name string) *sqlstate.Error {
	noun := "view"
	user := q.Owner.Name
	if q.Policy != "" {
		noun = "policy"
		user = q.Policy
	}
	return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot %s %s %q because %s %q depends on it", verb, kind, name, noun, user).
		WithHint("you can drop %s instead.", user)
}

// QueryEditor adapts stored queries to a change of one relation.
type QueryEditor struct {
	*ddl.Statement
	// Table is the caller's copy of that relation, which the caller saves.
	Table *catalog.Table
}

// usesIn parses q, and returns its references to the relation. If columns are given, it skips a query
// that cannot involve them.
func (e QueryEditor) usesIn(q *StoredQuery, columns ...string) (uses []build.RelationUse, err error) {
	if q.parsed, err = sqltext.ParseSelect(q.Query); err != nil {
		return nil, err
	}
	namesTable := slices.ContainsFunc(sqltext.TableNamesIn(q.parsed), func(n *tree.TableName) bool { return n.Table == e.Catalog.Current(e.Table.ID).Name || n.ID != 0 })
	if !namesTable || columns != nil && !slices.ContainsFunc(sqltext.NamesIn(q.parsed), func(n string) bool { return n == "*" || slices.Contains(columns, n) }) {
		return nil, nil
	}
	uses, err = build.RelationUses(e.Catalog.As(records.Root), q.View, q.parsed)
	return slices.DeleteFunc(uses, func(u build.RelationUse) bool { return u.Table.ID != e.Table.ID }), err
}

// editOwner changes the view or table that has a query.
func (e QueryEditor) editOwner(q *StoredQuery, edit func(*catalog.Table)) error {
	if e.Job != nil {
		return ddl.ErrWhole
	}
	if q.Owner.ID == e.Table.ID {
		edit(e.Table)
		return nil
	}
	return e.EditTable(q.Owner.ID, func(t *catalog.Table) error {
		edit(t)
		return nil
	})
}

// store saves the syntax tree of q, if it has changed.
func (e QueryEditor) store(q *StoredQuery) error {
	text := tree.String(q.parsed)
	if text == q.Query {
		return nil
	}
	return e.editOwner(q, func(t *catalog.Table) { t.Queries()[q.index].Query = text })
}

// drop drops the view or policy that has a query.
func (e QueryEditor) drop(q *StoredQuery) error {
	if q.Policy == "" {
		return e.Cascade.DropTable(q.Owner, true, nil)
	}
	return e.editOwner(q, func(t *catalog.Table) { tabledesc.RemovePolicy(t, q.Policy) })
}

// readsColumn reports whether a query needs a column. A whole row does not, unless the query selects that field.
func (q *StoredQuery) readsColumn(u build.RelationUse, c *catalog.Column) bool {
	return slices.Contains(u.Ref.ColumnIDs, int64(c.ID)) || slices.ContainsFunc(u.Readers[c.ID], func(by tree.Node) bool { return by != nil || q.selectsField(c.Name) })
}

func (q *StoredQuery) selectsField(name string) (found bool) {
	tree.Walk(q.parsed, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.Field:
			found = found || n.Name == name || n.Index > 0
		case *tree.Star:
			found = found || n.X != nil
		}
	})
	return found
}

func positionOf(t *catalog.Table, id catalog.ColumnID) int {
	return slices.IndexFunc(t.RowColumns(), func(c *catalog.Column) bool { return c.ID == id })
}

// ReleaseColumn prepares for dropping a column, or for changing its type, as verb says. It fails if
// queries read the column, or drops them with cascade.
func (e QueryEditor) ReleaseColumn(c *catalog.Column, verb string, cascade bool) error {
	if err := CheckNoStandardBody(e.Catalog, e.Table, verb, c.Name); err != nil {
		return err
	}
	if e.Job != nil && e.Table.ColumnGrants[c.ID] != nil { // a job replaces the column
		return ddl.ErrWhole
	}
	var readers []StoredQuery
	for _, q := range QueriesUsing(e.Catalog, e.Table.ID) {
		// A query cannot read a column that is newer than itself.
		if known := q.Known[e.Table.ID]; known != 0 && c.ID >= known {
			continue
		}
		// A query that this session cannot resolve may read the column.
		uses, err := e.usesIn(&q, c.Name)
		if err != nil || slices.ContainsFunc(uses, func(u build.RelationUse) bool { return q.readsColumn(u, c) }) {
			readers = append(readers, q)
			if !cascade {
				return q.blocks(verb, "column", c.Name)
			}
			continue
		}
		// Column aliases apply by position, so the alias of a dropped column has to go with it.
		for _, u := range uses {
			at := positionOf(u.Table, c.ID)
			aliases := &u.Ref.Alias.Columns
			if e.Job != nil && len(*aliases) > 0 {
				return ddl.ErrWhole
			}
			if verb == "drop" && at >= 0 && at < len(*aliases) {
				*aliases = slices.Delete(*aliases, at, at+1)
			}
		}
		if err := e.store(&q); err != nil {
			return err
		}
	}
	for _, q := range readers {
		if err := e.drop(&q); err != nil {
			return err
		}
	}
	return nil
}

// FollowColumn adapts the queries to the name that a column is about to get. Like CockroachDB, the
// default dialect refuses that if a view reads the column.
func (e QueryEditor) FollowColumn(c *catalog.Column, to string) error {
	if err := CheckNoStandardBody(e.Catalog, e.Table, "rename", c.Name); err != nil {
		return err
	}
	for _, q := range QueriesUsing(e.Catalog, e.Table.ID) {
		if known := q.Known[e.Table.ID]; known != 0 && c.ID >= known {
			continue
		}
		uses, err := e.usesIn(&q, c.Name, to)
		if err != nil {
			return q.blocks("rename", "column", c.Name).WithDetail("Its query cannot be resolved: %v.", err)
		}
		restoreNames := keepOutputNames(q.parsed)
		collides := mayCollide(q.parsed, uses, to)
		for _, u := range uses {
			refused := !e.Session.Postgres && q.Policy == "" && q.readsColumn(u, c)
			if refused || slices.Contains(u.Readers[c.ID], nil) && q.selectsField(c.Name) {
				return q.blocks("rename", "column", c.Name)
			}
			renamed := renameReaders(u, c.ID, to, collides)
			if !renamed {
				return q.blocks("rename", "column", c.Name)
			}
		}
		restoreNames()
		if err := e.store(&q); err != nil {
			return err
		}
	}
	return nil
}

// renameReaders adapts one table reference and its readers to a column's new name, and reports
// whether it could. Where the new name could change what other names mean, the column keeps its old
// one as an alias.
func renameReaders(u build.RelationUse, id catalog.ColumnID, to string, collides bool) bool {
	at := positionOf(u.Table, id)
	alias := &u.Ref.Alias
	implicit := slices.ContainsFunc(u.Readers[id], func(by tree.Node) bool {
		_, named := by.(*tree.ColumnRef)
		return by != nil && !named
	})
	if collides || implicit || at < len(alias.Columns) {
		for i := len(alias.Columns); i <= at; i++ {
			alias.Columns = append(alias.Columns, u.Table.RowColumns()[i].Name)
		}
		alias.Name = cmp.Or(alias.Name, u.Table.Name)
		return at >= 0 && u.Ref.ColumnIDs == nil && !slices.Contains(u.Readers[id], nil) // a whole row would show the alias
	}
	for _, by := range u.Readers[id] {
		if ref, ok := by.(*tree.ColumnRef); ok {
			ref.Parts = []string{cmp.Or(alias.Name, u.Table.Name), to}
		}
	}
	return true
}

// mayCollide reports whether a column of the given uses could, under a new name, be confused with another.
func mayCollide(q *tree.Select, uses []build.RelationUse, name string) (found bool) {
	shadows := func(alias string) bool {
		return slices.ContainsFunc(uses, func(u build.RelationUse) bool { return u.Ref.Alias.Name == alias })
	}
	tree.Walk(q, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.ColumnRef:
			found = found || n.Parts[0] == name
		case *tree.JoinExpr:
			found = found || n.Natural || slices.Contains(n.Using, name)
		case *tree.SubqueryRef:
			found = found || shadows(n.Alias.Name)
		case *tree.FuncRef:
			found = found || shadows(n.Alias.Name)
		case *tree.TableRef:
			isUse := slices.ContainsFunc(uses, func(u build.RelationUse) bool { return u.Ref == n })
			found = found || slices.Contains(n.Alias.Columns, name) || !isUse && shadows(cmp.Or(n.Alias.Name, n.Name.Table))
		}
	})
	return found
}

// keepOutputNames returns a function that adds AS to the results whose implicit names have changed since.
func keepOutputNames(q *tree.Select) (restore func()) {
	var items []*tree.SelectItem
	var names []string
	tree.Walk(q, func(n tree.Node) {
		if core, ok := n.(*tree.SelectCore); ok {
			for i, item := range core.Items {
				items = append(items, &core.Items[i])
				names = append(names, build.IndexColumnName(item.X))
			}
		}
	})
	return func() {
		for i, item := range slices.Backward(items) {
			if item.As == "" && build.IndexColumnName(item.X) != names[i] {
				item.As = names[i]
			}
		}
	}
}

// FollowRelation adapts the queries to the new name and schema in e.table, which is not saved yet.
func (e QueryEditor) FollowRelation() error {
	from, to := e.Catalog.FullName(e.Catalog.Current(e.Table.ID)), e.Catalog.FullName(e.Table)
	for _, q := range QueriesUsing(e.Catalog, e.Table.ID) {
		uses, err := e.usesIn(&q)
		if err != nil || !e.Session.Postgres && q.Policy == "" {
			return q.blocks("rename", "relation", from.Table)
		}
		for _, u := range uses {
			u.Ref.Name = to
			u.Ref.Alias.Name = cmp.Or(u.Ref.Alias.Name, from.Table)
		}
		restoreNames := keepOutputNames(q.parsed)
		tree.Walk(q.parsed, func(n tree.Node) {
			if t, ok := n.(*tree.TypeName); ok {
				if rowType, err := build.ResolveType(e.Catalog, t); err == nil && rowType.UserID() == uint64(e.Table.ID) {
					t.Name = []string{to.Schema, to.Table}
				}
			}
		})
		restoreNames()
		if err := e.store(&q); err != nil {
			return err
		}
	}
	return nil
}

// DropHinting fails if views name an index in a hint, or drops them with cascade.
func DropHinting(e *ddl.Statement, t *catalog.Table, x *catalog.Index, cascade bool) error {
	for _, v := range e.Catalog.ViewsOf(t) {
		if !HintsIndex(v, t, x) {
			continue
		}
		if !cascade {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop index %q because view %q depends on it", x.Name, v.Name).WithHint("you can drop %s instead.", v.Name)
		}
		if err := e.Cascade.DropTable(v, true, nil); err != nil {
			return err
		}
	}
	return nil
}

// HintsIndex reports whether the query of a view names an index of a table.
func HintsIndex(view, t *catalog.Table, x *catalog.Index) (found bool) {
	if q, err := sqltext.ParseSelect(view.View.Query); err == nil {
		sqltext.Walk(reflect.ValueOf(q), func(n any) {
			if r, ok := n.(*tree.TableRef); ok && (r.Name.Table == t.Name || r.Name.ID == uint64(t.ID)) {
				found = found || r.Index == x.Name || r.IndexID == uint64(x.ID)
			}
		})
	}
	return found
}

// CheckNoStandardBody fails if a standard body names a table, or the given column of it. Such a body
// is stored as text, which would not follow the change.
func CheckNoStandardBody(cat *lookup.Catalog, t *catalog.Table, verb, column string) error {
	for _, r := range cat.Routines(t.Database) {
		if !r.Standard || !slices.Contains(r.DependsOn, t.ID) {
			continue
		}
		what, named := "table "+t.Name, column == ""
		if column != "" {
			what = "column " + column + " of " + what
			named = strings.Contains(r.Body, "*") || slices.Contains(strings.FieldsFunc(r.Body, func(c rune) bool { return strings.ContainsRune(" .,;():", c) }), tree.Quote(column))
		}
		if named {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot %s %s because %s %s depends on it", verb, what, r.Kind(), r.Signature())
		}
	}
	return nil
}

// NewQuery returns the stored form of a query that uses the given descriptors.
func NewQuery(e *ddl.Statement, q *tree.Select, uses []catalog.ID) (v *catalog.View, err error) {
	sqltext.Walk(reflect.ValueOf(q), func(n any) {
		switch n := n.(type) {
		case *tree.TableRef:
			if n.AsOf != nil {
				err = sqlstate.New(sqlstate.SyntaxError, "AS OF SYSTEM TIME must be provided on a top-level statement")
			}
		case *tree.Insert, *tree.Update, *tree.Delete:
			err = sqlstate.New(sqlstate.FeatureNotSupported, "INSERT, UPDATE and DELETE cannot be used inside a view definition")
		case *tree.Param:
			err = sqlstate.New(sqlstate.UndefinedParameter, "placeholders cannot be used inside a view definition")
		}
	})
	if err != nil {
		return nil, err
	}
	uses = records.Union(uses, e.BindQuery(q))
	sqltext.QualifyTables(e.Catalog, q)
	v = &catalog.View{Query: tree.String(q), DependsOn: uses, Postgres: e.Session.Postgres, Known: map[catalog.ID]catalog.ColumnID{}}
	// Known keeps a * in the query from including columns that are added later.
	for _, id := range uses {
		t, err := e.Catalog.TableByID(id)
		if err != nil { // it is a type or a routine
			continue
		}
		v.Known[id], err = firstUnknownColumn(e, t)
		if err != nil {
			return nil, err
		}
	}
	return v, nil
}

// firstUnknownColumn returns the ID that separates the public columns of a table from those that
// become public later. A column that a job is adding already has its ID. If a newer column has
// overtaken it, there is no such ID until the job ends, and firstUnknownColumn fails.
func firstUnknownColumn(e *ddl.Statement, t *catalog.Table) (catalog.ColumnID, error) {
	if !slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Job != 0 }) {
		return t.NextColumn, nil
	}
	first := catalog.ColumnID(1)
	for _, c := range t.Columns {
		if c.State == catalog.Public {
			first = max(first, c.ID+1)
		}
	}
	for _, c := range t.Columns {
		if c.State == catalog.Public || c.Job == 0 || c.ID >= first {
			continue
		}
		job, err := records.ReadJob(e.Task, e.Txn, c.Job)
		if err != nil {
			return 0, err
		}
		if job != nil && !job.Back {
			return 0, tabledesc.CheckNoColumnJob(t)
		}
	}
	return first, nil
}
