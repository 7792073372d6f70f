package privileges

import (
	"os"
	"regexp"
	"testing"

	"simulacrum/db/sql/tree"
)

// TestEveryStatementIsDeclared finds the kinds of statements in the functions that dispatch them.
func TestEveryStatementIsDeclared(t *testing.T) {
	declared := map[string]bool{}
	for _, d := range declarations {
		declared[d.kind.String()] = d.needs != ""
	}
	dispatched := map[string]bool{}
	for _, file := range []string{"../../../conn/statement.go", "../../../internal/build/builder.go", "../../dispatch.go", "../../run.go"} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range regexp.MustCompile(`\tcase .*`).FindAllString(string(source), -1) {
			for _, kind := range regexp.MustCompile(`\*tree\.\w+`).FindAllString(line, -1) {
				dispatched[kind] = true
				if !declared[kind] {
					t.Errorf("%s runs %s: add the privileges that it needs to declarations", file, kind)
				}
			}
		}
	}
	if len(dispatched) != len(declarations) {
		t.Errorf("%d kinds are dispatched, and %d declared", len(dispatched), len(declarations))
	}
}

func TestUndeclaredStatementIsRefused(t *testing.T) {
	if CheckDeclared(&struct{ tree.Pos }{}) == nil {
		t.Error("a statement without a declaration may run")
	}
}
