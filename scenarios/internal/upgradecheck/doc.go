// Package upgradecheck judges a rolling upgrade: nothing has the new format while a node can still
// return to the old build, a migration changes only the form of records, and the finalization ends.
package upgradecheck
