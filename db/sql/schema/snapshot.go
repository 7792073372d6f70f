package schema

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

// snapshot is all descriptors of one version. It is immutable, but for what is computed of it when it is first needed.
type snapshot struct {
	version int64
	at      hlc.Timestamp // of the commit that made the version; zero: this transaction makes it
	// changed is the version that changed a descriptor last. Those that a new cluster has by itself are missing.
	changed map[catalog.ID]int64
	objects map[catalog.ID]*object
	names   map[name]catalog.ID
	roles   map[string]*catalog.Role
	stats   map[catalog.ID]*catalog.Statistics
	// settings are those of the cluster that do not have their defaults.
	settings map[string]*ClusterSetting
	// overloads has the IDs of the routines of each name, in ascending order.
	overloads  map[name][]catalog.ID
	ordered    []*object           // the values of objects, by ID
	edits      int                 // counts the changes of objects
	placing    map[catalog.ID]bool // the objects that affect placement
	containers []*object           // see databasesAndSchemas; nil until it is called
}

func newSnapshot() *snapshot {
	s := &snapshot{changed: map[catalog.ID]int64{}, objects: map[catalog.ID]*object{}, names: map[name]catalog.ID{}, roles: map[string]*catalog.Role{}, stats: map[catalog.ID]*catalog.Statistics{},
		settings: map[string]*ClusterSetting{}, overloads: map[name][]catalog.ID{}, placing: map[catalog.ID]bool{}}
	for _, o := range initial() {
		s.put(o)
	}
	for _, r := range initialRoles() {
		s.roles[r.Name] = r
	}
	return s
}

func (s *snapshot) clone() *snapshot {
	return &snapshot{version: s.version, at: s.at, changed: maps.Clone(s.changed), objects: maps.Clone(s.objects), names: maps.Clone(s.names), roles: maps.Clone(s.roles), stats: maps.Clone(s.stats),
		settings: maps.Clone(s.settings), overloads: maps.Clone(s.overloads), ordered: slices.Clone(s.ordered), placing: maps.Clone(s.placing)}
}

// put adds a descriptor, or replaces its earlier version.
func (s *snapshot) put(o *object) {
	s.remove(o.header().ID)
	s.objects[o.header().ID] = o
	if o.affectsPlacement() {
		s.placing[o.header().ID] = true
	}
	s.ordered = slices.Insert(s.ordered, s.position(o.header().ID), o)
	if !o.header().Dropped {
		s.names[o.name()] = o.header().ID
	}
	if o.Routine != nil && !o.Routine.Dropped {
		s.indexRoutine(o.Routine, true)
	}
}

func (s *snapshot) remove(id catalog.ID) {
	s.edits, s.containers = s.edits+1, nil
	old := s.objects[id]
	if old == nil {
		return
	}
	if s.names[old.name()] == id {
		delete(s.names, old.name())
	}
	if old.Routine != nil {
		s.indexRoutine(old.Routine, false)
	}
	delete(s.objects, id)
	delete(s.placing, id)
	at := s.position(id)
	s.ordered = slices.Delete(s.ordered, at, at+1)
}

// position returns the index in ordered at which an ID is, or belongs.
func (s *snapshot) position(id catalog.ID) int {
	at, _ := slices.BinarySearchFunc(s.ordered, id, func(o *object, id catalog.ID) int { return cmp.Compare(o.header().ID, id) })
	return at
}

// databasesAndSchemas returns those descriptors by ID. Catalog functions need them for each row.
func (s *snapshot) databasesAndSchemas() []*object {
	if s.containers == nil {
		s.containers = s.sorted(func(o *object) bool { return o.Database != nil || o.Schema != nil })
	}
	return s.containers
}

// Revision identifies a state of all descriptors, including uncommitted changes. It is comparable.
type Revision struct {
	snap  *snapshot
	edits int
}

// Revision returns the current state.
func (c *Catalog) Revision() Revision { return Revision{c.snap, c.snap.edits} }

// sorted returns the descriptors that are not dropped and satisfy f, by ID.
func (s *snapshot) sorted(f func(o *object) bool) []*object {
	var all []*object
	for _, o := range s.ordered {
		if !o.header().Dropped && f(o) {
			all = append(all, o)
		}
	}
	return all
}

// Cache keeps the newest descriptors that a node has seen. The zero Cache is ready to use.
type Cache struct {
	sizes  sizes
	gate   *version.Gate
	newest *snapshot
	online *Online // nil: each transaction reads the version
	leases *lease.Manager[*snapshot]
	settled

	// firstRead is resolved when the first read of the descriptors has ended. It is nil before that
	// has started, and after it has failed.
	firstRead *env.Promise[struct{}]
}

