// Package procedural generates transactions that define and use functions, procedures, DO blocks,
// triggers and deferred constraints.
//
// The statements come from the rules in grammar/*.txt. The generator keeps no model of the
// database: every statement has one correct result in any state, which may be an error, so a
// second database that runs the same statements is the oracle. The rules therefore must not depend
// on the order in which a statement visits rows, nor on when a constant expression is evaluated.
//
// Package internal/sqlgen/grammar describes the files. In an expansion, ";;" separates the
// statements of a transaction.
//
// The reference of the scenario sql-routines has the same interpreter, so it finds bugs of retries,
// caches and concurrent redefinition. Bugs of the language need -reference, or the comparison with
// PostgreSQL in cluster/sqltest. Procedures that commit more than one write are not generated.
package procedural
