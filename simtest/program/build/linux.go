package build

import (
	"fmt"
	"go/ast"
	gobuild "go/build"
	"go/build/constraint"
	"go/token"
	"go/version"
	"os"
	"path/filepath"
	"strings"

	"simulacrum/internal/source"
)

// sysModule makes real system calls in its files for Linux, so those are never compiled.
const sysModule = "golang.org/x/sys"

// platform selects the files of a package.
type platform struct{ goos, goarch string }

var (
	wasiPlatform = platform{"wasip1", "wasm"}
	// portableLinux has a processor that libraries know and hardly any has assembly for. Like wasm, it
	// is little-endian with 64-bit integers.
	portableLinux  = platform{"linux", "mips64le"}
	serverPlatform = platform{"linux", "amd64"}
)

// fileTags are the build tags by which files are selected, besides those of a platform.
type fileTags struct {
	user      string // as for -tags
	goVersion string // of the guest's toolchain, which may differ from this program's
}

// releases returns the tags from go1.1 to the guest's release.
func (t fileTags) releases() (tags []string) {
	release, _, _ := strings.Cut(t.goVersion, " ")
	for minor := 1; ; minor++ {
		tag := fmt.Sprint("go1.", minor)
		if version.Compare(tag, release) > 0 {
			return tags
		}
		tags = append(tags, tag)
	}
}

// list returns the names of either the test files or the other Go files in a folder.
func (p platform) list(dir string, tags fileTags, tests bool) (names []string, err error) {
	context := gobuild.Default
	context.GOOS, context.GOARCH, context.CgoEnabled, context.ToolTags = p.goos, p.goarch, false, nil
	context.BuildTags = strings.FieldsFunc(tags.user, func(r rune) bool { return r == ',' || r == ' ' })
	context.ReleaseTags = tags.releases()
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() || !strings.HasSuffix(e.Name(), ".go") || strings.HasSuffix(e.Name(), "_test.go") != tests {
			continue
		}
		if matches, err := context.MatchFile(dir, e.Name()); err != nil {
			return nil, err
		} else if matches {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// read returns the files that list names.
func (p platform) read(dir string, tags fileTags, tests bool) (map[string][]byte, error) {
	names, err := p.list(dir, tags, tests)
	files := map[string][]byte{}
	for _, name := range names {
		if files[name], err = os.ReadFile(filepath.Join(dir, name)); err != nil {
			break
		}
	}
	return files, err
}

// linuxFiles returns the changes that turn a package, or its tests, from the version for WASI into
// the one for Linux: nil for a file to leave out, and the text of one to add. The simulator's package
// syscall has what such files need, so a library runs the code that it has in production.
func linuxFiles(dir string, tags fileTags, tests bool) (map[string][]byte, error) {
	has, err := wasiPlatform.list(dir, tags, tests)
	if err != nil {
		return nil, err
	}
	wanted, err := portableLinux.read(dir, tags, tests)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, name := range has {
		if wanted[name] == nil {
			files[name] = nil
		}
		delete(wanted, name)
	}
	for name, text := range wanted {
		// Stacks and the messages of tests must name the file that the user has.
		directive := "//line " + filepath.Join(dir, name) + ":1:1\n"
		files[unconstrainedName(name)] = unconstrained(directive + strings.TrimPrefix(string(text), "\ufeff"))
	}
	return files, nil
}

// unconstrainedName returns a file name that implies no platform. The go command reads one from the
// end of a name, or from before its first dot.
func unconstrainedName(name string) string {
	stem := strings.TrimSuffix(strings.TrimSuffix(name, ".go"), "_test")
	return strings.ReplaceAll(stem, ".", "_") + "_sim" + name[len(stem):]
}

// unconstrained is a file without its build constraints, but for the version of the language that they ask for. Its lines keep their numbers.
func unconstrained(text string) []byte {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "package ") {
			break
		}
		x, err := constraint.Parse(line)
		if err != nil {
			continue
		}
		lines[i] = ""
		if version := constraint.GoVersion(x); version != "" && constraint.IsGoBuild(line) {
			lines[i] = "//go:build " + version
		}
	}
	return []byte(strings.Join(lines, "\n"))
}

// declared returns the package-level names of a file, or none for nil.
func declared(text []byte) (names []string) {
	file, err := source.ParseGuestFile(token.NewFileSet(), "", text)
	if err != nil {
		return nil
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			if n.Recv == nil {
				names = append(names, n.Name.Name)
			}
		case *ast.TypeSpec:
			names = append(names, n.Name.Name)
		case *ast.ValueSpec:
			for _, name := range n.Names {
				names = append(names, name.Name)
			}
		}
		return false
	})
	return names
}
