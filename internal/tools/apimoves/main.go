package main

import (
	"bytes"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"

	"simulacrum/internal/modpath"
)

func main() {
	log.SetFlags(0)
	output := flag.String("write", "", "write the snapshot of a checkout to this `file`")
	flag.Parse()
	var err error
	switch {
	case *output != "" && flag.NArg() == 1:
		err = saveRelease(*output, flag.Arg(0))
	case *output == "" && flag.NArg() > 0:
		err = compareReleases(flag.Args())
	default:
		log.Fatal("usage: apimoves SNAPSHOT..., or apimoves -write SNAPSHOT CHECKOUT")
	}
	if err != nil {
		log.Fatal(err)
	}
}

// saveRelease writes the snapshot of a checkout, after it has read that back.
func saveRelease(file, checkout string) error {
	release, libraries := load(checkout)
	var snapshot bytes.Buffer
	if err := writeSnapshot(&snapshot, release); err != nil {
		return err
	}
	stored, err := readSnapshot(bytes.NewReader(snapshot.Bytes()), libraries)
	if err != nil {
		return fmt.Errorf("the snapshot of %s is not valid: %w", checkout, err)
	}
	if changes := apidiff.ModuleChanges(stored.public(), release.public()).Changes; len(changes) > 0 {
		return fmt.Errorf("the snapshot differs from %s: %v", checkout, changes)
	}
	return os.WriteFile(file, snapshot.Bytes(), 0o666)
}

// compareReleases prints the breaking changes from each snapshot to the working directory.
func compareReleases(files []string) error {
	current, libraries := load(".")
	for _, file := range files {
		snapshot, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		release, err := readSnapshot(bytes.NewReader(snapshot), libraries)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		name, _, _ := strings.Cut(filepath.Base(file), ".")
		for _, line := range breakingChanges(release, current) {
			fmt.Printf("%s %s\n", name, line)
		}
	}
	return nil
}

// breakingChanges returns apidiff's incompatible changes, without those that are only moves.
func breakingChanges(old, current module) []string {
	var changes strings.Builder
	for _, c := range apidiff.ModuleChanges(old.public(), current.public()).Changes {
		if !c.Compatible {
			fmt.Fprintf(&changes, "- %s\n", c.Message)
		}
	}
	return unexplained(changes.String(), old, current)
}

// module holds the packages of a checkout by their relative paths, such as "./db/kv".
type module map[string]*types.Package

// relative returns an import path in the form that apidiff prints.
func relative(path string) string {
	if rest, ok := modpath.Cut(path); ok {
		return "./" + rest
	}
	return path
}

// load type-checks the declarations of a checkout, and returns its packages and those of other modules.
// With NeedDeps it reads the sources, which takes a small part of the time that compiling export data would.
func load(dir string) (m module, libraries map[string]*types.Package) {
	const mode = packages.NeedName | packages.NeedTypes | packages.NeedImports | packages.NeedDeps
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: mode, ParseFile: parseDeclarations}, "./...")
	libraries = map[string]*types.Package{}
	for p := range packages.Postorder(loaded) {
		libraries[p.PkgPath] = p.Types
		// Without the bodies, many imports are unused.
		p.Errors = slices.DeleteFunc(p.Errors, func(e packages.Error) bool { return strings.HasSuffix(e.Msg, " and not used") })
	}
	if err != nil || packages.PrintErrors(loaded) > 0 {
		log.Fatalf("cannot load %s: %v", dir, err)
	}
	m = module{}
	for _, p := range loaded {
		m[relative(p.PkgPath)] = p.Types
		delete(libraries, p.PkgPath)
	}
	return m, libraries
}

// parseDeclarations parses a file and drops the bodies of its functions, which are no part of the
// API and take most of the time to check. An endless loop is a valid body for any signature.
func parseDeclarations(fset *token.FileSet, name string, source []byte) (*ast.File, error) {
	file, err := parser.ParseFile(fset, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, decl := range file.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil {
			f.Body.List = []ast.Stmt{&ast.ForStmt{Body: &ast.BlockStmt{}}}
		}
	}
	return file, nil
}

// public returns the packages that other modules can import.
func (m module) public() *apidiff.Module {
	public := &apidiff.Module{Path: modpath.Path}
	for _, path := range slices.Sorted(maps.Keys(m)) {
		if !slices.Contains(strings.Split(path, "/"), "internal") {
			public.Packages = append(public.Packages, m[path])
		}
	}
	return public
}

