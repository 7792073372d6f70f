// Package tabledesc has the functions on a single table descriptor that several kinds of objects
// share, and the rules that every saved table must meet. None of them needs a catalog or a
// transaction.
package tabledesc
