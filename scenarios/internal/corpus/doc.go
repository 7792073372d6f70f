// Package corpus generates SQL from examples: the statements of this module's tests, and those of
// the public suites if SIMULACRUM_SHARED names them. A feature with one directed test is swept
// without code in this package.
//
//	tests --> Script --> a passage and the statements that it depends on --> variations
//
// An episode starts from a passage around a random syntax feature, so rare features are chosen as
// often as common ones, or from the next passage of a tour through all examples (tour.go). It
// continues with variations:
//
//   - a mutation replaces a field of a syntax tree with its value in another example, or a literal
//     with NULL or a boundary value;
//   - a graft runs another script's statement on a table of this episode;
//   - row statements read and write the values that the tables hold, also in equal forms such as
//     1.0 for 1 (equal.go);
//   - a correlation runs a query again for each row of an outer one;
//   - a combination grafts several schema changes on one column, and follows new rows through them;
//   - transactions and savepoints surround these, and splits and settings change their plans.
//
// Some episodes also call built-in functions by their signatures (calls.go), fill a table of random
// types through COPY (values.go), stack objects that override one another's settings (override.go),
// write a table that combines partitions, triggers and generated columns (features.go), or describe
// their objects from the catalog (inspect.go). Each ends with a Contention for concurrent sessions.
//
// The generator has no model of the schema. It reads the tables to learn their columns, and many
// variations fail. Package differential runs the statements and judges the results.
//
// sources.go lists the folders of scripts; SQL in Go files is not used. The folder examples adds
// statements for any table (grafts.sql, concurrent.sql), values of each type, queries of the catalog,
// and syntax and operations that those scripts lack.
package corpus
