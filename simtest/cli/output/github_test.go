package output

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// All that could end a workflow command or its properties is escaped as GitHub documents it.
func TestErrorsAreEscaped(t *testing.T) {
	var out strings.Builder
	(&GitHub{}).Error(&out, "a,b: 100%\r\n::warning::", "50%, a:b\r\n::set-env name=x::y")
	if want := "::error title=a%2Cb%3A 100%25%0D%0A%3A%3Awarning%3A%3A::50%25, a:b%0D%0A::set-env name=x::y\n"; out.String() != want {
		t.Errorf("got  %q\nwant %q", out.String(), want)
	}
}

// A summary goes behind what the page holds, and not beyond what GitHub takes.
func TestStepSummary(t *testing.T) {
	g := &GitHub{filepath.Join(t.TempDir(), "page")}
	for _, text := range []string{"one\n", "two\n"} {
		if err := g.Summarize(text); err != nil {
			t.Fatal(err)
		}
	}
	if err := g.Summarize(strings.Repeat("x", maxStepSummary)); err == nil {
		t.Error("more than GitHub takes is written")
	}
	if text, _ := os.ReadFile(g.Summary); string(text) != "one\ntwo\n" {
		t.Errorf("the page is %q", text)
	}
	if got, want := Markdown("a|b`c`\n<b>@x"), "a\\|b\\`c\\` &lt;b&gt;&#64;x"; got != want {
		t.Errorf("a cell is %q, want %q", got, want)
	}
}
