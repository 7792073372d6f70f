package build

import (
	"go/ast"
	gobuild "go/build"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
)

// linuxFiles is what turns the package in a folder from the one for WASI into the one for Linux, by the names of files: nil for one to leave
// out, and the text of one to add. The processor is one that libraries know, and hardly any has assembly for: like wasm, it has
// 64-bit integers with the low byte first.
//
// The simulator's package syscall answers what such files mostly ask of Linux. So a library runs the code that it has in production, in
// whichever version the program has it.
func linuxFiles(dir, tags string) (map[string][]byte, error) {
	wasi := gobuild.Default
	wasi.GOOS, wasi.GOARCH, wasi.CgoEnabled, wasi.ToolTags = "wasip1", "wasm", false, nil
	wasi.BuildTags = strings.FieldsFunc(tags, func(r rune) bool { return r == ',' || r == ' ' })
	linux := wasi
	linux.GOOS, linux.GOARCH = "linux", "mips64le"
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, e := range entries {
		stem, isGo := strings.CutSuffix(e.Name(), ".go")
		if !isGo || e.IsDir() || strings.HasSuffix(stem, "_test") {
			continue
		}
		has, err := wasi.MatchFile(dir, e.Name())
		if err != nil {
			return nil, err
		}
		wants, err := linux.MatchFile(dir, e.Name())
		if err != nil {
			return nil, err
		}
		if has && !wants {
			files[e.Name()] = nil
		} else if wants && !has {
			text, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return nil, err
			}
			// The go command reads the system from the end of a name, or from before its first dot.
			files[strings.ReplaceAll(stem, ".", "_")+"_sim.go"] = unconstrained(string(text))
		}
	}
	return files, nil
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

// declared are the names that a file gives its package; none if it does not parse.
func declared(text []byte) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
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