// Find is the newest descriptor that is known here of the table that a key belongs to; nil if there is none.
func (c *Cache) Find(k keys.Key) *catalog.Table {
	prefix := keys.TablePrefix(0)[:1]
	if c.newest == nil || !k.HasPrefix(prefix) {
		return nil
	}
	id, _, ok := keys.DecodeUint(k[len(prefix):])
	if o := c.newest.objects[catalog.ID(id)]; ok && o != nil {
		return o.Table
	}
	return nil
}

// changes lists what one version changed, for nodes that have the one before. It is written beside the version.
type changes struct {
	Objects  []catalog.ID
	Roles    []string
	Stats    []catalog.ID
	Settings []string
}

func changesKey(version int64) keys.Key {
	return systemKey(versionTable, "changes", catalog.ID(version))
}

// read returns the descriptors that the transaction sees.
//
// The first read on a node fetches all descriptors, and other transactions wait for it. If each
// connection fetched them, a cluster that starts under load would saturate the leaseholder of the
// first range, which also serves liveness. The waiters hold no locks, because they have not run a
// statement yet. The lease manager does not wait: it pushes the intents that can block the first read.
func (c *Cache) read(t env.Task, tx *kv.TxnHandle) (*snapshot, error) {
	for c.firstRead != nil && !c.firstRead.Ready() && tx.Txn().Priority != kv.MaxPriority {
		if _, err := c.firstRead.Wait(t, "sql: first read of the descriptors", -1); err != nil {
			break // the task must end, which refresh reports like any failed read
		}
	}
	if c.firstRead != nil {
		return c.refresh(t, tx)
	}
	first := new(env.Promise[struct{}])
	c.firstRead = first
	defer first.Resolve(struct{}{}, nil)
	snap, err := c.refresh(t, tx)
	if err != nil {
		c.firstRead = nil
	}
	return snap, err
}

// refresh reads the schema version, and the descriptors that have changed since the cached ones.
func (c *Cache) refresh(t env.Task, tx *kv.TxnHandle) (*snapshot, error) {
	if c.newest == nil {
		c.newest = newSnapshot()
	}
	have := c.newest
	version, at, lists, err := c.look(t, tx)
	if err != nil {
		return nil, err
	}
	switch {
	case have.version == version:
		return have, nil
	case have.version > version: // of the past, by AS OF SYSTEM TIME
		have, lists = newSnapshot(), nil
	}
	next, err := have.advance(t, tx, version, lists, c.sizes.catalogBatch())
	if err != nil {
		return nil, err
	}
	next.at = at
	if next.version > c.newest.version {
		c.newest = next
	}
	return next, nil
}

// look reads the version, and where it is not looked at by each transaction also what has changed since the newest that is known here: that
// saves a round trip.
func (c *Cache) look(t env.Task, tx *kv.TxnHandle) (version int64, at hlc.Timestamp, lists []kv.KeyValue, err error) {
	if !c.Online() {
		version, at, err = readVersion(t, tx)
		return version, at, nil, err
	}
	br, err := tx.Batch(t, kv.Header{}, &kv.GetRequest{Key: versionKey}, &kv.ScanRequest{Key: changesKey(c.newest.version + 1), EndKey: changesKey(math.MaxInt64)})
	if err != nil {
		return 0, at, nil, err
	}
	if v := br.Responses[0].(*kv.GetResponse); v.Exists {
		at = v.Timestamp
		version, err = number(v.Value)
	}
	return version, at, br.Responses[1].(*kv.ScanResponse).Rows, err
}

// Version is that of the newest descriptors that the node has; 0: it has none.
func (c *Cache) Version() int64 {
	if c.newest == nil {
		return 0
	}
	return c.newest.version
}

// Newest is the schema of Version, for who only looks at descriptors.
func (c *Cache) Newest(s *Session, virtual Virtual) *Catalog {
	return &Catalog{cache: c, session: s, virtual: virtual, snap: c.newest}
}

// VersionRequest asks for the version of the schema, for a batch that reads something by descriptors of Version.
func (*Cache) VersionRequest() kv.Request { return &kv.GetRequest{Key: versionKey} }

// IsVersion reports that the answer to VersionRequest is version.
func IsVersion(r kv.Response, version int64) bool {
	get, ok := r.(*kv.GetResponse)
	if !ok {
		return false
	}
	v, err := number(get.Value)
	return err == nil && v == version
}

