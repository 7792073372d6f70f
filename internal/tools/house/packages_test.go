package house

import (
	"flag"
	"fmt"
	"go/doc"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/soak"
	"simulacrum/internal/source"
)

var updatePackages = flag.Bool("update-packages", false, "write PACKAGES.md again from the package comments")

const packageTableIntroduction = `# Packages

Each row is the first sentence of a package comment, and ` + "`go doc`" + ` prints the rest. [ARCHITECTURE.md](ARCHITECTURE.md) explains how the
packages fit together.

<!-- Generated: run TestPackageTable with -update-packages. -->
`

// TestPackageTable checks that PACKAGES.md agrees with the package comments.
func TestPackageTable(t *testing.T) {
	soak.Slow(t)
	root, err := source.Root()
	if err != nil {
		t.Fatal(err)
	}
	summaries := map[string]string{}
	for _, p := range load(t).Packages {
		summaries[p.Rel()] = packageSummary(p)
	}
	name, current := filepath.Join(root, "PACKAGES.md"), packageTable(summaries)
	if *updatePackages {
		if err := os.WriteFile(name, []byte(current), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	stored, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if string(stored) != current {
		t.Error("PACKAGES.md is out of date: run this test with -update-packages")
	}
}

// packageSummary returns the first sentence of a package's comment.
func packageSummary(p *source.Package) string {
	for _, f := range p.Files {
		if f.Doc == nil {
			continue
		}
		summary := new(doc.Package).Synopsis(f.Doc.Text())
		if strings.Contains(f.Doc.Text(), "\nDeprecated:") {
			summary += " Deprecated."
		}
		return summary
	}
	return ""
}

// packageTable returns the text of PACKAGES.md, with a table for each top folder.
func packageTable(summaries map[string]string) string {
	var page strings.Builder
	page.WriteString(packageTableIntroduction)
	section := ""
	for _, path := range slices.Sorted(maps.Keys(summaries)) {
		top, _, _ := strings.Cut(path, "/")
		if top != section {
			section = top
			fmt.Fprintf(&page, "\n## %s\n\n| package | summary |\n|---|---|\n", section)
		}
		fmt.Fprintf(&page, "| `%s` | %s |\n", path, strings.ReplaceAll(summaries[path], "|", `\|`))
	}
	return page.String()
}
