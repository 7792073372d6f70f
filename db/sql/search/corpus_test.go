package search

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/db/sql/internal/build/testcat"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/internal/host/suites"
)

// record is a statement or query of a sqllogictest file.
type record struct {
	line int
	sql  string
	fail bool
}

// records reads the records that concern PostgreSQL.
func records(text string) []record {
	var out []record
	lines := strings.Split(strings.ReplaceAll(text, "\r", ""), "\n")
	skip := false
	for i := 0; i < len(lines); i++ {
		f := strings.Fields(lines[i])
		if len(f) == 0 || f[0] == "" || lines[i][0] == '#' {
			continue
		}
		switch f[0] {
		case "skipif":
			skip = skip || f[1] == "postgresql"
		case "onlyif":
			skip = skip || f[1] != "postgresql"
		case "halt":
			if !skip {
				return out
			}
			skip = false
		case "statement", "query":
			r := record{line: i + 1, fail: f[0] == "statement" && len(f) > 1 && f[1] == "error"}
			var sql []string
			for i++; i < len(lines) && lines[i] != "" && lines[i] != "----"; i++ {
				sql = append(sql, lines[i])
			}
			for i < len(lines) && lines[i] != "" {
				i++
			}
			r.sql = strings.Join(sql, "\n")
			if !skip {
				out = append(out, r)
			}
			skip = false
		}
	}
	return out
}

func corpusFiles(t *testing.T) []string {
	root := suites.Path(t, "sql/sqllogictest")
	var files []string
	_ = filepath.WalkDir(root, func(p string, d os.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(p, ".test") {
			files = append(files, p)
		}
		return nil
	})
	slices.Sort(files)
	return files
}

var allQueries = flag.Bool("all", false, "plan all queries of the public tests, not a tenth")

// TestCorpus plans queries of the public tests.
func TestCorpus(t *testing.T) {
	settings := scalar.DefaultSettings()
	settings.IntegerDivision = true
	cfg := &Config{Settings: settings, NullsLast: true}
	errs := map[string]int{}
	where := map[string]string{}
	planned, failed := 0, 0
	var slow []string
	for _, file := range corpusFiles(t) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		c := testcat.New()
		for i, r := range records(string(text)) {
			if i%10 != 0 && !*allQueries && !strings.HasPrefix(strings.ToUpper(r.sql), "CREATE") {
				continue
			}
			stmts, err := parser.Parse(r.sql)
			if err != nil || len(stmts) != 1 {
				continue
			}
			began := time.Now()
			err = c.Exec(r.sql)
			if err != nil && strings.Contains(err.Error(), "is not supported here") {
				var p *Prepared
				if p, err = Prepare(cfg, c, stmts[0].Tree, nil); err == nil {
					if p.Loop() != nil {
						t.Errorf("%s:%d: rules undo each other: %v\n%s", file, r.line, p.Loop(), r.sql)
					}
					_, err = p.Plan(cfg, c, nil)
				}
			}
			if d := time.Since(began); d > 100*time.Millisecond {
				slow = append(slow, fmt.Sprintf("%v %s:%d", d, file[len(file)-40:], r.line))
			}
			planned++
			if err != nil && !r.fail {
				failed++
				errs[err.Error()]++
				where[err.Error()] = fmt.Sprintf("%s:%d %s", file, r.line, r.sql)
			}
		}
	}
	for e, n := range errs {
		t.Logf("%d %s\n   %s", n, e, where[e])
	}
	t.Logf("%d planned, %d failed, slow %d %v", planned, failed, len(slow), slow[:min(len(slow), 20)])
}
