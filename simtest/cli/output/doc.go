// Package output prints what runs gave: for people on a terminal, and as JSON for
// programs. Results go to stdout, progress and errors to stderr.
//
// The lines that begin with "trace" and the last line of a run, the command that makes
// it again, are read by scripts and keep their form.
package output
