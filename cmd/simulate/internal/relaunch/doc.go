// Package relaunch implements -from. It builds simulate with the database of another commit in it, and
// repeats the command line in that executable.
//
// Fault model: git, go or the sources may be missing, which is a usage error.
package relaunch
