package conn

import (
	"errors"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// allowsPointReads reports whether the session may read a row without a transaction. Such a read has no
// priority and no fixed timestamp. Where levels are mixed, a Follower must be a LevelReader.
func (c *Conn) allowsPointReads() bool {
	if modes := c.vars.Modes(); modes.Historical || modes.Priority == "high" {
		return false
	}
	if !c.s.cfg.Isolation.Honor {
		return true
	}
	reader, ok := c.observed.follower.(LevelReader)
	return c.s.cfg.Publish != nil && (c.observed.follower == nil || ok && reader.AcceptsLevels())
}

// runPoint runs a point read without a transaction. The leaseholder returns the newest committed
// version of the row, which is correct at every isolation level. ok is false if the statement needs a
// transaction after all; the client and the Follower have been sent no result in that case.
func (c *Conn) runPoint(t env.Task, s *portal.Statement, args []types.Datum) (ok bool, err error) {
	if s.Point == nil || c.schema.stale || s.Stamp != c.stamp() || len(args) < len(s.Prepared.Params) || !c.s.uncontended(s.Prepared) {
		return false, nil
	}
	key, ok := s.Point.Key(args)
	if !ok {
		return false, nil
	}
	if f, ok := c.observed.follower.(ReadTimer); ok {
		f.BeforeRead()
	}
	get, at, err := c.readPoint(t, key, s.Stamp.Schema)
	switch {
	case err != nil:
		return true, err
	case get == nil || !c.publishPoint(t, get, at):
		return false, nil
	case c.activity.canceled:
		return true, errCanceled
	}
	if f, ok := c.observed.follower.(LevelReader); ok && c.s.cfg.Isolation.Honor {
		f.SetReadLevel(c.isolation())
	}
	if f := c.observed.follower; f != nil {
		f.Read(key, get, at, c.observed.statements)
	}
	c.lastCommit = at
	return true, c.sendPoint(s, key, get)
}

// readPoint reads a key at a timestamp at which the given schema version is valid. The node's descriptor
// lease proves that. Without one the batch also reads the version, which must be in the same range.
// get is nil if the read needs a transaction.
func (c *Conn) readPoint(t env.Task, key []byte, version int64) (get *kv.GetResponse, at hlc.Timestamp, err error) {
	requests := make([]kv.Request, 0, 2)
	_, held := c.s.catalogs.LeasedBase()
	if held != nil {
		defer held.End()
	} else {
		requests = append(requests, c.s.catalogs.VersionRequest())
	}
	requests = append(requests, &kv.GetRequest{Key: key})
	h := kv.Header{LockTimeout: c.vars.LockTimeout, Patient: true}
	if c.s.cfg.Isolation.Honor { // only a weak transaction can read beneath a serializable writer's intent
		h.WaitPolicy = kv.WaitError
	}
	br, within, err := c.s.cfg.DB.ReadWithin(t, h, requests...)
	if err != nil {
		var e *kv.Error
		if errors.As(err, &e) && (e.Retryable() || e.Kind == kv.LockConflict && h.WaitPolicy == kv.WaitError) {
			err = nil
		}
		return nil, at, err
	}
	switch {
	case !within, held != nil && (held.Version != version || !held.Covers(br.Timestamp)):
		return nil, at, nil
	case held == nil && !schema.IsVersion(br.Responses[0], version):
		c.s.cfg.Env.Probe(rules.PointQuerySawSchemaChange)
		c.schema.stale = true
		return nil, at, nil
	}
	return br.Responses[len(requests)-1].(*kv.GetResponse), br.Timestamp, nil
}

// publishPoint makes later weak snapshots include what a point read has seen, and reports whether that
// has succeeded. The writer may have committed without having reached the timestamp oracle yet.
func (c *Conn) publishPoint(t env.Task, get *kv.GetResponse, readAt hlc.Timestamp) bool {
	switch {
	case !c.s.cfg.Isolation.Honor:
		return true
	case get.Exists:
		return c.s.cfg.Publish(t, get.Timestamp)
	}
	return c.s.cfg.Publish(t, readAt) // the row may just have been deleted
}

// sendPoint sends the result of a point read. No retry can follow, so it bypasses the buffer.
func (c *Conn) sendPoint(s *portal.Statement, key []byte, get *kv.GetResponse) error {
	if err := c.out.stream(); err != nil {
		return err
	}
	if err := c.out.columns(s.Columns); err != nil {
		return err
	}
	if !get.Exists {
		return c.out.done("SELECT 0")
	}
	row, err := s.Point.Decode(key, get.Value)
	if err != nil {
		return err
	}
	c.s.cfg.Env.Charge(env.ClassRow, 1)
	return c.complete("SELECT 1", c.out.rows(row))
}

// addTemplate lets later texts that differ from sql only in their numbers skip parsing and planning.
func (c *Conn) addTemplate(sql string, ran *portal.Statement) {
	if ran.Point == nil || ran.Stamp != c.stamp() {
		return
	}
	c.cache.AddTemplate(sql, ran.Stamp, func(s *portal.Statement, args []types.Datum) (*plan.Plan, error) {
		return c.plan(c.s.catalogs.Newest(&c.vars.Schema, virtualTables()), s, args)
	})
}
