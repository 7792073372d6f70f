// Package smith generates random SQL schemas, rows, queries and data changes.
//
// Like SQLsmith, it reads types, functions, operators, aggregates and casts from the catalog of the
// database under test, so a function is tested as soon as it is registered. It knows the database
// only through SQL text.
//
//	pg_proc, pg_type, ... --LoadCatalog--> Catalog --New--> Generator --> Statement
//	                                                           |
//	                                          Schema (tables, indexes, sample rows)
//
// A seed enables a subset of the features and column types, so that rare combinations are dense in
// some runs. Predicates, orderings and join keys follow the indexes and rows of the Schema, which
// callers edit after their own DDL.
//
// With Options.Deterministic, a statement has exactly one correct result: limits come with a total
// order, order-sensitive aggregates sort their input, and where the database may return any of
// several equal values (1.0 or 1.00) the query normalizes the value before anything reads it.
package smith
