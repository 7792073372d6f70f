// Package flags forwards to simulacrum/simtest/cli/flags.
//
// Deprecated: import simulacrum/simtest/cli/flags instead.
package flags

import (
	"io"
	"time"

	"simulacrum/simtest/cli/flags"
)

// Deprecated: use the types of the same names in simulacrum/simtest/cli/flags.
type (
	Options = flags.Options
)

// Deprecated: use [flags.PrintUsage].
func PrintUsage(w io.Writer) { flags.PrintUsage(w) }

// Deprecated: use [flags.Parse].
func Parse(args []string) (*Options, error) { return flags.Parse(args) }

// Deprecated: use [flags.ParseSeed].
func ParseSeed(s string) (uint64, error) { return flags.ParseSeed(s) }

// Deprecated: use [flags.Time].
func Time(d *time.Duration) func(string) error { return flags.Time(d) }
