package schema

import (
	"encoding/json"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Runner runs statements in the transaction of a schema change: to validate, to compute and to copy rows. The
// transaction sees what was written before each of them.
type Runner interface {
	// Run runs a statement as root and hands out the rows it gives.
	Run(sql string, fn func(b *types.Batch) error) error
	// Prepare fails if a statement's names and types do not fit.
	Prepare(sql string) error
	// Describe tells the columns of a query, and which descriptors it uses.
	Describe(q *tree.Select) (names []string, cols []*types.Type, uses []catalog.ID, err error)
	// Notice passes a notice on to the client.
	Notice(format string, args ...any)
	// Within has what Run reads of a table's primary index end at a span of keys; an empty one undoes that.
	Within(table catalog.ID, s keys.Span)
}

// Editor runs statements that change the schema.
type Editor struct {
	*Catalog
	run    Runner
	writes []kv.Request // of descriptors
	values []kv.Request // of sequences, which the transaction's next statement reads
	log    changes
	// Garbage is what no statement can reach once the transaction has committed.
	Garbage []keys.Span
	// Splits are keys at which ranges are to begin from then on.
	Splits []keys.Key
	// Jobs are to be worked on once the transaction has committed.
	Jobs []int64
	// Backfills are the committed versions of the tables whose rows the statement began to fill or empty.
	Backfills []plan.Version

	// Places are the regions in which the cluster has nodes, in order.
	Places []string
	// Retried says that an earlier attempt of the transaction has met a conflict.
	Retried bool
	// Attempts counts the earlier attempts of a job's step.
	Attempts int

	job   *Job // that the statement begins, or goes on with; nil: all is done at once
	alone bool // no node has a lease
	turn  bool // no other transaction changes the schema

	dropping []catalog.ID // routines and types whose dependents are being dropped
	cascades bool         // the index or constraint that is being dropped from partitions has CASCADE

	published int64
	swaps     bool // the job's step changes what nodes with older descriptors use
}

// Edit begins a statement. Finish ends it.
func (c *Catalog) Edit(t env.Task, run Runner) *Editor {
	e := &Editor{Catalog: c, run: run}
	c.t = t
	c.snap = c.snap.clone()
	return e
}

// Finish writes what the statement has changed, and what was kept before it.
func (e *Editor) Finish() error {
	e.resume()
	if err := e.safe(); err != nil { // first: a step that has to wait for leases must not hold up other changes
		return err
	}
	if err := e.await(); err != nil {
		return err
	}
	if err := e.writeJobs(); err != nil {
		return err
	}
	if !e.Publishes() {
		return e.flush(&e.values)
	}
	version := e.snap.version + 1
	if version == 1 {
		e.writeInitial()
	}
	list, err := json.Marshal(&e.log)
	if err != nil {
		return err
	}
	e.put(changesKey(version), list)
	if err := e.raise(version); err != nil {
		return err
	}
	e.snap.version, e.published, e.changed = version, version, true
	for _, id := range e.log.Objects {
		e.snap.changed[id] = version
	}
	return nil
}

// raise writes all pending records and the catalog version. If another transaction has raised that since it was read, this one
// must retry.
func (e *Editor) raise(version int64) error {
	all, err := e.inStoredForm(slices.Concat([]kv.Request{&kv.IncrementRequest{Key: versionKey, By: 1}}, e.values, lastWrites(e.writes)))
	if err != nil {
		return err
	}
	e.values, e.writes = nil, nil
	for n := 0; len(all) > 0; all = all[n:] {
		n = e.batchLen(all)
		br, err := e.tx.Batch(e.t, kv.Header{}, all[:n:n]...)
		if err != nil {
			return err
		}
		if got, ok := br.Responses[0].(*kv.IncrementResponse); ok && got.Value != version {
			return sqlstate.ErrRetry
		}
	}
	return nil
}

// lastWrites drops the writes that a later one to the same key replaces. A transaction may save a
// descriptor many times, and an intent keeps each of its earlier values.
func lastWrites(writes []kv.Request) []kv.Request {
	last := map[string]kv.Request{} // looked up only
	for _, w := range writes {
		last[string(w.Span().Key)] = w
	}
	return slices.DeleteFunc(slices.Clone(writes), func(w kv.Request) bool { return last[string(w.Span().Key)] != w })
}

// batchLen returns how many of the requests fit into one batch, and at least one.
func (e *Editor) batchLen(requests []kv.Request) int {
	const intentBytes = 300 // more than a range writes beside the value
	limit, bytes := min(len(requests), e.cache.sizes.catalogBatch()), int64(0)
	for i, r := range requests[:limit] {
		if put, ok := r.(*kv.PutRequest); ok {
			bytes += int64(len(put.Value))
		}
		if bytes += intentBytes; i > 0 && e.tx.Room() > 0 && bytes > e.tx.Room()/4 {
			return i
		}
	}
	return limit
}

// Published is the version of the catalog that Finish has made; 0: none.
func (e *Editor) Published() int64 { return e.published }

// Publishes reports that there will be another version of the catalog.
func (e *Editor) Publishes() bool {
	return len(e.log.Objects)+len(e.log.Roles)+len(e.log.Stats)+len(e.log.Settings)+len(e.writes) > 0
}

// Made are the versions of the descriptors that the statement has changed.
func (e *Editor) Made() []plan.Version {
	var all []plan.Version
	for _, id := range e.log.Objects {
		if o := e.snap.objects[id]; o != nil {
			all = append(all, plan.Version{ID: id, Version: o.header().Version})
		}
	}
	return all
}

// MadeTables returns the tables among Made.
func (e *Editor) MadeTables() []*catalog.Table {
	var all []*catalog.Table
	for _, id := range e.log.Objects {
		if o := e.snap.objects[id]; o != nil && o.Table != nil {
			all = append(all, o.Table)
		}
	}
	return all
}

// writeInitial writes what a new cluster has by itself, unless the statement has changed it already.
func (e *Editor) writeInitial() {
	later := e.writes
	e.writes = nil
	for _, o := range initial() {
		b, _ := encodeRecord(o)
		e.put(systemKey(descriptorTable, o.header().ID), b)
		e.put(o.name().key(), idText(o.header().ID))
	}
	for _, r := range initialRoles() {
		b, _ := encodeRecord(r)
		e.put(systemKey(roleTable, r.Name), b)
	}
	e.writes = append(e.writes, later...)
}

func (e *Editor) put(k keys.Key, v []byte) {
	e.writes = append(e.writes, &kv.PutRequest{Key: k, Value: v})
}

// flush sends a list of writes in batches, and empties it.
func (e *Editor) flush(list *[]kv.Request) error {
	all, err := e.inStoredForm(*list)
	if err != nil {
		return err
	}
	for n := 0; len(all) > 0; all = all[n:] {
		n = e.batchLen(all)
		if _, err := e.tx.Batch(e.t, kv.Header{}, all[:n:n]...); err != nil {
			return err
		}
	}
	*list = nil
	return nil
}

func idText(id catalog.ID) []byte {
	b, _ := json.Marshal(id)
	return b
}

// newID returns an ID that nothing ever had.
func (e *Editor) newID() (catalog.ID, error) {
	for {
		n, err := e.countID()
		// Some virtual tables have PostgreSQL's small OIDs as their IDs.
		if id := FirstID - 1 + catalog.ID(n); err != nil || e.virtual == nil || e.virtual.TableByID(id) == nil {
			return id, err
		}
	}
}

// countID increments the counter of IDs. With a floating catalog it does so in a separate
// transaction, so that others do not wait for this one.
func (e *Editor) countID() (n int64, err error) {
	if e.floating == nil {
		return e.tx.Inc(e.t, idKey, 1)
	}
	for {
		// Repeating an ambiguous increment can only leave a gap.
		if n, err = e.floating.Inc(e.t, idKey, 1); err == nil || !kv.AsError(err).Ambiguous() || e.t.Err() != nil {
			return n, err
		}
	}
}

// modify returns a copy of a descriptor in its next version, which others see after save.
func (e *Editor) modify(id catalog.ID) (*object, error) {
	old := e.snap.objects[id]
	if old == nil {
		return nil, sqlstate.New(sqlstate.Internal, "descriptor %d does not exist", id)
	}
	o := old.clone()
	if !slices.Contains(e.log.Objects, id) {
		o.header().Version++
	}
	if o.Table != nil {
		for i := range o.Table.Columns {
			o.Table.Columns[i].Type = e.snap.linked(o.Table.Columns[i].Type)
		}
	}
	return o, nil
}

func (e *Editor) modifyTable(t *catalog.Table) (*catalog.Table, error) {
	o, err := e.modify(t.ID)
	if err != nil {
		return nil, err
	}
	return o.Table, nil
}

// save has the rest of the transaction see a descriptor, and others after the commit.
func (e *Editor) save(o *object) error {
	h := o.header()
	if old := e.snap.objects[h.ID]; old != nil && !old.header().Dropped && (h.Dropped || old.name() != o.name()) {
		e.writes = append(e.writes, &kv.DeleteRequest{Key: old.name().key()})
	}
	b, err := encodeRecord(o)
	if err != nil {
		return err
	}
	e.put(systemKey(descriptorTable, h.ID), b)
	if !h.Dropped {
		e.put(o.name().key(), idText(h.ID))
	}
	if !slices.Contains(e.log.Objects, h.ID) {
		e.log.Objects = append(e.log.Objects, h.ID)
	}
	e.snap.put(o)
	return nil
}

func (e *Editor) saveTable(t *catalog.Table) error {
	// The check for duplicates in other regions takes NULLs for distinct.
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.NullsNotDistinct && x.HasImplicitRegion() }) {
		return sqlstate.New(sqlstate.FeatureNotSupported, "NULLS NOT DISTINCT is not supported in a table that is REGIONAL BY ROW")
	}
	if err := checkIndexKinds(t); err != nil {
		return err
	}
	if t.InHierarchy() && !t.Dropped {
		if err := checkMember(t); err != nil {
			return err
		}
		assignLinks(t)
	}
	for _, s := range storedTexts(t) {
		*s.text = e.qualifyTypes(*s.text, false)
	}
	if err := e.bindRoutines(t); err != nil {
		return err
	}
	t.NumberColumns()
	return e.save(&object{Table: t})
}

