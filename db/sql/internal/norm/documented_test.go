package norm

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strings"
	"testing"
)

// TestEachRuleStatesItsPrecondition counts the functions whose comment has a precondition.
func TestEachRuleStatesItsPrecondition(t *testing.T) {
	files, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	documented := 0
	for _, file := range files {
		if !strings.HasSuffix(file.Name(), ".go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), file.Name(), nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && strings.Contains(fn.Doc.Text(), "\nPrecondition: ") {
				documented++
			}
		}
	}
	if rules := len(Rules()) + len(ScalarRules()); documented != rules {
		t.Errorf("there are %d rules, and %d functions whose comment has a paragraph \"Precondition: ...\"", rules, documented)
	}
}
