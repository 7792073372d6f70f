// Package queries checks a database with statements from package smith, without knowing their
// results. Each oracle runs several statements whose results must be related:
//
//	partition    the rows for which a condition is true, false and NULL are all rows
//	unoptimized  a result does not depend on which optimizer rules are on
//	plans        nor on the costs that the optimizer assumes
//	distributed  nor on whether other nodes run parts of the query
//	predicate    SELECT, UPDATE and DELETE select the same rows with one condition
//	constants    a subquery can be replaced with its result
//	estimates    an additional condition does not raise the estimated number of rows
//	identities   different formulations of one query agree
//	limits       LIMIT and OFFSET return a slice of the full result
//	parameters   a constant can be replaced with a parameter
//	writes       the effect of a write does not depend on the optimizer rules
//	effects      a table holds the rows that a write returned, and its indexes and constraints hold
//	expressions  a constant expression has the same value when folded and when evaluated
//	statements   SHOW, EXPLAIN and volatile statements raise no internal error
//	alternatives every candidate plan of every memo group gives the same result; see Alternatives
//
// Modeled instead runs small statements whose results an independent evaluator knows.
//
// An internal error fails every oracle. The seed determines all statements. A Client is a
// connection to a cluster or to tables in memory.
package queries
