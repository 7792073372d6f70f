package copydata

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/host/soak"
)

// records returns the records of an input as they were read, and the error that ended them.
func records(f *Format, in io.Reader) string {
	var out strings.Builder
	for r := NewReader(f, in, nil, nil); ; {
		if err := r.readRecord(); err != nil {
			return out.String() + err.Error()
		}
		fmt.Fprintf(&out, "%d %q\n", r.Line(), r.raw)
	}
}

// An input that arrives byte by byte leaves readPlain next to nothing to take, so it is the
// reference for one that is buffered whole.
func TestRecordsDoNotDependOnBuffering(t *testing.T) {
	csv := tree.Option{Name: "format", Value: "csv"}
	formats := [][]tree.Option{nil, {csv}, {csv, {Name: "escape", Value: `\`}}, {csv, {Name: "quote", Value: "'"}, {Name: "escape", Value: "^"}}}
	rapid.Check(t, func(t *rapid.T) {
		f, err := ParseOptions(rapid.SampledFrom(formats).Draw(t, "options"))
		if err != nil {
			t.Fatal(err)
		}
		text := rapid.StringOfN(rapid.RuneFrom([]rune("aa,\n\n\r\\\"'^")), 40, 200, -1).Draw(t, "text")
		if rapid.Bool().Draw(t, "one line ending") {
			text = strings.ReplaceAll(text, "\r", "")
		}
		if got, want := records(f, strings.NewReader(text)), records(f, iotest.OneByteReader(strings.NewReader(text))); got != want {
			t.Fatalf("buffered:\n%s\nbyte by byte:\n%s", got, want)
		}
	})
}

func TestRowLimit(t *testing.T) {
	soak.Slow(t)
	f, err := ParseOptions(nil)
	if err != nil {
		t.Fatal(err)
	}
	for length, fits := range map[int]bool{MaxRow - 1: true, MaxRow + 1: false} {
		r := NewReader(f, strings.NewReader("a\n"+strings.Repeat("x", length)), nil, nil)
		if err := r.readRecord(); err != nil {
			t.Fatal(err)
		}
		if err := r.readRecord(); (err == nil) != fits {
			t.Errorf("a row of %d bytes: %v", length, err)
		}
	}
}
