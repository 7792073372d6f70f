package types

import (
	"math"
	"testing"
)

// Clients parse the text of every interval that the server prints.
func TestSmallestIntervalParses(t *testing.T) {
	const text = "-2562047788:00:54.775808"
	if got, err := ParseText(text, IntervalType, &Format{}); err != nil || got != (Interval{Micros: math.MinInt64}) {
		t.Errorf("got %v, %v", got, err)
	}
	if got, err := ParseText(text, IntervalType, &Format{Postgres: true}); err == nil {
		t.Errorf("got %v with the dialect, but PostgreSQL refuses the text", got)
	}
	if got, err := ParseText(text[1:], IntervalType, &Format{}); err == nil {
		t.Errorf("got %v for a positive interval that overflows", got)
	}
}
