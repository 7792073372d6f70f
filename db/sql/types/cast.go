package types

import (
	"errors"
	"math"
	"strconv"

	"simulacrum/db/sql/sqlstate"

	"github.com/cockroachdb/apd/v3"
)

// Cast converts a value of type from to type to, as PostgreSQL does, with its modifiers applied. Which casts a statement
// may ask for is a matter of package builtins: Cast does all that make sense, and fails with 42846 for others.
func Cast(d Datum, from, to *Type, f *Format, kind CastKind) (Datum, error) {
	if d == nil {
		return nil, nil
	}
	if to.Collate != nil {
		return castCollated(d, from, to, f, kind)
	}
	if d.Family().isCollated() && to.Family != AnyFamily && to.Family != UnknownFamily {
		d, from = String(TextOf(d)), StringType
	}
	if x, ok := d.(CIText); ok && to.Family != AnyFamily && to.Family != UnknownFamily {
		d, from = String(x), StringType
	}
	if x, ok := d.(RawJSON); ok && to.Family != AnyFamily && to.Family != UnknownFamily {
		if to.Family == RawJSONFamily {
			return d, nil
		}
		d, from = String(x), StringType
	}
	if x, ok := d.(*JSON); ok && to.Family == RawJSONFamily {
		return RawJSON(x.String()), nil
	}
	if x, ok := d.(Canonical); ok && x.Of == to.Family {
		return d, nil
	}
	if to.Family == CITextFamily {
		s, err := castString(d, from, f)
		return CIText(TextOf(s)), err
	}
	if x, ok := d.(Date); ok && kind == Comparison && x > lastTimestampDay && x != MaxDate && to.Family != DateFamily {
		return FromWord(to.Family, int64(x.Timestamp())), nil
	}
	if s, ok := d.(String); ok && from != nil && from.OID == OIDChar && to.OID == OIDInt4 {
		code, ok := octalChar(s)
		if !ok {
			code = byteAt(string(s), 0)
		}
		return Int(int8(code)), nil
	}
	if s, ok := d.(String); ok && to.Family != StringFamily {
		r, err := parseText(string(s), to, f)
		if err != nil || r == nil {
			return nil, err
		}
		return fitForSession(r, to, f, kind)
	}
	r, err := convert(d, from, to, f, kind)
	if err == errNullResult {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, cannotCast(from, to)
	}
	return fitForSession(r, to, f, kind)
}

func cannotCast(from, to *Type) error {
	return sqlstate.New(sqlstate.CannotCoerce, "cannot cast type %s to %s", from, to)
}

// convert changes the family. It returns nil where there is no conversion.
func convert(d Datum, from, to *Type, f *Format, kind CastKind) (Datum, error) {
	if from != nil && CountsTime(from, to) {
		return castCount(d, from, to)
	}
	if from != nil {
		if cast, _ := structuredCast(from, to); cast != nil {
			return cast(d)
		}
	}
	switch to.Family {
	case StringFamily:
		if x, ok := d.(Int); ok && to.OID == OIDChar && from != nil && from.OID == OIDInt4 {
			if x != Int(int8(x)) {
				return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, `"char" out of range`)
			}
			return charOfCode(byte(x)), nil
		}
		// NAME has no casts of its own from these, so it gets their usual output.
		if family := d.Family(); to.OID == OIDName && (family == BoolFamily || family == INetFamily) {
			return String(FormatText(d, from, f)), nil
		}
		return castString(d, from, f)
	case BoolFamily:
		return castBool(d)
	case IntFamily:
		return castInt(d, to)
	case FloatFamily:
		if x, ok := d.(Int); ok && to.Width == 32 { // rounding twice could give another value
			return Float(float32(x)), nil
		}
		return castFloat(d)
	case DecimalFamily:
		return castDecimal(d, from)
	case DateFamily, TimeFamily, TimeTZFamily, TimestampFamily, TimestampTZFamily, IntervalFamily:
		return castMomentChecked(d, to, f)
	case ArrayFamily:
		if a, ok := d.(*Array); ok {
			return castArray(a, from, to, f, kind)
		}
	case TupleFamily:
		if t, ok := d.(*Tuple); ok {
			return castTuple(t, from, to, f, kind)
		}
	case OIDFamily:
		switch x := d.(type) {
		case Int:
			if x < math.MinInt32 || x > math.MaxUint32 || x < 0 && f.strict() && from != nil && from.Width == 64 {
				return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "OID out of range")
			}
			return OID{ID: uint32(x)}, nil
		case OID:
			return castOID(x, to), nil
		}
	case BitFamily:
		if x, ok := d.(Int); ok {
			return IntBits(int64(x), int(max(to.Width, 1))), nil
		}
	case BytesFamily:
		if x, ok := d.(UUID); ok {
			return Bytes(x[:]), nil
		}
	case UUIDFamily:
		if x, ok := d.(Bytes); ok {
			if len(x) != 16 {
				return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "UUID must be exactly 16 bytes long, got %d bytes", len(x))
			}
			return UUID([]byte(x)), nil
		}
	}
	if d.Family() == to.Family || to.Family == AnyFamily || to.Family == UnknownFamily {
		return d, nil
	}
	return nil, nil
}

