// Package differential is the workload "corpus". It runs the episodes of package corpus under
// faults, and replays them on a reference.
//
// An episode has its own database, and three phases:
//
//  1. One session runs the generated statements.
//  2. All clients run concurrent transactions on one table. Serializable ones are replayed in
//     timestamp order. In a mixed contention they also change the schema, lock, and send signals, at
//     all isolation levels. Then only internal errors and the causes of interruptions are judged.
//  3. After healing, another session reads all tables. The checks "indexes" and "constraints" cover
//     the database too, unless the episode had a way to invalidate those (tables.go).
//
// The first episode of a run is on the corpus's tour, so about 160 consecutive seeds start every
// passage of the project's SQL tests.
//
// Episodes in PostgreSQL's dialect are replayed on a private PostgreSQL 15 if that is installed.
// The others, and those with any difference from PostgreSQL, are replayed on the built-in reference
// of package replay. That shares the database's code, so PostgreSQL also judges a translation of them
// (translation.go). The verdict names the references and the corpus, and states the share of
// statements that only the built-in reference has judged. A seed gives the same run
// only with the same corpus, which depends on SIMULACRUM_SHARED.
//
// The replay compares SQLSTATEs, rows as text, their order under ORDER BY, command tags, column
// names, the data of COPY, and notices that start with "@". It does not compare column types.
// Descriptions from the catalog are compared only with the built-in reference.
// A difference needs an entry in differences.toml, or an excuse of package excuse. If it may have
// changed the state, that reference skips the rest of the episode. Tables with sequences or random
// values are not judged once their rows differ.
//
// Fault model: a client may lose any response, which ends its episode. The final tables must then
// match those of the reference with or without that statement. If it is the commit of a concurrent
// transaction, only the first phase is judged.
//
// # Measurements
//
// This command compares statements on one node without faults, and counts the differences by cause:
//
//	go test ./scenarios/internal/differential -v -run CorpusAsPostgreSQL -statements 100000 -seed 1
//
// TestSyntaxIsProduced counts the nodes, fields and options of the syntax tree that episodes produce.
package differential
