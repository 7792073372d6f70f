package parser_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/suites"
)

// record is a statement of the corpus, and whether its test expects success.
type record struct {
	file string
	line int
	sql  string
	ok   bool
}

// records reads the statements of all files below a directory of the corpus.
func records(t testing.TB, dir string) []record {
	var all []record
	err := filepath.WalkDir(suites.Path(t, "sql/"+dir), func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasSuffix(path, ".tsv") || strings.HasSuffix(path, ".md") {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		lines := strings.Split(strings.ReplaceAll(string(text), "\r", ""), "\n")
		skip := false // the next record is for other systems
		first := 0    // the line where the record begins, with its conditions
		for i := 0; i < len(lines); i++ {
			f := strings.Fields(lines[i])
			if len(f) == 1 && f[0] == "halt" {
				if !skip {
					break
				}
				skip, first = false, 0
			}
			if len(f) > 1 && (f[0] == "skipif" || f[0] == "onlyif") && first == 0 {
				first = i + 1
			}
			if len(f) > 1 && (f[0] == "skipif" && f[1] == "postgresql" || f[0] == "onlyif" && f[1] != "postgresql") {
				skip = true
			}
			if len(f) == 0 || f[0] != "statement" && f[0] != "query" {
				continue
			}
			if skip {
				skip, first = false, 0
				continue
			}
			if first == 0 {
				first = i + 1
			}
			r := record{file: filepath.Base(path), line: first, ok: len(f) < 2 || f[1] != "error"}
			first = 0
			var sql []string
			for i++; i < len(lines) && strings.TrimSpace(lines[i]) != "" && lines[i] != "----"; i++ {
				sql = append(sql, lines[i])
			}
			r.sql = strings.Join(sql, "\n")
			all = append(all, r)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// variable is what the tests set by "let", or is only there for other systems.
var variable = regexp.MustCompile(`\$[a-z_][a-z_0-9]*`)

// refusals are statements that CockroachDB takes and PostgreSQL does not.
var refusals = map[string]bool{`CREATE STATISTICS "" ON b FROM data`: true}

// postgresFails lists the records that PostgreSQL fails too, as file:line.
func postgresFails(t *testing.T) map[string]bool {
	text, err := os.ReadFile(suites.Path(t, "sql/sqllogictest/postgresql-15-fails.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	m := map[string]bool{}
	for _, l := range strings.Split(string(text), "\n") {
		m[filepath.Base(strings.Split(l, "\t")[0])] = true
	}
	return m
}

// TestCorpus parses what the public tests consist of. What they expect to succeed must parse, or be refused by name (0A000).
func TestCorpus(t *testing.T) {
	soak.Slow(t)
	known := postgresFails(t)
	for _, dir := range []string{"logictest", "sqllogictest"} {
		parsed, refused, failed := 0, 0, 0
		for _, r := range records(t, dir) {
			if strings.Contains(r.sql, "$") && dir == "logictest" {
				r.sql = variable.ReplaceAllString(r.sql, "1")
			}
			_, err := parser.Parse(r.sql)
			switch {
			case err == nil:
				parsed++
			case sqlstate.CodeOf(err) == sqlstate.FeatureNotSupported:
				refused++
			case !r.ok, refusals[r.sql], known[fmt.Sprintf("%s:%d", r.file, r.line)]:
			default:
				failed++
				if failed <= 60 {
					t.Errorf("%s:%d: %v\n%s", r.file, r.line, err, r.sql)
				}
			}
		}
		t.Logf("%s: %d statements parsed, %d refused by name, %d failed", dir, parsed, refused, failed)
	}
}
