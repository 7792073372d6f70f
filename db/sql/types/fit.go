package types

import (
	"math"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/sqlstate"

	"github.com/cockroachdb/apd/v3"
)

// CastKind says who asked for a conversion.
type CastKind uint8

// The kinds.
const (
	Explicit   CastKind = iota // x::t
	Implicit                   // the context asked
	Assignment                 // a value goes into a column: too long a string is an error (22001)
	// Comparison is Implicit for an operand of a comparison. A date after the last timestamp
	// becomes a value between that timestamp and infinity.
	Comparison
)

// Fit applies the modifiers of t to a value of its family: it rounds a DECIMAL to its scale, checks
// the range of an INT2, cuts what an explicit cast makes too long, and so on.
func Fit(d Datum, t *Type, kind CastKind) (Datum, error) {
	switch x := d.(type) {
	case Int:
		if !fitsInt(int64(x), t) {
			return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "%s out of range", t)
		}
	case Float:
		if t.Width == 32 {
			y := float64(float32(x))
			if math.IsInf(y, 0) && !math.IsInf(float64(x), 0) {
				return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "value out of range: overflow")
			}
			if y == 0 && x != 0 {
				return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "value out of range: underflow")
			}
			return Float(y), nil
		}
	case Decimal:
		if t.Precision > 0 {
			return fitDecimal(x, t)
		}
	case String:
		if mayChange(x, t) { // otherwise keep d, which saves an allocation
			return fitString(x, t, kind)
		}
	case Bits:
		return fitBits(x, t, kind)
	case *Array:
		return fitItems(x, t, kind)
	default:
		if x, ok := d.(Interval); ok && t.Scale != 0 {
			d = cutToFields(x, t)
		}
		if t.PrecisionSet || t.Precision > 0 {
			return fitSeconds(d, t)
		}
	}
	return d, nil
}

// fitForSession is Fit, and with the PostgreSQL dialect it also refuses an infinity for a DECIMAL
// with a precision. CockroachDB stores it.
func fitForSession(d Datum, t *Type, f *Format, kind CastKind) (Datum, error) {
	values, elem := []Datum{d}, t
	if a, ok := d.(*Array); ok && t.Elem != nil {
		values, elem = a.Items, t.Elem
	}
	if f.strict() && elem.Family == DecimalFamily && elem.Precision > 0 {
		for _, v := range values {
			if x, ok := v.(Decimal); ok && x.Form == apd.Infinite {
				return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "numeric field overflow").
					WithDetail("A field with precision %d, scale %d cannot hold an infinite value.", elem.Precision, elem.Scale)
			}
		}
	}
	return Fit(d, t, kind)
}

func fitItems(a *Array, t *Type, kind CastKind) (Datum, error) {
	if e := t.Elem; e == nil || e.Width == 0 && e.Precision == 0 && !e.PrecisionSet && e.Scale == 0 && e.OID != OIDChar && e.OID != OIDName {
		return a, nil
	}
	out := &Array{Elem: t.Elem, Dims: a.Dims, Items: make([]Datum, len(a.Items))}
	var size Sizer
	for i, it := range a.Items {
		d, err := Fit(it, t.Elem, kind)
		if err == nil {
			err = size.Add(d)
		}
		if err != nil {
			return nil, err
		}
		out.Items[i] = d
	}
	return out, nil
}

func fitDecimal(x Decimal, t *Type) (Datum, error) {
	if x.Form != apd.Finite {
		return x, nil
	}
	r := RoundDecimal(x.Decimal, t.Scale)
	if !r.IsZero() && r.NumDigits()+int64(r.Exponent) > int64(t.Precision-t.Scale) {
		limit := "10^" + itoa(t.Precision-t.Scale)
		if t.Precision == t.Scale {
			limit = "1"
		}
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "numeric field overflow").
			WithDetail("A field with precision %d, scale %d must round to an absolute value less than %s.", t.Precision, t.Scale, limit)
	}
	return Decimal{r}, nil
}

// RoundDecimal rounds to a number of digits after the point, half away from zero. If there are fewer, it adds zeros.
// A negative scale rounds before the point and gives a number without a fraction.
func RoundDecimal(x *apd.Decimal, scale int32) *apd.Decimal {
	if x.Form != apd.Finite || x.Exponent == -scale {
		return x
	}
	r := new(apd.Decimal)
	if -scale <= x.Exponent { // more digits: nothing is lost
		r.Set(x)
		if n := int64(x.Exponent) + int64(scale); n > 0 {
			var p apd.BigInt
			p.Exp(apd.NewBigInt(10), apd.NewBigInt(n), nil)
			r.Coeff.Mul(&r.Coeff, &p)
		}
		r.Exponent = -scale
	} else {
		var unit, rest apd.BigInt
		unit.Exp(apd.NewBigInt(10), apd.NewBigInt(-int64(scale)-int64(x.Exponent)), nil)
		r.Coeff.QuoRem(&x.Coeff, &unit, &rest)
		if rest.Add(&rest, &rest).Cmp(&unit) >= 0 {
			r.Coeff.Add(&r.Coeff, apd.NewBigInt(1))
		}
		r.Negative, r.Exponent = x.Negative, -scale
	}
	if r.Exponent > 0 {
		plainScale(r)
	}
	if r.IsZero() {
		r.Negative = false
	}
	return r
}

