package main

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/patch"
)

const (
	repositoryRoot = "../../.."
	samplePath     = "example.test/renamed"
)

func readRepository(t *testing.T) *checkout {
	t.Helper()
	soak.Needs(t, "git")
	if _, err := os.Stat(repositoryRoot + "/.git"); err != nil {
		t.Skip("the sources are not a git checkout")
	}
	c, err := readCheckout(repositoryRoot)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// productName matches the lines on which the product's name looks like the module's path, with NAME
// in its place. Stored files and guests depend on these names, so they must not follow the path.
var productName = regexp.MustCompile(strings.Join([]string{
	`filepath\.Join\([^"]+, "NAME"`, // the folder in the user's cache
	`NAME/coverage in the user's cache`,
	`NAME/node-secret`,
	`ownModule += "NAME"`, // the WebAssembly module from which guests import
}, "|"))

// missedUses returns the lines of a text on which name looks like a module's path: it is a whole
// string literal, or it is followed by a package, a version or a replacement.
func missedUses(text, name string) (lines []string) {
	for _, w := range findWord(text, name) {
		isLiteral := strings.HasSuffix(w.before, `"`) && strings.HasPrefix(w.after, `"`)
		isContinued := strings.IndexAny(w.after, "/@=") == 0
		if (isLiteral || isContinued) && !productName.MatchString(w.before+"NAME"+w.after) {
			lines = append(lines, strings.TrimSpace(w.before+name+w.after))
		}
	}
	return lines
}

func TestNoUseOfThePathIsMissed(t *testing.T) {
	c := readRepository(t)
	r := c.rewriter(samplePath)
	for name, text := range c.files {
		for _, line := range missedUses(r.rewriteText(text), c.path) {
			t.Errorf("%s: make rename would not change this line:\n\t%s\n"+
				"For the module's path, use package internal/base/modpath or go list -m. For the product's name, extend productName.", name, line)
		}
	}
}

func TestMissedUses(t *testing.T) {
	r := rewriter{from: "oldname", to: samplePath, folders: map[string]bool{"sim": true}}
	for line, missed := range map[string]bool{
		`if m.Path == "oldname" {`:          true,
		`strings.HasPrefix(f, "oldname/")`:  true,
		`"oldname/" + dir`:                  true,
		`flags="-replace oldname=$root"`:    true,
		`strings.Cut(f, "oldname/sim.")`:    false,
		`filepath.Join(cache, "oldname")`:   false,
		`const metric = "oldname_replicas"`: false,
	} {
		if got := missedUses(r.rewriteText(line), r.from); (len(got) > 0) != missed {
			t.Errorf("%s: got %q, want missed=%t", line, got, missed)
		}
	}
}

// Formatting can reorder the imports that a patch has as context.
func TestPatchesApplyAfterRenaming(t *testing.T) {
	c := readRepository(t)
	r, checked := c.rewriter(samplePath), 0
	for name, text := range c.files {
		if path.Ext(name) != ".patch" || !strings.Contains(text, c.path) {
			continue
		}
		diffs, err := patch.Parse(name, r.rewriteFile(name, text))
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range diffs {
			checked++
			if _, _, err := d.Apply(name, r.rewriteFile(d.OldName, c.files[d.OldName])); err != nil {
				t.Error(err)
			}
		}
	}
	if checked == 0 {
		t.Error("no patch names the module's path")
	}
}
