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

// Keep buffers the statement's changes until Publish, so that other transactions keep their
// descriptors meanwhile. Their writes are ordered before the change, which therefore must not
// depend on rows that they can write.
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
	// Sequence counters cannot wait, because the next statement may call nextval.
	return e.flush(&e.values)
}

// resume merges the changes that earlier statements have buffered into those of this one.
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

// HasTurn records that the transaction has called InTurn.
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

// Own reports whether the transaction has made a table itself.
func (c *Catalog) Own(id catalog.ID) bool { return c.opened != nil && c.opened.Objects[id] == nil }

// Submit ends a statement that changes only statistics or settings. If the transaction has deferred
// other changes, this one joins them: Finish would write them all, which may need every lease.
func (e *Editor) Submit() error {
	if e.kept != nil || e.Floats() {
		return e.Keep()
	}
	return e.Finish()
}
