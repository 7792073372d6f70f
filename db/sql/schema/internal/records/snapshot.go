package records

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Snapshot holds all descriptors of one version. It is immutable, except for lazily computed fields.
type Snapshot struct {
	Version int64
	At      hlc.Timestamp // of the commit that made the version; zero: this transaction makes it
	// Changed is the version that changed a descriptor last. Those that a new cluster has by itself are missing.
	Changed map[catalog.ID]int64
	Objects map[catalog.ID]*Object
	Names   map[Name]catalog.ID
	Roles   map[string]*catalog.Role
	Stats   map[catalog.ID]*catalog.Statistics
	// Settings are those of the cluster that do not have their defaults.
	Settings map[string]*ClusterSetting
	// Overloads has the IDs of the routines of each name, in ascending order.
	Overloads  map[Name][]catalog.ID
	Ordered    []*Object           // the values of objects, by ID
	Edits      int                 // counts the changes of objects
	placing    map[catalog.ID]bool // the objects that affect placement
	containers []*Object           // see DatabasesAndSchemas; nil until it is called
}

// NewSnapshot returns the catalog of a new cluster.
func NewSnapshot() *Snapshot {
	s := &Snapshot{Changed: map[catalog.ID]int64{}, Objects: map[catalog.ID]*Object{}, Names: map[Name]catalog.ID{}, Roles: map[string]*catalog.Role{}, Stats: map[catalog.ID]*catalog.Statistics{},
		Settings: map[string]*ClusterSetting{}, Overloads: map[Name][]catalog.ID{}, placing: map[catalog.ID]bool{}}
	for _, o := range Initial() {
		s.Put(o)
	}
	for _, r := range InitialRoles() {
		s.Roles[r.Name] = r
	}
	return s
}

// Clone returns a copy that may be changed. It shares the descriptors, which are immutable.
func (s *Snapshot) Clone() *Snapshot {
	return &Snapshot{Version: s.Version, At: s.At, Changed: maps.Clone(s.Changed), Objects: maps.Clone(s.Objects), Names: maps.Clone(s.Names), Roles: maps.Clone(s.Roles), Stats: maps.Clone(s.Stats),
		Settings: maps.Clone(s.Settings), Overloads: maps.Clone(s.Overloads), Ordered: slices.Clone(s.Ordered), placing: maps.Clone(s.placing)}
}

// Put adds a descriptor, or replaces its earlier version.
func (s *Snapshot) Put(o *Object) {
	s.Remove(o.Header().ID)
	s.Objects[o.Header().ID] = o
	if o.affectsPlacement() {
		s.placing[o.Header().ID] = true
	}
	s.Ordered = slices.Insert(s.Ordered, s.position(o.Header().ID), o)
	if !o.Header().Dropped {
		s.Names[o.Name()] = o.Header().ID
	}
	if o.Routine != nil && !o.Routine.Dropped {
		s.indexRoutine(o.Routine, true)
	}
}

// Remove removes a descriptor, if it exists.
func (s *Snapshot) Remove(id catalog.ID) {
	// Put also comes through here, so this invalidates what was derived after every change.
	s.Edits++
	s.containers = nil
	old := s.Objects[id]
	if old == nil {
		return
	}
	// Another descriptor may have taken the name already.
	if s.Names[old.Name()] == id {
		delete(s.Names, old.Name())
	}
	if old.Routine != nil {
		s.indexRoutine(old.Routine, false)
	}
	delete(s.Objects, id)
	delete(s.placing, id)
	at := s.position(id)
	s.Ordered = slices.Delete(s.Ordered, at, at+1)
}

// position returns the index in ordered at which an ID is, or belongs.
func (s *Snapshot) position(id catalog.ID) int {
	at, _ := slices.BinarySearchFunc(s.Ordered, id, func(o *Object, id catalog.ID) int { return cmp.Compare(o.Header().ID, id) })
	return at
}

// DatabasesAndSchemas returns those descriptors by ID. Catalog functions need them for each row.
func (s *Snapshot) DatabasesAndSchemas() []*Object {
	if s.containers == nil {
		s.containers = s.Sorted(func(o *Object) bool { return o.Database != nil || o.Schema != nil })
	}
	return s.containers
}

