package server

import (
	"slices"
	"time"

	"simulacrum/db/gossip"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// slowAttribute marks a store in gossip whose disk or links are slow. Older builds ignore it.
const slowAttribute = "slow-store"

// healthCheckEvery is how often a node looks for changes in the health of its stores.
const healthCheckEvery = time.Second

func isSlow(d *gossip.StoreDescriptor) bool { return slices.Contains(d.Attributes, slowAttribute) }

// watchStores gossips a store's descriptor when the store stalls, becomes slow or recovers.
// A stall also ends the node's epoch, and with it the store's leases. Heartbeats continue, because
// the SQL sessions of the node need them.
func (s *Server) watchStores(t env.Task) {
	var links linkMonitor
	var trips []roundTrip
	for {
		due := s.env.Mono() + healthCheckEvery
		if t.Sleep(healthCheckEvery) != nil || s.stopping {
			return
		}
		now := s.env.Mono()
		trips = s.appendRoundTrips(trips[:0])
		links.check(now, now-due, trips)
		for _, d := range s.disks {
			stalled, slow := d.store.Stalled(), d.store.Slow() || links.slow(now)
			if stalled == d.stalled && slow == d.slow {
				continue
			}
			s.env.Log("server: s%d: stalled: %t, slow disk: %t, slow links: %t", d.id, stalled, d.store.Slow(), links.slow(now))
			if stalled && !d.stalled && len(s.disks) == 1 { // with several disks, no lease is epoch-based
				s.liveness.Resign()
			}
			d.stalled, d.slow = stalled, slow
			s.publishStore(d, d.capacity())
		}
	}
}

// appendRoundTrips appends the round trips to the peers that were measured recently.
func (s *Server) appendRoundTrips(trips []roundTrip) []roundTrip {
	for _, n := range s.peers.ids {
		if rtt, ok := s.rpc.RTT(s.peers.address(n)); ok && n != s.cfg.NodeID {
			trips = append(trips, roundTrip{to: n, time: rtt, latest: s.rpc.LatestRTT(s.peers.address(n))})
		}
	}
	return trips
}

// Lossy reports whether the link to a node seems to lose many messages.
func (tr *transport) Lossy(to kv.NodeID) bool { return tr.rpc.Lossy(tr.peers.address(to)) }
