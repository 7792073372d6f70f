package store

import (
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
)

// ClusterView is what this node knows of all stores by gossip and liveness. It is late, and
// may be wrong.
type ClusterView interface {
	// Stores are the stores that are known, this one among them, each once, with locality
	// and capacity as they said of themselves and the status that their node has at time
	// now. Whether one is throttled is for the caller to say. The caller may keep and change
	// the list.
	Stores(now hlc.Timestamp) []placement.Store
	// RoundTrips are those between regions that nodes have measured. The caller must not change them.
	RoundTrips() []placement.RoundTrip
	// Told is when a store said what is known of its capacity (the version of the info):
	// what has happened since is not in its figures. Empty for a store that is not known.
	Told(s kv.StoreID) hlc.Timestamp
	// Wanted is what is wanted of all ranges, sizes apart, which each store's knobs say. Nil:
	// nobody has said so yet, and nothing is moved. What is wanted later is another Layout.
	Wanted() *placement.Layout
	// AskWanted finds out what is wanted, if that is not known, before somebody says it.
	AskWanted()
	// Fullness returns the level that a store has published last.
	Fullness(kv.StoreID) Fullness
	// Offline reports whether a store has published that its disk has failed or stalled.
	Offline(kv.StoreID) bool
	// PublishCapacity gossips the capacity of a local store at once.
	PublishCapacity(kv.StoreID)
}
