// Package partitions links tables into hierarchies, by PARTITION OF or INHERITS. It checks
// partition bounds, and copies a parent's definitions to its descendants.
package partitions
