// Package interleave finds races from a suite that sends one request after another, as ACIDRain does
// from logs (Warszawski and Bailis, SIGMOD 2017).
//
// A Recorder keeps each statement with its result. Search applies the recording to a new database.
// Before each request that reads and then writes, it runs that request on a copy of the state:
//
//	A: reads ................. writes, commit
//	B:        reads, writes, commit              B is A again, or another request on the same rows
//
// As long as every statement returns what the application saw, the application would have sent the
// next one. So a trial ends at the first other result, and counts only if that is a deadlock or a
// constraint error. An outcome is reported if neither serial order has it. Some kinds of such
// outcomes are usually harmless, and come with the reason: see suspect.doubt.
//
// A test that is rolled back is replayed as if its requests had committed: see testsIn and markPartial.
//
// A request that locks two tables in the opposite order of A also meets it if it has used other rows:
// see borrowedPartners.
//
// Generated values differ in each execution, so results are compared without times, and new keys
// replace the recorded ones in later statements: see renaming.
//
// The package needs only connections, so it works on both the simulated database and PostgreSQL.
package interleave
