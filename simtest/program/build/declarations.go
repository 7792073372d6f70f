package build

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"go/types"
	"maps"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"simulacrum/internal/host/filecache"
	"simulacrum/simtest/internal/guest/overlay"
)

// Packages syscall and unix have thousands of names on Linux, of which the simulator implements a
// few hundred. The others are generated from the packages' own files for Linux: constants, types
// and variables as they are, and functions that report a limit of the simulator. A program that merely
// mentions one then compiles, and one that calls it gets a verdict that names the call.

// generatedFile is the name of the file with those declarations.
const generatedFile = "sim_generated_wasip1.go"

// unixPackage is the import path of package unix.
const unixPackage = "golang.org/x/sys/unix"

// linuxErrnoOffset keeps the error numbers that only Linux has apart from those of WASI.
const linuxErrnoOffset = 1000

// nameSet is a set of package-level names.
type nameSet map[string]bool

// namesOnWASI returns what the package in dir declares for the simulator, with the added files.
func (g *gocmd) namesOnWASI(dir string, added map[string][]byte) (nameSet, error) {
	files, err := wasiPlatform.read(dir, fileTags{goVersion: g.version})
	if err != nil {
		return nil, err
	}
	maps.Copy(files, added)
	names := nameSet{}
	for _, text := range files {
		for _, name := range declared(text) {
			names[name] = true
		}
	}
	return names, nil
}

// simulatedInUnix returns the names of package unix that the simulator implements.
func simulatedInUnix(libraries []overlay.Library) nameSet {
	names := nameSet{}
	sys := slices.IndexFunc(libraries, func(l overlay.Library) bool { return l.Module == sysModule })
	for _, text := range libraries[sys].Files {
		for _, name := range declared(text) {
			names[name] = true
		}
	}
	return names
}

// completeSyscall adds the generated file of package syscall to an overlay that patches that package.
func (g *gocmd) completeSyscall(overlay map[string][]byte) (err error) {
	dir, added := filepath.Join(g.root, "src", "syscall"), map[string][]byte{}
	for name, text := range overlay {
		if path.Dir(name) == "syscall" {
			added[path.Base(name)] = text
		}
	}
	if len(added) == 0 {
		return nil
	}
	if g.syscallNames, err = g.namesOnWASI(dir, added); err == nil {
		overlay["syscall/"+generatedFile], err = (&generator{pkg: "syscall", goVersion: g.version, existing: g.syscallNames}).generate(dir)
	}
	return err
}

// completeUnix adds the generated file of package unix to the files that are laid over it.
func (g *gocmd) completeUnix(dir string, added map[string][]byte) error {
	existing, err := g.namesOnWASI(dir, added)
	if err == nil {
		added[generatedFile], err = (&generator{pkg: "unix", goVersion: g.version, existing: existing, inSyscall: g.syscallNames}).generate(dir)
	}
	return err
}

// generator writes the declarations that a package has for Linux and lacks for the simulator.
type generator struct {
	pkg       string
	goVersion string
	existing  nameSet
	inSyscall nameSet // constants with these names must have the simulator's values

	positions *token.FileSet
	imports   map[string]bool // quoted paths
	body      bytes.Buffer
}

// generatorSource identifies the generator, so that no version takes the cached output of another.
//
//go:embed declarations.go
var generatorSource string

// generate returns the generated file for the package in dir, from the cache if possible.
func (g *generator) generate(dir string) ([]byte, error) {
	files, err := serverPlatform.read(dir, fileTags{goVersion: g.goVersion})
	if err != nil {
		return nil, err
	}
	inputs := sha256.New()
	fmt.Fprintln(inputs, generatorSource, runtime.Version(), g.pkg, g.existing, g.inSyscall) // maps are printed in order
	for _, name := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(inputs, "%s %d\n%s", name, len(files[name]), files[name])
	}
	cache, key := filecache.Dir(filepath.Join(cacheDir(), "generated")), fmt.Sprintf("%x", inputs.Sum(nil))
	if text := cache.Get(key); len(text) > 0 {
		return text, nil
	}
	text, err := g.declarations(files)
	if err == nil {
		cache.Put(key, text)
	}
	return text, err
}

