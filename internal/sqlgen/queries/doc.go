// Package queries checks a database with statements from package smith, without knowing their
// results. Each oracle runs several statements whose results must be related:
//
//	partition    the rows for which a condition is true, false and NULL are all rows
//	unoptimized  a result does not depend on which optimizer rules are on
//	plans        nor on the costs that the optimizer assumes
//	distributed  nor on whether other nodes run parts of the query
//	spills       nor on whether operators spill
//	filters      a condition in WHERE agrees with the same condition as a value
//	lookups      a prepared lookup by key agrees with the same queries with constants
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
// Modeled instead runs small statements whose results an independent evaluator knows. In memory, it
// also runs some plans of each query with little memory, with failing temporary files, and in parts
// as several nodes would.
//
// An internal error fails every oracle. The seed determines all statements. A Client is a
// connection to a cluster or to tables in memory.
//
// An error on only one side of a comparison needs an entry of package internal/verdict/excuse. Some expressions
// have an arm of CASE or COALESCE that fails and that no row selects; its error has no excuse.
//
// Comparing plans cannot expose a bug that all plans share; identities, limits, constants and
// effects can. The templates of identities are in internal/sqlgen/smith/equivalence.go.
//
// On a cluster each comparison is one transaction. A failure lists the writes in the order of their
// answers, without those whose answer was lost. Up to six statements that timed out run again after
// healing, and fail the run if they time out twice more. Across regions a correct plan can be that
// slow, so there they only have to obey statement_timeout.
//
// # Alternatives
//
// A wrong plan does harm as soon as statistics make it the cheapest. SET optimizer_alternative = N
// selects the Nth plan of a list that has every candidate of every memo group; 0 is the cheapest,
// and a number beyond the list fails with 42704. Each is compared with the plan without rules. Its
// candidate's rows must also have the derived properties: the bounds of their count and, on the
// first 24 rows, order, keys, dependencies, and constant, equal and non-NULL columns.
//
// An alternative differs from the cheapest plan in one candidate and the operators above it. Only
// the oracle "plans" combines unusual candidates in different branches.
package queries
