package adversary

import (
	"encoding/binary"
	"time"

	"simulacrum/cluster/internal/forced"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// readAheadLimit is how long a series waits for readAhead, which the held task may block.
const readAheadLimit = 10 * time.Millisecond

// forceFrequentPaths forces each of the frequent paths at the start of a third of the rounds. The rate
// is high, because a round has only a few dozen batches.
func (x *Test) forceFrequentPaths(intN func(int) int) {
	for _, path := range forced.FrequentPaths() {
		if intN(3) > 0 {
			continue
		}
		d := pick(intN, requestLimit/3, requestLimit, 3*requestLimit)
		x.log("%s for %s", path, d)
		for _, m := range x.Machines {
			x.healAfter(d, x.Cluster.Buggify(m.Name(), path, always/2).Heal)
		}
	}
}

// surroundLateRequest makes moves around a late request that locks keys. By itself such a request mostly
// repeats what is there. It differs if a read has moved it, and does harm if another transaction meets
// its lock before the coordinator's next step.
func (x *Test) surroundLateRequest(t env.Task, ba *kv.BatchRequest, deliver func()) {
	at := target{rangeID: ba.RangeID, batch: ba}
	locksTestKeys := ba.Txn != nil && ba.Locks() && ba.Span().Overlaps(keySpan())
	if locksTestKeys && x.mayMove() && x.chance(50) {
		x.read(t, at)
	}
	x.log("%s arrives late", ba)
	deliver()
	if locksTestKeys && x.mayMove() && x.model.committing(ba.Txn.ID) {
		x.movesLeft--
		oneOf(x, x.conflict, x.conflict, x.forcePush)(t, at)
	}
}

// readAhead reads in all ranges as far in the future as a transaction that has written to a global table.
// Most reads are below the start of the next lease, which hides a timestamp cache that has lost them.
// The keys lie between those that clients write, so few commits have to wait.
func (x *Test) readAhead(t env.Task) {
	x.await(t, readAheadLimit, x.spawn(func(t env.Task, s *server.Server) {
		var id kv.TxnID
		binary.BigEndian.PutUint64(id[:], x.rng.Uint64())
		now := s.Clock().Now()
		ba := &kv.BatchRequest{Header: kv.Header{Txn: kv.NewTxn(id, "read ahead", 1, now, now), Deadline: catchUpLimit}}
		ba.Txn.Refreshed(now.Add(x.MaxOffset + replica.ReadTunables(s.Env()).ClosedLead))
		for _, k := range x.model.keys {
			ba.Requests = append(ba.Requests, &kv.GetRequest{Key: keys.Key(string(k) + "~")})
		}
		x.log("%s", ba)
		s.Router().Send(t, ba) // the check invariants compares the reads with each later cache
	}))
}
