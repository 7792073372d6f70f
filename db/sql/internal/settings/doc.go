// Package settings holds the variables of a SQL session and the list of cluster settings.
//
// Variables are transactional, as in PostgreSQL. A [Session] keeps a snapshot of them for the start
// of the transaction and one for each savepoint. Rollback restores a snapshot; commit keeps the
// values of SET and drops those of SET LOCAL.
//
// No variable is silently ignored. Each one either changes a field of Session, or sends a notice
// when it is given a value other than its default. Unknown names and invalid values are errors.
package settings
