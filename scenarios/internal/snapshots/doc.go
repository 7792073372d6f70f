// Package snapshots copies the SQL data at the end of a run, and checks the runs that start from it.
//
// The full check of indexes and constraints costs more than a short run, and grows with the schema.
// A snapshot therefore keeps the queries of that check, and a run repeats only those that read a table
// which it has written.
package snapshots
