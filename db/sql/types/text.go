package types

import (
	"encoding/hex"
	"math"
	"math/big"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cockroachdb/apd/v3"
)

// FormatText returns the text of a value as PostgreSQL sends it to clients; a boolean is "t" or "f". NULL, which has no text, gives "".
func FormatText(d Datum, t *Type, f *Format) string {
	if s, ok := d.(String); ok {
		return string(Padded(s, t, f))
	}
	return string(AppendText(nil, d, t, f))
}

// Padded returns s with the trailing spaces that a CHAR(n) shows in the PostgreSQL dialect. Values are
// stored and compared without them.
func Padded(s String, t *Type, f *Format) String {
	if t == nil || t.OID != OIDBPChar || f == nil || !f.Postgres {
		return s
	}
	return s + String(strings.Repeat(" ", max(int(t.Width)-utf8.RuneCountInString(string(s)), 0)))
}

// AppendText appends what FormatText returns. The type may be nil if the value says enough itself.
func AppendText(b []byte, d Datum, t *Type, f *Format) []byte {
	switch x := d.(type) {
	case Bool:
		if x {
			return append(b, 't')
		}
		return append(b, 'f')
	case Int:
		return strconv.AppendInt(b, int64(x), 10)
	case Float:
		return AppendFloat(b, float64(x), t != nil && t.Width == 32, f)
	case Decimal:
		if f != nil && !f.Postgres && x.Form == apd.Finite && int64(x.Exponent)+x.NumDigits() < -5 {
			return x.Append(b, 'G') // 1E-8
		}
		return AppendDecimal(b, x.Decimal)
	case String:
		return append(b, Padded(x, t, f)...)
	case RawJSON:
		return append(b, x...)
	case *Structured:
		return x.Of.Definition().print(b, x, f)
	case Canonical:
		return append(b, x.Text...)
	case CIText:
		return append(b, x...)
	case Bytes:
		if f != nil && f.ByteaEscape {
			return appendEscaped(b, string(x))
		}
		return hex.AppendEncode(append(b, `\x`...), []byte(x))
	case Date:
		return appendDate(b, x, f)
	case Time:
		return appendTime(b, int64(x))
	case TimeTZ:
		return appendOffset(appendTime(b, x.Micros), -int64(x.Offset))
	case Timestamp:
		return appendTimestamp(b, x, f)
	case TimestampTZ:
		return appendTimestampTZ(b, x, f)
	case Interval:
		return appendInterval(b, x, f)
	case UUID:
		return appendUUID(b, x)
	case OID:
		if x.Name != "" {
			return append(b, x.Name...)
		}
		if x.ID == 0 && t != nil && t.OID != OIDOID {
			return append(b, '-')
		}
		return strconv.AppendUint(b, uint64(x.ID), 10)
	case Enum:
		return append(b, x.Label()...)
	case Bits:
		for i := range x.N {
			b = append(b, '0'+x.Data[i/8]>>(7-i%8)&1)
		}
		return b
	case INet:
		return x.appendText(b)
	case *JSON:
		return x.appendText(b)
	case *Array:
		return appendArray(b, x, t, f)
	case *Tuple:
		return appendTuple(b, x, t, f)
	}
	return b
}

// Label is the enum value's label.
func (e Enum) Label() string {
	if e.Type == nil || int(e.Order) >= len(e.Type.Labels) {
		return ""
	}
	return e.Type.Labels[e.Order]
}

// AppendFloat appends a float with the fewest digits that read back as the same one, unless the
// session asks for fewer. From 1e15 on (1e6 for FLOAT4) and below 1e-4 it has an exponent.
func AppendFloat(b []byte, x float64, single bool, f *Format) []byte {
	switch {
	case x != x:
		return append(b, "NaN"...)
	case math.IsInf(x, 1):
		return append(b, "Infinity"...)
	case math.IsInf(x, -1):
		return append(b, "-Infinity"...)
	}
	size, precision, top := 64, -1, 15
	if single {
		size, top = 32, 6
	}
	if f != nil && f.ExtraFloat < 1 {
		precision = max(top+f.ExtraFloat, 1) - 1
		top = precision + 1
	}
	start := len(b)
	b = strconv.AppendFloat(b, x, 'e', precision, size)
	if precision < 0 {
		for digits := 0; isHalfway(string(b[start:]), x, single); {
			digits = max(digits+1, strings.IndexByte(strings.TrimPrefix(string(b[start:]), "-"), 'e')-1)
			b = strconv.AppendFloat(b[:start], x, 'e', digits, size)
		}
	}
	mark := start + strings.LastIndexByte(string(b[start:]), 'e')
	exp, _ := strconv.Atoi(string(b[mark+1:]))
	if precision >= 0 {
		b = append(trimZeros(b[:mark], start), b[mark:]...)
	}
	if exp < -4 || exp >= top {
		return b
	}
	if precision < 0 {
		return strconv.AppendFloat(b[:start], x, 'f', -1, size)
	}
	return trimZeros(strconv.AppendFloat(b[:start], x, 'f', precision-exp, size), start)
}

