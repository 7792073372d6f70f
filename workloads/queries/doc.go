// Package queries is the public entry to the oracles that run generated SQL in several ways.
// The code and its documentation are in workloads/internal/sqlgen/queries.
package queries
