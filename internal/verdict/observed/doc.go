// Package observed judges transactions of which a coordinator told what they read and wrote: the spans, and the
// versions that it found there. Values do not matter, and the programs need not write any that are unique. So it
// judges programs that were made for another purpose.
//
//	[]Txn ─▶ versions of each key, by commit timestamp
//	          ├─ upwards:   each read found the newest versions at its timestamp; a span had as many keys as there were
//	          ├─ downwards: a timestamp is above the versions that clients had written or read before (no stale reads)
//	          └─ what contradicts goes to package graph, which finds the cycle and names it
//
// The order of commit timestamps is the witness: if every transaction fits into it, they are serializable, phantoms
// included. That takes O(n log n) time and O(n) memory, n being what was read and written, whatever is in the spans.
//
// A read makes older reads stale only once its transaction has committed, and only for the keys that it returned or named.
//
// Below Serializable, each read is judged at its own snapshot. In addition, no other transaction may write a
// row between the read that locks or updates it and the commit.
//
// What transactions may be like: of unknown outcome (they count if a read shows a version that they alone can have
// written), reads of the past, reads that leave out what is locked. Writers that were not observed may exist: what
// they write is known once it is read, and how it vanishes is not judged.
package observed
