// Package origin holds the rule that all models share: a value that is read must come from a write
// that did not fail, and that began before the read ended.
package origin

import (
	"fmt"

	"simulacrum/checker/history"
)

// Flaw is the reason why no write explains a value. Flaws can be combined into a set.
type Flaw uint8

// The flaws. Zero means that a write explains the value.
const (
	Unwritten Flaw = 1 << iota // no operation wrote it
	Failed                     // all of its writes failed
	Future                     // its writes began after the read had ended

	Any = Unwritten | Failed | Future
)

// Value is a value or an element of a key.
type Value struct {
	Key string
	N   int64
}

// Writers holds the write that explains most reads of each value: the earliest that did not fail.
type Writers map[Value]*history.Op

// Add records a write of a value, whatever its outcome.
func (w Writers) Add(v Value, op *history.Op) {
	known := w[v]
	if known == nil || known.Outcome == history.Fail {
		w[v] = op
	} else if op.Outcome != history.Fail && op.Call < known.Call {
		w[v] = op
	}
}

// Check returns the flaw of a read of v that ended at the given time, or 0.
func (w Writers) Check(v Value, end int64) Flaw {
	switch writer := w[v]; {
	case writer == nil:
		return Unwritten
	case writer.Outcome == history.Fail:
		return Failed
	case writer.Call > end:
		return Future
	}
	return 0
}

// Describe returns a sentence about a value that has the flaw.
func (f Flaw) Describe(value string) string {
	switch f {
	case Unwritten:
		return fmt.Sprintf("%s was read, but no client wrote it.", value)
	case Failed:
		return fmt.Sprintf("%s was read, but its write had failed.", value)
	}
	return fmt.Sprintf("%s was read before its write began.", value)
}
