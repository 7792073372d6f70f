package server

import (
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/store"
	"simulacrum/sim/env"
)

// tableSplits is the state of the task that gives each new table a range of its own, which the
// stores then spread over the cluster. The node that follows the schema runs it.
type tableSplits struct {
	running bool
	pending bool     // the schema has changed since the task last read it
	last    keys.Key // the start of the newest table that this incarnation has dealt with
}

const (
	// tableSplitDelay batches the tables of a migration, and skips those that are dropped at once.
	tableSplitDelay   = 2 * time.Second
	tableSplitTimeout = 30 * time.Second
)

// splitTablesSoon starts the task unless it is running.
func (s *Server) splitTablesSoon() {
	state := &s.tableSplits
	if state.pending = true; state.running || !s.splitsTables() {
		return
	}
	state.running = true
	s.env.Go("server: table splits", func(t env.Task) {
		defer func() { state.running = false }()
		for state.pending && !s.stopping {
			state.pending = false
			if t.Sleep(tableSplitDelay) != nil {
				return
			}
			t.SetDeadline(s.env.Mono() + tableSplitTimeout)
			if err := s.splitNewTables(t); err != nil {
				s.env.Log("server: splitting new tables: %v", err)
				state.pending = true
			}
			t.SetDeadline(0)
		}
	})
}

// splitsTables reports whether a store of this node has few enough ranges to add one for a table.
func (s *Server) splitsTables() (ok bool) {
	s.eachStore(func(st *store.Store) { ok = ok || st.SplitsTables() })
	return ok
}

// splitNewTables splits at the start of each table after tableSplits.last. Table IDs ascend.
func (s *Server) splitNewTables(t env.Task) error {
	var starts []keys.Key
	err := s.db.Txn(t, func(tx *kv.TxnHandle) (err error) {
		starts, err = s.sql.TableStarts(t, tx)
		return err
	})
	if err != nil {
		return err
	}
	for _, k := range starts {
		if !s.tableSplits.last.Less(k) || !s.splitsTables() {
			continue
		}
		if _, err := s.db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k}); err != nil {
			return err
		}
		s.tableSplits.last = k
	}
	return nil
}
