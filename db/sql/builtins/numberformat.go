package builtins

import (
	"math"
	"strconv"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// formatNumber returns to_char for numbers of a type.
func formatNumber(typ *types.Type) evalFunc {
	return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		t, err := parseNumberTemplate(text(a[1]))
		if err != nil || len(t.items) == 0 {
			return types.String(""), err
		}
		if t.exponent {
			return types.String(t.scientific(a[0], typ)), nil
		}
		var digits string
		if t.roman {
			n, err := types.Cast(a[0], typ, types.Int4Type, nil, types.Explicit)
			if err != nil && typ.Family != types.FloatFamily && postgresDialect(c) {
				return nil, err
			}
			whole, _ := n.(types.Int)
			digits = romanNumber(int64(whole))
		} else if digits, err = t.digits(c, a[0], typ); err != nil {
			return nil, err
		}
		return newNumberWriter(t, digits).write()
	}
}

// digits returns x, scaled by V and rounded, as text. It adjusts the digit positions of t.
func (t *numberTemplate) digits(c *scalar.Context, x types.Datum, typ *types.Type) (string, error) {
	t.whole += t.shift
	if f, ok := x.(types.Float); ok {
		scale, significant := powFloat(10, float64(t.shift)), 15
		v := float64(float64(f) * scale)
		if typ.Width == 32 {
			v, significant = float64(float32(float32(f)*float32(scale))), 6
		}
		t.frac = min(t.frac, max(significant-len(fixedFloat(math.Abs(v), 0)), 0))
		return fixedFloat(v, t.frac), nil
	}
	if t.shift > types.MaxDigits/2 || t.frac > maxDecimalScale {
		return "", decimalOverflow()
	}
	v := new(apd.Decimal).Set(exactly(x))
	v.Exponent += int32(t.shift)
	if postgresDialect(c) && typ.Family == types.IntFamily {
		for _, d := range []*apd.Decimal{v, apd.New(1, int32(t.shift))} {
			if _, err := types.Cast(types.Decimal{Decimal: d}, types.DecimalType, typ, nil, types.Explicit); err != nil {
				return "", err
			}
		}
	}
	return string(types.AppendDecimal(nil, types.RoundDecimal(v, int32(t.frac)))), nil
}

func fixedFloat(x float64, frac int) string {
	if x-x != 0 {
		return string(types.AppendFloat(nil, x, false, nil))
	}
	return strconv.FormatFloat(x, 'f', frac, 64)
}

// scientific formats x for EEEE.
func (t *numberTemplate) scientific(x types.Datum, typ *types.Type) string {
	f, isFloat := x.(types.Float)
	if typ == types.Int4Type {
		f, isFloat = types.Float(integer(x)), true
	}
	var s string
	switch {
	case isFloat && f-f != 0, !isFloat && exactly(x).Form != apd.Finite:
		return " " + strings.Repeat("#", t.whole) + "." + strings.Repeat("#", t.frac+4)
	case isFloat:
		s = strconv.FormatFloat(float64(f), 'e', t.frac, 64)
	default:
		mantissa, exp := new(apd.Decimal).Set(exactly(x)), int32(0)
		if !mantissa.IsZero() {
			exp = digitsBefore(mantissa) - 1
		}
		mantissa.Exponent -= exp
		s = string(types.AppendDecimal(nil, types.RoundDecimal(mantissa, int32(t.frac)))) + "e"
		if exp >= 0 {
			s += "+"
		}
		s += padded(int64(exp), 2, false)
	}
	if s[0] != '-' {
		return " " + s
	}
	return s
}

func romanNumber(n int64) string {
	if n < 1 || n > 3999 {
		return strings.Repeat("#", 15)
	}
	var b strings.Builder
	for _, d := range []struct {
		n int64
		s string
	}{{1000, "M"}, {900, "CM"}, {500, "D"}, {400, "CD"}, {100, "C"}, {90, "XC"}, {50, "L"}, {40, "XL"}, {10, "X"}, {9, "IX"}, {5, "V"}, {4, "IV"}, {1, "I"}} {
		for ; n >= d.n; n -= d.n {
			b.WriteString(d.s)
		}
	}
	return b.String()
}

// numberWriter fills a template with the digits of a number.
type numberWriter struct {
	numberTemplate
	out      []byte
	number   string // without its sign
	negative bool
	at       int // the next byte of number
	position int // the next digit position of the template
	leading  int // digit positions before the first digit
	end      int // the position after which a trailing sign is written
	last     int // with FM, the last byte of number to write; otherwise -1

	signWritten, inNumber bool
}

