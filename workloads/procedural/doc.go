// Package procedural is the public entry to the generator of routines and triggers.
// The code and its documentation are in workloads/internal/sqlgen/procedural.
package procedural
