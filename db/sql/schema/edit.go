package schema

import (
	"encoding/json"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// Editor runs statements that change the schema.
type Editor struct {
	*Catalog
	run    Runner
	writes []kv.Request // of descriptors
	values []kv.Request // of sequences, which the transaction's next statement reads
	log    records.Changes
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

	stmt ddl.Statement // see statement

	published int64
	swaps     bool // the job's step changes what nodes with older descriptors use
}

// Edit begins a statement. Finish ends it.
func (c *Catalog) Edit(t env.Task, run Runner) *Editor {
	e := &Editor{Catalog: c, run: run}
	c.t = t
	// Other transactions and savepoints share the snapshot.
	c.view.Snapshot = c.view.Snapshot.Clone()
	return e
}

// statement returns the editor as the internal packages see it. It copies the inputs on each call,
// because callers set Places, Retried, Attempts and the job after Edit.
func (e *Editor) statement() *ddl.Statement {
	s := &e.stmt
	s.Catalog = &e.view
	s.Session = e.view.Session
	s.Writer = e.writer()
	s.Runner = e.run
	s.Cascade = cascade{s}
	s.Regions = e.Places
	s.Task = e.t
	s.Txn = e.tx
	s.Sizes = e.cache.sizes
	s.Job = e.job
	s.Retried = e.Retried
	s.Attempts = e.Attempts
	if online := e.cache.online; online != nil {
		s.Env = online.Env
		s.DB = online.DB
	}
	return s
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
	version := e.view.Snapshot.Version + 1
	// A new cluster stores nothing until its first schema change.
	if version == 1 {
		e.writeInitial()
	}
	// With this list, other nodes read only the records that have changed.
	list, err := json.Marshal(&e.log)
	if err != nil {
		return err
	}
	e.put(records.ChangesKey(version), list)
	if err := e.raise(version); err != nil {
		return err
	}
	e.view.Snapshot.Version = version
	e.published = version
	e.changed = true
	for _, id := range e.log.Objects {
		e.view.Snapshot.Changed[id] = version
	}
	return nil
}

// raise writes all pending records and the catalog version. If another transaction has raised that since it was read, this one
// must retry.
func (e *Editor) raise(version int64) error {
	all, err := e.inStoredForm(slices.Concat([]kv.Request{&kv.IncrementRequest{Key: records.VersionKey, By: 1}}, e.values, lastWrites(e.writes)))
	if err != nil {
		return err
	}
	e.values = nil
	e.writes = nil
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
	limit := min(len(requests), e.cache.sizes.CatalogBatch())
	bytes := int64(0)
	for i, r := range requests[:limit] {
		if put, ok := r.(*kv.PutRequest); ok {
			bytes += int64(len(put.Value))
		}
		bytes += intentBytes
		if i > 0 && e.tx.Room() > 0 && bytes > e.tx.Room()/4 {
			return i
		}
	}
	return limit
}

// Published returns the version of the catalog that Finish has made; 0: none.
func (e *Editor) Published() int64 { return e.published }

// Publishes reports whether there will be another version of the catalog.
func (e *Editor) Publishes() bool {
	return len(e.log.Objects)+len(e.log.Roles)+len(e.log.Stats)+len(e.log.Settings)+len(e.writes) > 0
}

// Made returns the versions of the descriptors that the statement has changed.
func (e *Editor) Made() []plan.Version {
	var all []plan.Version
	for _, id := range e.log.Objects {
		if o := e.view.Snapshot.Objects[id]; o != nil {
			all = append(all, plan.Version{ID: id, Version: o.Header().Version})
		}
	}
	return all
}

// MadeTables returns the tables among Made.
func (e *Editor) MadeTables() []*catalog.Table {
	var all []*catalog.Table
	for _, id := range e.log.Objects {
		if o := e.view.Snapshot.Objects[id]; o != nil && o.Table != nil {
			all = append(all, o.Table)
		}
	}
	return all
}

// writeInitial writes what a new cluster has by itself, unless the statement has changed it already.
func (e *Editor) writeInitial() {
	// The initial records go first, so that the statement's own writes replace them.
	later := e.writes
	e.writes = nil
	for _, o := range records.Initial() {
		b, _ := records.EncodeRecord(o)
		e.put(records.SystemKey(records.DescriptorTable, o.Header().ID), b)
		e.put(o.Name().Key(), records.IDText(o.Header().ID))
	}
	for _, r := range records.InitialRoles() {
		b, _ := records.EncodeRecord(r)
		e.put(records.SystemKey(records.RoleTable, r.Name), b)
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

// inStoredForm returns the requests with their records in the form of the cluster's version.
func (e *Editor) inStoredForm(requests []kv.Request) ([]kv.Request, error) {
	requests = slices.Clone(requests)
	toCompact := writesCompact(e.Catalog)
	for i, r := range requests {
		if put, ok := r.(*kv.PutRequest); ok && IsCompact(put.Value) != toCompact {
			value, err := records.ConvertRecord(put.Key, put.Value, toCompact)
			if err != nil {
				return nil, err
			}
			converted := *put
			converted.Value = value
			requests[i] = &converted
		}
	}
	return requests, nil
}

// SplitKeys returns the keys at which SPLIT AT has ranges of an index begin. No descriptor changes
// for that.
func (c *Catalog) SplitKeys(task env.Task, run Runner, t *catalog.Table, x *catalog.Index, s *tree.SplitAt) ([]keys.Key, error) {
	c.t = task
	e := &Editor{Catalog: c, run: run}
	err := indexes.SplitAt(e.statement(), t, x, s)
	return e.Splits, err
}