// declarations returns a file with what the files for Linux declare and the simulator lacks.
func (g *generator) declarations(files map[string][]byte) ([]byte, error) {
	g.positions, g.imports = token.NewFileSet(), map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, err := parser.ParseFile(g.positions, name, files[name], parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, decl := range file.Decls {
			switch decl := decl.(type) {
			case *ast.FuncDecl:
				g.function(file, decl)
			case *ast.GenDecl:
				g.group(file, decl)
			}
		}
	}
	imports := strings.Join(slices.Sorted(maps.Keys(g.imports)), "\n")
	return fmt.Appendf(nil, "//go:build go1.21\n\npackage %s\n\nimport (\n%s\n)\n\n%s", g.pkg, imports, &g.body), nil
}

// group writes the missing constants, types or exported variables of a declaration.
func (g *generator) group(file *ast.File, decl *ast.GenDecl) {
	switch decl.Tok {
	case token.TYPE:
		decl.Specs = slices.DeleteFunc(decl.Specs, func(s ast.Spec) bool { return g.existing[s.(*ast.TypeSpec).Name.Name] })
	case token.CONST:
		for _, s := range decl.Specs {
			g.adaptConstant(s.(*ast.ValueSpec))
		}
	case token.VAR:
		decl.Specs = slices.DeleteFunc(decl.Specs, func(s ast.Spec) bool {
			name := s.(*ast.ValueSpec).Names[0]
			return g.existing[name.Name] || !name.IsExported()
		})
	default:
		return
	}
	if len(decl.Specs) > 0 {
		g.print(file, decl)
		g.body.WriteString("\n")
	}
}

// adaptConstant blanks the names that are declared elsewhere, which keeps iota right for the rest.
func (g *generator) adaptConstant(s *ast.ValueSpec) {
	for _, name := range s.Names {
		if g.existing[name.Name] {
			name.Name = "_"
		} else if name.IsExported() && g.inSyscall[name.Name] {
			fmt.Fprintf(&g.body, "const %s = %s\n", name, g.qualify(name.Name))
			name.Name = "_"
		}
	}
	for i, value := range s.Values {
		if call, ok := value.(*ast.CallExpr); ok && strings.HasSuffix(types.ExprString(call.Fun), "Errno") {
			s.Values[i] = &ast.BinaryExpr{X: call, Op: token.ADD, Y: ast.NewIdent(fmt.Sprint(linuxErrnoOffset))}
		}
	}
}

// function writes a missing exported function, or a method of a missing type. It returns ENOSYS if
// it can, and otherwise panics, because any result would be made up.
func (g *generator) function(file *ast.File, decl *ast.FuncDecl) {
	name, owner := decl.Name.Name, decl.Name.Name
	if decl.Recv != nil {
		owner = strings.TrimPrefix(types.ExprString(decl.Recv.List[0].Type), "*")
		name = owner + "." + name
	}
	if g.existing[owner] || !ast.IsExported(owner) {
		return
	}
	body := " { panic(%s(%q)) }\n"
	if results := decl.Type.Results; results.NumFields() > 0 && types.ExprString(results.List[len(results.List)-1].Type) == "error" {
		for _, field := range results.List {
			if field.Names == nil {
				field.Names = []*ast.Ident{ast.NewIdent("_")}
			}
		}
		results.List[len(results.List)-1].Names[0].Name, body = "simErr", " { simErr = %s(%q); return }\n"
	}
	decl.Body = nil
	g.print(file, decl)
	fmt.Fprintf(&g.body, body, g.qualify("SimUnsupported"), g.pkg+"."+name)
}

// qualify returns how the generated file refers to a name of package syscall.
func (g *generator) qualify(name string) string {
	if g.pkg == "syscall" {
		return name
	}
	g.imports[`"syscall"`] = true
	return "syscall." + name
}

// print writes a declaration, and records the imports that it uses.
func (g *generator) print(file *ast.File, decl ast.Decl) {
	for node := range ast.Preorder(decl) {
		selector, ok := node.(*ast.SelectorExpr)
		if !ok {
			continue
		}
		for _, i := range file.Imports {
			if path.Base(strings.Trim(i.Path.Value, `"`)) == types.ExprString(selector.X) {
				g.imports[i.Path.Value] = true
			}
		}
	}
	_ = (&printer.Config{Mode: printer.RawFormat}).Fprint(&g.body, g.positions, decl) // a buffer does not fail
}
