// Package flags reads the command line of runs and sweeps into Options, and says what is
// wrong with it: every mistake is a *run.UsageError that names the remedy.
//
// Subcommands with flags of their own take single kinds from here, such as Time and
// ParseSeed, so that one spelling works everywhere.
package flags
