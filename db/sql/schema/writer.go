package schema

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
)

// writer implements ddl.Writer. It is a separate type so that its methods, which bypass all checks,
// are not part of Editor's API.
type writer struct{ e *Editor }

func (e *Editor) writer() writer { return writer{e} }

// NewID implements ddl.Writer.
func (w writer) NewID() (catalog.ID, error) {
	for {
		n, err := countID(w.e)
		// Some virtual tables have PostgreSQL's small OIDs as their IDs.
		if id := FirstID - 1 + catalog.ID(n); err != nil || w.e.view.Virtual == nil || w.e.view.Virtual.TableByID(id) == nil {
			return id, err
		}
	}
}

// countID increments the counter of IDs. With a floating catalog it does so in a separate
// transaction, so that others do not wait for this one.
func countID(e *Editor) (n int64, err error) {
	if e.floating == nil {
		return e.tx.Inc(e.t, records.IDKey, 1)
	}
	for {
		// Repeating an ambiguous increment can only leave a gap.
		n, err = e.floating.Inc(e.t, records.IDKey, 1)
		if err == nil || !kv.AsError(err).Ambiguous() || e.t.Err() != nil {
			return n, err
		}
	}
}

// Modify implements ddl.Writer.
func (w writer) Modify(id catalog.ID) (*records.Object, error) {
	old := w.e.view.Snapshot.Objects[id]
	if old == nil {
		return nil, sqlstate.New(sqlstate.Internal, "descriptor %d does not exist", id)
	}
	o := old.Clone()
	// The version rises only once, however often the statement saves the descriptor.
	if !slices.Contains(w.e.log.Objects, id) {
		o.Header().Version++
	}
	if o.Table != nil {
		for i := range o.Table.Columns {
			o.Table.Columns[i].Type = w.e.view.Snapshot.Linked(o.Table.Columns[i].Type)
		}
	}
	return o, nil
}

// Save implements ddl.Writer.
func (w writer) Save(o *records.Object) error {
	h := o.Header()
	// A dropped or renamed descriptor releases its old name.
	if old := w.e.view.Snapshot.Objects[h.ID]; old != nil && !old.Header().Dropped && (h.Dropped || old.Name() != o.Name()) {
		w.e.writes = append(w.e.writes, &kv.DeleteRequest{Key: old.Name().Key()})
	}
	b, err := records.EncodeRecord(o)
	if err != nil {
		return err
	}
	w.e.put(records.SystemKey(records.DescriptorTable, h.ID), b)
	if !h.Dropped {
		w.e.put(o.Name().Key(), records.IDText(h.ID))
	}
	if !slices.Contains(w.e.log.Objects, h.ID) {
		w.e.log.Objects = append(w.e.log.Objects, h.ID)
	}
	w.e.view.Snapshot.Put(o)
	return nil
}

// SaveRole implements ddl.Writer.
func (w writer) SaveRole(r *catalog.Role) error {
	b, err := records.EncodeRecord(r)
	if err != nil {
		return err
	}
	w.e.put(records.SystemKey(records.RoleTable, r.Name), b)
	w.e.log.Roles = append(w.e.log.Roles, r.Name)
	w.e.view.Snapshot.Roles[r.Name] = r
	return nil
}

// WriteCounters writes the counters that the statement has set so far. From then on nextval must
// count in the transaction, or it would wait for these writes.
func (w writer) WriteCounters() error {
	if len(w.e.values) > 0 {
		w.e.changed = true
	}
	return w.e.flush(&w.e.values)
}

// CheckNoOlderLease implements ddl.Writer with the result of the last Cache.Await. It does not read
// the leases: nodes renew them after each change, which would make the transaction retry each time.
func (w writer) CheckNoOlderLease(version int64) error {
	if s := w.e.cache.settled; version == 0 || w.e.alone || version <= s.version && s.at.LessEq(w.e.tx.ReadTimestamp()) {
		return nil
	}
	if w.e.cache.Online() {
		w.e.cache.online.Env.Probe(rules.SchemaStepWaits)
	}
	return &InUse{Version: version}
}

// IsNew implements ddl.Writer.
func (w writer) IsNew(id catalog.ID) bool { return w.e.Own(id) }

// DeleteRole implements ddl.Writer.
func (w writer) DeleteRole(name string) {
	w.e.writes = append(w.e.writes, &kv.DeleteRequest{Key: records.SystemKey(records.RoleTable, name)})
	w.e.log.Roles = append(w.e.log.Roles, name)
	delete(w.e.view.Snapshot.Roles, name)
}

// SetCounter implements ddl.Writer.
func (w writer) SetCounter(sequence catalog.ID, value int64) {
	w.e.values = append(w.e.values, &kv.PutRequest{Key: SequenceKey(sequence), Value: Counter(value)})
}

// Discard implements ddl.Writer.
func (w writer) Discard(spans ...keys.Span) { w.e.Garbage = append(w.e.Garbage, spans...) }

// SplitAt implements ddl.Writer.
func (w writer) SplitAt(k keys.Key) { w.e.Splits = append(w.e.Splits, k) }

// RequireNoLeases implements ddl.Writer.
func (w writer) RequireNoLeases() { w.e.swaps = true }

// RecordBackfill implements ddl.Writer.
func (w writer) RecordBackfill(table catalog.ID) {
	if o := w.e.opened.Objects[table]; o != nil {
		w.e.Backfills = append(w.e.Backfills, plan.Version{ID: table, Version: o.Header().Version})
	}
}
