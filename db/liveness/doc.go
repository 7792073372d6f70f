// Package liveness records which nodes are members of the cluster, and which of them are alive. Placement
// uses that to replace dead nodes. SQL uses its epochs to end the table locks and descriptor leases of a
// gateway that has died. The leases of ranges do not depend on it: see db/internal/support.
//
// Each node has one record in the database, under keys.NodeLivenessKey:
//
//	{node, revision, epoch, expiration, draining, membership}
//
//	   the node itself                     any other node
//	     heartbeat: expiration := now + 6 s  increment: epoch := epoch + 1, once the
//	     at its start: epoch := epoch + 1       expiration has passed by its clock
//	            \                                 /
//	             conditional put of the exact record that was seen
//	                            |
//	                   the newest record  ---gossip--->  caches of all nodes
//
// A node may rely on its epoch until a maximum clock offset before the expiration that its last heartbeat
// has confirmed. Another node can end that epoch only after the expiration has passed by its own clock. So
// the two never overlap while the clocks are within the maximum offset. If they are not, a node may use an
// ended epoch for as long as the excess, but the records stay consistent.
//
// Every write is a conditional put that adds one to the revision. So a late put finds another record, and
// does nothing. A put with an ambiguous result is looked up, and otherwise the next one finds out.
//
// The leaseholder of the records gossips all expirations in one message, every three quarters of a second
// (Served). The caches are therefore late. That is harmless, since a node acts against another only by a
// conditional put, which fails if its cache was wrong.
//
// Membership goes from active to decommissioning, and from there back or on to decommissioned, which is
// final. Package placement decides whether a node that is not live counts as dead (View, Status).
package liveness
