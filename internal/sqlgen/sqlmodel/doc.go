// Package sqlmodel generates small SQL statements together with their results. It shares no code
// with the database, so it finds the bugs that all plans have in common.
//
// Each expression and relation is a text and a function that evaluates it in the most direct way
// that PostgreSQL's manual describes: with nested loops, and without indexes. Tables have a few rows
// and each type has a few values, so duplicates, NULLs, empty inputs and exact bounds are common.
//
//	value.go                                        types and their values
//	scalar.go, function.go, condition.go, match.go  expressions
//	relation.go, order.go, aggregate.go, window.go  relational operators
//	with.go                                         common table expressions
//	table.go, constraint.go                         tables and their constraints
//	write.go, writepair.go, change.go               writes and schema changes
//	limits.go                                       conversions and arithmetic at the limits of types
//	refusal.go                                      statements that must fail
//	generator.go, shape.go                          sequences of statements
//
// A statement is discarded if SQL allows it more than one result, for example because the order in
// which it writes rows matters. TestModelAgreesWithPostgreSQL checks the model itself.
//
// Fault model: none. The statements must run in order, each exactly once, in one session.
//
// The model knows about 60 functions and one collation, and no triggers, sequences or time zones.
// Each schema concentrates on one subject. After a write or a change, the table is read through
// each named index. The rows of a failure are not reduced, because the expected result depends on
// them.
package sqlmodel
