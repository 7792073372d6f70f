package house

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
)

// library is a package other than a command.
type library struct {
	path string // within the module
	// importers are the folders, as folderOf names them, whose packages or tests import it.
	importers []string
	// usesInternal is set if it imports internal packages of its own top-level folder.
	usesInternal bool
}

// TestPackagesAreHidden checks that a package which only one folder imports is internal to that folder,
// unless docs/modules.md lists it.
func TestPackagesAreHidden(t *testing.T) {
	soak.Slow(t)
	load(t) // reports to the test cache that the result depends on the sources
	documented := documentedPackages(fileText(t, os.DirFS("../../../docs"), "modules.md"))
	for _, p := range visibilityProblems(listLibraries(t), documented) {
		t.Error(p)
	}
}

// listLibraries asks the go command, because source.Load leaves out the imports of tests.
func listLibraries(t *testing.T) []library {
	t.Helper()
	const format = `{{.ImportPath}} {{.Name}} {{join .Imports " "}}|{{join .TestImports " "}} {{join .XTestImports " "}}`
	list := exec.Command("go", "list", "-f", format, "./...")
	list.Dir = "../../.."
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	var libraries []library
	importers := map[string][]string{}
	for line := range strings.Lines(string(out)) {
		code, tests, _ := strings.Cut(line, "|")
		fields := strings.Fields(code)
		l, name, imports := library{path: source.Rel(fields[0])}, fields[1], fields[2:]
		for _, imp := range append(strings.Fields(tests), imports...) {
			imported := source.Rel(imp)
			if imported != l.path && !slices.Contains(importers[imported], folderOf(l.path)) {
				importers[imported] = append(importers[imported], folderOf(l.path))
			}
		}
		l.usesInternal = slices.ContainsFunc(imports, func(imp string) bool {
			return folderOf(source.Rel(imp)) == folderOf(l.path) && strings.Contains(source.Rel(imp), "/internal/")
		})
		if name != "main" {
			libraries = append(libraries, l)
		}
	}
	for i := range libraries {
		libraries[i].importers = importers[libraries[i].path]
	}
	return libraries
}

// documentedPackages returns the packages in the first column of the table of docs/modules.md.
func documentedPackages(page string) []string {
	var packages []string
	for _, cell := range regexp.MustCompile("(?m)^\\| (`[^|]+)\\|").FindAllStringSubmatch(page, -1) {
		packages = append(packages, strings.Fields(strings.NewReplacer("`", "", ",", "").Replace(cell[1]))...)
	}
	return packages
}

// visibilityProblems reports the libraries that more packages can import than do, and the documented
// packages that do not exist.
func visibilityProblems(libraries []library, documented []string) []string {
	var problems []string
	for _, l := range libraries {
		if len(l.importers) != 1 || slices.Contains(documented, l.path) || l.path == folderOf(l.path) {
			continue
		}
		user := l.importers[0]
		isOwn := folderOf(l.path) == user
		if isOwn && slices.Contains(strings.Split(l.path, "/"), "internal") {
			continue
		}
		// Go would forbid its imports in any other folder.
		if !isOwn && l.usesInternal {
			continue
		}
		// The folders of the root's internal are hidden from users already, and each has one job.
		if source.In(l.path, "internal") && source.In(user, "internal") {
			continue
		}
		problems = append(problems, fmt.Sprintf("only %s imports %s: move it below that folder's internal "+
			"or, if users need it, add it to the table in docs/modules.md", user, l.path))
	}
	for _, p := range documented {
		if !slices.ContainsFunc(libraries, func(l library) bool { return l.path == p }) {
			problems = append(problems, fmt.Sprintf("docs/modules.md lists %s, which is not a package", p))
		}
	}
	return problems
}

func TestVisibilityProblems(t *testing.T) {
	documented := documentedPackages("`db/own` is no row\n| packages | use |\n|---|---|\n| `db/listed`, `typo` | not `db/own` |\n")
	db, cluster := []string{"db"}, []string{"cluster"}
	got := visibilityProblems([]library{
		{path: "db", importers: cluster},
		{path: "db/listed", importers: db},
		{path: "db/shared", importers: []string{"db", "cluster"}},
		{path: "db/sql/internal/own", importers: db},
		{path: "db/entry", importers: cluster, usesInternal: true},
		{path: "internal/host/tool", importers: []string{"internal/tools"}},
		{path: "db/own", importers: db, usesInternal: true},
		{path: "db/foreign", importers: cluster},
		{path: "internal/host/helper", importers: cluster},
	}, documented)
	want := []string{"only db imports db/own", "only cluster imports db/foreign", "only cluster imports internal/host/helper", "docs/modules.md lists typo,"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want problems that begin with %q", got, want)
	}
}