func castOID(x OID, to *Type) Datum {
	if to.OID == OIDOID {
		return OID{ID: x.ID}
	}
	if to.OID == OIDRegType && x.Name == "" {
		if t := ByOID(x.ID); t != nil {
			x.Name = t.String()
		}
	}
	return x
}

// IntBits returns the lowest n bits of x; beyond 64 they repeat the sign.
func IntBits(x int64, n int) Bits {
	data := make([]byte, (n+7)/8)
	for i := range n {
		if x>>min(n-1-i, 63)&1 != 0 {
			data[i/8] |= 0x80 >> (i % 8)
		}
	}
	return Bits{Data: string(data), N: n}
}

// Int is the number that the bits are; only the last 64 count.
func (x Bits) Int() int64 {
	var n int64
	for i := range x.N {
		n = n<<1 | int64(x.Data[i/8]>>(7-i%8)&1)
	}
	return n
}

func castString(d Datum, from *Type, f *Format) (Datum, error) {
	size := 0
	switch x := d.(type) {
	case String:
		return x, nil
	case Bool:
		return String(strconv.FormatBool(bool(x))), nil
	case INet:
		return String(x.Host() + "/" + strconv.Itoa(int(x.Prefix))), nil
	case Bits:
		size = x.N
	case Bytes:
		size = 2 * len(x)
	}
	if err := CheckLength(int64(size)); err != nil {
		return nil, err
	}
	s := FormatText(d, from, f)
	return String(s), CheckLength(int64(len(s)))
}

func castBool(d Datum) (Datum, error) {
	switch x := d.(type) {
	case Bool:
		return x, nil
	case Int:
		return Bool(x != 0), nil
	case Float:
		return Bool(x != 0), nil
	case Decimal:
		return Bool(!x.IsZero()), nil
	case *JSON:
		if x.Kind == JSONTrue || x.Kind == JSONFalse {
			return Bool(x.Kind == JSONTrue), nil
		}
		return nil, jsonMismatch(x, "boolean")
	}
	return nil, nil
}

func jsonMismatch(x *JSON, typ string) error {
	kind := [...]string{"null", "string", "numeric", "boolean", "boolean", "array", "object"}[x.Kind]
	return sqlstate.New(sqlstate.InvalidParameterValue, "cannot cast jsonb %s to type %s", kind, typ)
}

func castInt(d Datum, to *Type) (Datum, error) {
	tooBig := func() error { return sqlstate.New(sqlstate.NumericValueOutOfRange, "%s out of range", to) }
	switch x := d.(type) {
	case Int:
		return x, nil
	case Bool:
		return Int(btoi(bool(x))), nil
	case Float:
		r := math.RoundToEven(float64(x))
		if !(r >= -1<<63 && r < 1<<63) {
			return nil, tooBig()
		}
		return Int(r), nil
	case Decimal:
		if x.Form != apd.Finite {
			return nil, sqlstate.New(sqlstate.FeatureNotSupported, "cannot convert %s to %s", specialName(x), to)
		}
		n, err := RoundDecimal(x.Decimal, 0).Int64()
		if err != nil {
			return nil, tooBig()
		}
		return Int(n), nil
	case OID:
		if to.Width == 32 {
			return Int(int32(x.ID)), nil
		}
		return Int(x.ID), nil
	case Bits:
		if x.N > int(max(to.Width, 32)) {
			return nil, tooBig()
		}
		if to.Width == 32 {
			return Int(int32(x.Int())), nil
		}
		return Int(x.Int()), nil
	case *JSON:
		if x.Kind != JSONNumber {
			return nil, jsonMismatch(x, to.String())
		}
		return castInt(Decimal{x.Num}, to)
	}
	return nil, nil
}