func fitString(x String, t *Type, kind CastKind) (Datum, error) {
	switch t.OID {
	case OIDChar:
		if code, ok := octalChar(x); ok {
			return charOfCode(code), nil
		}
		if len(x) > 1 {
			return String(cutRunes(string(x), 1)), nil
		}
		return x, nil
	case OIDName:
		if len(x) > 63 {
			return String(cutBytes(string(x), 63)), nil
		}
		return x, nil
	}
	if t.Width > 0 && len(x) > int(t.Width) {
		if cut := cutRunes(string(x), int(t.Width)); len(cut) < len(x) {
			if kind != Explicit && strings.TrimRight(string(x[len(cut):]), " ") != "" {
				return nil, sqlstate.New(sqlstate.StringDataRightTruncation, "value too long for type %s", t)
			}
			x = String(cut)
		}
	}
	if t.OID == OIDBPChar {
		return String(strings.TrimRight(string(x), " ")), nil
	}
	return x, nil
}

// mayChange reports whether fitString could change or refuse x.
func mayChange(x String, t *Type) bool {
	return t.OID == OIDChar || t.OID == OIDName || t.Width > 0 && len(x) > int(t.Width) || t.OID == OIDBPChar && strings.HasSuffix(string(x), " ")
}

// charOfCode returns the "char" with a code. Codes beyond ASCII are kept as their text, \ooo.
func charOfCode(c byte) String {
	switch {
	case c == 0:
		return ""
	case c >= utf8.RuneSelf:
		return String(appendEscaped(nil, string([]byte{c})))
	}
	return String(rune(c))
}

// octalChar returns the code of a "char" that is written as \ooo.
func octalChar(s String) (byte, bool) {
	if len(s) != 4 || s[0] != '\\' || !isOctal(s[1]) || !isOctal(s[2]) || !isOctal(s[3]) {
		return 0, false
	}
	return (s[1]-'0')<<6 | (s[2]-'0')<<3 | (s[3] - '0'), true
}

// cutRunes returns the first n characters of s.
func cutRunes(s string, n int) string {
	for i := range s {
		if n == 0 {
			return s[:i]
		}
		n--
	}
	return s
}

// cutBytes returns the first n bytes of s, or a few less so that no character is cut.
func cutBytes(s string, n int) string {
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

func fitBits(x Bits, t *Type, kind CastKind) (Datum, error) {
	n := int(t.Width)
	switch {
	case n == 0 && kind != Explicit: // placeholders have no length, nor has the common type of operands with different ones
		return x, nil
	case t.OID == OIDBit:
		n = max(n, 1)
		if x.N == n {
			return x, nil
		}
		if kind != Explicit {
			return nil, sqlstate.New(sqlstate.StringDataLengthMismatch, "bit string length %d does not match type bit(%d)", x.N, n)
		}
	case n == 0 || x.N <= n:
		return x, nil
	case kind != Explicit:
		return nil, sqlstate.New(sqlstate.StringDataRightTruncation, "bit string too long for type bit varying(%d)", n)
	}
	return x.Resize(n), nil
}

// Resize cuts the bits at the right, or adds zeros there.
func (x Bits) Resize(n int) Bits {
	data := make([]byte, (n+7)/8)
	copy(data, x.Data)
	if n%8 != 0 {
		data[len(data)-1] &= 0xff << (8 - n%8)
	}
	return Bits{Data: string(data), N: n}
}

// fitSeconds rounds times to the type's number of fractional digits.
func fitSeconds(d Datum, t *Type) (Datum, error) {
	unit := int64(1)
	for i := t.Precision; i < 6; i++ {
		unit *= 10
	}
	round := func(n int64) int64 {
		if n < 0 {
			return (n - unit/2) / unit * unit
		}
		return (n + unit/2) / unit * unit
	}
	switch x := d.(type) {
	case Time:
		return Time(round(int64(x))), nil
	case TimeTZ:
		return TimeTZ{Micros: round(x.Micros), Offset: x.Offset}, nil
	case Timestamp, TimestampTZ:
		if n := ToWord(d); !isInfinite(n) {
			// PostgreSQL rounds halves away from its own epoch.
			if n = round(n-epochMicros) + epochMicros; !ValidTimestamp(n) {
				return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "timestamp out of range")
			}
			return FromWord(d.Family(), n), nil
		}
	case Interval:
		if x.Micros > math.MaxInt64-unit/2 || x.Micros < math.MinInt64+unit/2 {
			return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "interval out of range")
		}
		x.Micros = round(x.Micros)
		return x, nil
	}
	return d, nil
}
