package builtins

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// addExtract registers extract and date_part. Both return FLOAT, as in CockroachDB, except that
// extract returns DECIMAL with the PostgreSQL dialect.
func addExtract(b *tables) {
	asDecimal := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		unit := unitName(text(a[0]))
		if a[1].Family() == types.DateFamily && slices.Contains(clockUnits, unit) {
			return nil, unitError(c, unit, types.DateType)
		}
		r, err := extractField(c, unit, a[1])
		if r == nil {
			return nil, err
		}
		if a[1].Family() == types.DateFamily {
			r = types.RoundDecimal(r, 0)
		}
		return types.Decimal{Decimal: r}, nil
	}
	asFloat := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		if a[1].Family() == types.DateFamily && postgresDialect(c) { // PostgreSQL converts the date first
			if _, err := types.Cast(a[1], types.DateType, types.TimestampType, nil, types.Implicit); err != nil {
				return nil, err
			}
		}
		r, err := extractField(c, unitName(text(a[0])), a[1])
		if r == nil {
			return nil, err
		}
		return types.Cast(types.Decimal{Decimal: r}, types.DecimalType, types.FloatType, nil, types.Explicit)
	}
	for _, t := range []string{"date", "timestamp", "time", "timetz", "interval", "timestamptz"} {
		volatility := scalar.Immutable
		if t == "timestamptz" {
			volatility = scalar.Stable
		}
		b.register(volatility, []def{{"extract(text, " + t + ") float", asFloat}, {"date_part(text, " + t + ") float", asFloat}})
		b.registerPostgres(volatility, []def{{"extract(text, " + t + ") decimal", asDecimal}})
	}
}

var (
	clockUnits = strings.Fields("microsecond millisecond second minute hour timezone timezone_hour timezone_minute")
	// cyclicUnits have no value for an infinite date, and growingUnits are infinite.
	cyclicUnits  = strings.Fields("day week month quarter dow isodow doy")
	growingUnits = strings.Fields("year isoyear decade century millennium epoch julian")
)

// unitError returns the error for a unit that does not exist, or that a type does not have.
func unitError(c *scalar.Context, unit string, t *types.Type) error {
	if postgresDialect(c) && slices.Contains(slices.Concat(clockUnits, cyclicUnits, growingUnits), unit) {
		return sqlstate.New(sqlstate.FeatureNotSupported, "unit \"%s\" not supported for type %s", unit, t)
	}
	return sqlstate.New(sqlstate.InvalidParameterValue, "unit \"%s\" not recognized for type %s", unit, t)
}

// extractField returns a field of a date, time or interval, or nil for NULL.
func extractField(c *scalar.Context, unit string, d types.Datum) (*apd.Decimal, error) {
	var r *apd.Decimal
	var t *types.Type
	switch x := d.(type) {
	case types.Date:
		if t = types.DateType; x == types.MinDate || x == types.MaxDate {
			return infiniteField(c, unit, x < 0, t)
		}
		r = calendarField(unit, int64(x), 0, 0)
	case types.Timestamp, types.TimestampTZ:
		local, offset := types.ToWord(d), int64(0)
		if t = types.TimestampType; d.Family() == types.TimestampTZFamily {
			t = types.TimestampTZType
		}
		if isInfinite(local) {
			return infiniteField(c, unit, local < 0, t)
		}
		if t == types.TimestampTZType {
			offset, _ = zoneOf(c).OffsetAt(local)
			local, r = local+offset*1e6, offsetField(unit, offset)
		}
		if r == nil {
			r = calendarField(unit, types.FloorDiv(local, types.DayMicros), types.FloorMod(local, types.DayMicros), offset)
		}
	case types.Time:
		t, r = types.TimeType, clockField(unit, int64(x))
	case types.TimeTZ:
		if t, r = types.TimeTZType, offsetField(unit, -int64(x.Offset)); unit == "epoch" {
			r = apd.New(x.UTC(), -6)
		} else if r == nil {
			r = clockField(unit, x.Micros)
		}
	case types.Interval:
		t, r = types.IntervalType, intervalField(unit, x)
	}
	if r == nil {
		return nil, unitError(c, unit, t)
	}
	return r, nil
}

