package differential_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios/internal/corpus"
	"simulacrum/scenarios/internal/differential"
)

// TestSyntaxIsProduced fails for a node, field or option of the syntax tree that is in no statement
// that succeeds in an episode.
func TestSyntaxIsProduced(t *testing.T) {
	soak.Slow(t)
	c, declared, exempt := loadCorpus(t), declaredSyntax(t), exemptSyntax(t)
	produced := map[string]bool{}
	count := 0
	for _, feature := range declared {
		node, _, _ := strings.Cut(feature, ".")
		field, _, _ := strings.Cut(feature, "=")
		if slices.Contains(exempt, node) || slices.Contains(exempt, field) || slices.Contains(exempt, feature) {
			continue
		}
		if !produced[feature] {
			produce(t, c, feature, produced)
		}
		if produced[feature] {
			count++
		} else {
			t.Errorf("no episode produces tree.%s: use it in a SQL test, or give a reason in testdata/unproduced.txt", feature)
		}
	}
	for _, feature := range exempt {
		if produced[feature] || !slices.Contains(declared, feature) {
			t.Errorf("tree.%s is produced or does not exist: remove it from testdata/unproduced.txt", feature)
		}
	}
	t.Logf("episodes produce %d of %d nodes, fields and options", count, len(declared))
}

// produce runs the episodes that start at a feature until one has produced it.
func produce(t *testing.T, c *corpus.Corpus, feature string, produced map[string]bool) {
	for g := range c.GeneratorsWith(feature, "e1") {
		e := &differential.Episode{Generator: g, Database: "e1"}
		record(t, e, e.RunExamples)
		for _, step := range e.Steps {
			for _, f := range corpus.Features(step.Tree) {
				produced[f] = produced[f] || step.Got.Code == ""
			}
		}
		if produced[feature] {
			return
		}
	}
}

func exemptSyntax(t *testing.T) (features []string) {
	text, err := os.ReadFile("testdata/unproduced.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if line != "\n" && line[0] != '#' {
			features = append(features, strings.Split(strings.TrimSpace(line), ", ")...)
		}
	}
	return features
}

// declaredSyntax reads the source of package tree, and returns names as corpus.Features does.
func declaredSyntax(t *testing.T) (features []string) {
	paths, _ := filepath.Glob("../../../db/sql/tree/*.go")
	if len(paths) == 0 {
		t.Fatal("package tree has moved")
	}
	var specs []*ast.TypeSpec
	constants := map[string]int{} // the number of each type's constants
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			switch n := n.(type) {
			case *ast.TypeSpec:
				specs = append(specs, n)
			case *ast.GenDecl:
				if first, ok := n.Specs[0].(*ast.ValueSpec); ok && n.Tok == token.CONST && first.Type != nil {
					constants[types.ExprString(first.Type)] = len(n.Specs)
				}
			}
		}
	}
	for _, spec := range specs {
		node, ok := spec.Type.(*ast.StructType)
		if !ok || !spec.Name.IsExported() {
			continue
		}
		features = append(features, spec.Name.Name)
		for _, field := range node.Fields.List {
			for _, name := range field.Names {
				key := spec.Name.Name + "." + name.Name
				features = append(features, key)
				for _, option := range declaredOptions(field, constants) {
					features = append(features, key+"="+option)
				}
			}
		}
	}
	slices.Sort(features)
	return slices.Compact(features)
}

var quotedKeyword = regexp.MustCompile(`"([A-Z][A-Z ]*)"`)

// declaredOptions returns the constants of a field's type, or the keywords that its comment quotes.
func declaredOptions(field *ast.Field, constants map[string]int) (options []string) {
	switch typ := types.ExprString(field.Type); typ {
	case "*bool":
		return []string{"false", "true"}
	case "string", "[]string":
		for _, m := range quotedKeyword.FindAllStringSubmatch(field.Doc.Text()+field.Comment.Text(), -1) {
			options = append(options, m[1])
		}
	default:
		for value := 1; value < constants[typ]; value++ {
			options = append(options, fmt.Sprint(value))
		}
	}
	return options
}
