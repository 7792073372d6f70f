// Package weak decides the consistency models between read committed and serializability that
// package graph does not: read atomic, causal consistency, Adya's intermediate levels, the session
// guarantees and others. docs/reference/histories.md defines each.
//
// The input is a history that satisfies read committed. It satisfies a model if its transactions
// have a commit order in which no read misses a write that the model makes visible to it. The
// commit order fixes the order of each key's versions. Lists reveal most of it; for registers it
// must be searched for:
//
//	constraints ─ topological sort ─▶ candidate order ─ the model's rule ─▶ violations
//	     ▲                                                                     │
//	     └──── reverse one pair of transactions that each violation assumes ◀──┘
//
// A violation that assumes one undecided pair forces the opposite order. One that assumes several
// needs a decision, which the search takes back if it leads to a conflict. A conflict that depends
// on no decision refutes the history.
//
// The search is complete, deterministic and bounded by steps; beyond the bound the verdict is unknown.
package weak
