// Package attempts judges each attempt of a transaction at its coordinator, whether or not it
// commits. So it covers all clients, and the retries that a SQL gateway hides from them.
//
// The check "attempt-reads" requires that an attempt reads its own writes, and that a serializable
// attempt finds the same value when it reads a key again. It does not see the reads that other nodes
// make for a distributed query.
//
// The check "needless-restarts" bounds the restarts of a transaction that has no lasting rival.
// Contention and faults justify any number of restarts, but only while they last. A conflict at a
// timestamp from before the attempt began is over, and an attempt at the present would not have met
// it. Only such restarts count, so the bound depends on no knob and needs no excuse for faults.
package attempts
