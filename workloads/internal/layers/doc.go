// Package layers has the workloads that call layers of the database directly. Each operation is one round
// of a test in cluster/internal/layertest, cluster/internal/adversary or cluster/internal/waits,
// which generates the calls and judges them.
//
// Fault model: a round ends with an unknown outcome if the node dies.
package layers
