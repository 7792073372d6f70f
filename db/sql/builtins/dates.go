package builtins

import (
	"math"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func timestampRange() error {
	return sqlstate.New(sqlstate.DatetimeFieldOverflow, "timestamp out of range")
}

func isInfinite(t int64) bool { return t == types.MinInstant || t == types.MaxInstant }

// checkedTimestamp returns a TIMESTAMP or TIMESTAMPTZ, or an error if it is out of range.
func checkedTimestamp(t types.Datum, err error) (types.Datum, error) {
	if err != nil {
		return nil, err
	}
	if n := types.ToWord(t); !isInfinite(n) && !types.ValidTimestamp(n) {
		return nil, timestampRange()
	}
	return t, nil
}

// addToTimestamp adds months first, where the day is cut to the month's length, then days, then the time.
func addToTimestamp(t types.Timestamp, iv types.Interval) (types.Timestamp, error) {
	if isInfinite(int64(t)) {
		return t, nil
	}
	if _, ok := types.MakeTimestamp(0, int64(t)); !ok {
		return 0, timestampRange()
	}
	days, micros := types.FloorDiv(int64(t), types.DayMicros), types.FloorMod(int64(t), types.DayMicros)
	if iv.Months != 0 {
		y, m, d := types.Civil(days)
		months := y*12 + int64(m) - 1 + int64(iv.Months)
		y, m = types.FloorDiv(months, 12), int(types.FloorMod(months, 12))+1
		days = types.Days(y, m, min(d, types.MonthLength(y, m)))
	}
	days += int64(iv.Days)
	shifted, inRange := types.MakeTimestamp(days, micros)
	r, ok := addInt(int64(shifted), iv.Micros)
	if !inRange || !ok || !types.ValidTimestamp(r) {
		return 0, timestampRange()
	}
	return types.Timestamp(r), nil
}

// addToTimestampTZ adds months and days to what the session's clocks show, and the time to the moment.
func addToTimestampTZ(c *scalar.Context, t types.TimestampTZ, iv types.Interval) (types.TimestampTZ, error) {
	if isInfinite(int64(t)) {
		return t, nil
	}
	for _, part := range []types.Interval{{Months: iv.Months}, {Days: iv.Days}} {
		if part == (types.Interval{}) {
			continue
		}
		local, err := addToTimestamp(zoneOf(c).ToLocal(t), part)
		if err != nil {
			return 0, err
		}
		t = zoneOf(c).FromLocal(local)
	}
	r, ok := addInt(int64(t), iv.Micros)
	if !ok || !types.ValidTimestamp(r) {
		return 0, timestampRange()
	}
	return types.TimestampTZ(r), nil
}

func zoneOf(c *scalar.Context) *types.Zone {
	if f := c.Format(); f != nil && f.Location != nil {
		return f.Location
	}
	return types.UTC
}

// makeInterval returns an interval, or an error if a part is out of range or ok is false.
func makeInterval(months, days, micros int64, ok bool) (types.Interval, error) {
	if !ok || months != int64(int32(months)) || days != int64(int32(days)) {
		return types.Interval{}, intervalRange()
	}
	return types.Interval{Months: int32(months), Days: int32(days), Micros: micros}, nil
}

func addIntervals(a, b types.Interval) (types.Interval, error) {
	micros, ok := addInt(a.Micros, b.Micros)
	return makeInterval(int64(a.Months)+int64(b.Months), int64(a.Days)+int64(b.Days), micros, ok)
}

func subIntervals(a, b types.Interval) (types.Interval, error) {
	micros, ok := subInt(a.Micros, b.Micros)
	return makeInterval(int64(a.Months)-int64(b.Months), int64(a.Days)-int64(b.Days), micros, ok)
}

func negateInterval(iv types.Interval) (types.Interval, error) {
	return subIntervals(types.Interval{}, iv)
}

func multiplyInterval(iv types.Interval, f float64) (types.Interval, error) {
	return scaleInterval(iv, func(x float64) float64 { return float64(x * f) })
}

func divideInterval(iv types.Interval, f float64) (types.Interval, error) {
	if f == 0 {
		return iv, divisionByZero()
	}
	return scaleInterval(iv, func(x float64) float64 { return x / f })
}

func intervalRange() error {
	return sqlstate.New(sqlstate.DatetimeFieldOverflow, "interval out of range")
}

// scaleInterval scales each part; fractions of months go over into days, fractions of days into time.
func scaleInterval(iv types.Interval, scale func(float64) float64) (types.Interval, error) {
	months, days := scale(float64(iv.Months)), scale(float64(iv.Days))
	wholeMonths, wholeDays := math.Trunc(months), math.Trunc(days)
	restDays := math.RoundToEven(float64((months-wholeMonths)*30)*1e6) / 1e6
	rest := days - wholeDays + restDays - math.Trunc(restDays)
	seconds := math.RoundToEven(float64(rest*86400)*1e6) / 1e6
	if math.Abs(seconds) >= 86400 {
		n := math.Trunc(seconds / 86400)
		wholeDays, seconds = wholeDays+n, seconds-float64(n*86400)
	}
	wholeDays += math.Trunc(restDays)
	micros := math.RoundToEven(scale(float64(iv.Micros)) + float64(seconds*1e6))
	ok := math.Abs(wholeMonths) <= 1<<31 && math.Abs(wholeDays) <= 1<<31 && micros >= -1<<63 && micros < 1<<63
	return makeInterval(int64(wholeMonths), int64(wholeDays), int64(micros), ok)
}

//house:flat declarations
func addDates(b *tables) {
	plusDate := func(d types.Date, n int64) (types.Datum, error) {
		if d == types.MinDate || d == types.MaxDate {
			return d, nil
		}
		r := int64(d) + n
		if n > 1<<33 || n < -1<<33 || !types.ValidDate(r) {
			return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "date out of range")
		}
		return types.Date(r), nil
	}
	b.registerOperators([]def{
		{"+(date, int) date", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return plusDate(a[0].(types.Date), integer(a[1]))
		}},
		{"+(int, date) date", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return plusDate(a[1].(types.Date), integer(a[0]))
		}},
		{"-(date, int) date", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return plusDate(a[0].(types.Date), -integer(a[1]))
		}},
		{"-(date, date) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			x, y := a[0].(types.Date), a[1].(types.Date)
			if x == types.MinDate || x == types.MaxDate || y == types.MinDate || y == types.MaxDate {
				return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "cannot subtract infinite dates")
			}
			return types.Int(x) - types.Int(y), nil
		}},
		{"+(date, time) timestamp", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return addToTimestamp(a[0].(types.Date).Timestamp(), types.Interval{Micros: int64(a[1].(types.Time))})
		}},
		{"+(time, date) timestamp", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return addToTimestamp(a[1].(types.Date).Timestamp(), types.Interval{Micros: int64(a[0].(types.Time))})
		}},
		{"+(date, timetz) timestamptz", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			t, err := addToTimestamp(a[0].(types.Date).Timestamp(), types.Interval{Micros: a[1].(types.TimeTZ).UTC()})
			return types.TimestampTZ(t), err
		}},
		{"+(timetz, date) timestamptz", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			t, err := addToTimestamp(a[1].(types.Date).Timestamp(), types.Interval{Micros: a[0].(types.TimeTZ).UTC()})
			return types.TimestampTZ(t), err
		}},
		{"-(timestamp, timestamp) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return between(int64(a[0].(types.Timestamp)), int64(a[1].(types.Timestamp)))
		}},
		{"-(timestamptz, timestamptz) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return between(int64(a[0].(types.TimestampTZ)), int64(a[1].(types.TimestampTZ)))
		}},
		{"-(time, time) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Interval{Micros: int64(a[0].(types.Time) - a[1].(types.Time))}, nil
		}},
		{"+(interval, interval) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return addIntervals(a[0].(types.Interval), a[1].(types.Interval))
		}},
		{"-(interval, interval) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return subIntervals(a[0].(types.Interval), a[1].(types.Interval))
		}},
		{"-(interval) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return negateInterval(a[0].(types.Interval))
		}},
		{"*(interval, float) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return multiplyInterval(a[0].(types.Interval), float(a[1]))
		}},
		{"*(float, interval) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return multiplyInterval(a[1].(types.Interval), float(a[0]))
		}},
		{"/(interval, float) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return divideInterval(a[0].(types.Interval), float(a[1]))
		}},
	})
	b.addShifts()
}

