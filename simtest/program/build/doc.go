// Package build compiles Go programs for the simulator: the subcommand "simulate build", and the same for tests.
//
//	the program's module ── its go.mod, copied ──┐
//	libraries that need changes, copied ─────────┼─ go build -overlay -modfile ──> program.wasm
//	the standard library, edited ────────────────┘
//
// A package that does not compile for WebAssembly is compiled from its files for Linux, against a package syscall that has Linux's locks, syncs
// and mapped memory. What is changed lies in the user's cache folder. Nothing is written into the program's module.
package build
