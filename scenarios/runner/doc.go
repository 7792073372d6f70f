// Package runner is the run.Runner of the database: it finds the built-in scenarios and scenario
// files, runs them with package harness, and lists what they can name.
package runner
