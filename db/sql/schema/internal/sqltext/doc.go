// Package sqltext parses, checks and rewrites the SQL text that descriptors store: defaults,
// checks, index predicates, view queries and routine bodies.
//
// Stored text must mean the same in every session, so its names are qualified when it is saved, and
// rewritten when their object is renamed.
package sqltext
