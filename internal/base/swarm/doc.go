// Package swarm records and pins the choices that shape each round of a randomized test, such as
// which kinds of calls and faults it uses.
//
// A bug often needs a combination that one round in thousands has. A run whose rounds all have the
// choices of a failing round fails on many seeds, because the calls and their timing are still drawn.
//
// Pinned choices are text, with one line for each name. A number is written with its limit, so that
// a changed generator is noticed:
//
//	calls: 4/5, 0/5, 2/5
//	moves: conflict, split at a key
package swarm