// isHalfway reports whether the number in text lies exactly between x and a neighboring float.
// Go prints such a number if it rounds to x; PostgreSQL does not rely on the reader's rounding.
func isHalfway(text string, x float64, single bool) bool {
	if math.Abs(x) < 1<<24 || !single && math.Abs(x) < 1<<53 || math.Abs(x) > 1e40 {
		return false
	}
	exact, _, err := big.ParseFloat(text, 10, 256, big.ToNearestEven)
	if err != nil {
		return false
	}
	direction := math.Inf(exact.Cmp(big.NewFloat(x)))
	neighbor := math.Nextafter(x, direction)
	if single {
		neighbor = float64(math.Nextafter32(float32(x), float32(direction)))
	}
	exact.Add(exact, exact).Sub(exact, big.NewFloat(x))
	return exact.Cmp(big.NewFloat(neighbor)) == 0
}

// trimZeros removes zeros at the end of a fraction, and a point that nothing follows.
func trimZeros(b []byte, start int) []byte {
	if !strings.Contains(string(b[start:]), ".") {
		return b
	}
	for b[len(b)-1] == '0' {
		b = b[:len(b)-1]
	}
	if b[len(b)-1] == '.' {
		b = b[:len(b)-1]
	}
	return b
}

// AppendDecimal appends a decimal without an exponent: all digits, and as many after the point as its scale says.
func AppendDecimal(b []byte, d *apd.Decimal) []byte {
	switch {
	case d.Form == apd.Infinite && d.Negative:
		return append(b, "-Infinity"...)
	case d.Form == apd.Infinite:
		return append(b, "Infinity"...)
	case d.Form != apd.Finite:
		return append(b, "NaN"...)
	case d.Exponent > 0 && d.IsZero():
		return append(b, '0')
	case d.IsZero() && d.Negative:
		d = &apd.Decimal{Exponent: d.Exponent}
	}
	return d.Append(b, 'f')
}

// appendEscaped is bytea_output = escape.
func appendEscaped(b []byte, s string) []byte {
	for i := range len(s) {
		switch c := s[i]; {
		case c == '\\':
			b = append(b, `\\`...)
		case c < 0x20 || c >= 0x7f:
			b = append(b, '\\', '0'+c>>6, '0'+c>>3&7, '0'+c&7)
		default:
			b = append(b, c)
		}
	}
	return b
}

func appendUUID(b []byte, u UUID) []byte {
	for i, c := range u {
		if i == 4 || i == 6 || i == 8 || i == 10 {
			b = append(b, '-')
		}
		b = hex.AppendEncode(b, []byte{c})
	}
	return b
}

func appendPadded(b []byte, n int64, width int) []byte {
	s := strconv.FormatInt(n, 10)
	for i := len(s); i < width; i++ {
		b = append(b, '0')
	}
	return append(b, s...)
}

// appendDate appends "2020-01-02" in the styles of DateStyle, "BC" included.
func appendDate(b []byte, d Date, f *Format) []byte {
	switch d {
	case MinDate:
		return append(b, "-infinity"...)
	case MaxDate:
		return append(b, "infinity"...)
	}
	b, bc := appendDay(b, int64(d), f)
	return append(b, bc...)
}

// appendDay appends a date without its era, which it returns: the time of day comes between them.
func appendDay(b []byte, days int64, f *Format) ([]byte, string) {
	y, m, d := Civil(days)
	bc := ""
	if y <= 0 {
		y, bc = 1-y, " BC"
	}
	style := ""
	if f != nil {
		style, _, _ = strings.Cut(strings.ToUpper(f.DateStyle), ",")
	}
	first, second := int64(m), int64(d)
	if f.dayFirst() {
		first, second = second, first
	}
	switch style {
	case "SQL":
		b = append(appendPadded(b, first, 2), '/')
		b = append(appendPadded(b, second, 2), '/')
		return appendPadded(b, y, 4), bc
	case "GERMAN":
		b = append(appendPadded(b, int64(d), 2), '.')
		b = append(appendPadded(b, int64(m), 2), '.')
		return appendPadded(b, y, 4), bc
	case "POSTGRES":
		b = append(appendPadded(b, first, 2), '-')
		b = append(appendPadded(b, second, 2), '-')
		return appendPadded(b, y, 4), bc
	}
	b = append(appendPadded(b, y, 4), '-')
	b = append(appendPadded(b, int64(m), 2), '-')
	return appendPadded(b, int64(d), 2), bc
}

// DayMicros is a day of 24 hours in microseconds.
const DayMicros = 24 * 3600 * 1e6

func appendTime(b []byte, micros int64) []byte {
	b = append(appendPadded(b, micros/3600e6, 2), ':')
	b = append(appendPadded(b, micros/60e6%60, 2), ':')
	return appendSeconds(b, micros%60e6, 2)
}

