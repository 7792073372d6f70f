// Package alwaysjudge decides whether a run has tested an invariant of -always. The simulated database
// and a real PostgreSQL evaluate invariants in different ways, but are judged by the same rules.
package alwaysjudge
