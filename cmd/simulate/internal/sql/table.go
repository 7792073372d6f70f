package sql

import (
	"fmt"
	"io"
	"strings"

	"github.com/mattn/go-runewidth"

	"simulacrum/db/sql/types"
)

// result is the answer to one statement, as text.
type result struct {
	title   string // above the table, for psql's commands
	columns []string
	right   []bool // columns of numbers
	rows    [][]*string
	tag     string // of statements without rows: CREATE TABLE
}

// style is what \pset and \x set.
type style struct {
	null     string
	expanded bool
	tuples   bool // only rows: no header and no count
}

// numeric reports whether psql puts the values of a type to the right.
func numeric(t *types.Type) bool {
	switch t.Family {
	case types.IntFamily, types.FloatFamily, types.DecimalFamily, types.OIDFamily:
		return t.OID != types.OIDRegClass && t.OID != types.OIDRegType && t.OID != types.OIDRegProc && t.OID != types.OIDRegNamespace
	}
	return false
}

// terminal measures text as terminals do, whatever the locale of this process.
var terminal = &runewidth.Condition{}

// width is how many columns of a terminal a text takes.
func width(s string) int { return terminal.StringWidth(s) }

// cells splits values into lines, and control characters become visible.
func (s style) cells(row []*string) [][]string {
	out := make([][]string, len(row))
	for i, v := range row {
		text := s.null
		if v != nil {
			text = *v
		}
		out[i] = strings.Split(visible(text), "\n")
	}
	return out
}

