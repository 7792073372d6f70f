package store

import (
	"encoding/binary"

	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// ID returns the store's ID.
func (s *Store) ID() kv.StoreID { return s.cfg.StoreID }

// Engine returns the store's engine.
func (s *Store) Engine() *storage.Engine { return s.cfg.Engine }

// LastIncarnation returns the number of the last incarnation of the store in an engine, or 0.
func LastIncarnation(rd storage.Reader) (uint32, error) {
	v, _, err := rd.Get(incarnationKey)
	if err != nil || len(v) != 4 {
		return 0, err
	}
	return binary.BigEndian.Uint32(v), nil
}

// ReserveIncarnation durably records the number of the next incarnation of the store in an engine.
func ReserveIncarnation(t env.Task, engine *storage.Engine, n uint32) error {
	var b storage.Batch
	b.Put(incarnationKey, binary.BigEndian.AppendUint32(nil, n))
	return engine.CommitDurably(t, &b, "store: incarnation")
}

// Abandon stops a store whose disk has failed, in a process that continues. Requests that wait in
// its replicas fail. VisitReplicas still lists the replicas, which are gone.
func (s *Store) Abandon() {
	s.Stop()
	for _, r := range s.replicas {
		r.Abandon()
	}
}
