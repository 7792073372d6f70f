// Package admin implements the SQL statements that administer tables rather than query them:
// statistics, splitting and relocating ranges, and the SHOW statements for ranges, keys and regions.
// It also refreshes statistics in the background and deletes the data of dropped objects.
//
// Statements run through a [Context], which package conn fills in for the current transaction.
// Statistics are transactional. Splits, relocations and lease transfers are not: a rollback does not
// undo them. Background work is best effort and is lost if the node crashes.
package admin
