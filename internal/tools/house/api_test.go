package house

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "simulacrum/internal/roomy"
	"simulacrum/internal/soak"
)

// TestPublicPackages enforces docs/reference/packages.md: each importable package is either listed there or was
// public in a release, and none of those disappears.
func TestPublicPackages(t *testing.T) {
	soak.Slow(t)
	page, err := os.ReadFile("../../../docs/reference/packages.md")
	if err != nil {
		t.Fatal(err)
	}
	list, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	var released, libraries []string
	for line := range strings.Lines(string(list)) {
		if !strings.HasPrefix(line, "#") {
			released = append(released, strings.Fields(line)...)
		}
	}
	for _, p := range load(t).Packages {
		if p.Types.Name() != "main" {
			libraries = append(libraries, p.Rel())
		}
	}
	documented := documentedPackages(string(page))
	if !slices.Contains(documented, "simtest") {
		t.Errorf("the table of docs/reference/packages.md lacks simtest: found %q", documented)
	}
	for _, p := range apiProblems(libraries, documented, released) {
		t.Error(p)
	}
}

// TestAPIProblems checks that a new public package and a missing one are reported, and that
// internal, documented and released packages are not.
func TestAPIProblems(t *testing.T) {
	documented := documentedPackages("`db/new` is no row\n| packages | use |\n|---|---|\n| `a`, `a/new`, `typo` | not `db/new` |\n")
	libraries := []string{"a", "a/new", "db/old", "db/new", "db/internals", "db/internal", "db/internal/x", "internal/y"}
	got := apiProblems(libraries, documented, []string{"a", "db/old", "db/gone"})
	want := []string{"db/new is a new", "db/internals is a new", "docs/reference/packages.md lists typo,", "db/gone was public"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want problems that begin with %q", got, want)
	}
}

// documentedPackages returns the packages in the first column of the table of docs/reference/packages.md.
func documentedPackages(page string) []string {
	var packages []string
	for _, cell := range regexp.MustCompile("(?m)^\\| (`[^|]+)\\|").FindAllStringSubmatch(page, -1) {
		packages = append(packages, strings.Fields(strings.NewReplacer("`", "", ",", "").Replace(cell[1]))...)
	}
	return packages
}

// apiProblems compares the module's packages, without its commands, with the documented and the
// released ones. Each problem says how to fix it.
func apiProblems(libraries, documented, released []string) []string {
	var problems []string
	for _, p := range libraries {
		internal := slices.Contains(strings.Split(p, "/"), "internal")
		if !internal && !slices.Contains(documented, p) && !slices.Contains(released, p) {
			problems = append(problems, fmt.Sprintf("%s is a new public package, which would have to stay compatible: "+
				"move it below a folder named internal or, if users need it, add it to the table in docs/reference/packages.md", p))
		}
	}
	for _, p := range documented {
		if !slices.Contains(libraries, p) {
			problems = append(problems, fmt.Sprintf("docs/reference/packages.md lists %s, which is not a package: correct the table", p))
		}
	}
	for _, p := range released {
		if !slices.Contains(libraries, p) {
			problems = append(problems, fmt.Sprintf("%s was public in a release and must stay importable: "+
				"keep it, with deprecated aliases if its code has moved", p))
		}
	}
	return problems
}
