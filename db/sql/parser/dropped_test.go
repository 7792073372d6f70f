package parser_test

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/suites"
)

// noiseWords may leave no trace in the tree, because they are optional or state a default. FULL
// belongs to VACUUM, which has nothing to do here.
var noiseWords = strings.Split(`asc, both, cascaded, column, each, exclude no others, for each statement, for statement, forward, from, in,
	initially immediate, inner, insensitive, next, not deferrable, nulls distinct, outer, savepoint, set data, table, transaction, with,
	without hold, without oids, work, full`, ",")

// silentTree returns the tree of a statement that parses without a notice, or nil.
func silentTree(sql string) tree.Statement {
	all, err := parser.Parse(sql)
	if err != nil || len(all) != 1 || all[0].Notices != nil {
		return nil
	}
	if _, refused := all[0].Tree.(*tree.Unsupported); refused {
		return nil
	}
	forget(reflect.ValueOf(all[0].Tree))
	return all[0].Tree
}

// TestNoClauseIsDropped removes up to three words at a time from the statements of the regression scripts.
// If the tree stays the same, the parser has consumed those words and ignored them.
func TestNoClauseIsDropped(t *testing.T) {
	var statements []string
	paths, _ := filepath.Glob(filepath.Join(suites.Path(t, "sql/regress"), "*.sql"))
	for _, path := range paths[:min(len(paths), soak.Size(2, 100))] {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		statements = append(statements, strings.Split(string(text), ";\n")...)
	}
	tried, known := map[string]bool{}, map[string]bool{}
	for _, w := range noiseWords {
		known[strings.TrimSpace(w)] = true
	}
	for _, sql := range statements {
		whole := silentTree(sql)
		tokens, _ := parser.Tokenize(sql)
		for i := 1; whole != nil && i < len(tokens); i++ {
			var words []string
			for j := i; j < i+3 && tokens[j].Kind == parser.WordToken; j++ {
				words = append(words, tokens[j].Text)
				phrase := strings.Join(words, " ")
				key := tokens[0].Text + " " + phrase
				if known[phrase] || slices.Contains(words, "as") { // an alias may repeat a name
					break
				}
				if !tried[key] && reflect.DeepEqual(whole, silentTree(sql[:tokens[i].Start]+" "+sql[tokens[j].End:])) {
					known[phrase] = true
					t.Errorf("%q is dropped from %.150q", phrase, sql[tokens[0].Start:])
				}
				tried[key] = true
			}
		}
	}
	if len(tried) == 0 {
		t.Error("the suites have no statements")
	}
}
