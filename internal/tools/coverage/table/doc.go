// Package table records how often each scenario executes each block of each function, and chooses
// the scenarios for a change. The commands internal/tools/coverage and internal/tools/mutants use it.
//
// The choice goes by the branches in which the change decides (see package decision). For a changed
// if statement, that is its body and not its head, which most scenarios execute.
//
// A row of the table is one sweep of one scenario, by a build with Go's coverage counters. Rows are
// kept in simulacrum/coverage in the user's cache folder until they are unused for two days. They
// identify a function by the hash of its tokens and a block by token numbers. So comments and moved
// lines do not affect them, checkouts share them, and undoing a change makes its old rows valid again.
//
// # Stale rows
//
// Open measures a scenario again after a change of
//
//   - the scenario's file;
//   - a function that it executed in db, workloads, cluster or scenarios;
//   - any code of nemesis;
//   - the data of a package in which it executed a function: constants, variables, embedded files
//     such as grammars and SQL scripts, and the set of exported methods and init functions, which
//     can run without any change of a caller.
//
// Other code, such as the kernel, is not tracked. A change there gives other runs of the same kind,
// as another seed does.
//
// A row is a sample. A block that its seeds did not execute may be rare, and not out of reach. Of
// the valid rows of a scenario, the table uses the one with the most seeds.
package table
