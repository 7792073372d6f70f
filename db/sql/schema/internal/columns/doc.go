// Package columns adds, alters, renames and drops the columns of one table, together with the
// indexes, constraints and sequences that depend on them.
package columns
