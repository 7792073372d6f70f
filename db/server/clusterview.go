package server

import (
	"slices"
	"time"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/store"
)

// stores are what the stores that this node has ever heard of said of themselves last.
type stores struct {
	ids   []kv.StoreID // ascending
	known map[kv.StoreID]statement
	trips []placement.RoundTrip // between regions, by what is known; nil: to be found out
	// reserve follows from the knobs of this node, and is assumed for all stores.
	reserve store.SpaceReserve
}

// statement is what a store said, and when.
type statement struct {
	*gossip.StoreDescriptor
	at           hlc.Timestamp
	offlineSince time.Duration // Mono, when this node first heard that the store is offline
}

// learn takes in what a store says of itself.
func (st *stores) learn(d *gossip.StoreDescriptor, at hlc.Timestamp, now time.Duration) {
	if st.known == nil {
		st.known = map[kv.StoreID]statement{}
	}
	if old, ok := st.known[d.StoreID]; ok && isOffline(old.StoreDescriptor) {
		now = old.offlineSince
	} else if !ok {
		i, _ := slices.BinarySearch(st.ids, d.StoreID)
		st.ids = slices.Insert(st.ids, i, d.StoreID)
	}
	st.known[d.StoreID], st.trips = statement{d, at, now}, nil
}

// clusterView is a Server as the store.ClusterView of its store.
type clusterView Server

var _ store.ClusterView = (*clusterView)(nil)

// Stores implements store.ClusterView. It leaves out a store if its node or that node's liveness
// record is unknown. A node whose record has expired is only suspect while it answers pings.
func (v *clusterView) Stores(now hlc.Timestamp) []placement.Store {
	all := make([]placement.Store, 0, len(v.stores.ids))
	for _, id := range v.stores.ids {
		d := v.stores.known[id]
		status, known := v.liveness.Status(d.NodeID, now)
		node := v.peers.known[d.NodeID].desc
		if node == nil { // it has been silent since before this incarnation
			node, _ = v.gossip.LastNode(d.NodeID)
		}
		if !known || node == nil {
			continue
		}
		if status == placement.Unavailable && (d.NodeID == v.cfg.NodeID || v.rpc.Healthy(node.Address)) {
			// All records expire behind a slow leaseholder of theirs, which must still find a successor.
			status = placement.Suspect
		}
		if node.Draining && status == placement.Live {
			status = placement.Draining // its record may not say so yet
		}
		if isOffline(d.StoreDescriptor) {
			// The store is silent although its node is not.
			settings := placement.ReadSettings(v.env)
			status = max(status, settings.Status(placement.Liveness{Silent: max(v.env.Mono()-d.offlineSince, 1)}))
		}
		c := &d.Capacity
		all = append(all, placement.Store{ID: id, Node: d.NodeID, Locality: node.Locality, Attributes: slices.Concat(node.Attributes, d.Attributes),
			Capacity: v.stores.usableCapacity(c), Used: c.Used, Ranges: c.Ranges, Leases: c.Leases, Load: c.Load, Status: status})
	}
	return all
}

// RoundTrips implements store.ClusterView.
func (v *clusterView) RoundTrips() []placement.RoundTrip {
	if v.stores.trips != nil {
		return v.stores.trips
	}
	all := []placement.RoundTrip{}
	for _, id := range v.stores.ids {
		d := v.stores.known[id]
		node := v.peers.known[d.NodeID].desc
		if node == nil {
			continue
		}
		from, _ := node.Locality.Value(placement.RegionKey) // of one without, there are no trips
		for _, t := range d.Trips {
			a, b := placement.Region(min(from, t.Region)), placement.Region(max(from, t.Region))
			i := slices.IndexFunc(all, func(r placement.RoundTrip) bool { return r.A[0] == a[0] && r.B[0] == b[0] })
			if i < 0 {
				i, all = len(all), append(all, placement.RoundTrip{A: a, B: b, Time: t.Time})
			}
			all[i].Time = min(all[i].Time, t.Time)
		}
	}
	v.stores.trips = all
	return all
}

// Wanted implements store.ClusterView. Until it is known who is there nothing is wanted.
func (v *clusterView) Wanted() *placement.Layout {
	if !v.liveness.Informed() {
		return nil
	}
	return v.wanted
}

// AskWanted implements store.ClusterView.
func (v *clusterView) AskWanted() {
	if v.wanted == nil {
		(*Server)(v).askPlacement()
	}
}

// Told implements store.ClusterView.
func (v *clusterView) Told(s kv.StoreID) hlc.Timestamp { return v.stores.known[s].at }
