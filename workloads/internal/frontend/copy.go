package frontend

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/wire"
)

// copyFormat is a choice of COPY's options.
type copyFormat struct {
	kind                     string // text, csv or binary
	delimiter, quote, escape string
	null                     string
	header, forceQuote       bool
}

func (t *trial) copyFormat() copyFormat {
	f := copyFormat{kind: t.oneOf("text", "csv", "binary"), delimiter: t.oneOf("\t", ",", "|", ";"), null: t.oneOf(`\N`, "", "NULL"), header: t.chance(30)}
	f.quote, f.forceQuote = t.oneOf(`"`, `"`, "'"), f.kind == "csv" && t.chance(20)
	f.escape = t.oneOf(f.quote, `\`)
	if f.kind == "text" { // the text format has no quotes, so no value may be spelled like NULL
		f.null = t.oneOf(`\N`, "<null>")
	}
	return f
}

func (f copyFormat) options(output bool) string {
	list := []string{"FORMAT " + f.kind}
	if f.kind != "binary" {
		list = append(list, "DELIMITER "+quote(f.delimiter), "NULL "+quote(f.null))
		if f.header && !output {
			list = append(list, "HEADER match")
		} else {
			list = append(list, fmt.Sprint("HEADER ", f.header))
		}
	}
	if f.kind == "csv" {
		list = append(list, "QUOTE "+quote(f.quote), "ESCAPE "+quote(f.escape))
	}
	if f.forceQuote && output {
		list = append(list, "FORCE_QUOTE *")
	}
	return " (" + strings.Join(list, ", ") + ")"
}

// encode returns rows as PostgreSQL's COPY TO writes them. Where vary returns true it chooses another
// spelling that COPY FROM must accept.
func (f copyFormat) encode(r *wire.Response, newline string, vary func() bool) []byte {
	if f.kind == "binary" {
		return wire.BinaryCopy(r.Rows)
	}
	var out []byte
	if f.header {
		out = append(out, strings.Join(r.Columns, f.delimiter)+newline...)
	}
	for _, row := range r.Rows {
		cells := make([]string, len(row))
		for i, v := range row {
			switch {
			case v == nil:
				cells[i] = f.null
			case f.kind == "csv":
				cells[i] = f.csvCell(string(v), f.forceQuote || vary())
			default:
				cells[i] = f.textCell(v, vary)
			}
		}
		out = append(out, strings.Join(cells, f.delimiter)+newline...)
	}
	if vary() {
		out = append(out, `\.`+newline+"ignored"...)
	}
	return out
}

func (f copyFormat) csvCell(v string, force bool) string {
	if !force && v != f.null && !strings.ContainsAny(v, f.delimiter+f.quote+"\r\n") {
		return v
	}
	return f.quote + strings.NewReplacer(f.quote, f.escape+f.quote, f.escape, f.escape+f.escape).Replace(v) + f.quote
}

func (f copyFormat) textCell(v []byte, vary func() bool) string {
	var b []byte
	for _, c := range v {
		switch control := strings.IndexByte("\b\f\n\r\t\v", c); {
		case vary():
			b = fmt.Appendf(b, []string{`\%03o`, `\x%02x`, `\x%02X`}[len(b)%3], c)
		case control >= 0:
			b = append(b, '\\', "bfnrtv"[control])
		case c == '\\' || c == f.delimiter[0]:
			b = append(b, '\\', c)
		default:
			b = append(b, c)
		}
	}
	return string(b)
}

// copyData checks that COPY TO writes what SELECT returns, and that COPY FROM reads it back.
func (t *trial) copyData() {
	c, g := t.root, t.generator(0)
	e := g.NewEnum()
	if g.Schema.Enums = append(g.Schema.Enums, e); t.chance(50) { // outside the search path
		c.exec("CREATE SCHEMA sc")
		e.Name = "sc." + e.Name
	}
	c.exec(e.CreateSQL())
	t.repeat(3, func() {
		c.exec("BEGIN")
		comparable := t.createCopyTables(g)
		t.repeat(4, func() { t.copyRoundTrip(comparable) })
		c.exec("ROLLBACK")
	})
	c.exec("CREATE TABLE t (a TEXT, b TEXT)")
	c.copyData = [][]byte{[]byte(`,""` + "\n")}
	c.rows("COPY t FROM STDIN (FORMAT csv, FORCE_NOT_NULL (a), FORCE_NULL (b)); SELECT a = '', b IS NULL FROM t", "t t")
	t.repeat(6, func() {
		code, rest, _ := strings.Cut(pick(t.Rand, invalidCopyOptions), " ")
		c.expect(code, "COPY t "+rest)
	})
}

// invalidCopyOptions start with their error code.
var invalidCopyOptions = []string{
	"22023 TO STDOUT (FORMAT xml)", "42601 TO STDOUT (FORMAT csv, FORMAT csv)", "42601 TO STDOUT (colour red)", "42601 TO STDOUT (HEADER maybe)",
	"0A000 TO STDOUT (DELIMITER 'ab')", "22023 TO STDOUT (DELIMITER 'a')", "22023 TO STDOUT (DELIMITER E'\\n')", "22023 TO STDOUT (NULL E'\\r')",
	"42601 TO STDOUT (FORMAT binary, NULL 'x')", "0A000 TO STDOUT (FORMAT binary, HEADER)", "0A000 TO STDOUT (QUOTE '~')", "0A000 TO STDOUT (HEADER match)",
	"22023 TO STDOUT (FORMAT csv, QUOTE ',')", "0A000 TO STDOUT (FORMAT csv, NULL 'a,b')", "0A000 TO STDOUT (FORMAT csv, FORCE_NULL (a))",
	"0A000 FROM STDIN (FORMAT csv, FORCE_QUOTE *)", "42P10 (a) TO STDOUT (FORMAT csv, FORCE_QUOTE (b))", "0A000 TO STDOUT (ENCODING 'latin1')",
}

// createCopyTables creates source with random rows, and target without. It returns the columns whose
// text survives the binary format, which has no decimals such as 1E+3.
func (t *trial) createCopyTables(g *smith.Generator) (comparable string) {
	var types []smith.Type
	columns, comparable := "k INT PRIMARY KEY, s TEXT", "k, s"
	for i := range 1 + t.IntN(4) {
		if types = append(types, g.Type()); t.chance(25) {
			types[i].Array = true
		}
		if columns += fmt.Sprintf(", c%d %s", i, types[i].SQL()); types[i].Name != "numeric" {
			comparable += fmt.Sprint(", c", i)
		}
	}
	var rows []string
	for k := range 1 + t.IntN(6) {
		row := fmt.Sprint(k, ", ", quote(t.awkwardText()))
		for _, typ := range types {
			row += ", " + g.Value(&smith.Column{Type: typ})
		}
		rows = append(rows, "("+row+")")
	}
	t.root.exec("CREATE TABLE source (" + columns + "); CREATE TABLE target (" + columns + "); INSERT INTO source VALUES " + strings.Join(rows, ", "))
	return comparable
}

func (t *trial) copyRoundTrip(comparable string) {
	c, f, bind := t.root, t.copyFormat(), &pgproto3.Bind{}
	if f.kind == "binary" {
		bind.ResultFormatCodes = []int16{pgproto3.BinaryFormat}
	} else {
		comparable = "*"
	}
	rows := c.bound("SELECT * FROM source ORDER BY k", nil, bind)
	got, want := c.exec("COPY (SELECT * FROM source ORDER BY k) TO STDOUT"+f.options(true)).Copied, f.encode(rows, "\n", func() bool { return false })
	if !t.check(bytes.Equal(got, want), "COPY TO wrote %q, want %q", got, want) {
		return
	}
	data := f.encode(rows, t.oneOf("\n", "\r\n", "\r"), func() bool { return t.chance(15) })
	c.exec("SAVEPOINT empty")
	r := t.copyIn(f, data)
	t.check(r.Tag == fmt.Sprint("COPY ", len(rows.Rows)), "got %q %s %s for %d rows", r.Tag, r.Code, r.Message, len(rows.Rows))
	c.rows("SELECT "+comparable+" FROM target ORDER BY k", c.exec("SELECT "+comparable+" FROM source ORDER BY k").Lines()...)
	c.rows("TABLE source EXCEPT TABLE target")
	c.exec("ROLLBACK TO empty")

	// Damaged data may still be valid. Otherwise the error is about the data, and no row remains.
	at := t.IntN(len(data))
	if t.chance(30) {
		data = data[:at]
	} else {
		data[at] = t.oneOf("\n", "\r", "\x00", "\xff", `\`, f.quote, f.delimiter, "x")[0]
	}
	r = t.copyIn(f, data)
	t.check(r.Code == "" || smith.DataError(r.Code) || smith.ConstraintError(r.Code) || r.Code == "08P01" || r.Code == "0A000" || r.Code == "42804",
		"damaged data gave %s: %s", r.Code, r.Message)
	c.rows("ROLLBACK TO empty; SELECT count(*) FROM target", "0")
}

// copyIn sends data in pieces of a random size.
func (t *trial) copyIn(f copyFormat, data []byte) *wire.Response {
	t.root.copyData = slices.Collect(slices.Chunk(data, 1+t.IntN(200)))
	t.log = append(t.log, fmt.Sprintf("-- data: %q", data))
	return t.root.query("COPY target FROM STDIN" + f.options(false))
}
