package schema

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/sim/env"
)

// kept is what an open transaction has changed and not written. It is immutable.
type kept struct {
	log     records.Changes
	writes  []kv.Request
	garbage []keys.Span
}

// Keep has the change written with Publish, before the transaction commits: until then others go on with the descriptors that they have, as
// if the transaction had not begun. What they write meanwhile comes before it, so the change must not depend on rows of tables that others
// know, or it meets conflicts for as long as it stays open.
func (e *Editor) Keep() error {
	e.resume()
	if err := e.await(); err != nil {
		return err
	}
	if e.cache.Online() {
		e.cache.online.Env.Probe(rules.SchemaChangeDeferred)
	}
	e.kept = &kept{e.log, e.writes, e.Garbage}
	e.changed = true
	return e.flush(&e.values)
}

// resume takes over what earlier statements of the transaction have kept.
func (e *Editor) resume() {
	k := e.kept
	if k == nil {
		return
	}
	e.kept = nil
	e.log = k.log.Merge(&e.log)
	e.writes = slices.Concat(k.writes, e.writes)
	e.Garbage = slices.Concat(k.garbage, e.Garbage)
}

// Publish returns an editor whose Finish writes what the transaction has kept; nil: that is nothing.
func (c *Catalog) Publish(t env.Task, run Runner) *Editor {
	if c.kept == nil {
		return nil
	}
	return c.Edit(t, run)
}

// HasTurn says that the transaction has called InTurn.
func (e *Editor) HasTurn() { e.turn = true }

// HoldsTurn reports whether the editor knows that its transaction has called InTurn.
func (e *Editor) HoldsTurn() bool { return e.turn }

// await takes the turn, so that no other transaction changes the schema before this one commits. With
// a floating catalog, the caller takes it just before Finish.
func (e *Editor) await() error {
	if e.turn || e.Floats() || !e.cache.Online() || !e.Publishes() {
		return nil
	}
	e.turn = true
	return InTurn(e.t, e.tx)
}

// Own reports that the transaction has made a table itself.
func (c *Catalog) Own(id catalog.ID) bool { return c.opened != nil && c.opened.Objects[id] == nil }

// Submit ends a statement that changes only statistics or settings. If the transaction has deferred
// other changes, this one joins them: Finish would write them all, which may need every lease.
func (e *Editor) Submit() error {
	if e.kept != nil || e.Floats() {
		return e.Keep()
	}
	return e.Finish()
}
