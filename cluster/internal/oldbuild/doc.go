// Package oldbuild is the interface between a cluster and nodes that run the code of another commit.
//
//	cluster --> oldbuild <-- copy of adapter --> copy of the commit's db
//
// internal/host/twobuilds makes the copies, whose Go types differ from the working tree's. So the interface
// has only plain types, those of sim/env, and values in their stored encodings.
//
// Fault model: that of any node. A value that the other side cannot decode is a violation.
//
// Both builds share the working tree's libraries. Nodes of the old build report their commands and
// contents, but not their reads, votes, lock tables or uses of descriptors. Forced elections skip
// them, and races and the check programs are refused.
package oldbuild
