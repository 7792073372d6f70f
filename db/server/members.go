package server

import (
	"fmt"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/sim/env"
)

// Member is a node as another one sees it.
type Member struct {
	liveness.Record
	Address, Locality string // empty if gossip has not reported them
	Live              bool
}

// Members reads the liveness records of all nodes, including decommissioned ones. An admitted node
// that has never started has a record with only its ID.
func (s *Server) Members(t env.Task) (members []Member, err error) {
	admitted, err := s.admitted(t)
	if err != nil {
		return nil, err
	}
	if err := s.liveness.ReadAll(t); err != nil {
		return nil, err
	}
	for _, seen := range s.liveness.Records() {
		n := seen.NodeID
		members = append(members, Member{seen.Record, s.peers.address(n), (*topology)(s).Locality(n), s.liveness.IsLive(n, s.clock.Present())})
	}
	for _, n := range admitted {
		if !s.liveness.Record(n).Exists() {
			members = append(members, Member{Record: liveness.Record{NodeID: n}})
		}
	}
	return members, nil
}

func (s *Server) admitted(t env.Task) ([]kv.NodeID, error) {
	if s.cfg.Admitted == nil {
		return nil, nil
	}
	return s.cfg.Admitted(t)
}

// memberRecord reads a node's liveness record. It creates that of an admitted node that has none.
func (s *Server) memberRecord(t env.Task, n kv.NodeID) (liveness.Seen, error) {
	seen, err := s.liveness.Read(t, n)
	if err != nil || seen.Exists() {
		return seen, err
	}
	admitted, err := s.admitted(t)
	if err != nil || !slices.Contains(admitted, n) {
		return seen, err
	}
	return s.liveness.Register(t, n)
}

// Ranges reads the descriptors of all ranges from the meta ranges. It uses one transaction, because
// it could otherwise miss half of a range that splits meanwhile.
func (s *Server) Ranges(t env.Task) (ranges []*kv.RangeDescriptor, err error) {
	var rows []kv.KeyValue
	err = s.db.Txn(t, func(tx *kv.TxnHandle) (err error) {
		rows, err = tx.Scan(t, keys.Meta1, keys.Meta2End, 0)
		return err
	})
	if err != nil {
		return nil, err
	}
	listed := map[kv.RangeID]bool{} // a range may be in both meta1 and meta2
	for _, row := range rows {
		d, err := kv.ParseDescriptor(row.Value)
		if err != nil {
			return nil, fmt.Errorf("server: %s: %w", row.Key, err)
		}
		if !listed[d.RangeID] {
			listed[d.RangeID], ranges = true, append(ranges, d)
		}
	}
	return ranges, nil
}