// Sorted returns the descriptors that are not dropped and satisfy f, by ID.
func (s *Snapshot) Sorted(f func(o *Object) bool) []*Object {
	var all []*Object
	for _, o := range s.Ordered {
		if !o.Header().Dropped && f(o) {
			all = append(all, o)
		}
	}
	return all
}

// Changes lists what one version changed, for nodes that have the one before. It is written beside the version.
type Changes struct {
	Objects  []catalog.ID
	Roles    []string
	Stats    []catalog.ID
	Settings []string
}

// ChangesKey returns the key of the Changes that a catalog version has made.
func ChangesKey(version int64) keys.Key {
	return SystemKey(VersionTable, "changes", catalog.ID(version))
}

// Advance reads what changed between the versions. lists are the lists of changes since s, if they were read already.
func (s *Snapshot) Advance(t env.Task, tx *kv.TxnHandle, version int64, lists []kv.KeyValue, perBatch int) (*Snapshot, error) {
	if version == s.Version {
		return s, nil
	}
	next := s.Clone()
	next.Version = version
	if int64(len(lists)) != version-s.Version {
		var err error
		if lists, err = tx.Scan(t, ChangesKey(s.Version+1), ChangesKey(version+1), 0); err != nil {
			return nil, err
		}
	}
	if int64(len(lists)) != version-s.Version {
		return nil, sqlstate.New(sqlstate.Internal, "%d lists of changes between versions %d and %d of the catalog", len(lists), s.Version, version)
	}
	var all Changes
	for i := range lists {
		var c Changes
		if err := json.Unmarshal(lists[i].Value, &c); err != nil {
			return nil, err
		}
		for _, id := range c.Objects {
			next.Changed[id] = s.Version + 1 + int64(i)
		}
		all = all.Merge(&c)
	}
	if err := next.load(t, tx, &all, perBatch); err != nil {
		return nil, err
	}
	// Types are linked last, because a table may be loaded before its types.
	next.Link(all.Objects)
	return next, nil
}

// load reads what is listed, all in one batch.
func (s *Snapshot) load(t env.Task, tx *kv.TxnHandle, all *Changes, perBatch int) error {
	var gets []kv.Request
	var take []func(r *kv.GetResponse) error
	add := func(k keys.Key, f func(r *kv.GetResponse) error) {
		gets = append(gets, &kv.GetRequest{Key: k})
		take = append(take, f)
	}
	for _, id := range all.Objects {
		add(SystemKey(DescriptorTable, id), func(r *kv.GetResponse) error { return s.loadObject(id, r) })
	}
	for _, name := range all.Roles {
		add(SystemKey(RoleTable, name), func(r *kv.GetResponse) error { return DecodeEntry(s.Roles, name, r) })
	}
	for _, id := range all.Stats {
		add(SystemKey(StatisticsTable, id), func(r *kv.GetResponse) error { return DecodeEntry(s.Stats, id, r) })
	}
	for _, name := range all.Settings {
		add(SystemKey(SettingTable, name), func(r *kv.GetResponse) error { return DecodeEntry(s.Settings, name, r) })
	}
	for from := 0; from < len(gets); from += perBatch {
		part := gets[from:min(from+perBatch, len(gets))]
		br, err := tx.Batch(t, kv.Header{}, part...)
		if err != nil {
			return err
		}
		for i, r := range br.Responses {
			if err := take[from+i](r.(*kv.GetResponse)); err != nil {
				return err
			}
		}
	}
	return nil
}

// loadObject replaces a descriptor by the one in a response, or removes it if there is none.
func (s *Snapshot) loadObject(id catalog.ID, r *kv.GetResponse) error {
	s.Remove(id)
	if !r.Exists {
		return nil
	}
	o, err := DecodeObject(r.Value)
	if err != nil {
		return err
	}
	o.Header().ModifiedAt = r.Timestamp
	s.Put(o)
	return nil
}

