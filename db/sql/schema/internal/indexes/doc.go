// Package indexes creates, names, fills and drops indexes. It also rewrites a table into new
// indexes, which changes of the primary key, of a column's type and of the locality need.
package indexes
