package hunks

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
)

const base = `package rows

import "unicode/utf8"

const limit = 10

type table struct{ n int }

func (table) size(_ int, names ...string) int { return width(names[0]) }

func width(s string) int { return utf8.RuneCountInString(s) }

func first[T comparable](all []T) (x T) { return all[0] }

func (t *table) grow() {
	if t.n < limit {
		t.n++
	}
}
`

func divide(t *testing.T, replacements ...string) *Change {
	t.Helper()
	c, err := Divide([]File{{"db/rows/rows.go", base, strings.NewReplacer(replacements...).Replace(base)}})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// stubs imports the package tap, and the standard library.
type stubs struct{ set *token.FileSet }

func (s stubs) Import(path string) (*types.Package, error) {
	if path != "tap" {
		return importer.ForCompiler(s.set, "gc", openExportData).Import(path)
	}
	f, _ := parser.ParseFile(s.set, "tap.go", "package tap; var Old, Decided func(int) bool", 0)
	return new(types.Config).Check(path, s.set, []*ast.File{f}, nil)
}

// openExportData asks the go command, since a test that is built with -trimpath does not know GOROOT.
func openExportData(path string) (io.ReadCloser, error) {
	file, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", path).Output()
	if err != nil {
		return nil, err
	}
	return os.Open(strings.TrimSpace(string(file)))
}

// typeCheck fails unless the sources compile, and returns their text.
func typeCheck(t *testing.T, sources Sources, err error) (all string) {
	t.Helper()
	set := token.NewFileSet()
	var files []*ast.File
	for name, text := range sources {
		f, parseErr := parser.ParseFile(set, name, text, 0)
		if parseErr != nil {
			t.Fatalf("%v in\n%s", parseErr, text)
		}
		files, all = append(files, f), all+text
	}
	if err == nil {
		_, err = (&types.Config{Importer: stubs{set}}).Check("rows", set, files, nil)
	}
	if err != nil {
		t.Fatalf("%v in\n%s", err, all)
	}
	return all
}

func TestCommentsAndMovesAreNoChange(t *testing.T) {
	before, last, _ := strings.Cut(base, "func (t *table)")
	c, err := Divide([]File{{"db/rows/rows.go", base, before}, {"db/rows/grow.go", "", "package rows\n\n// grow adds a row.\nfunc (t *table)" + last}})
	if err != nil || len(c.Hunks) != 0 || len(c.Decisions) != 0 {
		t.Errorf("got %v, %v", c, err)
	}
}

func TestOneProgramHasBothVersions(t *testing.T) {
	c := divide(t, `import "unicode/utf8"`, "", "func width(s string) int { return utf8.RuneCountInString(s) }", "func added() {}",
		"width(names[0])", "len(names)", "all[0]", "all[1]", "t.n < limit", "t.n < limit || t.wide", "n int }", "n int; wide bool }")
	if got := fmt.Sprint(c.Hunks); !c.CanSwitch() || strings.Count(got, "rows.go") != 5 {
		t.Fatalf("hunks %s; can switch: %t", got, c.CanSwitch())
	}
	last := len(c.Decisions) - 1
	if d := c.Decisions[last]; d.Text != "t.wide" || c.Hunks[c.HunkOf[last]].Name != "table.grow" {
		t.Errorf("the last decision is %v, of hunk %d", d, c.HunkOf[last])
	}
	sources, err := c.Switched("tap")
	text := typeCheck(t, sources, err)
	for _, want := range []string{"if changetap.Old(4) { t.growOfTheBase(); return }", "growOfTheBase() {\n\tif t.n < limit {", "utf8.RuneCountInString"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in\n%s", want, text)
		}
	}
	if got, want := strings.Count(sources["db/rows/rows.go"], "\n"), strings.Count(base, "\n"); got != want {
		t.Errorf("the file has %d lines, want %d", got, want)
	}
}

func TestOtherChangesNeedTheirOwnBuilds(t *testing.T) {
	for _, edit := range [][]string{{"limit = 10", "limit = 11"}, {"(s string) int", "(s string) (n int)"}, {"n int }", "n int64 }"}} {
		c := divide(t, append(edit, "all[0]", "all[1]")...)
		sources, err := c.Without([]int{0})
		if text := typeCheck(t, sources, err); c.CanSwitch() || !strings.Contains(text, edit[0]) || !strings.Contains(text, "all[1]") {
			t.Errorf("%v: can switch: %t; without it:\n%s", edit, c.CanSwitch(), text)
		}
		if sources, _ := c.Without([]int{0, 1}); sources["db/rows/rows.go"] != base {
			t.Errorf("%v: the base is %v", edit, sources)
		}
	}
}
