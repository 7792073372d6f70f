// Package levels is the workload "mixed-levels". Each transaction draws READ COMMITTED, REPEATABLE
// READ or SERIALIZABLE, and then uses a few contended rows in a way that is correct at that level:
// transfers, parents and children, unique values, bookings, seats, a job queue, a duty roster and lists.
//
// Four oracles judge a run. The gateways' observer checks each read and lock (package observed),
// invariants hold at every commit, the lists satisfy their consistency models, and clients check
// their own responses. Some transactions are deliberately careless, on tables without invariants.
// They count the anomalies that their levels permit, which shows that the levels were not upgraded.
//
// Fault model: any statement may fail with a transient error or lose its connection.
package levels
