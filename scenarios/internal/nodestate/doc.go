// Package nodestate describes the state of simulated nodes for a person who debugs a run: their
// stores, and the ranges that may block an operation. It only reads, and must be called between
// events.
package nodestate
