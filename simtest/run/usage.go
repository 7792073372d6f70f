package run

import (
	"fmt"
	"strings"
)

// UsageError is a mistake in what the run was given, which a person can mend.
type UsageError struct {
	File   string // "" if it is not in a file
	Line   int    // 0 if it concerns the whole file
	What   string
	Remedy string
}

func (e *UsageError) Error() string {
	var b strings.Builder
	if e.File != "" {
		b.WriteString(e.File)
		if e.Line > 0 {
			fmt.Fprintf(&b, ":%d", e.Line)
		}
		b.WriteString(": ")
	}
	b.WriteString(e.What)
	if e.Remedy != "" {
		b.WriteString("; " + e.Remedy)
	}
	return b.String()
}
