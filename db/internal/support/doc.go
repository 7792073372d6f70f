// Package support lets stores promise each other not to replace their Raft leaders for a while. Leases
// rest on these promises (see db/replica), and their heartbeats are the one signal of a store's health.
//
//	  store A, once in each round                      store B
//	sync a bound above all promises
//	send a heartbeat to each peer  ---------------->  extend the promise to A
//	                               <----------------  (in B's next round) epoch, until
//
// A promise lasts until a time on the supporter's clock. Once that has passed, its epoch has ended permanently,
// and a later promise has a higher one. So two promises of one epoch show that support never lapsed
// between them. Epochs are not stored. A restarted store begins new ones, and takes no part in elections
// until its clock has passed the stored bound. Its peers let their promises to it end, and then begin new epochs too.
//
// A heartbeat waits for the processor, for a synced write and for the link, and is echoed. Its round trip
// and its losses therefore show each kind of slowness. A store is slow if even its best peer is far slower
// to answer than the other stores find theirs. Its peers then end their promises to it once, in case it
// cannot hand its leases over.
//
// The cost is one sync for each store and one message for each pair of stores that share a range, in each
// round. It does not depend on the number of ranges.
package support
