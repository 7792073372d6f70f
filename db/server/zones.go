package server

import (
	"slices"

	"simulacrum/db/gossip"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/sim/env"
)

// Where tables belong follows from the schema, which DDL changes and this task reads:
//
//	DDL --commit--> descriptors --gossip: the schema has changed--> leaseholder of the first range --> how ranges are to be placed --> gossip
//
// Parts of the layout that lie among tables are those of the schema: the task puts the present ones in the place of all others.

// follow is what a node knows of its task.
type follow struct {
	following bool // it runs
	again     bool // the schema has changed since it last read that
}

// followSchema has the layout follow the schema, if this node holds the lease of the first range.
func (s *Server) followSchema() {
	s.again = true // also for when it takes that lease
	r := s.Replica(s.cfg.Ranges[0].RangeID)
	if r == nil || !r.HoldsLease() || s.stopping || s.following {
		return
	}
	s.following = true
	s.env.Go("server: placement of tables", func(t env.Task) {
		defer func() { s.following = false }()
		for s.again && t.Err() == nil {
			s.again = false
			t.SetDeadline(s.env.Mono() + 3*s.gossip.SentinelEvery())
			if err := s.placeTables(t); err != nil {
				s.env.Log("server: the placement of tables does not follow the schema yet: %v", err)
				s.again = true // with the next sentinel
				return
			}
			s.splitTablesSoon()
		}
	})
}

// placeTables reads the schema and writes the layout that follows from it, in one transaction.
func (s *Server) placeTables(t env.Task) error {
	var text []byte
	var tx *kv.TxnHandle
	var borders []keys.Key
	err := s.db.Txn(t, func(x *kv.TxnHandle) error {
		tx, text, borders = x, nil, nil
		old, err := x.Get(t, keys.PlacementKey)
		if err != nil {
			return err
		}
		now := string(old.Bytes)
		if !old.Exists {
			now = s.cfg.Placement
		}
		l, err := placement.ParseLayout(now)
		if err != nil {
			return err
		}
		parts, version, err := s.sql.Layout(t, x, l.Default)
		if err != nil || version == 0 {
			return err
		}
		for _, p := range parts {
			borders = append(borders, p.Span.Key)
		}
		l.Parts = amongTables(l.Parts, parts)
		if err := l.Validate(); err != nil {
			return err
		}
		if next := l.String(); next != now {
			text = []byte(next)
			return x.Put(t, keys.PlacementKey, text)
		}
		return nil
	})
	if err != nil || text == nil {
		return err
	}
	if err := s.gossip.PublishVersion(gossip.PlacementKey, text, tx.CommitTimestamp(), 0); err != nil {
		return err
	}
	// The stores divide ranges at these keys by themselves, one after another; so they can move at once.
	for _, k := range borders {
		if _, err := s.db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k}); err != nil {
			break
		}
	}
	return nil
}

// amongTables puts parts of tables in the place of those that there are. What an operator wants of keys on both sides goes on to hold there.
func amongTables(all, tables []placement.Part) []placement.Part {
	out := slices.Clone(tables)
	for _, p := range all {
		for _, side := range []keys.Span{{Key: keys.Min, EndKey: keys.SystemEnd}, {Key: keys.ClientStart, EndKey: keys.Max}} {
			if s, ok := p.Span.Intersect(side); ok {
				out = append(out, placement.Part{Span: s, Config: p.Config})
			}
		}
	}
	slices.SortFunc(out, func(a, b placement.Part) int { return a.Span.Key.Compare(b.Span.Key) })
	return out
}
