// Package privileges declares what each kind of statement needs, and checks what the statement's text
// and the catalog can decide before it runs: USAGE on the schemas and types that it names, and the
// conditions of its declaration. The code that resolves an object checks the privilege on it, as the
// declaration requires. A statement without a declaration does not run.
//
// The rules are those of PostgreSQL 15, with which package workloads/internal/access compares them.
// Every user can change the dialect, so a rule may depend on it only if it protects no data and no
// object of another role.
//
// A name that does not resolve passes these checks, and the statement then reports it.
package privileges
