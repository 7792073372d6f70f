package analysis

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

func readCommentary(t *testing.T, text string) (c Commentary, err error) {
	file := CommentaryFile(filepath.Join(t.TempDir(), "store.toml"))
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return c, c.Read(file)
}

func TestAuthorsTextIsShownAndStaysText(t *testing.T) {
	c, err := readCommentary(t, "\ufeff# Store <b>2</b>\r\n\r\nA *small* store,\r\nsee [its page](https://example.test/a?b=1&c).\r\n\r\n"+
		"<script>x</script> [run](javascript:x) ![i](x.png)\n\n## g1a\n- **one**\n- `<two>`\n\n```go\n## no heading\n<i>\n```\n## Fixed bug\nGone.\n")
	if err != nil {
		t.Fatal(err)
	}
	finding := Finding{Exit: run.ExitSafety, Outcome: "safety violation", Anomaly: "G1a (aborted read)", Failed: 1, Runs: 1}
	d := New(Campaign{Commentary: c, Date: "2026-03-01", Findings: []Finding{finding}})
	page, err := d.HTML()
	if err != nil {
		t.Fatal(err)
	}
	before, after, _ := strings.Cut(string(page), `id="finding-1"`)
	expectParts(t, before, "Analysis of Store &lt;b&gt;2&lt;/b&gt; (2026-03-01)</title>", "<p>A <em>small</em> store, see <a href=\"https://example.test/a?b=1&amp;c\"",
		"&lt;script&gt;x&lt;/script&gt; [run](javascript:x)", "!<script", "!<img", "!<strong>one")
	expectParts(t, after, "<li><strong>one</strong></li><li><code>&lt;two&gt;</code></li>", "## no heading\n&lt;i&gt;\n</pre>", "By the author: Fixed bug", "!By the author: g1a")
	expectParts(t, d.Markdown(), "### Analysis of Store &lt;b&gt;2", "A *small* store, see [its page](https://", `&lt;script&gt;x&lt;/script&gt; \[run\]`,
		"#### g1a\n\n- **one**\n", "```\n## no heading\n<i>\n```\n", "#### Fixed bug\n\nNo finding of this sweep")
}

func TestMistakeInTheAuthorsFileHasItsPlace(t *testing.T) {
	for text, line := range map[string]int{"a\n```\nb\n": 2, "a\n\n\xff\n": 3, "# a\n# b\n": 2, strings.Repeat("a", maxCommentaryBytes+1): 0} {
		var mistake *run.UsageError
		if _, err := readCommentary(t, text); !errors.As(err, &mistake) || mistake.Line != line || mistake.Remedy == "" {
			t.Errorf("%.20q: got %v, want a mistake in line %d", text, err, line)
		}
	}
}

func TestAuthorsMarkdownIsWrittenAgain(t *testing.T) {
	for text, want := range map[string]string{
		"1. a\n   - b\n2. c\n":                "\n1. a\n   - b\n1. c\n",
		"a\n\n    indented\n":                 "\na\n\n```\nindented\n```\n",
		"``a`b`` snake_case \\*c\\*":          "\n`` a`b `` snake\\_case \\*c\\*\n",
		"[a](https://example.test/x_(y)) > b": "\n[a](https://example.test/x_%28y%29) &gt; b\n",
		"> a\n\n[b]: https://example.test\n":  "\n&gt; a\n\n\\[b\\]: https://example.test\n",
	} {
		c, err := readCommentary(t, text)
		if got := c.Background.Markdown(); err != nil || got != want {
			t.Errorf("%q: got %q and %v, want %q", text, got, err, want)
		}
	}
}
