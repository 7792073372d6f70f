// Package monitor does for a real PostgreSQL what the gateways do for the simulated database: it
// reports a suite's statements and commits to packages inject and racesearch, and carries out their
// faults and holds.
//
// What a commit changes is found on another connection, directly before and after it: the tables from
// pg_locks, the rows from their versions, and the effect on other requests by repeating their queries.
// Logical decoding would be cheaper on large tables, but needs a setting and a privilege that few
// servers for tests have. Only commits that overlap a hold or may be duplicates are inspected.
//
// A session without faults and invariants only counts, so it does that in the background: see observer.
package monitor
