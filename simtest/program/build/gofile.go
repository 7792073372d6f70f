package build

import (
	"bytes"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
)

// goFile is a source file. Most are the same on all platforms, and are never parsed.
type goFile struct {
	name   string
	text   []byte
	parsed *fileSyntax
}

// fileSyntax is a parsed file. Its names ignore scopes, so they may connect more files than types would.
type fileSyntax struct {
	*ast.File
	// declared has the keyword of each package-level name. The name of a method is "Type.Method".
	declared map[string]token.Token
	// mentions counts the identifiers, including those in declarations.
	mentions map[string]int
}

func (f *goFile) syntax() *fileSyntax {
	if f.parsed != nil {
		return f.parsed
	}
	// With a text, there are only syntax errors, and the compiler reports those.
	file, _ := source.ParseGuestFile(token.NewFileSet(), f.name, append([]byte{}, f.text...))
	f.parsed = &fileSyntax{File: file, declared: map[string]token.Token{}, mentions: identifiers(file)}
	for _, decl := range file.Decls {
		f.parsed.declare(decl)
	}
	delete(f.parsed.declared, "_")
	return f.parsed
}

func (s *fileSyntax) declare(decl ast.Decl) {
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		name := decl.Name.Name
		if decl.Recv.NumFields() > 0 {
			name = strings.TrimPrefix(types.ExprString(decl.Recv.List[0].Type), "*") + "." + name
		}
		s.declared[name] = token.FUNC
	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				s.declared[spec.Name.Name] = decl.Tok
			case *ast.ValueSpec:
				for _, name := range spec.Names {
					s.declared[name.Name] = decl.Tok
				}
			}
		}
	}
}

// offset returns the index of a position in the file's text.
func (s *fileSyntax) offset(at token.Pos) int { return int(at - s.FileStart) }

// declared returns the package-level names of a file's text.
func declared(text []byte) []string {
	return slices.Collect(maps.Keys((&goFile{text: text}).syntax().declared))
}

// identifiers returns how often each name occurs below a node.
func identifiers(root ast.Node) map[string]int {
	counts := map[string]int{}
	for n := range ast.Preorder(root) {
		if name, ok := n.(*ast.Ident); ok {
			counts[name.Name]++
		}
	}
	return counts
}

// mayContain reports whether the text has a word anywhere, which is much cheaper than parsing it.
func (f *goFile) mayContain(word string) bool { return bytes.Contains(f.text, []byte(word)) }

// qualifiers returns the names under which the file imports a package.
func (f *goFile) qualifiers(importPath string) (names []string) {
	for _, spec := range f.syntax().Imports {
		switch {
		case strings.Trim(spec.Path.Value, "\"`") != importPath:
		case spec.Name != nil:
			names = append(names, spec.Name.Name)
		default:
			names = append(names, path.Base(importPath))
		}
	}
	return names
}

// selected returns the name that a node takes from a package with one of the qualifiers, or "".
func selected(n ast.Node, qualifiers []string) string {
	if s, ok := n.(*ast.SelectorExpr); ok {
		if qualifier, ok := s.X.(*ast.Ident); ok && slices.Contains(qualifiers, qualifier.Name) {
			return s.Sel.Name
		}
	}
	return ""
}

func (f *goFile) importsC() bool { return f.mayContain(`"C"`) && f.qualifiers("C") != nil }

// callsC reports whether the file uses C for more than memory outside of Go's heap.
func (f *goFile) callsC() bool {
	if !f.importsC() {
		return false
	}
	for n := range ast.Preorder(f.syntax().File) {
		switch selected(n, []string{"C"}) {
		case "", "malloc", "calloc", "realloc", "free", "size_t":
		default:
			return true
		}
	}
	return false
}

// needsAssembly reports whether the file declares a function that is not written in Go.
func (f *goFile) needsAssembly() bool {
	return slices.ContainsFunc(f.syntax().Decls, func(decl ast.Decl) bool {
		function, ok := decl.(*ast.FuncDecl)
		return ok && function.Body == nil && !f.mayContain("//go:linkname "+function.Name.Name+" ")
	})
}

// protectsData reports whether the file names a simulated call that syncs or locks a file.
func (f *goFile) protectsData() bool {
	calls := []string{
		"Sync", "Fsync", "Fdatasync", "Msync", "SyncFileRange", "O_SYNC", "O_DSYNC", "Flock", "FcntlFlock",
		"SYS_FSYNC", "SYS_FDATASYNC", "SYS_MSYNC", "SYS_SYNC_FILE_RANGE", "SYS_FLOCK",
	}
	return slices.ContainsFunc(calls, func(name string) bool { return f.syntax().mentions[name] > 0 })
}

// refersTo reports whether the file uses or also declares a name that another declares.
func (f *goFile) refersTo(other *goFile) bool {
	for name := range other.syntax().declared {
		// Exported methods such as Close and String would connect unrelated files.
		_, method, _ := strings.Cut(name, ".")
		callsMethod := !ast.IsExported(method) && f.syntax().mentions[method] > 0
		if callsMethod || f.syntax().mentions[name] > 0 || f.syntax().declared[name] != 0 {
			return true
		}
	}
	return false
}
