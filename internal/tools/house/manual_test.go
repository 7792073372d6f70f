package house

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestManualIndex checks that the index of the manual links to every page.
func TestManualIndex(t *testing.T) {
	docs := os.DirFS("../../../docs")
	index := fileText(t, docs, "README.md")
	for _, pattern := range []string{"*.md", "reference/*.md"} {
		pages, err := fs.Glob(docs, pattern)
		if err != nil || len(pages) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		for _, page := range pages {
			if page != "README.md" && !strings.Contains(index, "]("+page+")") {
				t.Errorf("docs/README.md does not link to %s", page)
			}
		}
	}
}

func fileText(t *testing.T, root fs.FS, name string) string {
	t.Helper()
	text, err := fs.ReadFile(root, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestNamedPages checks that every page that a file names exists, with its heading. TestDocuments
// covers the links of Markdown; this covers messages, comments, scripts, workflows and test data.
func TestNamedPages(t *testing.T) {
	root := os.DirFS("../../..")
	ignored := []string{".git", "simulate-out", "node_modules"}
	err := fs.WalkDir(root, ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && slices.Contains(ignored, e.Name()):
			return fs.SkipDir
		case !e.Type().IsRegular():
			return nil
		case name == "internal/tools/quick/quick_test.go": // names the pages of a made-up module
			return nil
		}
		text := fileText(t, root, name)
		// An executable in the checkout may have been built from older sources.
		if strings.Contains(text, "\x00") {
			return nil
		}
		for _, page := range missingPages(root, text) {
			t.Errorf("%s names %s, which does not exist", name, page)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

var (
	namedPage  = regexp.MustCompile(`(docs/[\w/-]+\.md|docs/decisions/\w+)(?:#([\w-]+))?`)
	webAddress = regexp.MustCompile(`https://[^\s)]+`)
)

// missingPages returns the pages and headings below docs that text names and root lacks. Web
// addresses name the pages of other projects.
func missingPages(root fs.FS, text string) []string {
	var missing []string
	for _, m := range namedPage.FindAllStringSubmatch(webAddress.ReplaceAllString(text, ""), -1) {
		page, err := fs.ReadFile(root, m[1])
		if err != nil || m[2] != "" && !hasHeading(string(page), m[2]) {
			missing = append(missing, m[0])
		}
	}
	return missing
}

func TestMissingPages(t *testing.T) {
	// The names are split so that TestNamedPages does not find them in this file.
	want := []string{"docs/" + "gone.md", "docs/" + "decisions/65", "docs/sql.md" + "#gone"}
	got := missingPages(os.DirFS("../../.."), "see https://example.com/docs/design.md, docs/sql.md, docs/sql.md#limits, "+strings.Join(want, " and "))
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
