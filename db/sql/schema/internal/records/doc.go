// Package records defines the stored form of the catalog: the keys and encodings of descriptors,
// roles, settings and jobs, and the Snapshot that holds one version of them in memory.
//
// A committed Snapshot is shared by all transactions of a node, so a statement changes only a
// clone. Nodes of different versions read these records: internal/tools/formats pins their bytes.
package records
