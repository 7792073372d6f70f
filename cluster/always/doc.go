// Package always evaluates invariants that are written in SQL at every commit of a run.
//
//	replicas apply commands --> Record: each version of each table's rows, with its commit
//	                              |
//	                              v  after the run, commit by commit, in the order of timestamps
//	                            Check: a SQL server of its own reads the rows as of the commit
//
// The server is the database's own (package db/sql/conn), on a key-value store that is a sorted map. It
// runs in a simulation of its own, so that a check takes no virtual time of the run, and leaves its trace
// as it is. Garbage collection in the run does not matter: the record keeps what it removes.
//
// A query holds if it returns no rows, or only true values. A row without columns breaks it. It is
// evaluated at the first commit, and then at each that wrote to a table which it has read, so a check
// costs the number of such commits times the cost of the query. Limit bounds that cost.
package always
