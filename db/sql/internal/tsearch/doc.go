// Package tsearch implements PostgreSQL's full-text search: documents (tsvector), queries (tsquery),
// and the configurations simple and english, which turn text into them.
//
// The package is pure, and knows nothing of SQL values. Its errors are *sqlstate.Error.
package tsearch
