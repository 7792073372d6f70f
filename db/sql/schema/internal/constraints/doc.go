// Package constraints adds, alters and drops primary keys, foreign keys, and unique, check and
// exclusion constraints. Package indexes builds their indexes, and package validate checks existing
// rows.
package constraints
