package sqltest

import (
	"regexp"
	"strconv"
	"strings"
)

// record is one entry of a file.
type record struct {
	line    int    // where it begins, with its conditions
	verb    string // "statement", "query", "let", "user", "nodeidx", "halt", "hash-threshold", "sleep", "set", "repeat"
	args    []string
	sql     string
	want    []string // lines of the result
	results bool     // there was a line ----
}

// dialect is that of a file.
type dialect struct {
	cockroach bool
}

// read cuts a file into records. Those that are for other systems than PostgreSQL are left out; after "halt" nothing is read.
func read(text string) (dialect, []record) {
	d := dialect{cockroach: IsCockroach(text)}
	lines := strings.Split(strings.ReplaceAll(text, "\r", ""), "\n")
	var all []record
	skip, first := false, 0
	for i := 0; i < len(lines); i++ {
		fields := strings.Fields(lines[i])
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if first == 0 {
			first = i + 1
		}
		if (fields[0] == "skipif" || fields[0] == "onlyif") && len(fields) > 1 {
			postgres := fields[1] == "postgresql" || fields[1] == "cockroachdb" && d.cockroach
			skip = skip || postgres == (fields[0] == "skipif")
			continue
		}
		r := record{line: first, verb: fields[0], args: fields[1:]}
		if r.verb == "statement" || r.verb == "query" || r.verb == "let" {
			if r.verb == "statement" && len(r.args) > 1 || r.verb == "query" && len(r.args) > 1 && r.args[0] == "error" {
				// The pattern keeps its blanks.
				r.args = []string{r.args[0], strings.TrimSpace(strings.SplitN(lines[i], r.args[0], 2)[1])}
			}
			i = r.body(lines, i+1, d)
		}
		if skip {
			skip, first = false, 0
			continue
		}
		first = 0
		if r.verb == "halt" {
			break
		}
		all = append(all, r)
	}
	return d, all
}

// sqliteOnly are directives, and a form of results, that CockroachDB's files do not have.
var sqliteOnly = regexp.MustCompile(`(?m)^(hash-threshold|skipif|onlyif) |^\d+ values hashing to `)

// IsCockroach reports whether a file is one of CockroachDB's logic tests: most say so, and the others have nothing
// of sqllogictest's own.
func IsCockroach(text string) bool {
	return strings.Contains(text[:min(len(text), 2000)], "# LogicTest:") || !sqliteOnly.MatchString(text)
}

// fiveNodes matches the first line of a file of CockroachDB whose first configuration has five nodes.
var fiveNodes = regexp.MustCompile(`^# LogicTest: 5node`)

// PlacesReplicas reports whether a file is for five nodes on which replicas stay where its statements put them.
func PlacesReplicas(text string) bool { return fiveNodes.MatchString(text) }

// body reads the SQL of a record and its result, and returns the index of the last line.
func (r *record) body(lines []string, i int, d dialect) int {
	var sql []string
	for ; i < len(lines) && strings.TrimSpace(lines[i]) != ""; i++ {
		if strings.TrimSpace(lines[i]) == "----" {
			r.results = true
			for i++; i < len(lines) && strings.TrimSpace(lines[i]) != ""; i++ {
				r.want = append(r.want, lines[i])
			}
			break
		}
		if d.cockroach && strings.HasPrefix(strings.TrimSpace(lines[i]), "#") && len(sql) == 0 {
			continue
		}
		sql = append(sql, lines[i])
	}
	r.sql = strings.Join(sql, "\n")
	return i
}

// number is an argument as a number, or 0.
func (r *record) number(i int) int {
	if i >= len(r.args) {
		return 0
	}
	n, err := strconv.Atoi(r.args[i])
	if err != nil {
		return 0
	}
	return n
}
