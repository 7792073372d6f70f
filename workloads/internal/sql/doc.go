// Package sql holds the workloads that test SQL features: unique columns, foreign keys, random
// queries, schema changes and multi-region tables. They run statements on their own tables, and
// also use the key-value slots to check that each range is available.
//
// Package workloads describes the fault model.
package sql