func infiniteField(c *scalar.Context, unit string, negative bool, t *types.Type) (*apd.Decimal, error) {
	switch {
	case slices.Contains(growingUnits, unit):
		return infinity(negative), nil
	case slices.Contains(cyclicUnits, unit) || slices.Contains(clockUnits, unit):
		return nil, nil
	}
	return nil, unitError(c, unit, t)
}

// calendarField returns a field of a local day and time, or nil if there is no such field. offset
// is in seconds east of UTC.
func calendarField(unit string, days, micros, offset int64) *apd.Decimal {
	year, month, day := types.Civil(days)
	// There is no year, century or millennium 0.
	counted := func(year, size int64) *apd.Decimal {
		n := types.FloorDiv(year-1, size)
		if n >= 0 {
			n++
		}
		return apd.New(n, 0)
	}
	switch unit {
	case "year":
		return counted(year, 1)
	case "century":
		return counted(year, 100)
	case "millennium":
		return counted(year, 1000)
	case "decade":
		return apd.New(types.FloorDiv(year, 10), 0)
	case "quarter":
		return apd.New(int64(month-1)/3+1, 0)
	case "month":
		return apd.New(int64(month), 0)
	case "day":
		return apd.New(int64(day), 0)
	case "dow":
		return apd.New(types.FloorMod(days+4, 7), 0)
	case "isodow":
		return apd.New(types.FloorMod(days+3, 7)+1, 0)
	case "doy":
		return apd.New(days-types.Days(year, 1, 1)+1, 0)
	case "week":
		_, week := isoWeek(days)
		return apd.New(week, 0)
	case "isoyear":
		isoYear, _ := isoWeek(days)
		return counted(isoYear, 1)
	case "julian":
		elapsed, length := apd.New(micros, 0), apd.New(types.DayMicros, 0)
		r, _ := addDecimals(apd.New(days+2440588, 0), quotient(elapsed, length, quotientScale(elapsed, length)))
		return r
	case "epoch":
		r, _ := addDecimals(apd.New(days*86400-offset, 0), apd.New(micros, -6))
		return r
	}
	return clockField(unit, micros)
}

// isoWeek returns the year and week that a day belongs to by ISO 8601: weeks begin on Monday, and the first one has the year's first Thursday.
func isoWeek(days int64) (year, week int64) {
	thursday := days - types.FloorMod(days+3, 7) + 3
	year, _, _ = types.Civil(thursday)
	return year, (thursday-types.Days(year, 1, 1))/7 + 1
}

func clockField(unit string, micros int64) *apd.Decimal {
	switch unit {
	case "hour":
		return apd.New(micros/3600e6, 0)
	case "minute":
		return apd.New(micros/60e6%60, 0)
	case "second":
		return apd.New(micros%60e6, -6)
	case "millisecond":
		return apd.New(micros%60e6, -3)
	case "microsecond":
		return apd.New(micros%60e6, 0)
	case "epoch":
		return apd.New(micros, -6)
	}
	return nil
}

func offsetField(unit string, seconds int64) *apd.Decimal {
	switch unit {
	case "timezone":
		return apd.New(seconds, 0)
	case "timezone_hour":
		return apd.New(seconds/3600, 0)
	case "timezone_minute":
		return apd.New(seconds/60%60, 0)
	}
	return nil
}

func intervalField(unit string, iv types.Interval) *apd.Decimal {
	years, months := int64(iv.Months/12), int64(iv.Months%12)
	switch unit {
	case "year":
		return apd.New(years, 0)
	case "month":
		return apd.New(months, 0)
	case "day":
		return apd.New(int64(iv.Days), 0)
	case "quarter":
		return apd.New(months/3+1, 0)
	case "decade":
		return apd.New(years/10, 0)
	case "century":
		return apd.New(years/100, 0)
	case "millennium":
		return apd.New(years/1000, 0)
	case "epoch":
		const yearSeconds = 365.25 * 86400
		r, _ := addDecimals(apd.New(years*yearSeconds+(months*30+int64(iv.Days))*86400, 0), apd.New(iv.Micros, -6))
		return r
	}
	return clockField(unit, iv.Micros)
}