// between is the difference of two moments in days and time.
func between(a, b int64) (types.Datum, error) {
	if isInfinite(a) || isInfinite(b) {
		return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "cannot subtract infinite timestamps")
	}
	d, ok := subInt(a, b)
	if !ok {
		return nil, intervalRange()
	}
	return types.Interval{Days: int32(d / types.DayMicros), Micros: d % types.DayMicros}, nil
}

// addShifts has x + interval, interval + x and x - interval for all kinds of x.
func (b *tables) addShifts() {
	for _, s := range []struct {
		from, to string
		add      func(c *scalar.Context, x types.Datum, iv types.Interval) (types.Datum, error)
	}{
		{"date", "timestamp", func(_ *scalar.Context, x types.Datum, iv types.Interval) (types.Datum, error) {
			return addToTimestamp(x.(types.Date).Timestamp(), iv)
		}},
		{"timestamp", "timestamp", func(_ *scalar.Context, x types.Datum, iv types.Interval) (types.Datum, error) {
			return addToTimestamp(x.(types.Timestamp), iv)
		}},
		{"timestamptz", "timestamptz", func(c *scalar.Context, x types.Datum, iv types.Interval) (types.Datum, error) {
			return addToTimestampTZ(c, x.(types.TimestampTZ), iv)
		}},
		{"time", "time", func(_ *scalar.Context, x types.Datum, iv types.Interval) (types.Datum, error) {
			return types.Time(types.FloorMod(int64(x.(types.Time))+iv.Micros%types.DayMicros, types.DayMicros)), nil
		}},
		{"timetz", "timetz", func(_ *scalar.Context, x types.Datum, iv types.Interval) (types.Datum, error) {
			t := x.(types.TimeTZ)
			t.Micros = types.FloorMod(t.Micros+iv.Micros%types.DayMicros, types.DayMicros)
			return t, nil
		}},
	} {
		plus := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			return s.add(c, a[0], a[1].(types.Interval))
		}
		volatility := scalar.Immutable
		if s.from == "timestamptz" { // the length of a day depends on the session's time zone
			volatility = scalar.Stable
		}
		b.registerOperatorsAs(volatility, []def{
			{"+(" + s.from + ", interval) " + s.to, plus},
			{"+(interval, " + s.from + ") " + s.to, func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
				return s.add(c, a[1], a[0].(types.Interval))
			}},
			{"-(" + s.from + ", interval) " + s.to, func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
				iv := a[1].(types.Interval)
				if f := a[0].Family(); f == types.TimeFamily || f == types.TimeTZFamily {
					iv = types.Interval{Micros: iv.Micros % types.DayMicros}
				}
				iv, err := negateInterval(iv)
				if err != nil {
					return nil, err
				}
				return s.add(c, a[0], iv)
			}},
		})
	}
}