func (m module) lookup(path, name string) types.Object {
	if m[path] == nil {
		return nil
	}
	return m[path].Scope().Lookup(name)
}

var (
	typeChange = regexp.MustCompile(`^- (\./[\w/]+)\.(?:\(\*)?(\w+)\)?(?:\.(\w+))?(?:, method set of \S+)?: changed from `)
	typeName   = regexp.MustCompile(`(\./[\w/]+)\.(\w+)`)
)

// unexplained returns the lines of apidiff's output that still break programs.
func unexplained(changes string, old, current module) []string {
	var lines []string
	for line := range strings.Lines(changes) {
		line = strings.TrimSpace(line)
		m := typeChange.FindStringSubmatch(line)
		if m == nil || old.lookup(m[1], m[2]) == nil || current.lookup(m[1], m[2]) == nil {
			lines = append(lines, line)
			continue
		}
		was, is := current.features(old.lookup(m[1], m[2])), current.features(current.lookup(m[1], m[2]))
		if member := m[3]; member != "" {
			if was[member] == "" || was[member] != is[member] {
				lines = append(lines, line)
			}
			continue
		}
		for name, feature := range was {
			if is[name] != feature {
				lines = append(lines, fmt.Sprintf("- %s.%s: %s changed from %q to %q", m[1], m[2], name, feature, is[name]))
			}
		}
	}
	slices.Sort(lines)
	return slices.DeleteFunc(slices.Compact(lines), func(line string) bool { return line == "" })
}

// features returns what programs can rely on in a declaration: its exported members by name,
// and its other properties under lower-case keys.
func (m module) features(o types.Object) map[string]string {
	if _, isType := o.(*types.TypeName); !isType {
		if c, ok := o.(*types.Const); ok {
			return map[string]string{"type": m.typeString(o.Type()), "value": c.Val().ExactString()}
		}
		return map[string]string{"type": m.typeString(o.Type())}
	}
	t, f := types.Unalias(o.Type()), map[string]string{}
	if types.Comparable(t) {
		f["comparability"] = "comparable"
	}
	// The methods of the value come last, since losing one of them to the pointer is a break.
	for _, receiver := range []types.Type{types.NewPointer(t), t} {
		for method := range types.NewMethodSet(receiver).Methods() {
			if name := method.Obj().Name(); method.Obj().Exported() {
				f[name] = m.typeString(method.Type())
				if receiver == t {
					f["receiver of "+name] = "value"
				}
			}
		}
	}
	switch u := t.Underlying().(type) {
	case *types.Struct:
		m.addFields(f, u)
	case *types.Interface:
		f["method count"] = fmt.Sprint(u.NumMethods()) // a new method breaks implementations
	default:
		f["underlying type"] = m.typeString(u)
	}
	return f
}

// addFields adds the exported fields of a struct, including those of embedded structs.
func (m module) addFields(features map[string]string, s *types.Struct) {
	for queue := []*types.Struct{s}; len(queue) > 0; queue = queue[1:] {
		for field := range queue[0].Fields() {
			if features[field.Name()] != "" { // shadowed, or a type that embeds itself
				continue
			}
			if field.Exported() {
				features[field.Name()] = "field " + m.typeString(field.Type())
			}
			t := field.Type()
			if p, ok := t.(*types.Pointer); ok && field.Exported() {
				t = p.Elem()
			}
			if inner, ok := t.Underlying().(*types.Struct); ok && field.Embedded() {
				queue = append(queue, inner)
			}
		}
	}
}

// parameterName matches the name of a parameter or a result, which programs do not depend on.
var parameterName = regexp.MustCompile(`(\(|, )(\w+) `)

// singleResult matches the parentheses that a single result has only because it was named.
var singleResult = regexp.MustCompile(`\) \(([^(),]+)\)`)

// typeString prints a type with every named type replaced by what that name denotes in m.
func (m module) typeString(t types.Type) string {
	text := types.TypeString(t, func(p *types.Package) string { return relative(p.Path()) })
	text = parameterName.ReplaceAllStringFunc(text, func(s string) string {
		if parts := parameterName.FindStringSubmatch(s); parts[2] != "chan" {
			return parts[1]
		}
		return s
	})
	text = singleResult.ReplaceAllString(text, ") $1")
	return typeName.ReplaceAllStringFunc(text, func(name string) string {
		parts := typeName.FindStringSubmatch(name)
		if o, ok := m.lookup(parts[1], parts[2]).(*types.TypeName); ok && o.IsAlias() {
			return m.typeString(types.Unalias(o.Type()))
		}
		return name
	})
}