func specialName(x Decimal) string {
	if x.Form == apd.Infinite {
		return "infinity"
	}
	return "NaN"
}

func castFloat(d Datum) (Datum, error) {
	switch x := d.(type) {
	case Float:
		return x, nil
	case Int:
		return Float(x), nil
	case Bool:
		return Float(btoi(bool(x))), nil
	case Decimal:
		f, ok := decimalToFloat(x.Decimal)
		if !ok {
			return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "\"%s\" is out of range for type double precision", AppendDecimal(nil, x.Decimal))
		}
		return Float(f), nil
	case *JSON:
		if x.Kind != JSONNumber {
			return nil, jsonMismatch(x, "double precision")
		}
		return castFloat(Decimal{x.Num})
	}
	return nil, nil
}

// decimalToFloat returns the nearest float; ok is false if there is none.
func decimalToFloat(d *apd.Decimal) (f float64, ok bool) {
	switch {
	case d.Form == apd.NaN || d.Form == apd.NaNSignaling:
		return math.NaN(), true
	case d.Form == apd.Infinite:
		return math.Inf(1 - 2*btoi(d.Negative)), true
	case d.Coeff.IsUint64() && d.Coeff.Uint64() < 1<<53 && d.Exponent <= 0 && d.Exponent >= -22:
		f = float64(d.Coeff.Uint64()) / powersOfTen[-d.Exponent] // both are exact, so the quotient is the nearest float
		if d.Negative {
			f = -f
		}
		return f, true
	}
	f, err := strconv.ParseFloat(string(d.Append(nil, 'e')), 64)
	return f, err == nil && (f != 0 || d.IsZero())
}

var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22}

// FloatToDecimal returns the decimal of a float's first 15 digits (6 of a FLOAT4), which is what PostgreSQL makes of it.
func FloatToDecimal(x float64, single bool) *apd.Decimal {
	switch {
	case x != x:
		return &apd.Decimal{Form: apd.NaN}
	case math.IsInf(x, 0):
		return &apd.Decimal{Form: apd.Infinite, Negative: x < 0}
	}
	digits := 14
	if single {
		digits = 5
	}
	d, _, err := apd.NewFromString(strconv.FormatFloat(x, 'e', digits, 64))
	if err != nil {
		return new(apd.Decimal)
	}
	var r apd.Decimal
	r.Reduce(d)
	plainScale(&r)
	if r.IsZero() {
		r.Negative = false
	}
	return &r
}

func castDecimal(d Datum, from *Type) (Datum, error) {
	switch x := d.(type) {
	case Decimal:
		return x, nil
	case Int:
		return Decimal{apd.New(int64(x), 0)}, nil
	case Bool:
		return Decimal{apd.New(int64(btoi(bool(x))), 0)}, nil
	case Float:
		return Decimal{FloatToDecimal(float64(x), from != nil && from.Width == 32)}, nil
	case *JSON:
		if x.Kind != JSONNumber {
			return nil, jsonMismatch(x, "numeric")
		}
		return Decimal{x.Num}, nil
	}
	return nil, nil
}

