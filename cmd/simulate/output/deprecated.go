// Package output forwards to simulacrum/simtest/cli/output.
//
// Deprecated: import simulacrum/simtest/cli/output instead.
package output

import (
	"io"

	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// Deprecated: use the types of the same names in simulacrum/simtest/cli/output.
type (
	Console = output.Console
	GitHub  = output.GitHub
)

// Deprecated: use the constants of the same names in simulacrum/simtest/cli/output.
const (
	MaxDetailLines = output.MaxDetailLines
)

// Deprecated: use [output.Standard].
func Standard() *Console { return output.Standard() }

// Deprecated: use [output.JSON].
func JSON(w io.Writer, v any, indent string) error { return output.JSON(w, v, indent) }

// Deprecated: use [output.Markdown].
func Markdown(s string) string { return output.Markdown(s) }

// Deprecated: use [output.Interrupted].
func Interrupted() (told <-chan struct{}, stop func()) { return output.Interrupted() }

// Deprecated: use [output.Details].
func Details(w io.Writer, summary string, details []string) { output.Details(w, summary, details) }

// Deprecated: use [output.OneLine].
func OneLine(s string) string { return output.OneLine(s) }

// Deprecated: use [output.Cut].
func Cut(s string) string { return output.Cut(s) }

// Deprecated: use [output.Pace].
func Pace(events uint64, virtual, wall int64) string { return output.Pace(events, virtual, wall) }

// Deprecated: use [output.Flow].
func Flow(list []string, width int) string { return output.Flow(list, width) }

// Deprecated: use [output.Indent].
func Indent(s string) string { return output.Indent(s) }

// Deprecated: use [output.Regions].
func Regions(trips []run.RoundTrip) []string { return output.Regions(trips) }

// Deprecated: use [output.Trip].
func Trip(trips []run.RoundTrip, a, b string) string { return output.Trip(trips, a, b) }

// Deprecated: use [output.AssumedTrips].
func AssumedTrips(trips []run.RoundTrip) string { return output.AssumedTrips(trips) }
