// Package polygraph orders the nodes of a directed graph when some of its edges are a
// choice. Each key of a database is a group of items (a version, or several that are known
// to follow each other), and no two items of a group may overlap: one must end before the
// other begins. Whether such an order exists is what serializability of blind writes comes
// down to (Papadimitriou, 1979, calls such a graph a polygraph), and it is NP-complete.
//
// The search keeps one order of all nodes at all times, which satisfies the edges so far
// (Pearce and Kelly, 2006), and begins with the order in which things seem to have
// happened. Where two items overlap in it, it chooses which of them comes first. A choice
// that closes a cycle teaches a clause, from which it jumps back (conflict-driven clause
// learning, Marques-Silva and Sakallah, 1999). Most histories of a correct database need a
// few choices; a wrong one is refuted by a handful of cycles, which together leave no
// order for some items: that is the evidence.
//
// Promises: the same problem gives the same answer; the work is bounded by a count of
// steps, beyond which the answer is unknown.
package polygraph
