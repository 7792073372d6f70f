package patch

import (
	"slices"
	"testing"
)

func TestLinesOfEdits(t *testing.T) {
	files, err := Parse("p", "Subject\n---\n--- a/f\n+++ b/f\n@@ -1,5 +1,5 @@\n a\n-b\n // one\n // two\n c\n+new\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, text string
		diff       FileDiff
		want       []int
	}{
		{"in place", "a\nb\n// one\n// two\nc\n", files[0], []int{2, 6}},
		{"moved", "x\na\nb\n// one\n// two\nc\n", files[0], []int{3, 7}},
		{"shorter comment", "a\nb\n// other\nc\n", files[0], []int{2, 5}},
		{"already applied", "a\n// one\n// two\nc\nnew\n", files[0].Reverse(), []int{2, 5}},
	} {
		edits, err := c.diff.edits(c.text)
		var lines []int
		for _, e := range edits {
			lines = append(lines, e.Line)
		}
		if err != nil || !slices.Equal(lines, c.want) {
			t.Errorf("%s: lines %v, %v; want %v", c.name, lines, err, c.want)
		}
	}
}
