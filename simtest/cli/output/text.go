package output

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/checker/history"
)

// What a terminal shows of a verdict's details: one example, explained. The files
// have all.
const (
	MaxDetailLines = 24
	// maxExplainedLines replaces that limit after -explain, whose reader wants the whole example.
	maxExplainedLines = 100
	maxLine           = 300 // characters
)

// OneLine is the beginning of a text, for a place that has one line.
func OneLine(s string) string {
	s, _, _ = strings.Cut(s, "\n")
	return Cut(s)
}

// Cut shortens a line that is too long for a terminal, and escapes its control characters.
func Cut(s string) string {
	if s = history.EscapeControls(s); len(s) > maxLine {
		return strings.ToValidUTF8(s[:maxLine], "") + " ..."
	}
	return s
}

// Pace tells how much was simulated and how fast.
func Pace(events uint64, virtual, wall int64) string {
	s := fmt.Sprintf("%d events, %v simulated in %v", events, short(virtual), short(wall))
	if wall > 0 {
		s += fmt.Sprintf(", %.1f times real time", float64(virtual)/float64(wall))
	}
	return s
}

// short is a duration in nanoseconds with few digits.
func short(ns int64) time.Duration {
	d := time.Duration(ns)
	if d >= 10*time.Second {
		return d.Round(100 * time.Millisecond)
	}
	return d.Round(time.Millisecond)
}

// Flow sets a list as a paragraph of the given width.
func Flow(list []string, width int) string {
	var b strings.Builder
	column := 0
	for i, s := range list {
		if i < len(list)-1 {
			s += ";"
		}
		switch {
		case i == 0:
		case column+1+len(s) > width:
			b.WriteByte('\n')
			column = 0
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(s)
		column += len(s)
	}
	return b.String()
}

// Indent moves a text to the right.
func Indent(s string) string {
	return "  " + strings.ReplaceAll(strings.TrimRight(s, "\n"), "\n", "\n  ")
}
