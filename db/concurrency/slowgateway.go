package concurrency

import (
	"time"

	"simulacrum/db/kv"
)

// slowGatewayGrace is how long a transaction of a slow gateway may keep others waiting, from its first
// lock. Most transactions of a gateway that is only a little slow end sooner.
const slowGatewayGrace = time.Second

// Overtakes reports whether a push need not wait, because the pushee has held its locks for too long on
// a slow gateway. That gateway's heartbeats keep it alive, so it could block others longer than a crash would.
func (s *Sequencer) Overtakes(req *kv.PushTxnRequest) bool { return s.untilOvertaking(req) == 0 }

// untilOvertaking returns 0 if a push overtakes its pushee, and otherwise when to ask again.
func (s *Sequencer) untilOvertaking(req *kv.PushTxnRequest) time.Duration {
	lags := func(id kv.TxnID) bool { return s.cfg.Lags != nil && s.cfg.Lags(kv.GatewayOf(id)) }
	// The transactions of slow gateways would otherwise abort each other, and none would finish.
	if req.Type == kv.PushTouch || !lags(req.Pushee.ID) || lags(req.Pusher.ID) {
		return slowGatewayGrace
	}
	age := time.Duration(s.cfg.Clock.Now().Wall - req.Pushee.MinTS.Wall)
	return max(slowGatewayGrace-age, 0)
}
