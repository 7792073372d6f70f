// Package ddl is the public entry to the model of schema changes and their SQLSTATEs.
// The code and its documentation are in workloads/internal/sqlgen/ddl.
package ddl