// ErrStale says that the schema has changed since this node last looked. The statement has to be run again.
var ErrStale = errors.New("the schema has changed")

// Assume is Open for a transaction that will do little: it takes the descriptors that the node has for the newest ones, and has that checked
// together with the transaction's first read, which fails with ErrStale if they are not. It returns nil if the node has none.
func (c *Cache) Assume(t env.Task, tx *kv.TxnHandle, s *Session, virtual Virtual) *Catalog {
	have := c.newest
	if have == nil || have.version == 0 {
		return nil
	}
	tx.Along(&kv.GetRequest{Key: versionKey}, func(r kv.Response) error {
		if v, err := number(r.(*kv.GetResponse).Value); err != nil || v != have.version {
			return ErrStale
		}
		return nil
	})
	return &Catalog{t: t, tx: tx, cache: c, session: s, virtual: virtual, snap: have}
}

// advance reads what changed between the versions. lists are the lists of changes since s, if they were read already.
func (s *snapshot) advance(t env.Task, tx *kv.TxnHandle, version int64, lists []kv.KeyValue, perBatch int) (*snapshot, error) {
	if version == s.version {
		return s, nil
	}
	next := s.clone()
	next.version = version
	if int64(len(lists)) != version-s.version {
		var err error
		if lists, err = tx.Scan(t, changesKey(s.version+1), changesKey(version+1), 0); err != nil {
			return nil, err
		}
	}
	if int64(len(lists)) != version-s.version {
		return nil, sqlstate.New(sqlstate.Internal, "%d lists of changes between versions %d and %d of the catalog", len(lists), s.version, version)
	}
	var all changes
	for i := range lists {
		var c changes
		if err := json.Unmarshal(lists[i].Value, &c); err != nil {
			return nil, err
		}
		for _, id := range c.Objects {
			next.changed[id] = s.version + 1 + int64(i)
		}
		all = all.with(&c)
	}
	if err := next.load(t, tx, &all, perBatch); err != nil {
		return nil, err
	}
	next.link(all.Objects)
	return next, nil
}

// load reads what is listed, all in one batch.
func (s *snapshot) load(t env.Task, tx *kv.TxnHandle, all *changes, perBatch int) error {
	var gets []kv.Request
	var take []func(r *kv.GetResponse) error
	add := func(k keys.Key, f func(r *kv.GetResponse) error) {
		gets, take = append(gets, &kv.GetRequest{Key: k}), append(take, f)
	}
	for _, id := range all.Objects {
		add(systemKey(descriptorTable, id), func(r *kv.GetResponse) error { return s.object(id, r) })
	}
	for _, name := range all.Roles {
		add(systemKey(roleTable, name), func(r *kv.GetResponse) error { return entry(s.roles, name, r) })
	}
	for _, id := range all.Stats {
		add(systemKey(statisticsTable, id), func(r *kv.GetResponse) error { return entry(s.stats, id, r) })
	}
	for _, name := range all.Settings {
		add(systemKey(settingTable, name), func(r *kv.GetResponse) error { return entry(s.settings, name, r) })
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

// object takes a descriptor that was read.
func (s *snapshot) object(id catalog.ID, r *kv.GetResponse) error {
	s.remove(id)
	if !r.Exists {
		return nil
	}
	o, err := decodeObject(r.Value)
	if err != nil {
		return err
	}
	o.header().ModifiedAt = r.Timestamp
	s.put(o)
	return nil
}

// entry takes a system row that was read, which may be gone.
func entry[K comparable, V any](all map[K]*V, k K, r *kv.GetResponse) error {
	if !r.Exists {
		delete(all, k)
		return nil
	}
	v := new(V)
	if err := decodeRecord(r.Value, v); err != nil {
		return err
	}
	all[k] = v
	return nil
}

// get reads a system row into v.
func get(t env.Task, tx *kv.TxnHandle, k keys.Key, v any) (found bool, err error) {
	got, err := tx.Get(t, k)
	if err != nil || !got.Exists {
		return false, err
	}
	return true, json.Unmarshal(got.Bytes, v)
}

// link replaces the user-defined types in the columns of new tables by their current definitions. A
// statement that changes a type also saves the tables that use it.
func (s *snapshot) link(ids []catalog.ID) {
	for _, id := range ids {
		if o := s.objects[id]; o != nil && o.Table != nil {
			for i := range o.Table.Columns {
				o.Table.Columns[i].Type = s.linked(o.Table.Columns[i].Type)
			}
		}
	}
}