func newNumberWriter(t *numberTemplate, digits string) *numberWriter {
	w := &numberWriter{numberTemplate: *t, last: -1}
	w.number, w.negative = strings.CutPrefix(digits, "-")
	if t.roman {
		return w
	}
	whole, _, _ := strings.Cut(w.number, ".")
	if w.leading = max(t.whole-len(whole), 0); len(whole) > t.whole {
		w.number = strings.Repeat("#", t.whole) + "." + strings.Repeat("#", t.frac)
	}
	if w.signWritten = t.minus; !t.minus && !t.plus {
		w.signWritten = !w.negative && t.fill && !t.anchored
		w.brackets = t.brackets && (w.negative || !t.fill)
		w.signFirst = t.signFirst && t.beforeSign != t.whole
	}
	if t.fill && t.point && strings.Contains(w.number, ".") {
		w.last = len(strings.TrimRight(w.number, "0")) - 1
		if t.zeroEnd > w.leading {
			w.last = max(w.last, min(len(w.number)-1, t.zeroEnd-w.leading))
		}
	}
	if w.end = t.whole + t.frac - 1; !w.signWritten || w.leading > 0 {
		w.end++
	}
	if t.point {
		w.end++
	}
	return w
}

func (w *numberWriter) put(s string) { w.out = append(w.out, s...) }

// putIf writes s if the condition holds, and otherwise padding.
func (w *numberWriter) putIf(condition bool, s string) {
	if condition {
		w.put(s)
	} else if !w.fill {
		w.put(" ")
	}
}

func (w *numberWriter) putSign(minus, plus string) {
	if w.negative {
		w.put(minus)
	} else {
		w.put(plus)
	}
}

func (w *numberWriter) write() (types.Datum, error) {
	for _, it := range w.items {
		switch it.pattern {
		case "":
			w.put(it.text)
		case "9", "0", ".", "D":
			if !w.roman {
				w.leadingSign()
				w.digit(it.pattern == "0")
			}
		case ",", "G":
			w.putIf(w.inNumber, ",")
		case "L":
			w.put(" ")
		case "RN":
			w.put(strings.Repeat(" ", w.romanPadding()) + name(w.number[w.at:], formatItem{text: it.text}, 0))
		case "TH":
			if w.roman || w.negative || w.point || w.number[0] == '#' {
				continue
			}
			if !isDigit(w.number[len(w.number)-1]) {
				return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "\"%s\" is not a number", w.number)
			}
			w.put(ordinal(w.number, it.text))
		case "MI":
			w.putIf(w.negative, "-")
		case "PL":
			w.putIf(!w.negative && !w.roman, "+")
		case "SG":
			if w.roman { // PostgreSQL writes a zero byte for the sign, which ends the text
				w.put("\x00")
			}
			w.putSign("-", "+")
		}
	}
	s, _, _ := strings.Cut(string(w.out), "\x00")
	return types.String(s), nil
}

func (w *numberWriter) romanPadding() int {
	if w.fill {
		return 0
	}
	return max(15-len(w.number), 0)
}

// atBareZero reports whether the next digit is the 0 of "0.5", which only the pattern 0 shows.
func (w *numberWriter) atBareZero() bool {
	return !w.zero && w.at == 0 && w.number[0] == '0' && w.frac > 0
}

// endsAtPoint reports whether FM has removed all digits after the point.
func (w *numberWriter) endsAtPoint() bool { return w.last >= 0 && w.number[w.last] == '.' }

// leadingSign writes the sign if the next position holds the first digit.
func (w *numberWriter) leadingSign() {
	first := w.position >= w.leading || w.zero && w.zeroStart == w.position
	if w.signWritten || !first || w.atBareZero() && !w.endsAtPoint() || w.anchored && !w.signFirst {
		return
	}
	switch w.signWritten = true; {
	case w.anchored:
		w.putSign("-", "+")
	case w.brackets:
		w.putSign("<", " ")
	default:
		w.putIf(w.negative, "-")
	}
}

// digit writes one digit position or the point, and a trailing sign after the last one.
func (w *numberWriter) digit(keepZero bool) {
	w.inNumber = false
	if w.position < w.leading {
		w.inNumber = w.zero && w.zeroStart <= w.position
		w.putIf(w.inNumber, "0")
	} else {
		next := "\x00" // a template that is longer than the number ends here
		if w.at < len(w.number) {
			next = w.number[w.at : w.at+1]
		}
		switch {
		case next == ".":
			w.put(next)
		case w.last >= 0 && w.at > w.last && !keepZero:
		case w.atBareZero():
			w.putIf(w.endsAtPoint(), "0")
		default:
			w.put(next)
			w.inNumber = true
		}
		w.at = min(w.at+1, len(w.number))
	}
	if w.position++; w.position != w.end || w.last == w.at {
		return
	}
	if w.signWritten && w.brackets {
		w.putSign(">", " ")
	} else if w.anchored && !w.signFirst {
		w.putSign("-", "+")
	}
}
