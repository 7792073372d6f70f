package main

import (
	"cmp"
	"strings"
	"testing"
)

const commented = `package a

// First says what
// first does.
func first() {
	one()
	// Two follows.
	two()

	// Three is last.
	three()
}

func second() {
	// It does the same.
	one()
	two()
}
`

// Comments in a hunk's context may have other words and other lengths than in the
// file, whose words stay. Code, removed comments and the indentation must match, and
// there must be one such place.
func TestReworded(t *testing.T) {
	for _, c := range []struct {
		name, hunks string
		file        string // empty: commented
		old, new    string // what is replaced in the file, or
		err         string // part of the error
		note        string
	}{
		{name: "beside", hunks: "@@ -6,3 +6,3 @@\n \tone()\n \t// Two comes then.\n-\ttwo()\n+\t2\n",
			old: "Two follows.\n\ttwo()", new: "Two follows.\n\t2", note: "applied at line 6, where a comment has other words"},
		{name: "longer before", hunks: "@@ -6,5 +6,4 @@\n \tone()\n \t// Two\n \t// comes\n \t// then.\n-\ttwo()\n",
			old: "follows.\n\ttwo()\n", new: "follows.\n"},
		{name: "shorter before", hunks: "@@ -3,3 +3,3 @@\n // First does this.\n func first() {\n-\tone()\n+\t1\n",
			old: "first() {\n\tone()", new: "first() {\n\t1", note: "applied +1 lines off"},
		{name: "ends within a comment", hunks: "@@ -5,3 +5,3 @@\n func first() {\n-\tone()\n+\t1\n \t// Two comes,\n",
			old: "first() {\n\tone()", new: "first() {\n\t1"},
		{name: "insertion before a comment", hunks: "@@ -8,4 +8,5 @@\n \ttwo()\n \n+\tmore()\n \t// In the end, three.\n \tthree()\n",
			old: "\t// Three", new: "\tmore()\n\t// Three"},
		{name: "insertion behind a comment", hunks: "@@ -8,4 +8,5 @@\n \ttwo()\n \n \t// In the end, three.\n+\tmore()\n \tthree()\n",
			old: "\tthree()", new: "\tmore()\n\tthree()"},
		{name: "two comments", hunks: "@@ -6,6 +6,6 @@\n \tone()\n \t// 2.\n-\ttwo()\n+\t2\n \n \t// 3.\n \tthree()\n",
			old: "\ttwo()\n\n", new: "\t2\n\n"},
		{name: "removed comment", hunks: "@@ -6,3 +6,1 @@\n \tone()\n-\t// Two comes then.\n-\ttwo()\n", err: `line 7: want "\t// Two comes then.\n"`},
		{name: "other code", hunks: "@@ -6,3 +6,2 @@\n \tone()\n \t// Two comes then.\n-\t2()\n", err: `line 8: want "\t2()\n"`},
		{name: "other indentation", hunks: "@@ -6,3 +6,2 @@\n \tone()\n \t\t// Two comes then.\n-\ttwo()\n", err: `want "\t\t// Two comes then.\n"`},
		{name: "comment gone", hunks: "@@ -5,3 +5,2 @@\n func first() {\n \t// One.\n-\tone()\n", err: "does not apply"},
		{name: "comments alone", hunks: "@@ -7 +7,2 @@\n \t// Two comes then.\n+\tmore()\n", err: `want "\t// Two comes then.\n"`},
		{name: "one of two", hunks: "@@ -10,2 +10,3 @@\n \t// Somewhere.\n+\tmore()\n \tone()\n", old: "\tone()\n\ttwo()", new: "\tmore()\n\tone()\n\ttwo()"},
		{name: "two places", file: "a\n\n\n\n// One.\nfunc\n\n// Two.\nfunc\n", hunks: "@@ -7,2 +7,2 @@\n // Text.\n-func\n+f\n", err: "stand at [5 8]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := cmp.Or(c.file, commented)
			m, err := ParseMutant("p.patch", "id: X\nrule: r\nscenarios: s\n--- a/a.go\n+++ b/a.go\n"+c.hunks)
			var got string
			var notes []string
			if err == nil {
				got, notes, err = m.Files[0].Apply(m.File, file)
			}
			if c.err != "" {
				if err == nil || !strings.Contains(err.Error(), c.err) {
					t.Errorf("error %v, want %q", err, c.err)
				}
				return
			}
			if strings.Count(file, c.old) != 1 {
				t.Fatalf("%q is not once in the file", c.old)
			}
			if want := strings.Replace(file, c.old, c.new, 1); err != nil || got != want {
				t.Errorf("got\n%s, %v, want\n%s", got, err, want)
			}
			if all := strings.Join(notes, "\n"); !strings.Contains(all, "where a comment has other words") || !strings.Contains(all, c.note) {
				t.Errorf("notes %q, want %q", notes, c.note)
			}
		})
	}
}