// DecodeEntry replaces all[k] by the record in a response, or deletes it if there is none.
func DecodeEntry[K comparable, V any](all map[K]*V, k K, r *kv.GetResponse) error {
	if !r.Exists {
		delete(all, k)
		return nil
	}
	v := new(V)
	if err := DecodeRecord(r.Value, v); err != nil {
		return err
	}
	all[k] = v
	return nil
}

// Link replaces the user-defined types in the columns of new tables by their current definitions. A
// statement that changes a type also saves the tables that use it.
func (s *Snapshot) Link(ids []catalog.ID) {
	for _, id := range ids {
		if o := s.Objects[id]; o != nil && o.Table != nil {
			for i := range o.Table.Columns {
				o.Table.Columns[i].Type = s.Linked(o.Table.Columns[i].Type)
			}
		}
	}
}

// Merge returns the union of both change sets.
func (c *Changes) Merge(o *Changes) Changes {
	return Changes{Union(c.Objects, o.Objects), Union(c.Roles, o.Roles), Union(c.Stats, o.Stats), Union(c.Settings, o.Settings)}
}

// Union returns a copy of a, followed by the elements of b that it lacks.
func Union[T comparable](a, b []T) []T {
	all := slices.Clone(a)
	for _, x := range b {
		if !slices.Contains(all, x) {
			all = append(all, x)
		}
	}
	return all
}

// Placed reports whether any descriptor has regions or zones.
func (s *Snapshot) Placed() bool { return len(s.placing) > 0 }

// indexRoutine adds a routine to Overloads, or removes it.
func (s *Snapshot) indexRoutine(r *catalog.Routine, add bool) {
	key := Name{r.Database, LookupSchema(r), r.Name}
	// Other snapshots share the slice.
	ids := slices.DeleteFunc(slices.Clone(s.Overloads[key]), func(id catalog.ID) bool { return id == r.ID })
	if add {
		ids = append(ids, r.ID)
		slices.Sort(ids)
	}
	s.Overloads[key] = ids
	if len(ids) == 0 {
		delete(s.Overloads, key)
	}
}

// LinkedRoutine returns a routine with the current definitions of the user-defined types in its
// signature. Changing a table or an enum therefore need not rewrite the routines that use it.
func (s *Snapshot) LinkedRoutine(r *catalog.Routine) *catalog.Routine {
	if len(r.DependsOn) == 0 {
		return r
	}
	linked := *r
	linked.Params = slices.Clone(r.Params)
	linked.Returns = s.Linked(r.Returns)
	for i, p := range r.Params {
		linked.Params[i].Type = s.Linked(p.Type)
	}
	if r.Derived != nil && r.Derived.State != nil {
		derived := *r.Derived
		derived.State = s.Linked(derived.State)
		linked.Derived = &derived
	}
	return &linked
}

// LinkedType returns a composite type or a domain with the current definitions of the types that it is
// made from.
func (s *Snapshot) LinkedType(u *catalog.UserType) *catalog.UserType {
	if u.IsEnum() {
		return u
	}
	linked := *u
	if u.Domain != nil {
		domain := *u.Domain
		domain.Base = s.Linked(domain.Base)
		linked.Domain = &domain
	}
	linked.Attributes = slices.Clone(u.Attributes)
	for i, a := range u.Attributes {
		linked.Attributes[i].Type = s.Linked(a.Type)
	}
	return &linked
}

// Linked returns the current definition of a user-defined type, or of an array of one. It returns other
// types unchanged.
func (s *Snapshot) Linked(t *types.Type) *types.Type {
	if t == nil || t.UserID() == 0 {
		return t
	}
	o := s.Objects[catalog.ID(t.UserID())]
	switch {
	case o != nil && o.Table != nil && t.IsUserArray():
		return types.ArrayOf(o.Table.RowType())
	case o != nil && o.Table != nil:
		return o.Table.RowType()
	case o == nil || o.Enum == nil:
		return t
	case t.IsUserArray():
		return types.ArrayOf(s.LinkedType(o.Enum).Type())
	}
	return s.LinkedType(o.Enum).Type()
}
