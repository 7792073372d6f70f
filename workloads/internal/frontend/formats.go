package frontend

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/wire"
)

// formats checks that a value is the same as a literal, as a text parameter and as a binary one, in
// all styles of output.
func (t *trial) formats() {
	t.repeat(8, func() {
		g := t.generator(smith.Enums)
		t.root.exec(fmt.Sprintf("SET intervalstyle = %s; SET bytea_output = %s; SET TIME ZONE '%s'; SET datestyle = '%s'",
			t.oneOf("postgres", "postgres_verbose", "sql_standard", "iso_8601"), t.oneOf("hex", "escape"),
			t.oneOf("UTC", "America/New_York", "Asia/Kolkata"), t.oneOf("ISO, MDY", "ISO, DMY")))
		t.repeat(6, func() {
			typ := g.Type()
			if t.chance(15) { // few seeds would otherwise have the type with the most styles
				typ = smith.Type{Name: "interval"}
			}
			t.checkFormats(typ, g.Literal(typ))
		})
		t.checkFormats(t.searchLiteral())
	})
}

// searchLiteral returns a value of text search or a JSON path. Package smith has none of these types.
func (t *trial) searchLiteral() (smith.Type, string) {
	word := func() string { return quote("w" + strings.ReplaceAll(t.awkwardText(), `\`, `\\`)) }
	name, text := t.oneOf("tsvector", "tsquery", "jsonpath"), ""
	switch name {
	case "tsvector":
		for range t.IntN(4) {
			text += word() + t.oneOf(" ", ":1 ", ":2A,7,16383C ")
		}
	case "tsquery":
		text = word()
		for range t.IntN(4) {
			text = t.oneOf("(", "!(") + text + t.oneOf(") & ", ") | ", ") <-> ", ") <3> ") + word() + t.oneOf("", ":*", ":AC")
		}
	default:
		text = t.oneOf("$", "strict $") + t.oneOf(".a", "[0 to last]", ".**{2}") + t.oneOf("", " ? (@ > 1.50)", ".size() + $x")
	}
	return smith.Type{Name: name}, quote(text) + "::" + name
}

// bothFormats runs a query for one value and returns it in the text and the binary format.
func (t *trial) bothFormats(value string, oids []uint32, bind pgproto3.Bind) (r *wire.Response, text, bin []byte) {
	bind.ResultFormatCodes = []int16{pgproto3.TextFormat, pgproto3.BinaryFormat}
	if r = t.root.bound("SELECT "+value+", "+value, oids, &bind); len(r.Rows) == 1 {
		text, bin = r.Rows[0][0], r.Rows[0][1]
	}
	return r, text, bin
}

func (t *trial) checkFormats(typ smith.Type, literal string) {
	r, text, bin := t.bothFormats(literal, nil, pgproto3.Bind{})
	if !t.check(r.Code == "", "the literal gave %s: %s", r.Code, r.Message) || text == nil {
		return
	}
	if want, known := binaryOf(typ, string(text)); known {
		t.check(bytes.Equal(bin, want), "%s is %x in the binary format, want %x", text, bin, want)
	}
	var oids []uint32
	if t.chance(50) {
		oids = r.OIDs[:1]
	}
	parameter := "$1::" + typ.SQL()
	for format, value := range [][]byte{pgproto3.TextFormat: text, pgproto3.BinaryFormat: bin} {
		r, gotText, gotBin := t.bothFormats(parameter, oids, pgproto3.Bind{Parameters: [][]byte{value}, ParameterFormatCodes: []int16{int16(format)}})
		sameText := bytes.Equal(gotText, text) || typ.Name == "numeric" && format == pgproto3.BinaryFormat // 1E+3 becomes 1000
		t.check(sameText && bytes.Equal(gotBin, bin), "got %q and %x (%s %s), want %q and %x", gotText, gotBin, r.Code, r.Message, text, bin)
	}
	// A record is a count and, for each field, its type and its sized value.
	_, _, record := t.bothFormats("ROW("+literal+")", nil, pgproto3.Bind{})
	want := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32([]byte{0, 0, 0, 1}, r.OIDs[0]), uint32(len(bin)))
	t.check(bytes.Equal(record, append(want, bin...)), "the record is %x, and its field %x", record, bin)

	damaged := append(bytes.Clone(bin), 0)
	if at := t.IntN(len(damaged)); t.chance(50) {
		damaged = damaged[:at]
	} else if at < len(bin) {
		damaged = damaged[:len(bin)]
		damaged[at] ^= 1 << t.IntN(8)
	}
	t.checkDamaged(parameter, oids, damaged)
}

// unreadableInterval matches the lowest number of days or microseconds in the style postgres_verbose.
// That style prints a field's magnitude, which overflows when it is parsed, in PostgreSQL too.
var unreadableInterval = regexp.MustCompile(` (2147483648 days|2562047788 hours 54\.775808 secs)[^"]* ago`)

// checkDamaged checks that the server either rejects a binary value, or prints a text that it can parse.
func (t *trial) checkDamaged(parameter string, oids []uint32, damaged []byte) {
	r, text, _ := t.bothFormats(parameter, oids, pgproto3.Bind{Parameters: [][]byte{damaged}, ParameterFormatCodes: []int16{pgproto3.BinaryFormat}})
	if r.Code != "" {
		return
	}
	r, _, _ = t.bothFormats(parameter, oids, pgproto3.Bind{Parameters: [][]byte{text}})
	t.check(r.Code == "" || r.Code == "22015" && unreadableInterval.Match(text),
		"a damaged value was accepted as %q, which gives %s: %s", text, r.Code, r.Message)
}

// binaryOf computes the binary format from the text, for types where that is simple.
func binaryOf(typ smith.Type, text string) (value []byte, known bool) {
	if typ.Array {
		return nil, false
	}
	switch typ.Name {
	case "int2", "int4", "int8":
		n, err := strconv.ParseInt(text, 10, 64)
		return binary.BigEndian.AppendUint64(nil, uint64(n))[8-(typ.Name[3]-'0'):], err == nil
	case "float8":
		f, err := strconv.ParseFloat(text, 64)
		return binary.BigEndian.AppendUint64(nil, math.Float64bits(f)), err == nil && !math.IsNaN(f)
	case "bool":
		return []byte{byte(strings.Count(text, "t"))}, true
	case "text", "varchar", "name":
		return []byte(text), true
	case "jsonb":
		return append([]byte{1}, text...), true
	}
	return nil, false
}
