package sweep

import (
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

func TestPrintUnused(t *testing.T) {
	entries := []run.Entry{{Name: "a"}, {Name: "b"}, {Name: "c"}}
	catalog := []run.Section{{Title: "knobs", Entries: entries}, {Title: "rules", Entries: entries, Coverage: true}}
	for unreached, want := range map[string]string{"a c x": "\nrules never used: 2 of 3\n  a; c\n", "a b c": "", "x": ""} {
		var out strings.Builder
		if printUnused(&out, catalog, strings.Fields(unreached)); out.String() != want {
			t.Errorf("unreached %s: %q", unreached, out.String())
		}
	}
}
