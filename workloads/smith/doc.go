// Package smith is the public entry to the generator of SQL schemas, queries and data changes.
// The code and its documentation are in workloads/internal/sqlgen/smith.
package smith
