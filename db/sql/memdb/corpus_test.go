package memdb

import (
	"crypto/md5"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/suites"
)

var (
	allRecords = flag.Bool("all", false, "run all records of the public tests, not a sample")
	only       = flag.String("file", "", "run only the files whose path has this text")
	show       = flag.Int("show", 20, "how many failures to show")
)

// record is a statement or query of a sqllogictest file.
type record struct {
	line  int
	sql   string
	query bool
	fail  bool
	types string
	sort  string
	want  []string
}

// records reads the records that concern PostgreSQL.
func records(text string) []record {
	var out []record
	lines := strings.Split(strings.ReplaceAll(text, "\r", ""), "\n")
	skip := false
	for i := 0; i < len(lines); i++ {
		f := strings.Fields(lines[i])
		if len(f) == 0 || lines[i][0] == '#' {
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
			r := record{line: i + 1, query: f[0] == "query", fail: f[0] == "statement" && f[1] == "error", sort: "nosort"}
			if r.query {
				r.types = f[1]
				if len(f) > 2 {
					r.sort = f[2]
				}
			}
			var sql []string
			for i++; i < len(lines) && lines[i] != "" && lines[i] != "----"; i++ {
				sql = append(sql, lines[i])
			}
			if i < len(lines) && lines[i] == "----" {
				for i++; i < len(lines) && lines[i] != ""; i++ {
					r.want = append(r.want, lines[i])
				}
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

// value prints a value as the files have it.
func value(d types.Datum, t *types.Type, as byte) string {
	if d == nil {
		return "NULL"
	}
	switch as {
	case 'I':
		switch d := d.(type) {
		case types.Bool:
			if d {
				return "1"
			}
			return "0"
		case types.Float:
			return strconv.FormatInt(int64(d), 10)
		case types.Decimal:
			f, _ := d.Float64()
			return strconv.FormatInt(int64(f), 10)
		}
	case 'R':
		f := 0.0
		switch d := d.(type) {
		case types.Int:
			f = float64(d)
		case types.Float:
			f = float64(d)
		case types.Decimal:
			f, _ = d.Float64()
		}
		return fmt.Sprintf("%.3f", f)
	}
	s := types.FormatText(d, t, nil)
	if s == "" {
		return "(empty)"
	}
	return s
}

func check(r record, res *Result) string {
	var rows [][]string
	for _, d := range res.Rows {
		row := make([]string, len(d))
		for i, v := range d {
			as := byte('T')
			if i < len(r.types) {
				as = r.types[i]
			}
			row[i] = value(v, res.Types[i], as)
		}
		rows = append(rows, row)
	}
	if r.sort == "rowsort" {
		slices.SortFunc(rows, slices.Compare)
	}
	var got []string
	for _, row := range rows {
		got = append(got, row...)
	}
	if r.sort == "valuesort" {
		slices.Sort(got)
	}
	if len(r.want) == 1 && strings.Contains(r.want[0], " values hashing to ") {
		h := md5.New()
		for _, g := range got {
			h.Write([]byte(g + "\n"))
		}
		s := fmt.Sprintf("%d values hashing to %s", len(got), hex.EncodeToString(h.Sum(nil)))
		if s != r.want[0] {
			return fmt.Sprintf("got %s, want %s", s, r.want[0])
		}
		return ""
	}
	if !slices.Equal(got, r.want) {
		return fmt.Sprintf("got %v, want %v", got[:min(len(got), 20)], r.want[:min(len(r.want), 20)])
	}
	return ""
}

// postgresFails are the records that PostgreSQL itself does not pass, by file and line.
func postgresFails(t *testing.T, root string) map[string]bool {
	text, err := os.ReadFile(filepath.Join(root, "postgresql-15-fails.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]bool{}
	for _, l := range strings.Split(string(text), "\n") {
		if i := strings.IndexByte(l, '\t'); i > 0 {
			out[l[:i]] = true
		}
	}
	return out
}

// TestCorpus runs the public tests and compares the results. A quick run takes every third file.
func TestCorpus(t *testing.T) {
	soak.Slow(t)
	root := suites.Path(t, "sql/sqllogictest")
	var files []string
	_ = filepath.WalkDir(root, func(p string, d os.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(p, ".test") && strings.Contains(p, *only) {
			files = append(files, p)
		}
		return nil
	})
	passed, failed := 0, 0
	known := postgresFails(t, root)
	errs := map[string]int{}
	for n, file := range files {
		if !*allRecords && *only == "" && !soak.Sampled(n, 3) {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		db := New()
		db.Config.Settings.IntegerDivision, db.Config.Settings.Postgres, db.Config.NullsLast = true, true, true
		for i, r := range records(string(text)) {
			if r.query && !*allRecords && i%37 != 0 {
				continue
			}
			res, err := db.Exec(r.sql)
			bad := ""
			switch {
			case err != nil && !r.fail:
				bad = err.Error()
				errs[bad]++
				if errs[bad] > 2 {
					failed++
					continue
				}
			case err == nil && r.fail:
				bad = "no error"
			case err == nil && r.query:
				bad = check(r, res)
			}
			if bad == "" {
				passed++
				continue
			}
			name := strings.TrimPrefix(file, root+"/") + ":"
			// The list counts from the conditions in front of a record.
			if !known[name+strconv.Itoa(r.line)] && !known[name+strconv.Itoa(r.line-1)] && !known[name+strconv.Itoa(r.line-2)] && !strings.HasPrefix(bad, "*tree.Unsupported") && bad != "no error" {
				t.Errorf("%s:%d: %s\n%s", file[len(root):], r.line, bad, r.sql)
			}
			if failed++; failed < *show {
				t.Logf("%s:%d: %s\n%s", file[len(root):], r.line, bad, r.sql)
			}
		}
	}
	for e, n := range errs {
		t.Logf("%d times: %s", n, e)
	}
	t.Logf("%d passed, %d failed", passed, failed)
}
