package types

import (
	"simulacrum/db/sql/sqlstate"

	"github.com/cockroachdb/apd/v3"
)

// CountsTime reports that a cast is one of CockroachDB's between numbers and times. A DATE counts days since 1970, a timestamp seconds
// since then, an INTERVAL seconds.
func CountsTime(from, to *Type) bool {
	counts := func(f Family) bool {
		return f == DateFamily || f == TimestampFamily || f == TimestampTZFamily || f == IntervalFamily
	}
	return counts(from.Family) && isNumber(to.Family) || from.Family == IntFamily && counts(to.Family) || isNumber(from.Family) && to.Family == IntervalFamily
}

// castCount does those casts.
func castCount(d Datum, from, to *Type) (Datum, error) {
	if isNumber(from.Family) {
		return timeOfCount(d, from, to)
	}
	var micros int64
	switch x := d.(type) {
	case Date:
		if x == MinDate || x == MaxDate {
			return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "%s out of range", to)
		}
		return convert(Int(x), IntType, to, nil, Explicit)
	case Interval:
		hi, lo := x.span()
		if micros = int64(lo); hi != micros>>63 {
			return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "%s out of range", to)
		}
		if to.Family == IntFamily {
			return Int(micros / 1e6), nil
		}
	default:
		if micros = ToWord(d); micros == MinInstant || micros == MaxInstant {
			return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "%s out of range", to)
		}
	}
	if to.Family == IntFamily {
		return Int(FloorDiv(micros, 1e6)), nil
	}
	return convert(Decimal{apd.New(micros, -6)}, DecimalType, to, nil, Explicit)
}

func timeOfCount(d Datum, from, to *Type) (Datum, error) {
	tooFar := sqlstate.New(sqlstate.DatetimeFieldOverflow, "%s out of range", to)
	if to.Family == IntervalFamily {
		n, _ := castDecimal(d, from)
		scaled := new(apd.Decimal).Set(n.(Decimal).Decimal)
		scaled.Exponent += 6
		micros, err := castInt(Decimal{scaled}, IntType)
		if err != nil {
			return nil, tooFar
		}
		return Interval{Micros: int64(micros.(Int))}, nil
	}
	n := int64(d.(Int))
	switch day := FloorDiv(n, DayMicros/1e6); {
	case to.Family == DateFamily && n >= firstDay && n <= lastDate:
		return Date(n), nil
	case to.Family == DateFamily || day < firstDay || day > lastTimestampDay:
		return nil, tooFar
	case to.Family == TimestampFamily:
		return Timestamp(n * 1e6), nil
	}
	return TimestampTZ(n * 1e6), nil
}