// preview has the rest of the statement see a table that is not finished.
func (e *Editor) preview(t *catalog.Table) error {
	o := (&object{Table: t}).clone()
	for i := range o.Table.Columns {
		o.Table.Columns[i].Type = e.snap.linked(o.Table.Columns[i].Type)
	}
	e.snap.put(o)
	return nil
}

// place finds the schema that a new table or type goes to, and fails if its name is taken. With ifNotExists that is
// no error, but taken.
func (e *Editor) place(n tree.TableName, ifNotExists bool, what string) (db *catalog.Database, s *catalog.Schema, taken bool, err error) {
	at := n
	if at.Schema != "" && at.Catalog == "" && e.object(name{name: at.Schema}) != nil {
		if db, err := e.database(""); err != nil || e.object(name{database: db.ID, name: at.Schema}) == nil {
			at.Catalog, at.Schema = at.Schema, "public" // CockroachDB's older database.table
		}
	}
	if db, err = e.database(at.Catalog); err != nil {
		return nil, nil, false, err
	}
	candidates := []string{at.Schema}
	if at.Schema == "" {
		candidates = e.path()
	}
	for _, c := range candidates {
		if c == "pg_catalog" || c == "information_schema" || c == "crdb_internal" {
			return nil, nil, false, sqlstate.New(sqlstate.InsufficientPrivilege, "schema cannot be modified: %q", c)
		}
		if s, err = e.schema(db, c); err == nil {
			break
		}
	}
	if s == nil {
		if at.Schema != "" {
			return nil, nil, false, err
		}
		return nil, nil, false, sqlstate.New(sqlstate.InvalidSchemaName, "no schema has been selected to create in")
	}
	if db.ID == systemDB {
		err = e.check(&db.Header, catalog.Create, "database")
	} else {
		err = e.makeIn(db, s)
	}
	if err != nil {
		return nil, nil, false, err
	}
	isIndex := what == "relation" && e.indexNameTaken(&catalog.Table{Schema: s.ID}, n.Table)
	if o := e.object(name{db.ID, s.ID, n.Table}); o != nil || isIndex {
		if ifNotExists {
			e.run.Notice("%s %q already exists, skipping", what, n.Table)
			return db, s, true, nil
		}
		if o != nil && o.Enum != nil && !(e.session.Postgres && what == "relation" && o.Enum.Attributes != nil) {
			return nil, nil, false, sqlstate.New(sqlstate.DuplicateObject, "type %q already exists", n.Table)
		}
		return nil, nil, false, sqlstate.New(sqlstate.DuplicateRelation, "relation %q already exists", n.Table)
	}
	return db, s, false, nil
}
