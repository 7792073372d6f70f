// Package tablecheck checks at the end of a run that each SQL index agrees with its table, and that
// all rows satisfy the constraints.
//
// A missing or dangling index entry shows only in queries that happen to use the index, so the
// clients alone would rarely notice one. The check uses ordinary SQL, and so also works on real
// nodes.
package tablecheck