// appendSeconds appends seconds and the fraction without trailing zeros.
func appendSeconds(b []byte, micros int64, width int) []byte {
	b = appendPadded(b, micros/1e6, width)
	if frac := micros % 1e6; frac != 0 {
		b = appendPadded(append(b, '.'), frac, 6)
		for b[len(b)-1] == '0' {
			b = b[:len(b)-1]
		}
	}
	return b
}

// appendOffset appends "+02", "-03:30" for seconds ahead of UTC.
func appendOffset(b []byte, seconds int64) []byte {
	sign := byte('+')
	if seconds < 0 {
		sign, seconds = '-', -seconds
	}
	b = appendPadded(append(b, sign), seconds/3600, 2)
	if seconds%3600 != 0 {
		b = appendPadded(append(b, ':'), seconds/60%60, 2)
	}
	if seconds%60 != 0 {
		b = appendPadded(append(b, ':'), seconds%60, 2)
	}
	return b
}

func appendTimestamp(b []byte, t Timestamp, f *Format) []byte {
	switch t {
	case MinInstant:
		return append(b, "-infinity"...)
	case MaxInstant:
		return append(b, "infinity"...)
	}
	b, bc := appendDay(b, FloorDiv(int64(t), DayMicros), f)
	b = appendTime(append(b, ' '), FloorMod(int64(t), DayMicros))
	return append(b, bc...)
}

func appendTimestampTZ(b []byte, t TimestampTZ, f *Format) []byte {
	if t == MinInstant || t == MaxInstant {
		return appendTimestamp(b, Timestamp(t), f)
	}
	off, _ := f.zone().OffsetAt(int64(t))
	local := int64(t) + off*1e6
	b, bc := appendDay(b, FloorDiv(local, DayMicros), f)
	b = appendOffset(appendTime(append(b, ' '), FloorMod(local, DayMicros)), off)
	return append(b, bc...)
}

// appendArray appends {1,2,NULL}, with the bounds in front if they are unusual.
func appendArray(b []byte, a *Array, t *Type, f *Format) []byte {
	elem := a.Elem
	if t != nil && t.Elem != nil {
		elem = t.Elem
	}
	if t != nil && (t.OID == OIDInt2Vector || t.OID == OIDOIDVector) {
		for i, it := range a.Items {
			if i > 0 {
				b = append(b, ' ')
			}
			b = AppendText(b, it, elem, f)
		}
		return b
	}
	if len(a.Items) == 0 {
		return append(b, "{}"...)
	}
	dims := a.Dimensions()
	if a.Dims != nil && !allFromOne(dims) {
		for _, d := range dims {
			b = strconv.AppendInt(append(b, '['), int64(d.Lower), 10)
			b = strconv.AppendInt(append(b, ':'), int64(d.Lower)+int64(d.Length)-1, 10)
			b = append(b, ']')
		}
		b = append(b, '=')
	}
	b, _ = appendLevel(b, a.Items, dims, elem, f)
	return b
}

func allFromOne(dims []Dim) bool {
	for _, d := range dims {
		if d.Lower != 1 {
			return false
		}
	}
	return true
}

func appendLevel(b []byte, items []Datum, dims []Dim, elem *Type, f *Format) ([]byte, []Datum) {
	b = append(b, '{')
	for i := range dims[0].Length {
		if i > 0 {
			b = append(b, elem.Delimiter())
		}
		switch {
		case len(dims) > 1:
			b, items = appendLevel(b, items, dims[1:], elem, f)
			continue
		case items[0] == nil:
			b = append(b, "NULL"...)
		default:
			b = appendElement(b, FormatText(items[0], elem, f), elem.Delimiter())
		}
		items = items[1:]
	}
	return append(b, '}'), items
}

// appendElement quotes an array's element where it could be misread.
func appendElement(b []byte, s string, delimiter byte) []byte {
	if s != "" && !strings.EqualFold(s, "NULL") && strings.IndexByte(s, delimiter) < 0 && !strings.ContainsAny(s, "{}\"\\ \t\n\r\v\f") {
		return append(b, s...)
	}
	return appendQuoted(b, s)
}

// appendQuoted appends s in double quotes, with backslashes as escapes.
func appendQuoted(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		if s[i] == '"' || s[i] == '\\' {
			b = append(b, '\\')
		}
		b = append(b, s[i])
	}
	return append(b, '"')
}

// appendTuple appends (a,"b c",), where NULL is nothing at all.
func appendTuple(b []byte, x *Tuple, t *Type, f *Format) []byte {
	b = append(b, '(')
	for i, it := range x.Items {
		if i > 0 {
			b = append(b, ',')
		}
		if it == nil {
			continue
		}
		var ft *Type
		if t != nil && i < len(t.Fields) {
			ft = t.Fields[i]
		}
		s := FormatText(it, ft, f)
		if s != "" && !strings.ContainsAny(s, "(),\"\\ \t\n\r\v\f") {
			b = append(b, s...)
			continue
		}
		b = append(b, '"')
		for i := range len(s) {
			if s[i] == '"' || s[i] == '\\' {
				b = append(b, s[i])
			}
			b = append(b, s[i])
		}
		b = append(b, '"')
	}
	return append(b, ')')
}
