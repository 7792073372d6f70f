// Package buildinfo identifies the running executable, guest programs, and the commits that they
// were built from.
//
// Every stored run names its build, so this has to be cheap. The hash of an executable comes from
// Go's build ID, which already covers all its contents, and git runs at most once for each folder.
package buildinfo
