// Package kv holds the key-value workloads. They also run over SQL, through a client that
// translates their operations.
//
// A workload without transactions has one or more parts, each on its own keys: registers,
// counters and sets. Every range holds keys of every part, and clients of all regions contend on
// a few hot keys. The transactional workloads are list appends, registers, a bank, and others
// that each provoke one anomaly.
//
// Package workloads describes the fault model.
package kv
