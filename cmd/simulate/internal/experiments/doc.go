// Package experiments holds the built-in experiments of simulate experiment. Each is a TOML file in
// the format that package simtest/experiment reads.
package experiments
