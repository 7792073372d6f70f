package schema

import (
	"bytes"
	"reflect"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// A floating catalog is not tied to the version that its transaction has read. It defers all changes,
// and Rebase moves them onto newer versions unless those have changed related descriptors.

// Base is a committed version of all descriptors. The zero Base is none.
type Base struct{ snap *records.Snapshot }

// ReadBase returns the descriptors that a transaction sees.
func (c *Cache) ReadBase(t env.Task, tx *kv.TxnHandle) (Base, error) {
	snap, err := c.read(t, tx)
	return Base{snap}, err
}

// LeasedBase returns the node's leased descriptors and the lease, which the caller ends. The lease is
// nil if the node has none on the newest version that it knows.
func (c *Cache) LeasedBase() (Base, *Lease) {
	if c.leases == nil {
		return Base{}, nil
	}
	l := c.currentLease(c.online.Clock.Now())
	if l == nil {
		return Base{}, nil
	}
	return BaseOf(l), l
}

// BaseOf returns the descriptors of a lease.
func BaseOf(l *Lease) Base { return Base{l.Descriptors} }

// CachedBase returns the newest descriptors that the node has read.
func (c *Cache) CachedBase() Base { return Base{c.newest} }

// Version returns the version of the catalog.
func (b Base) Version() int64 { return b.snap.Version }

// CommittedAt returns the timestamp at which the version was committed.
func (b Base) CommittedAt() hlc.Timestamp { return b.snap.At }

// LockVersion keeps other transactions from publishing descriptors until tx has ended.
func LockVersion(t env.Task, tx *kv.TxnHandle) error {
	_, err := tx.GetLocked(t, records.VersionKey, kv.Locking{Lock: kv.LockShared, Durability: kv.Replicated})
	return err
}

// Float returns a floating catalog for a transaction. It allocates IDs in separate transactions of db.
func (c *Cache) Float(t env.Task, tx *kv.TxnHandle, db *kv.DB, b Base, s *Session, virtual Virtual) *Catalog {
	return &Catalog{t: t, tx: tx, cache: c, view: lookup.Catalog{Snapshot: b.snap, Session: s, Virtual: virtual}, opened: b.snap, floating: db}
}

// Floats reports whether Float has returned the catalog.
func (c *Catalog) Floats() bool { return c.floating != nil }

// Base returns the descriptors without the changes of the transaction.
func (c *Catalog) Base() Base { return Base{c.opened} }

// Rebase moves a floating catalog onto a version, if that is newer. It must not be called between Edit
// and Keep. The error is 23505 if a new name has been taken, and otherwise matches sqlstate.ErrRetry.
func (c *Catalog) Rebase(b Base) error {
	if c.kept == nil {
		return rebase(c, b.snap, &records.Changes{})
	}
	return rebase(c, b.snap, &c.kept.log)
}

// Rebase is like Catalog.Rebase, and includes the changes of the statement.
func (e *Editor) Rebase(b Base) error {
	e.resume()
	err := rebase(e.Catalog, b.snap, &e.log)
	if e.view.Snapshot == e.opened {
		e.view.Snapshot = e.view.Snapshot.Clone()
	}
	return err
}

// Ready returns the error ErrAlone or *InUse if Finish would.
func (e *Editor) Ready() error {
	e.resume()
	return e.safe()
}

func rebase(c *Catalog, onto *records.Snapshot, own *records.Changes) error {
	if onto.Version <= c.opened.Version {
		return nil
	}
	if len(own.Objects)+len(own.Roles)+len(own.Stats)+len(own.Settings) == 0 {
		c.view.Snapshot = onto
		c.opened = onto
		return nil
	}
	if err := checkUnrelated(c, onto, own); err != nil {
		return err
	}
	merged := onto.Clone()
	for _, id := range own.Objects {
		merged.Put(c.view.Snapshot.Objects[id])
	}
	copyEntries(merged.Roles, c.view.Snapshot.Roles, own.Roles)
	copyEntries(merged.Stats, c.view.Snapshot.Stats, own.Stats)
	copyEntries(merged.Settings, c.view.Snapshot.Settings, own.Settings)
	c.view.Snapshot = merged
	c.opened = onto
	return nil
}

func copyEntries[K comparable, V any](to, from map[K]*V, keys []K) {
	for _, k := range keys {
		to[k] = from[k]
		if to[k] == nil {
			delete(to, k)
		}
	}
}

func errChanged(name string) error {
	err := sqlstate.New(sqlstate.SerializationFailure, "restart transaction: the definition of %q was changed concurrently", name).
		WithHint("Run the transaction again from its beginning.")
	err.Cause = sqlstate.ErrRetry
	return err
}

// checkUnrelated returns an error unless the transaction's changes commute with those up to onto.
func checkUnrelated(c *Catalog, onto *records.Snapshot, own *records.Changes) error {
	if err := checkRoles(c, onto, own); err != nil {
		return err
	}
	var changed []catalog.ID
	for id, version := range onto.Changed {
		if version > c.opened.Version {
			changed = append(changed, id)
		}
	}
	slices.Sort(changed)
	for _, id := range changed {
		before, after := c.opened.Objects[id], onto.Objects[id]
		if before != nil && (slices.Contains(own.Objects, id) || slices.Contains(own.Stats, id)) {
			return errChanged(before.Header().Name)
		}
		for _, ownID := range own.Objects {
			mine := c.view.Snapshot.Objects[ownID]
			if err := checkNames(c, mine, after); err != nil {
				return err
			}
			if invalidates(c, before, after, mine) {
				return errChanged(before.Header().Name)
			}
			if invalidates(c, c.opened.Objects[ownID], mine, after) {
				return errChanged(after.Header().Name)
			}
		}
	}
	return nil
}

// checkRoles returns an error if both sides have changed a role, or one has dropped a role that the
// other still names.
func checkRoles(c *Catalog, onto *records.Snapshot, own *records.Changes) error {
	for _, name := range own.Roles {
		mine := c.view.Snapshot.Roles[name]
		if !sameEncoding(c.opened.Roles[name], onto.Roles[name]) {
			return errChanged(name)
		}
		if mine == nil { // any concurrent change may have granted it something
			return errChanged(name)
		}
		for _, m := range mine.MemberOf {
			if !sameEncoding(c.opened.Roles[m.Role], onto.Roles[m.Role]) {
				return errChanged(m.Role)
			}
		}
	}
	for _, id := range own.Objects {
		h := c.view.Snapshot.Objects[id].Header()
		for _, g := range append([]catalog.Grant{{Role: h.Owner}}, h.Grants...) {
			if role := g.Grantee(); c.opened.Roles[role] != nil && onto.Roles[role] == nil {
				return errChanged(role)
			}
		}
	}
	return nil
}

func sameEncoding[T any](a, b *T) bool {
	if a == nil || b == nil || a == b {
		return a == b
	}
	x, errX := records.Encode(a)
	y, errY := records.Encode(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// checkNames returns the error of PostgreSQL's catalog indexes if two descriptors have the same name.
func checkNames(c *Catalog, mine, theirs *records.Object) error {
	if theirs == nil || theirs.Header().Dropped || mine.Header().Dropped {
		return nil
	}
	taken := mine.Header().Name
	index := "pg_type_typname_nsp_index"
	switch {
	case mine.Name() != theirs.Name():
		taken = commonRelationName(mine.Table, theirs.Table)
		index = "pg_class_relname_nsp_index"
		if taken == "" || !c.view.Session.Postgres {
			return nil
		}
	case mine.Database != nil:
		index = "pg_database_datname_index"
	case mine.Schema != nil:
		index = "pg_namespace_nspname_index"
	case mine.Routine != nil:
		index = "pg_proc_proname_args_nsp_index"
	case mine.Table != nil && mine.Table.Sequence != nil:
		index = "pg_class_relname_nsp_index"
	}
	err := sqlstate.New(sqlstate.UniqueViolation, "duplicate key value violates unique constraint %q", index).
		WithDetail("A concurrent transaction has created %q.", taken)
	err.Constraint = index
	return err
}

// commonRelationName returns a name that two tables of a schema or their indexes share, or "". The
// default dialect calls every primary index "primary".
func commonRelationName(a, b *catalog.Table) string {
	if a == nil || b == nil || a.Schema != b.Schema {
		return ""
	}
	for _, x := range a.Indexes {
		if x.Name != "primary" && (x.Name == b.Name || b.IndexNamed(x.Name) != nil) {
			return x.Name
		}
	}
	if b.IndexNamed(a.Name) != nil {
		return a.Name
	}
	return ""
}

// invalidates reports whether the change of a descriptor from before to after matters to a
// descriptor that a concurrent transaction has written. All three may be nil.
func invalidates(c *Catalog, before, after, user *records.Object) bool {
	if before == nil || user == nil || user.Header().Dropped || interchangeable(before, after) {
		return false
	}
	if isPlainTable(before) && isPlainTable(user) && user.Table.Policies == nil { // a foreign key is stored in both tables
		return slices.ContainsFunc(user.Table.Columns, func(col catalog.Column) bool { return mentions(reflect.ValueOf(col.Type), before.Table.ID) })
	}
	if mentions(reflect.ValueOf(user), before.Header().ID) {
		return true
	}
	// The texts use the object's name in the transaction's initial snapshot.
	base := *c
	base.view.Snapshot = c.opened
	return user.Name().Database == before.Name().Database && slices.ContainsFunc(sqltext.OfObject(user), func(text *string) bool {
		return before.Enum != nil && sqltext.NamesType(&base.view, *text, before.Enum, user.Table) || before.Routine != nil && mayCall(&base, *text, before.Routine)
	})
}

// mayCall reports whether a stored text calls a function with the name of a routine.
func mayCall(c *Catalog, text string, r *catalog.Routine) (found bool) {
	RewriteCalls(text, func(name []string) []string {
		found = found || name[len(name)-1] == r.Name && (len(name) == 1 || name[0] == c.RoutineName(r).Schema)
		return name
	})
	return found
}

func isPlainTable(o *records.Object) bool { return o.Table != nil && o.Table.Kind == catalog.TableKind }

// mentions reports whether a part of a descriptor refers to an ID. It uses reflection, so that new
// fields are covered.
func mentions(v reflect.Value, id catalog.ID) bool {
	switch v.Kind() {
	case reflect.Pointer:
		if t, ok := v.Interface().(*types.Type); ok && t != nil && t.UserID() == uint64(id) {
			return true
		}
		return !v.IsNil() && mentions(v.Elem(), id)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanInterface() && mentions(v.Field(i), id) {
				return true
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			if mentions(v.Index(i), id) {
				return true
			}
		}
	}
	return v.Type() == reflect.TypeFor[catalog.ID]() && v.Interface() == id
}

// interchangeable reports whether what was done with one version of a descriptor is valid for a later
// one, which may be nil. PostgreSQL makes such changes without a lock that blocks writers.
func interchangeable(before, after *records.Object) bool {
	if after == nil || before.Header().Version == after.Header().Version {
		return after != nil
	}
	a, b := before.Clone(), after.Clone()
	for i := 0; a.Table != nil && i < min(len(a.Table.Columns), len(b.Table.Columns)); i++ {
		if addsLabels(a.Table.Columns[i].Type, b.Table.Columns[i].Type) {
			b.Table.Columns[i].Type = a.Table.Columns[i].Type
		}
	}
	return sameEncoding(clearAnnotations(a), clearAnnotations(b))
}

// addsLabels reports whether both types are the same enum, or arrays of it, and no stored label has changed.
func addsLabels(before, after *types.Type) bool {
	if before.Elem != nil && after.Elem != nil {
		before = before.Elem
		after = after.Elem
	}
	for i, id := range before.LabelIDs {
		if at := slices.Index(after.LabelIDs, id); at < 0 || after.Labels[at] != before.Labels[i] {
			return false
		}
	}
	return before.Family == types.EnumFamily && before.TypeID == after.TypeID && before.DomainID == 0 && after.DomainID == 0
}

// clearAnnotations clears the fields that do not affect how rows are read and written, and returns o.
func clearAnnotations(o *records.Object) *records.Object {
	h := o.Header()
	*h = catalog.Header{Name: h.Name, Dropped: h.Dropped}
	t := o.Table
	if t == nil {
		return o
	}
	t.DependedOnBy = nil
	t.ConstraintComments = nil
	for i := range t.Columns {
		t.Columns[i].Comment = ""
	}
	for i := range t.Indexes {
		t.Indexes[i].Comment = ""
		t.Indexes[i].ConstraintComment = ""
		t.Indexes[i].Invalid = false
	}
	for i := range t.Checks {
		t.Checks[i].Valid = false
	}
	for i := range t.ForeignKeys {
		t.ForeignKeys[i].Valid = false
	}
	return o
}

// Use is a committed descriptor on which a transaction depends.
type Use struct{ of *records.Object }

// Use returns the use of a descriptor. ok is false if the base does not have it.
func (b Base) Use(id catalog.ID) (u Use, ok bool) {
	o := b.snap.Objects[id]
	return Use{o}, o != nil
}

// Check returns an error that matches sqlstate.ErrRetry if a use is not valid for the base.
func (b Base) Check(uses ...Use) error {
	for _, u := range uses {
		if h := u.of.Header(); !interchangeable(u.of, b.snap.Objects[h.ID]) {
			return errChanged(h.Name)
		}
	}
	return nil
}

// VersionOf returns the version of a used descriptor, or that of the base if it is interchangeable.
func (b Base) VersionOf(u Use) plan.Version {
	h := u.of.Header()
	if b.Check(u) == nil {
		h = b.snap.Objects[h.ID].Header()
	}
	return plan.Version{ID: h.ID, Version: h.Version}
}

// CheckReadable returns an error that matches sqlstate.ErrRetry if a table, whose descriptor is newer
// than the base, has indexes or values that a snapshot from the time of the base lacks.
func (b Base) CheckReadable(u Use) error {
	old := b.snap.Objects[u.of.Header().ID]
	t := u.of.Table
	if t == nil || old == nil || old.Table.Version == t.Version {
		return nil
	}
	for _, x := range t.Indexes {
		if x.State == catalog.Public && !slices.ContainsFunc(old.Table.Indexes, func(y catalog.Index) bool { return y.ID == x.ID && y.State == x.State }) {
			return errChanged(t.Name)
		}
	}
	for _, col := range t.Columns {
		was := old.Table.Column(col.ID)
		if was == nil || was.State != col.State {
			if col.NotNull || col.Default != "" || col.Computed != "" {
				return errChanged(t.Name)
			}
		} else if col.NotNull && !was.NotNull || !sameEncoding(was.Type, col.Type) && !addsLabels(was.Type, col.Type) {
			return errChanged(t.Name)
		}
	}
	return nil
}
