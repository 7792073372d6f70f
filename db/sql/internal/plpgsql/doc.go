// Package plpgsql compiles and runs PL/pgSQL, the procedural language of PostgreSQL 15.
//
//	body --Compile--> Function --Run--> Result
//	        |                     |
//	     Catalog                 Host (statements, savepoints, notices, COMMIT)
//
// The package evaluates no SQL itself. Each expression becomes a SELECT, and each variable that a
// statement names becomes a parameter of that statement; the Host plans and runs it.
//
// Any call of the Host can fail because a node, a lease or the transaction was lost. An exception
// handler never catches such an error, nor a cancellation: the transaction could otherwise commit
// after one of its statements had an unknown outcome. Run returns these errors unchanged, so that
// the session can retry the transaction. See Recoverable.
package plpgsql
