package server

import (
	"slices"
	"strings"

	"simulacrum/db/gossip"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/rules"
	"simulacrum/db/store"
	"simulacrum/sim/env"
)

// startGossip has the node tell others of itself, and learn of them.
func (s *Server) startGossip() {
	s.stores.reserve = store.NewSpaceReserve(s.env)
	s.gossip = gossip.New(gossip.Config{
		Env: s.env, RPC: s.rpc, Clock: s.clock, Cluster: s.cfg.Cluster,
		Self: gossip.NodeDescriptor{NodeID: s.cfg.NodeID, Address: s.env.Name(), Incarnation: s.incarnation,
			Locality: s.cfg.Locality},
		Bootstrap: append(slices.Clone(s.cfg.Join), s.peers.addresses()...),
	})
	s.gossip.OnChange(gossip.NodePrefix, func(x gossip.Info) {
		d, err := gossip.DecodeNodeDescriptor(x.Value)
		if err != nil {
			s.env.Log("server: %s: %v", x.Key, err)
			return
		}
		if s.peers.learn(d, x.Version) {
			s.env.Probe(rules.AddressClaimedTwice)
		}
	})
	s.gossip.OnChange(gossip.StorePrefix, func(x gossip.Info) {
		d, err := gossip.DecodeStoreDescriptor(x.Value)
		if err != nil {
			s.env.Log("server: %s: %v", x.Key, err)
			return
		}
		s.stores.learn(d, x.Version, s.env.Mono())
	})
	s.gossip.OnChange(gossip.SentinelKey, s.learnFirst)
	s.gossip.OnChange(gossip.PlacementKey, s.learnPlacement)
	s.gossip.OnChange(gossip.SchemaKey, func(gossip.Info) {
		s.sql.News()
		s.followSchema()
	})
	s.gossip.Start()
	for _, d := range s.disks {
		s.env.Go("server: statements", func(t env.Task) { s.publish(t, d) })
	}
	s.env.Go("server: sentinel", s.publishSentinel)
}

// announceSchema has all nodes look at the SQL schema. Nothing but time hangs on whether they hear of it.
func (s *Server) announceSchema() {
	if err := s.gossip.PublishVersion(gossip.SchemaKey, nil, s.clock.Now(), 0); err != nil {
		s.env.Log("server: %v", err)
	}
}

// learnFirst takes in where the first range is, which everybody has to know.
func (s *Server) learnFirst(x gossip.Info) {
	if len(x.Value) == 0 {
		return
	}
	d, err := kv.ParseDescriptor(x.Value)
	if err != nil {
		s.env.Log("server: %s: %v", x.Key, err)
		return
	}
	if d.Generation > s.first.Generation {
		s.first = d
	}
}

// seldom is how many times the interval may pass until a node says again what its store
// holds, though it is as it was.
const seldom = 6

// publish tells everyone what the node's store holds. What it said last stays known when
// the node is down: those who replace its replicas ask how large the store was. What has
// changed is said twice: a store that moved something takes the first statement after it
// for one from before it if their clocks may say so.
func (s *Server) publish(t env.Task, d *localStore) {
	every := env.Duration(s.env, knobPublish)
	var said gossip.StoreCapacity
	for same := 0; t.Err() == nil && !s.stopping; same++ {
		now := d.capacity()
		if now.Differs(&said) {
			said, same = now, 0
		}
		if same <= 1 || same%seldom == 0 {
			s.publishStore(d, now)
		}
		t.Sleep(every)
	}
}

// trips are the round trips to other regions that the node has measured, by name of the region.
func (s *Server) trips() []gossip.Trip {
	var all []gossip.Trip
	own, ok := s.cfg.Locality.Value(placement.RegionKey)
	if !ok {
		return nil
	}
	for _, n := range s.peers.ids {
		p := s.peers.known[n]
		if p.desc == nil || p.address == "" {
			continue
		}
		region, _ := p.desc.Locality.Value(placement.RegionKey)
		rtt, measured := s.rpc.RTT(p.address)
		if region == own || region == "" || !measured {
			continue
		}
		i, known := slices.BinarySearchFunc(all, region, func(t gossip.Trip, region string) int { return strings.Compare(t.Region, region) })
		if !known {
			all = slices.Insert(all, i, gossip.Trip{Region: region, Time: rtt})
		}
		all[i].Time = min(all[i].Time, rtt)
	}
	return all
}

// publishSentinel tells everyone that the leaseholder of the first range can be reached,
// while this node is it, and where its replicas are if they are not as they began: no
// index says so. If nobody uses the range, its leader takes the lease for that: who comes
// back after it has moved would look for it where it was. With it goes how ranges are to be placed.
func (s *Server) publishSentinel(t env.Task) {
	first := s.cfg.Ranges[0].RangeID
	for t.Sleep(s.gossip.SentinelEvery()) == nil {
		r := s.Replica(first)
		if r != nil && !r.HoldsLease() && r.Tends() {
			s.env.Probe(rules.FirstRangeWoken)
			t.SetDeadline(s.env.Mono() + s.gossip.SentinelEvery())
			s.sendToStore(t, &kv.BatchRequest{Header: kv.Header{RangeID: first, Gateway: s.cfg.NodeID},
				Requests: []kv.Request{&kv.RequestLeaseRequest{Key: r.Desc().StartKey}}})
			t.SetDeadline(0)
		}
		if r != nil && r.HoldsLease() {
			var where []byte
			if r.Desc().Generation > s.cfg.Ranges[0].Generation {
				where = r.Desc().Encode(nil)
			}
			s.gossip.PublishSentinel(where)
			s.publishPlacement(t)
			if s.again {
				s.followSchema()
			}
		}
	}
}
