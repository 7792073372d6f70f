package sqltest

import (
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// sqliteResult compares a result with what a record of sqllogictest wants; "" if they are equal. Labels holds the
// results of queries by their labels: those with the same one must have the same result.
func sqliteResult(r *record, got Result, labels map[string]string) string {
	columns := r.args[0]
	if len(got.Columns) != len(columns) {
		return fmt.Sprintf("the result has %d columns, want %d", len(got.Columns), len(columns))
	}
	rows := make([][]string, len(got.Rows))
	for i, row := range got.Rows {
		rows[i] = make([]string, len(row))
		for j, v := range row {
			rows[i][j] = sqlite(v, columns[j], got.Types[j])
		}
	}
	sort := "nosort"
	if len(r.args) > 1 {
		sort = r.args[1]
	}
	if sort == "rowsort" {
		slices.SortStableFunc(rows, slices.Compare[[]string])
	}
	values := slices.Concat(rows...)
	if sort == "valuesort" {
		slices.Sort(values)
	}
	sum := md5.New()
	for _, v := range values {
		sum.Write([]byte(v + "\n"))
	}
	hash := fmt.Sprintf("%d values hashing to %s", len(values), hex.EncodeToString(sum.Sum(nil)))
	if len(r.args) > 2 {
		if before, ok := labels[r.args[2]]; ok && before != hash {
			return fmt.Sprintf("the result differs from that of another query with the label %s", r.args[2])
		}
		labels[r.args[2]] = hash
	}
	if len(r.want) == 1 && strings.Contains(r.want[0], " values hashing to ") {
		if r.want[0] != hash {
			return fmt.Sprintf("got %s, want %s", hash, r.want[0])
		}
		return ""
	}
	if !slices.Equal(values, r.want) {
		return difference(values, r.want)
	}
	return ""
}

// difference describes where two lists differ first.
func difference(got, want []string) string {
	for i := range max(len(got), len(want)) {
		switch {
		case i >= len(got):
			return fmt.Sprintf("the result ends after %d of %d; next must be %q", len(got), len(want), want[i])
		case i >= len(want):
			return fmt.Sprintf("the result has %d, want %d; too much is %q", len(got), len(want), got[i])
		case got[i] != want[i]:
			return fmt.Sprintf("number %d is %q, want %q", i+1, got[i], want[i])
		}
	}
	return ""
}

// options are what stands behind the types of a query in CockroachDB's files.
type options struct {
	sort     string
	colnames bool
	partial  []int // of partialsort: columns from 0 on
}

func readOptions(r *record) options {
	var o options
	if len(r.args) < 2 {
		return o
	}
	text := r.args[1]
	if i := strings.Index(text, "partialsort("); i >= 0 {
		list, rest, _ := strings.Cut(text[i+len("partialsort("):], ")")
		for _, n := range strings.Split(list, ",") {
			c, _ := strconv.Atoi(strings.TrimSpace(n))
			o.partial = append(o.partial, c-1)
		}
		o.sort = "partialsort"
		text = text[:i] + rest
	}
	for _, w := range strings.Split(text, ",") {
		switch w {
		case "rowsort", "valuesort":
			o.sort = w
		case "colnames":
			o.colnames = true
		}
	}
	return o
}

// cockroachResult compares a result with what a record of CockroachDB's files wants; "" if they are equal.
// Blanks within values count as those between them: the files are laid out as tables.
func cockroachResult(r *record, got Result) string {
	columns, o := r.args[0], readOptions(r)
	if len(got.Columns) != len(columns) {
		return fmt.Sprintf("the result has %d columns, want %d", len(got.Columns), len(columns))
	}
	for i, t := range got.Types {
		if l := letters(t); !strings.Contains(l, columns[i:i+1]) && len(got.Rows) > 0 && got.Rows[0][i] != nil {
			return fmt.Sprintf("column %d, %s, has a type of the kind %c, want %c", i+1, got.Columns[i], l[0], columns[i])
		}
	}
	for i, l := range r.want {
		r.want[i] = annotation.ReplaceAllString(l, "")
	}
	var rows [][]string
	for _, row := range got.Rows {
		var fields []string
		for j, v := range row {
			fields = append(fields, strings.Fields(cockroach(v, got.Types[j]))...)
		}
		rows = append(rows, fields)
	}
	var want [][]string
	for _, l := range r.want {
		want = append(want, strings.Fields(l))
	}
	if o.colnames {
		if len(want) == 0 {
			return "the record has no line with the names of columns"
		}
		if names := strings.Fields(strings.Join(got.Columns, " ")); !slices.Equal(names, want[0]) {
			return "names of columns: " + difference(names, want[0])
		}
		want = want[1:]
	}
	order(rows, o)
	order(want, o)
	if a, b := slices.Concat(rows...), slices.Concat(want...); !slices.Equal(a, b) {
		if len(rows) == len(want) {
			return differentRow(rows, want)
		}
		return fmt.Sprintf("%d rows, want %d: %s", len(rows), len(want), difference(a, b))
	}
	return ""
}

// annotation is the type that CockroachDB writes behind constants in stored expressions: 3:::INT8.
var annotation = regexp.MustCompile(`:::[A-Z][A-Z0-9]*(\(\d+(,\d+)?\))?(\[\])?`)

func differentRow(got, want [][]string) string {
	for i := range got {
		if !slices.Equal(got[i], want[i]) {
			return fmt.Sprintf("row %d is %q, want %q", i+1, strings.Join(got[i], " "), strings.Join(want[i], " "))
		}
	}
	return ""
}

// order sorts rows as the options of a query say.
func order(rows [][]string, o options) {
	switch o.sort {
	case "rowsort":
		slices.SortStableFunc(rows, slices.Compare[[]string])
	case "valuesort":
		all := slices.Concat(rows...)
		slices.Sort(all)
		for i := range rows {
			n := min(len(rows[i]), len(all))
			rows[i], all = all[:n], all[n:]
		}
	case "partialsort":
		group := func(row []string) (key []string) {
			for _, c := range o.partial {
				if c >= 0 && c < len(row) {
					key = append(key, row[c])
				}
			}
			return key
		}
		for from := 0; from < len(rows); {
			to := from + 1
			for to < len(rows) && slices.Equal(group(rows[from]), group(rows[to])) {
				to++
			}
			slices.SortStableFunc(rows[from:to], slices.Compare[[]string])
			from = to
		}
	}
}
