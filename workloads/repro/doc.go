// Package repro is the public entry to the reduction of wrong SQL results to scripts.
// The code and its documentation are in workloads/internal/sqlgen/repro.
package repro