// castMomentChecked is castMoment with the range of timestamps enforced.
func castMomentChecked(d Datum, to *Type, f *Format) (Datum, error) {
	toTimestamp := to.Family == TimestampFamily || to.Family == TimestampTZFamily
	switch x := d.(type) {
	case Date:
		if toTimestamp && x > lastTimestampDay && x != MaxDate {
			return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "date out of range for timestamp")
		}
	case Timestamp, TimestampTZ:
		if isInfinite(ToWord(d)) && (to.Family == TimeFamily || to.Family == TimeTZFamily) {
			return nil, errNullResult
		}
	}
	r := castMoment(d, to, f)
	if x, ok := r.(Date); ok && x < firstDay && x != MinDate {
		return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "date out of range")
	}
	if r != nil && toTimestamp && !isInfinite(ToWord(r)) && !ValidTimestamp(ToWord(r)) {
		return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "timestamp out of range")
	}
	return r, nil
}

// errNullResult signals to Cast that a value converts to NULL: an infinite timestamp has no time of day.
var errNullResult = errors.New("the cast returns NULL")

func isInfinite(micros int64) bool { return micros == MinInstant || micros == MaxInstant }

// castMoment converts between dates and times; nil if there is no such conversion.
func castMoment(d Datum, to *Type, f *Format) Datum {
	switch x := d.(type) {
	case TimestampTZ:
		if to.Family == TimestampTZFamily {
			return x
		}
		local := f.zone().ToLocal(x)
		if to.Family == TimeTZFamily {
			off, _ := f.zone().OffsetAt(int64(x))
			return TimeTZ{Micros: FloorMod(int64(local), DayMicros), Offset: int32(-off)}
		}
		return castMoment(local, to, f)
	case Timestamp:
		switch to.Family {
		case TimestampFamily:
			return x
		case TimestampTZFamily:
			return f.zone().FromLocal(x)
		case DateFamily:
			if x == MinInstant || x == MaxInstant {
				return infinite(DateFamily, x < 0)
			}
			return Date(FloorDiv(int64(x), DayMicros))
		case TimeFamily:
			return Time(FloorMod(int64(x), DayMicros))
		}
	case Date:
		if to.Family == DateFamily {
			return x
		}
		if to.Family == TimestampFamily || to.Family == TimestampTZFamily {
			return castMoment(x.Timestamp(), to, f)
		}
	case Time:
		switch to.Family {
		case TimeFamily:
			return x
		case TimeTZFamily:
			off, _ := f.zone().OffsetAt(f.now())
			return TimeTZ{Micros: int64(x), Offset: int32(-off)}
		case IntervalFamily:
			return Interval{Micros: int64(x)}
		}
	case TimeTZ:
		if to.Family == TimeTZFamily {
			return x
		}
		if to.Family == TimeFamily {
			return Time(x.Micros)
		}
	case Interval:
		if to.Family == IntervalFamily {
			return x
		}
		if to.Family == TimeFamily {
			return Time(FloorMod(x.Micros, DayMicros))
		}
	}
	return nil
}

// Timestamp returns midnight at the beginning of the date. For a finite date after the last
// timestamp it returns a finite value for which ValidTimestamp is false.
func (d Date) Timestamp() Timestamp {
	switch d {
	case MinDate:
		return MinInstant
	case MaxDate:
		return MaxInstant
	}
	return Timestamp(min(int64(d), lastTimestampDay+2) * DayMicros)
}

func castArray(a *Array, from, to *Type, f *Format, kind CastKind) (Datum, error) {
	elem := a.Elem
	if from != nil && from.Elem != nil {
		elem = from.Elem
	}
	if to.Elem == nil || to.Elem.Family == AnyFamily || Equal(elem, to.Elem) {
		return a, nil
	}
	out := &Array{Elem: to.Elem, Dims: a.Dims, Items: make([]Datum, len(a.Items))}
	var size Sizer
	for i, it := range a.Items {
		d, err := Cast(it, elem, to.Elem, f, kind)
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

func castTuple(t *Tuple, from, to *Type, f *Format, kind CastKind) (Datum, error) {
	if len(to.Fields) == 0 {
		return t, nil
	}
	if from == nil || len(to.Fields) != len(t.Items) || len(from.Fields) != len(t.Items) {
		return nil, cannotCast(from, to)
	}
	out := &Tuple{Items: make([]Datum, len(t.Items))}
	for i, it := range t.Items {
		d, err := Cast(it, from.Fields[i], to.Fields[i], f, kind)
		if err != nil {
			return nil, err
		}
		out.Items[i] = d
	}
	return out, nil
}
