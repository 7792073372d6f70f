package table

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// Command is the package that runs scenarios.
const Command = "./cmd/simulate"

// trackedFolders hold the code that decides what a scenario executes. They get counters.
var trackedFolders = []string{"db", "workloads", "internal/sqlgen", "cluster", "scenarios"}

// faultFolder decides that too, but counters there would make the build compile all of simtest again.
// Nearly every scenario has faults, so all its code counts as data of the packages that import it.
const faultFolder = "nemesis"

// catalogPackage lists the scenarios. It gets no counters, or a change of the list would make all
// rows stale.
const catalogPackage = "scenarios/runner"

// sharedVariable locates the public suites. Its value is data of the packages that mention it.
const sharedVariable = "SIMULACRUM_SHARED"

// digest identifies a version of some source.
type digest [12]byte

func digestOf(text []byte) digest {
	sum := sha256.Sum256(text)
	return digest(sum[:])
}

// Function is a function, or a declaration of variables, which can contain function literals.
type Function struct {
	File, Name string
	Line       int
	Body       int // the offset after the opening brace; 0 for variables
	Blocks     []*Block

	digest  digest
	tokens  []sourceToken
	startup bool // see layout.Startup
}

type sourceToken struct {
	kind         token.Token
	line, column int32
	depth        int32 // of braces; a brace is inside its pair
}

// tree is the tracked source of the working tree.
type tree struct {
	module    string
	files     map[string][]*Function
	functions map[digest]*Function
	data      map[string]digest // by package folder
	scenarios map[string]digest // of their files, by name
	digest    digest            // of all the above
}

// listedPackage is a part of the output of go list.
type listedPackage struct {
	ImportPath                   string
	Module                       struct{ Path string }
	GoFiles, EmbedFiles, Imports []string
}

// Output runs a program in dir and returns its standard output. An error includes its standard error.
func Output(dir, program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

// listPackages returns the packages of Command, each after those that it imports.
func listPackages(root string) (packages []listedPackage, err error) {
	out, err := Output(root, "go", "list", "-deps", "-json=ImportPath,Module,GoFiles,EmbedFiles,Imports", Command)
	if err != nil {
		return nil, err
	}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// readTree parses the tracked packages of the module at root, and hashes all that rows depend on.
func readTree(root string) (*tree, error) {
	packages, err := listPackages(root)
	if err != nil {
		return nil, err
	}
	t := &tree{module: packages[len(packages)-1].Module.Path, files: map[string][]*Function{},
		functions: map[digest]*Function{}, data: map[string]digest{}, scenarios: map[string]digest{}}
	all := []byte(runtime.Version())
	// Counters cannot show who uses a package without tracked code, so its importers inherit its data.
	inherited := map[string]digest{}
	for _, p := range packages {
		if p.Module.Path != t.module {
			continue
		}
		dir := path.Clean("." + strings.TrimPrefix(p.ImportPath, t.module))
		var data bytes.Buffer
		if err := t.readEmbedded(root, dir, p.EmbedFiles, &data); err != nil {
			return nil, err
		}
		top, _, _ := strings.Cut(dir, "/")
		if top == faultFolder {
			if err := hashCode(root, dir, p.GoFiles, &data); err != nil {
				return nil, err
			}
		}
		if !slices.Contains(trackedFolders, top) {
			inherited[p.ImportPath] = digestOf(data.Bytes())
			continue
		}
		for _, imported := range p.Imports {
			if d, ok := inherited[imported]; ok {
				data.Write(d[:])
			}
		}
		hasCode := false
		for _, name := range p.GoFiles {
			file := path.Join(dir, name)
			if err := t.readFile(root, file, &data); err != nil {
				return nil, err
			}
			for _, f := range t.files[file] {
				all = append(all, f.digest[:]...)
				hasCode = hasCode || f.Body > 0
			}
		}
		t.data[dir] = digestOf(data.Bytes())
		if !hasCode {
			inherited[p.ImportPath] = t.data[dir]
		}
	}
	t.digest = digestOf(fmt.Append(all, t.data, t.scenarios))
	return t, nil
}

// hashCode writes the digests of all declarations in a package's files to data.
func hashCode(root, dir string, names []string, data io.Writer) error {
	for _, name := range names {
		file := path.Join(dir, name)
		text, readErr := os.ReadFile(filepath.Join(root, file))
		functions, err := parseFile(file, text, data)
		if err := cmp.Or(readErr, err); err != nil {
			return err
		}
		for _, f := range functions {
			fmt.Fprintln(data, f.digest)
		}
	}
	return nil
}

// readEmbedded writes a package's embedded files to data, except those that are single scenarios.
func (t *tree) readEmbedded(root, dir string, names []string, data io.Writer) error {
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(root, dir, name))
		if err != nil {
			return err
		}
		if scenario, ok := strings.CutSuffix(name, ".toml"); ok && dir == "scenarios" {
			t.scenarios[strings.TrimPrefix(scenario, "files/")] = digestOf(text)
		} else {
			fmt.Fprintln(data, name, digestOf(text))
		}
	}
	return nil
}

