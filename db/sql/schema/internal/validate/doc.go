// Package validate checks existing rows against constraints, and stored expressions against their
// table. Each check runs a query through ddl.Runner, and returns the error that the client sees.
//
// The optimizer trusts valid constraints, so the descriptor that a query sees must not yet declare
// the one that it checks as valid.
package validate
