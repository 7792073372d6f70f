// Package admission protects a node whose processor is overloaded.
//
//	new SQL transactions ---+
//	                        +--> Queue, by priority --> run queue <-- Raft, liveness, gossip,
//	batches of other nodes -+      |                                  transactions with locks
//	                               v
//	                          ErrOverloaded
//
// A node runs its events in order of arrival, so a long run queue delays heartbeats as much as
// requests. The Queue holds new work back until the run queue is short. Work that keeps the cluster
// alive, or that releases locks, does not pass through it.
//
// Fault model: the processor may be slow or paused for any time. Work that is rejected has not
// started, so it is safe to retry.
package admission
