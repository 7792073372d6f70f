package build

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// assertPackage is the package of the Antithesis SDK that has the assertions.
const assertPackage = "github.com/antithesishq/antithesis-sdk-go/assert"

// assertionSection is the name of the custom section of a module that lists its assertions.
const assertionSection = "simulacrum.assertions"

// Assertion is a Sometimes or Reachable assertion in a program's source. A running program reports
// only those that it evaluates, so one that is never reached would otherwise go unnoticed.
type Assertion struct{ Message string }

// appendAssertions records the assertions of the main package's module in the compiled file.
func (c *compilation) appendAssertions(file string) error {
	if len(c.packages) == 0 {
		return nil
	}
	own := c.packages[len(c.packages)-1].Module.Path // go list prints dependencies first
	var all []Assertion
	for _, p := range c.packages {
		if p.Module.Path != own || !slices.Contains(p.Imports, assertPackage) {
			continue
		}
		for _, name := range p.GoFiles {
			// A file that only the overlay has is ours, and contains no assertions.
			if source, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution); err == nil {
				all = append(all, assertionsIn(source)...)
			} else if !errors.Is(err, os.ErrNotExist) {
				return err
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	list, err := json.Marshal(all)
	if err != nil {
		return err
	}
	content := append(sectionName(), list...)
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(append(binary.AppendUvarint([]byte{0}, uint64(len(content))), content...))
	return errors.Join(err, f.Close())
}

func sectionName() []byte { return append([]byte{byte(len(assertionSection))}, assertionSection...) }

// assertionsIn returns the Sometimes and Reachable assertions of a file whose messages are literals.
func assertionsIn(source *ast.File) (all []Assertion) {
	i := slices.IndexFunc(source.Imports, func(s *ast.ImportSpec) bool { return strings.Trim(s.Path.Value, "\"`") == assertPackage })
	if i < 0 {
		return nil
	}
	qualifier := "assert"
	if name := source.Imports[i].Name; name != nil {
		qualifier = name.Name
	}
	for n := range ast.Preorder(source) {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 {
			continue
		}
		callee, ok := call.Fun.(*ast.SelectorExpr)
		if !ok || callee.Sel.Name != "Reachable" && !strings.HasPrefix(callee.Sel.Name, "Sometimes") {
			continue
		}
		pkg, _ := callee.X.(*ast.Ident)
		literal, _ := call.Args[len(call.Args)-2].(*ast.BasicLit) // the details come last
		if pkg == nil || pkg.Name != qualifier || literal == nil {
			continue
		}
		if message, err := strconv.Unquote(literal.Value); err == nil {
			all = append(all, Assertion{message})
		}
	}
	return all
}

// Assertions returns the assertions that Build recorded in a module.
func Assertions(module []byte) (all []Assertion) {
	const headerSize = 8
	for rest := module[min(headerSize, len(module)):]; len(rest) > 1; {
		size, n := binary.Uvarint(rest[1:])
		if n <= 0 || size > uint64(len(rest)-1-n) {
			return nil // the compiler of the module reports it
		}
		section := rest[1+n:][:size]
		if list, ok := bytes.CutPrefix(section, sectionName()); ok && rest[0] == 0 && json.Unmarshal(list, &all) == nil {
			return all
		}
		rest = rest[1+n+len(section):]
	}
	return nil
}
