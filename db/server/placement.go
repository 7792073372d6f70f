package server

import (
	"errors"
	"slices"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/sim/env"
)

// How ranges are to be placed is a value of the database, as text, and a rumour:
//
//	operator --Configure--> key --leaseholder of the first range--> gossip --> each store
//
// Its version is the value's timestamp, so that of two wishes all nodes end with the later
// one. A store moves nothing before it has heard the wish: one that began again with what the
// cluster was made with would undo what has been changed since. Who needs it before gossip has
// said it reads it, and tells the others.

// Configure has ranges placed otherwise from now on: change changes what is wanted now, which is
// its own, and may be called more than once. It must leave times to live and sizes as they are,
// for which stores go by their knobs. The stores move replicas and leases by and by. With an error of
// the database it is not known whether the wish counts.
func (s *Server) Configure(t env.Task, change func(*placement.Layout) error) error {
	for {
		old, err := s.readPlacement(t)
		if err != nil {
			return err
		}
		next, err := placement.ParseLayout(string(old.Bytes))
		if err != nil {
			return err
		}
		was := next.Default
		if err = change(next); err == nil {
			err = next.Validate()
		}
		if err == nil && slices.ContainsFunc(next.Configs(), func(c *placement.Config) bool {
			return c.GCTTL != was.GCTTL || c.MinBytes != was.MinBytes || c.MaxBytes != was.MaxBytes
		}) {
			err = errors.New("server: gc.ttlseconds, range_min_bytes and range_max_bytes are no matter of placement: " +
				"start the nodes with the knobs gc.ttl, range.min.bytes and range.max.bytes")
		}
		if err != nil {
			return err
		}
		text := []byte(next.String())
		var version hlc.Timestamp
		if old.Exists {
			version, err = s.db.CPut(t, keys.PlacementKey, text, old.Bytes)
		} else {
			version, err = s.db.CPutAbsent(t, keys.PlacementKey, text)
		}
		if err == nil {
			return s.gossip.PublishVersion(gossip.PlacementKey, text, version, 0)
		}
		if kv.AsError(err).Kind != kv.ConditionFailed {
			return err
		}
	}
}

// readPlacement reads what is wanted. If nobody has changed that, it does not exist, and is
// what the cluster was made with, older than anything.
func (s *Server) readPlacement(t env.Task) (kv.Value, error) {
	v, err := s.db.Get(t, keys.PlacementKey)
	if err == nil && !v.Exists {
		v.Bytes, v.Timestamp = []byte(s.cfg.Placement), hlc.Timestamp{Wall: 1}
	}
	return v, err
}

// publishPlacement tells everyone what is wanted. The leaseholder of the first range does so
// now and then: an operator's node may have died over it.
func (s *Server) publishPlacement(t env.Task) {
	if s.gossip.Stopped() {
		return
	}
	t.SetDeadline(s.env.Mono() + s.gossip.SentinelEvery()) // the sentinel must not be late
	defer t.SetDeadline(0)
	v, err := s.readPlacement(t)
	if err == nil {
		err = s.gossip.PublishVersion(gossip.PlacementKey, v.Bytes, v.Timestamp, 0)
	}
	if err != nil {
		s.env.Log("server: how ranges are to be placed cannot be told: %v", err)
	}
}

// askPlacement reads what is wanted, for a store that has to know.
func (s *Server) askPlacement() {
	if s.asking {
		return
	}
	s.asking = true
	s.env.Go("server: placement", func(t env.Task) {
		s.publishPlacement(t)
		s.asking = false
	})
}

// learnPlacement stores a layout that gossip has delivered.
func (s *Server) learnPlacement(x gossip.Info) {
	l, err := placement.ParseLayout(string(x.Value))
	if err != nil {
		s.env.Log("server: %s: %v", x.Key, err)
		return
	}
	s.layout, s.wantedAt = l, x.Version
	s.wanted = l.Effective()
}

// Wanted returns the newest configured layout that this node knows, or nil, and its version.
func (s *Server) Wanted() (*placement.Layout, hlc.Timestamp) { return s.layout, s.wantedAt }
