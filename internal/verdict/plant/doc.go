// Package plant shows that a check of a history could have failed. After the check has passed, it
// plants one anomaly in a copy of the history and runs the check again. If the history has no place
// for an anomaly, or the check misses it, the verdict becomes vacuous.
//
//	history ─▶ Index ─▶ Anomaly ─▶ Trial{planted excerpt, same excerpt unchanged} ─▶ Conclude
//
// An anomaly changes what the system answered. It adds no reads, since it could then be planted in
// a history that observed nothing. Places are chosen without randomness, so a history always gets
// the same verdict.
//
// A second check of the whole history would at least double the cost, and a search takes far longer
// to refute a history than to accept it. So a trial uses an excerpt: see Scope. Cutting a history
// could itself make it invalid, so a rejection counts only if the unchanged excerpt is accepted.
//
// A consistency level needs an anomaly of its own, which the next weaker level allows: see Levels.
//
// One place does not make a test. CountReadBack and RequireReadBack also require that the clients
// read most of their writes back.
//
// The share of writes whose loss would have been noticed is computed from the index, because
// planting each loss takes quadratic time. It is a lower bound, which TestCoveredWrites compares
// with a store that loses each write in turn. Its one assumption is stated at register.settled.
//
// Code outside of the checker packages calls checks through this package, which
// TestEveryCheckIsPlanted enforces. So it also has package proof complete their violations.
package plant
