package kvclient

import (
	"math/rand/v2"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Txns is a kv.TxnStarter: it begins transactions that are coordinated in this
// process. See the package comment.
type Txns struct {
	p       env.Process
	clock   *hlc.Clock
	below   kv.Sender
	gateway kv.NodeID
	set     txnSettings
	rand    *rand.Rand
	metrics TxnMetrics
	hearts  hearts

	ruleBroken func(description string) // see CheckRules; may be nil
	observer   Observer                 // may be nil
}

// NewTxns returns a starter of transactions that send their batches to below, a
// Router as a rule. clock is that of the gateway, which is this process.
func NewTxns(p env.Process, clock *hlc.Clock, below kv.Sender, gateway kv.NodeID) *Txns {
	s := &Txns{p: p, clock: clock, below: below, gateway: gateway, set: readTxnSettings(p), rand: p.Rand("kvclient.txn")}
	s.hearts = hearts{p: p, period: s.set.heartbeat}
	return s
}

// Fit keeps the records of transactions, which list their locks and writes in flight, well below what ranges let one batch write.
func (s *Txns) Fit(room int64) {
	s.set.inFlightBytes = int(min(int64(s.set.inFlightBytes), room/8))
	s.set.lockSpanBytes = int(min(int64(s.set.lockSpanBytes), room/4))
}

// Metrics are the counts so far.
func (s *Txns) Metrics() TxnMetrics { return s.metrics }

// Begin implements kv.TxnStarter. Nothing is sent yet.
func (s *Txns) Begin(_ env.Task, o kv.TxnOptions) (kv.TxnSender, *kv.Error) {
	if o.Priority < 0 {
		return nil, kv.Errorf(kv.BadRequest, "priority %d", o.Priority)
	}
	if !o.Isolation.Valid() {
		return nil, kv.Errorf(kv.BadRequest, "isolation level %d", o.Isolation)
	}
	s.metrics.Begun++
	return s.newCoordinator(o), nil
}

// begin returns a transaction at the current time.
func (s *Txns) begin(name string, priority int32, commitWait bool) *kv.Txn {
	now := s.clock.Now()
	if priority == 0 {
		priority = 1 + s.rand.Int32N(kv.MaxDrawnPriority)
	}
	txn := kv.NewTxn(kv.NewTxnID(s.rand.Uint32(), s.gateway, now), name, priority, now, now.Add(s.clock.MaxOffset()))
	txn.CommitWait = commitWait
	return txn
}