func (t *tree) readFile(root, file string, data io.Writer) error {
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		return err
	}
	if bytes.Contains(text, []byte(sharedVariable)) {
		fmt.Fprintln(data, os.Getenv(sharedVariable))
	}
	t.files[file], err = parseFile(file, text, data)
	for _, f := range t.files[file] {
		for t.functions[f.digest] != nil { // init and _ can be declared twice
			f.digest = digestOf(f.digest[:])
		}
		t.functions[f.digest] = f
	}
	return err
}

// ParseFunctions returns the functions of a Go file, without their blocks.
func ParseFunctions(file string, text []byte) ([]*Function, error) {
	return parseFile(file, text, io.Discard)
}

// parseFile returns the functions of a file, and writes its part of the package's data to data.
func parseFile(file string, text []byte, data io.Writer) (functions []*Function, err error) {
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, decl := range parsed.Decls {
		start := positions.Position(decl.Pos())
		f := &Function{File: file, Line: start.Line}
		f.scan(text[start.Offset:positions.Position(decl.End()).Offset], start.Column)
		switch d := decl.(type) {
		case *ast.FuncDecl:
			f.Name = d.Name.Name
			if d.Recv.NumFields() > 0 {
				f.Name = strings.TrimPrefix(types.ExprString(d.Recv.List[0].Type), "*") + "." + f.Name
			}
			if f.Name == "init" || d.Recv != nil && d.Name.IsExported() {
				fmt.Fprintln(data, f.Name)
			}
			if d.Body != nil {
				f.Body = positions.Position(d.Body.Lbrace).Offset + 1
				functions = append(functions, f)
			}
		case *ast.GenDecl:
			if d.Tok == token.VAR || d.Tok == token.CONST {
				fmt.Fprintln(data, f.digest)
			}
			if d.Tok == token.VAR && len(d.Specs) > 0 {
				f.Name = "var " + d.Specs[0].(*ast.ValueSpec).Names[0].Name
				functions = append(functions, f)
			}
		}
	}
	return functions, nil
}

// scan sets the tokens and the digest from the function's text, which starts at the given column.
func (f *Function) scan(text []byte, column int) {
	file := token.NewFileSet().AddFile("", -1, len(text))
	var s scanner.Scanner
	s.Init(file, text, nil, 0)
	hashed := []byte(f.File)
	var depth int32
	for {
		pos, kind, literal := s.Scan()
		if kind == token.EOF {
			break
		}
		hashed = append(append(hashed, 0, byte(kind)), literal...)
		if kind == token.SEMICOLON {
			continue
		}
		if kind == token.LBRACE {
			depth++
		}
		at := file.Position(pos)
		if at.Line == 1 {
			at.Column += column - 1
		}
		f.tokens = append(f.tokens, sourceToken{kind, int32(f.Line + at.Line - 1), int32(at.Column), depth})
		if kind == token.RBRACE {
			depth--
		}
	}
	f.digest = digestOf(hashed)
}

// tokenAt returns the index of the first token at or after a position.
func (f *Function) tokenAt(line, column int) int {
	i, _ := slices.BinarySearchFunc(f.tokens, line, func(t sourceToken, line int) int {
		if int(t.line) == line {
			return int(t.column) - column
		}
		return int(t.line) - line
	})
	return i
}

// functionAt returns the function that contains a line, or nil.
func (t *tree) functionAt(file string, line int) *Function {
	for _, f := range t.files[file] {
		if f.Line <= line && line <= int(f.tokens[len(f.tokens)-1].line) {
			return f
		}
	}
	return nil
}
