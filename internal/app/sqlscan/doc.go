// Package sqlscan splits and classifies SQL by its tokens. It serves where statements go to a real
// PostgreSQL, whose grammar is larger than that of db/sql/parser, so it rejects nothing.
package sqlscan
