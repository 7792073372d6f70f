// Package layers has the workloads engine and mvcc. Each operation is one round of a test in the
// package cluster/internal/layertest, which generates the calls and judges them.
//
// Fault model: a round ends with an unknown outcome if the node dies.
package layers
