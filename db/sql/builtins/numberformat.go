package builtins

import (
	"strconv"
	"strings"

	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

var numberPatterns = strings.Fields("EEEE PR MI PL SG RN 9 0 . , D G S L V")

// numberFormat is a format of numbers, looked over once.
type numberFormat struct {
	items              []formatItem
	whole, frac        int // digits before and behind the point
	zeroFrom           int // the first 0 before the point: from there on, zeros are written
	lastZero           int // the last 0 behind the point: up to there, zeros stay with FM
	shift              int // digits behind V
	point, v           bool
	fill               bool
	noFraction         bool // the number has no digits after the point, so the point is not written
	sign, pr, exponent bool
	roman, hasSign     bool
}

func readNumberFormat(f string) (*numberFormat, error) {
	items, err := formatItems(f, numberPatterns)
	if err != nil {
		return nil, err
	}
	nf := &numberFormat{items: items, zeroFrom: -1}
	nf.fill = strings.HasPrefix(strings.ToUpper(f), "FM") || strings.HasSuffix(strings.ToUpper(f), "FM")
	for _, it := range nf.items {
		nf.fill = nf.fill || it.fill
		switch it.pattern {
		case "9", "0":
			switch {
			case nf.v:
				nf.shift++
				nf.whole++
			case nf.point:
				nf.frac++
				if it.pattern == "0" {
					nf.lastZero = nf.frac
				}
			default:
				if it.pattern == "0" && nf.zeroFrom < 0 {
					nf.zeroFrom = nf.whole
				}
				nf.whole++
			}
		case ".", "D":
			if nf.point {
				return nil, sqlstate.New(sqlstate.SyntaxError, "multiple decimal points")
			}
			nf.point = true
		case "V":
			nf.v = true
		case "S", "SG", "MI":
			nf.hasSign = true
			nf.sign = nf.sign || it.pattern == "S"
		case "PR":
			nf.pr = true
		case "EEEE":
			nf.exponent = true
		case "RN":
			nf.roman = true
		}
	}
	if nf.v && nf.point {
		return nil, sqlstate.New(sqlstate.SyntaxError, `cannot use "V" and decimal point together`)
	}
	return nf, nil
}

func formatInt(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	return formatNumber(apd.New(integer(a[0]), 0), text(a[1]), 0)
}

// formatFloat is to_char of a float that has a number of significant digits.
func formatFloat(x float64, f string, digits int) (types.Datum, error) {
	d := types.FloatToDecimal(x, false)
	if d.Form == apd.Finite {
		// PostgreSQL rounds the exact binary value, which these digits are close enough to.
		d, _, _ = apd.NewFromString(strconv.FormatFloat(x, 'e', 40, 64))
	}
	return formatNumber(d, f, digits)
}

// formatNumber is to_char of a number. If digits is not 0, it limits the significant digits after
// the point, and halves are rounded to even as printf does.
func formatNumber(x *apd.Decimal, f string, digits int) (types.Datum, error) {
	nf, err := readNumberFormat(f)
	if err != nil {
		return nil, err
	}
	if nf.roman {
		return types.String(romanNumber(x, nf.fill)), nil
	}
	if nf.exponent {
		return types.String(scientific(x, nf.frac)), nil
	}
	if nf.shift > 0 {
		x = &apd.Decimal{Form: x.Form, Negative: x.Negative, Exponent: x.Exponent + int32(nf.shift), Coeff: x.Coeff}
	}
	if digits > 0 {
		wholeDigits := len(types.AppendDecimal(nil, types.RoundDecimal(new(apd.Decimal).Abs(x), 0)))
		if nf.frac = min(nf.frac, max(digits-wholeDigits, 0)); x.Form == apd.Finite {
			var even apd.Decimal
			c := apd.Context{Precision: 400, MaxExponent: apd.MaxExponent, MinExponent: apd.MinExponent, Rounding: apd.RoundHalfEven}
			if _, err := c.Quantize(&even, x, -int32(nf.frac)); err == nil {
				x = &even
			}
		}
	}
	r := types.RoundDecimal(x, int32(nf.frac))
	whole, frac, _ := strings.Cut(string(types.AppendDecimal(nil, new(apd.Decimal).Abs(r))), ".")
	nf.noFraction = frac == "" && len(whole) <= nf.whole
	if whole == "0" && nf.whole > 0 && nf.frac > 0 && nf.zeroFrom < 0 {
		whole = ""
	}
	if whole == "0" && nf.frac > 0 && nf.whole == 0 {
		whole = ""
	}
	if len(whole) > nf.whole {
		whole, frac = strings.Repeat("#", nf.whole), strings.Repeat("#", nf.frac)
	}
	return types.String(nf.write(whole, frac, r.Negative && !r.IsZero())), nil
}

// write fills the digits into the format, from left to right.
func (nf *numberFormat) write(whole, frac string, negative bool) string {
	var b strings.Builder
	started, at := false, 0 // whether a digit was written; the place before the point
	sign := func(plus string) string {
		if negative {
			return "-"
		}
		return plus
	}
	blank := func() {
		if !nf.fill {
			b.WriteByte(' ')
		}
	}
	if nf.fill {
		keep := len(strings.TrimRight(frac, "0"))
		if frac = frac[:min(max(keep, nf.lastZero), len(frac))]; frac == "" && whole == "" && nf.whole > 0 {
			whole = "0"
		}
	}
	pendingSign := !nf.hasSign && !nf.pr || nf.sign && strings.HasPrefix(strings.ToUpper(nf.items[0].text), "S")
	begin := func() {
		if started {
			return
		}
		started = true
		switch {
		case nf.pr && negative:
			b.WriteByte('<')
		case nf.pr:
			blank()
		case pendingSign && nf.sign:
			b.WriteString(sign("+"))
		case pendingSign && negative:
			b.WriteByte('-')
		case pendingSign:
			blank()
		}
	}
	point := false
	for i, it := range nf.items {
		switch it.pattern {
		case "9", "0":
			switch {
			case point:
				if len(frac) > 0 {
					b.WriteByte(frac[0])
					frac = frac[1:]
				}
			default:
				left := nf.whole - at // digits from here to the point
				at++
				switch {
				case left <= len(whole):
					begin()
					b.WriteByte(whole[len(whole)-left])
				case nf.zeroFrom >= 0 && at > nf.zeroFrom:
					begin()
					b.WriteByte('0')
				default:
					blank()
				}
			}
		case ".", "D":
			begin()
			point = true
			if !nf.noFraction {
				b.WriteByte('.')
			}
		case ",", "G":
			if started {
				b.WriteByte(',')
			} else {
				blank()
			}
		case "S":
			if i > 0 {
				b.WriteString(sign("+"))
			}
		case "SG":
			b.WriteString(sign("+"))
		case "MI":
			if negative {
				b.WriteByte('-')
			} else {
				blank()
			}
		case "PL":
			if negative {
				blank()
			} else {
				b.WriteByte('+')
			}
		case "PR":
			if negative {
				b.WriteByte('>')
			} else {
				blank()
			}
		case "L":
			blank()
		case "":
			b.WriteString(it.text)
		}
	}
	return b.String()
}

// scientific is the format with EEEE.
func scientific(x *apd.Decimal, frac int) string {
	if x.Form != apd.Finite {
		return " #." + strings.Repeat("#", frac+4)
	}
	exp := int32(0)
	if !x.IsZero() {
		exp = int32(x.NumDigits()) + x.Exponent - 1
	}
	m := types.RoundDecimal(&apd.Decimal{Negative: x.Negative, Exponent: x.Exponent - exp, Coeff: x.Coeff}, int32(frac))
	if m.NumDigits()+int64(m.Exponent) > 1 { // rounded up to ten
		exp++
		m = types.RoundDecimal(&apd.Decimal{Negative: m.Negative, Exponent: m.Exponent - 1, Coeff: m.Coeff}, int32(frac))
	}
	s := string(types.AppendDecimal(nil, m))
	if !m.Negative {
		s = " " + s
	}
	sign := "+"
	if exp < 0 {
		sign, exp = "-", -exp
	}
	return s + "e" + sign + padded(int64(exp), 2, false)
}

func romanNumber(x *apd.Decimal, fill bool) string {
	n, err := types.RoundDecimal(x, 0).Int64()
	if err != nil || n < 1 || n > 3999 {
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
	if fill {
		return b.String()
	}
	return strings.Repeat(" ", max(15-b.Len(), 0)) + b.String()
}

// toNumber reads the digits that a format has places for.
func toNumber(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	nf, err := readNumberFormat(text(a[1]))
	if err != nil {
		return nil, err
	}
	s := strings.TrimSpace(text(a[0]))
	negative := strings.HasPrefix(s, "-") || strings.HasPrefix(s, "<") || strings.HasSuffix(s, "-") || nf.hasSign && strings.Contains(s, "-")
	var b strings.Builder
	whole, point := 0, false
	for _, r := range s {
		switch {
		case r >= '0' && r <= '9':
			if !point {
				if whole++; whole > nf.whole {
					continue
				}
			}
			b.WriteRune(r)
		case r == '.' && nf.point && !point:
			point = true
			b.WriteByte('.')
		}
	}
	if b.Len() == 0 {
		return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "invalid input syntax for type numeric: \"%s\"", s)
	}
	d, err := types.ParseText(b.String(), types.DecimalType, nil)
	if err != nil || !negative {
		return d, err
	}
	return types.Decimal{Decimal: new(apd.Decimal).Neg(number(d))}, nil
}