// visible writes control characters as escapes, but for the end of a line.
func visible(s string) string {
	if strings.IndexFunc(s, func(r rune) bool { return r < ' ' && r != '\n' || r == 0x7f }) < 0 {
		return s
	}
	var b strings.Builder
	begin := 0 // of the line
	for _, r := range s {
		switch {
		case r == '\n':
			b.WriteRune(r)
			begin = b.Len()
		case r == '\r':
			b.WriteString(`\r`)
		case r == '\t':
			b.WriteString("        "[width(b.String()[begin:])%8:])
		case r < ' ' || r == 0x7f:
			fmt.Fprintf(&b, `\x%02X`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// write prints a result as psql does.
func (s style) write(w io.Writer, r *result) {
	if r.columns == nil {
		if r.tag != "" {
			fmt.Fprintln(w, r.tag)
		}
		return
	}
	if len(r.columns) == 0 { // SELECT without a list
		if !s.tuples {
			fmt.Fprint(w, map[bool]string{false: "--\n"}[s.expanded], count(len(r.rows)))
		}
		fmt.Fprintln(w)
		return
	}
	if s.expanded {
		s.records(w, r)
		return
	}
	rows := make([][][]string, len(r.rows))
	widths := make([]int, len(r.columns))
	heads := make([][]string, len(r.columns))
	for i, c := range r.columns {
		heads[i] = strings.Split(visible(c), "\n")
		for _, l := range heads[i] {
			widths[i] = max(widths[i], width(l))
		}
	}
	for i, row := range r.rows {
		rows[i] = s.cells(row)
		for j, lines := range rows[i] {
			for _, l := range lines {
				widths[j] = max(widths[j], width(l))
			}
		}
	}
	var b strings.Builder
	if !s.tuples {
		header(&b, r, heads, widths)
	}
	for _, row := range rows {
		line(&b, r, row, widths)
	}
	if !s.tuples {
		b.WriteString(count(len(r.rows)))
	}
	fmt.Fprintln(w, b.String())
}

func count(n int) string {
	if n == 1 {
		return "(1 row)\n"
	}
	return fmt.Sprintf("(%d rows)\n", n)
}

// header writes the title, the names of the columns in the middle of their places, and a rule.
func header(b *strings.Builder, r *result, heads [][]string, widths []int) {
	if r.title != "" {
		total := len(widths)*3 - 1
		for _, w := range widths {
			total += w
		}
		fmt.Fprintf(b, "%*s%s\n", max(0, (total-width(r.title))/2), "", r.title)
	}
	height := 1
	for _, h := range heads {
		height = max(height, len(h))
	}
	for l := range height {
		for i, h := range heads {
			text, more := "", " "
			if l < len(h) {
				text = h[l]
			}
			if l+1 < len(h) {
				more = "+"
			}
			space := widths[i] - width(text)
			fmt.Fprintf(b, " %*s%s%*s%s", space/2, "", text, (space+1)/2, "", more)
			if i < len(heads)-1 {
				b.WriteByte('|')
			}
		}
		b.WriteByte('\n')
	}
	for i, w := range widths {
		if i > 0 {
			b.WriteByte('+')
		}
		b.WriteString(strings.Repeat("-", w+2))
	}
	b.WriteByte('\n')
}

// line writes one row, which may take several lines: then a + stands where the next one continues.
func line(b *strings.Builder, r *result, row [][]string, widths []int) {
	height := 1
	for _, c := range row {
		height = max(height, len(c))
	}
	for l := range height {
		for i, c := range row {
			last := i == len(row)-1
			text, present, more := "", l < len(c), l+1 < len(c)
			if present {
				text = c[l]
			}
			pad := widths[i] - width(text)
			b.WriteByte(' ')
			switch {
			case !present && last:
			case r.right[i] && present:
				fmt.Fprintf(b, "%*s%s", pad, "", text)
			case last && !more:
				b.WriteString(text)
			default:
				fmt.Fprintf(b, "%s%*s", text, pad, "")
			}
			switch {
			case more:
				b.WriteByte('+')
			case !last:
				b.WriteByte(' ')
			}
			if !last {
				b.WriteByte('|')
			}
		}
		b.WriteByte('\n')
	}
}

// records writes a result in the expanded form: one line a value.
func (s style) records(w io.Writer, r *result) {
	names, values := 0, 0
	heads := make([][]string, len(r.columns))
	for i, c := range r.columns {
		heads[i] = strings.Split(visible(c), "\n")
		for _, l := range heads[i] {
			names = max(names, width(l))
		}
	}
	all := make([][][]string, len(r.rows))
	for i, row := range r.rows {
		all[i] = s.cells(row)
		for _, lines := range all[i] {
			for _, l := range lines {
				values = max(values, width(l))
			}
		}
	}
	var b strings.Builder
	if r.title != "" && !s.tuples {
		b.WriteString(r.title + "\n")
	}
	if len(r.rows) == 0 && !s.tuples {
		b.WriteString(count(0))
	}
	for i, row := range all {
		switch {
		case !s.tuples:
			rule(&b, fmt.Sprintf("-[ RECORD %d ]", i+1), names, values)
		case i > 0:
			rule(&b, "", names, values)
		}
		for j, lines := range row {
			field(&b, heads[j], lines, names, values)
		}
	}
	fmt.Fprintln(w, b.String())
}

// field writes the name and the value of one column, each of which may take several lines.
func field(b *strings.Builder, head, value []string, names, values int) {
	for k := range max(len(head), len(value)) {
		name, more := "", " "
		if k < len(head) {
			name = head[k]
		}
		if k+1 < len(head) {
			more = "+"
		}
		fmt.Fprintf(b, "%s%*s%s|", name, names-width(name), "", more)
		if k < len(value) {
			b.WriteString(" " + value[k])
		}
		if k+1 < len(value) {
			fmt.Fprintf(b, "%*s+", values-width(value[k]), "")
		}
		b.WriteByte('\n')
	}
}

// rule writes the line above a record, with a + where the line between names and values crosses it.
func rule(b *strings.Builder, head string, names, values int) {
	line := strings.Repeat("-", names+1) + "+" + strings.Repeat("-", values+1)
	if len(head) < len(line) {
		head += line[len(head):]
	}
	b.WriteString(head + "\n")
}
