// Package alter is the public entry to the generator of schema changes.
// The code and its documentation are in workloads/internal/sqlgen/alter.
package alter
