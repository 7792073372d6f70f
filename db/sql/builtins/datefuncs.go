package builtins

import (
	"cmp"
	"math"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addDateFunctions(b *tables) {
	now := func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
		return types.TimestampTZ(txnStart(c)), nil
	}
	local := func(c *scalar.Context) types.Timestamp { return zoneOf(c).ToLocal(types.TimestampTZ(txnStart(c))) }
	b.register(scalar.Stable, []def{
		{"now() timestamptz", now}, {"current_timestamp() timestamptz", now}, {"transaction_timestamp() timestamptz", now},
		{"statement_timestamp() timestamptz", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
			if c == nil {
				return types.TimestampTZ(0), nil
			}
			return types.TimestampTZ(c.StatementStart), nil
		}},
		{"localtimestamp() timestamp", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) { return local(c), nil }},
		{"current_date() date", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
			return types.Date(types.FloorDiv(int64(local(c)), types.DayMicros)), nil
		}},
		{"localtime() time", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
			return types.Time(types.FloorMod(int64(local(c)), types.DayMicros)), nil
		}},
		{"current_time() timetz", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
			return types.Cast(types.TimestampTZ(txnStart(c)), types.TimestampTZType, types.TimeTZType, c.Format(), types.Explicit)
		}},
		{"age(timestamptz) interval", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			midnight := types.FloorDiv(int64(local(c)), types.DayMicros) * types.DayMicros
			return age(types.Timestamp(midnight), zoneOf(c).ToLocal(a[0].(types.TimestampTZ)))
		}},
		{"age(timestamptz, timestamptz) interval", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			return age(zoneOf(c).ToLocal(a[0].(types.TimestampTZ)), zoneOf(c).ToLocal(a[1].(types.TimestampTZ)))
		}},
		{"make_timestamptz(int, int, int, int, int, float) timestamptz", makeTimestampTZ},
		{"make_timestamptz(int, int, int, int, int, float, text) timestamptz", makeTimestampTZ},
	})
	b.addPrecisions()
	b.register(scalar.Volatile, []def{{"clock_timestamp() timestamptz", func(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
		s, err := session(c)
		if err != nil {
			return nil, err
		}
		return types.TimestampTZ(s.ClockMicros()), nil
	}}})
	b.addCalendar()
	b.addMakeInterval()
	b.addZones()
	b.addOverlaps()
}

// addCalendar has the functions of dates that do not look at the session.
//
//house:flat declarations
func (b *tables) addCalendar() {
	b.register(scalar.Immutable, []def{
		{"age(timestamp, timestamp) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return age(a[0].(types.Timestamp), a[1].(types.Timestamp))
		}},
		{"make_date(int, int, int) date", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return makeDate(a) }},
		{"make_time(int, int, float) time", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return makeTime(a) }},
		{"make_timestamp(int, int, int, int, int, float) timestamp", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return checkedTimestamp(makeTimestamp(a))
		}},
		{"to_timestamp(float) timestamptz", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			// Rounding relative to PostgreSQL's epoch gives its digits.
			const epoch = 946684800
			seconds := float(a[0])
			switch {
			case math.IsInf(seconds, 1):
				return types.TimestampTZ(types.MaxInstant), nil
			case math.IsInf(seconds, -1):
				return types.TimestampTZ(types.MinInstant), nil
			case !(math.Abs(seconds) < math.MaxInt64/1e6-1):
				return nil, timestampRange()
			}
			return checkedTimestamp(types.TimestampTZ(math.RoundToEven(float64((seconds-epoch)*1e6)))+epoch*1e6, nil)
		}},
		{"justify_days(interval) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return justify(a[0].(types.Interval), false, true)
		}},
		{"justify_hours(interval) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return justify(a[0].(types.Interval), true, false)
		}},
		{"justify_interval(interval) interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return justify(a[0].(types.Interval), true, true)
		}},
		{"isfinite(date) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(a[0] != types.Date(types.MinDate) && a[0] != types.Date(types.MaxDate)), nil
		}},
		{"isfinite(timestamp) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(!isInfinite(types.ToWord(a[0]))), nil
		}},
		{"isfinite(timestamptz) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(!isInfinite(types.ToWord(a[0]))), nil
		}},
		{"isfinite(interval) bool", func(*scalar.Context, []types.Datum) (types.Datum, error) { return types.Bool(true), nil }},
		{"date_bin(interval, timestamp, timestamp) timestamp", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			t, err := bin(a[0].(types.Interval), types.ToWord(a[1]), types.ToWord(a[2]))
			return types.Timestamp(t), err
		}},
		{"date_bin(interval, timestamptz, timestamptz) timestamptz", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			t, err := bin(a[0].(types.Interval), types.ToWord(a[1]), types.ToWord(a[2]))
			return types.TimestampTZ(t), err
		}},
	})
}

// addPrecisions has current_timestamp(n) and its like, which round to n digits after the second.
func (b *tables) addPrecisions() {
	for _, t := range []*types.Type{types.TimestampTZType, types.TimestampType, types.TimeTZType, types.TimeType} {
		name := map[types.Family]string{types.TimestampTZFamily: "current_timestamp", types.TimestampFamily: "localtimestamp", types.TimeTZFamily: "current_time", types.TimeFamily: "localtime"}[t.Family]
		b.register(scalar.Stable, []def{{name + "(int) " + t.Internal(), func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			to := *t
			to.Precision, to.PrecisionSet = int32(min(max(integer(a[0]), 0), 6)), true
			return types.Cast(types.TimestampTZ(txnStart(c)), types.TimestampTZType, &to, c.Format(), types.Explicit)
		}}})
	}
}

func txnStart(c *scalar.Context) int64 {
	if c == nil {
		return 0
	}
	return c.TxnStart
}

func (b *tables) addMakeInterval() {
	sig := "make_interval("
	for n := 0; n <= 7; n++ {
		if n > 0 {
			sig += map[bool]string{true: ", "}[n > 1] + map[bool]string{true: "float", false: "int"}[n == 7]
		}
		b.register(scalar.Immutable, []def{{sig + ") interval", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			// Years, months, weeks, days, hours and minutes, as months, days and microseconds.
			var parts [3]int64
			ok := true
			for i, factor := range []int64{12, 1, 7, 1, 3600e6, 60e6}[:min(len(a), 6)] {
				n, fits := mulInt(integer(a[i]), factor)
				total, added := addInt(parts[i/2], n)
				parts[i/2], ok = total, ok && fits && added
			}
			if len(a) == 7 {
				micros := math.RoundToEven(float64(float(a[6]) * 1e6))
				total, added := addInt(parts[2], int64(micros))
				parts[2], ok = total, ok && added && math.Abs(micros) < 1<<63
			}
			return makeInterval(parts[0], parts[1], parts[2], ok)
		}}})
	}
}

// makeDate returns the date of a year, a month and a day. Negative years are BC.
func makeDate(a []types.Datum) (types.Date, error) {
	year, month, day := integer(a[0]), integer(a[1]), integer(a[2])
	if year < 0 {
		year++
	}
	if integer(a[0]) == 0 || month < 1 || month > 12 || day < 1 || day > int64(types.MonthLength(year, int(month))) {
		return 0, sqlstate.New(sqlstate.DatetimeFieldOverflow, "date field value out of range")
	}
	days := types.Days(year, int(month), int(day))
	if year != int64(int32(year)) || !types.ValidDate(days) {
		return 0, sqlstate.New(sqlstate.DatetimeFieldOverflow, "date out of range")
	}
	return types.Date(days), nil
}

// makeTime returns the time of an hour, a minute and a number of seconds.
func makeTime(a []types.Datum) (types.Time, error) {
	hour, minute, seconds := integer(a[0]), integer(a[1]), float(a[2])
	if hour >= 0 && hour <= 24 && minute >= 0 && minute <= 59 && seconds >= 0 && seconds <= 60 {
		if micros := hour*3600e6 + minute*60e6 + int64(math.RoundToEven(float64(seconds*1e6))); micros <= types.DayMicros {
			return types.Time(micros), nil
		}
	}
	return 0, sqlstate.New(sqlstate.DatetimeFieldOverflow, "time field value out of range")
}

func makeTimestamp(a []types.Datum) (types.Timestamp, error) {
	date, err := makeDate(a)
	if err != nil {
		return 0, err
	}
	time, err := makeTime(a[3:])
	if err != nil {
		return 0, err
	}
	t, ok := types.MakeTimestamp(int64(date), int64(time))
	if !ok {
		return 0, timestampRange()
	}
	return t, nil
}

// makeTimestampTZ takes the zone from an optional last argument, whose offsets count east of UTC.
func makeTimestampTZ(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	t, err := makeTimestamp(a)
	if err != nil {
		return nil, err
	}
	zone := zoneOf(c)
	switch name := flagsAt(a, 6); {
	case len(a) == 6:
	case strings.IndexAny(name, "+-0123456789") == 0:
		offset, err := types.ParseText("00:00 "+name, types.TimeTZType, &types.Format{Postgres: true})
		if err != nil || isDigit(name[0]) {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid numeric time zone \"%s\"", name)
		}
		zone = types.FixedZone(int(-offset.(types.TimeTZ).Offset))
	default:
		if zone, err = findZone(c, name); err != nil {
			return nil, err
		}
	}
	return checkedTimestamp(zone.FromLocal(t), nil)
}

// age is the difference in years, months and days as people count them.
func age(a, b types.Timestamp) (types.Datum, error) {
	if isInfinite(int64(a)) || isInfinite(int64(b)) {
		return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "interval out of range")
	}
	neg := a < b
	if neg {
		a, b = b, a
	}
	ad, at := types.FloorDiv(int64(a), types.DayMicros), types.FloorMod(int64(a), types.DayMicros)
	bd, bt := types.FloorDiv(int64(b), types.DayMicros), types.FloorMod(int64(b), types.DayMicros)
	y1, m1, d1 := types.Civil(ad)
	y2, m2, d2 := types.Civil(bd)
	months, days, micros := (y1-y2)*12+int64(m1-m2), d1-d2, at-bt
	if micros < 0 {
		micros += types.DayMicros
		days--
	}
	if days < 0 {
		days += types.MonthLength(y2, m2) // of the earlier moment's month
		months--
	}
	iv := types.Interval{Months: int32(months), Days: int32(days), Micros: micros}
	if neg {
		return negateInterval(iv)
	}
	return iv, nil
}

// justify carries 24 hours into a day, or 30 days into a month, or both, and gives the parts that it
// touches the same sign.
func justify(iv types.Interval, hours, months bool) (types.Datum, error) {
	m, d, micros := int64(iv.Months), int64(iv.Days), iv.Micros
	// sign is that of the first of its arguments that is not 0.
	sign := func(parts ...int64) int64 { return min(max(cmp.Or(parts...), -1), 1) }
	if hours {
		d, micros = d+micros/types.DayMicros, micros%types.DayMicros
	}
	if months {
		m, d = m+d/30, d%30
	}
	if m != int64(int32(m)) || d != int64(int32(d)) {
		return nil, intervalRange()
	}
	below := sign(d)
	if hours {
		below = sign(d, micros)
	}
	if months && sign(m)*below < 0 {
		m, d = m+below, d-30*below
	}
	if s := sign(micros); hours && sign(d)*s < 0 {
		d, micros = d+s, micros-s*types.DayMicros
	}
	return makeInterval(m, d, micros, true)
}

func bin(stride types.Interval, t, origin int64) (int64, error) {
	size, daysFit := mulInt(int64(stride.Days), types.DayMicros)
	size, sumFits := addInt(size, stride.Micros)
	distance, distanceFits := subInt(t, origin)
	switch {
	case isInfinite(t):
		return t, nil
	case isInfinite(origin):
		return 0, sqlstate.New(sqlstate.DatetimeFieldOverflow, "origin out of range")
	case stride.Months != 0:
		return 0, sqlstate.New(sqlstate.FeatureNotSupported, "timestamps cannot be binned into intervals containing months or years")
	case !daysFit || !sumFits || !distanceFits:
		return 0, intervalRange()
	case size <= 0:
		return 0, sqlstate.New(sqlstate.DatetimeFieldOverflow, "stride must be greater than zero")
	}
	start, ok := subInt(t, types.FloorMod(distance, size))
	if !ok || !types.ValidTimestamp(start) {
		return 0, timestampRange()
	}
	return start, nil
}

// findZone returns a time zone by name, or 22023.
func findZone(c *scalar.Context, name string) (*types.Zone, error) {
	z, err := c.Memo("zone "+name, func() (any, error) {
		if z := types.ConversionZone(name); z != nil {
			return z, nil
		}
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "time zone \"%s\" not recognized", name)
	})
	if err != nil {
		return nil, err
	}
	return z.(*types.Zone), nil
}

// addZones has timezone(zone, x), which is x AT TIME ZONE zone.
func (b *tables) addZones() {
	in := func(c *scalar.Context, z *types.Zone, d types.Datum) (types.Datum, error) {
		switch x := d.(type) {
		case types.Timestamp:
			return checkedTimestamp(z.FromLocal(x), nil)
		case types.TimestampTZ:
			return checkedTimestamp(z.ToLocal(x), nil)
		}
		off, _ := z.OffsetAt(txnStart(c))
		if max(off, -off) >= maxTimeTZOffset { // neither the text nor the binary format could be read back
			return nil, sqlstate.New("22009", "time zone displacement out of range for type time with time zone")
		}
		return types.TimeTZ{Micros: types.FloorMod(d.(types.TimeTZ).UTC()+off*1e6, types.DayMicros), Offset: int32(-off)}, nil
	}
	byName := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		if a[1].Family() != types.TimeTZFamily && isInfinite(types.ToWord(a[1])) {
			return in(c, types.UTC, a[1])
		}
		z, err := findZone(c, text(a[0]))
		if err != nil {
			return nil, err
		}
		return in(c, z, a[1])
	}
	byOffset := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		if a[1].Family() != types.TimeTZFamily && isInfinite(types.ToWord(a[1])) {
			return in(c, types.UTC, a[1])
		}
		iv := a[0].(types.Interval)
		if iv.Months != 0 || iv.Days != 0 {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "interval time zone \"%s\" must not include months or days", types.FormatText(iv, nil, nil))
		}
		if iv.Micros <= -7*types.DayMicros || iv.Micros >= 7*types.DayMicros {
			return nil, sqlstate.New("22009", "time zone displacement out of range: \"%s\"", types.FormatText(iv, nil, nil))
		}
		return in(c, types.FixedZone(int(iv.Micros/1e6)), a[1])
	}
	for _, t := range [][2]string{{"timestamp", "timestamptz"}, {"timestamptz", "timestamp"}, {"timetz", "timetz"}} {
		volatility := scalar.Immutable
		if t[0] == "timetz" { // it takes the offset that the zone has today
			volatility = scalar.Stable
		}
		b.register(volatility, []def{{"timezone(text, " + t[0] + ") " + t[1], byName}})
		b.register(scalar.Immutable, []def{{"timezone(interval, " + t[0] + ") " + t[1], byOffset}})
	}
}

// maxTimeTZOffset bounds the offset of a TIMETZ from UTC, in seconds.
const maxTimeTZOffset = 16 * 3600

// addOverlaps registers overlaps(start1, end1, start2, end2), which is the OVERLAPS operator. Each
// end may also be an interval.
func (b *tables) addOverlaps() {
	for _, t := range []string{"timestamp", "timestamptz", "time"} {
		var plus evalFunc
		for _, o := range b.operators["+"] {
			if o.Params[0] == typeNamed(t) && len(o.Params) == 2 && o.Params[1] == types.IntervalType {
				plus = o.Eval
			}
		}
		eval := func(c *scalar.Context, a []types.Datum) (d types.Datum, err error) {
			v := [4]types.Datum(a)
			for i := 1; i < len(v) && err == nil; i += 2 {
				if _, isLength := v[i].(types.Interval); isLength && v[i-1] == nil {
					v[i] = nil
				} else if isLength {
					v[i], err = plus(c, a[i-1:i+1])
				}
			}
			return overlaps(v[0], v[1], v[2], v[3]), err
		}
		for _, ends := range [][2]string{{t, t}, {t, "interval"}, {"interval", t}, {"interval", "interval"}} {
			b.register(scalar.Stable, []def{{"?overlaps(" + t + ", " + ends[0] + ", " + t + ", " + ends[1] + ") bool", eval}})
		}
	}
}

// overlaps reports whether two half-open periods overlap, by the SQL standard's rules for NULL.
func overlaps(start1, end1, start2, end2 types.Datum) types.Datum {
	if start1 == nil || end1 != nil && types.Compare(start1, end1) > 0 {
		start1, end1 = end1, start1
	}
	if start2 == nil || end2 != nil && types.Compare(start2, end2) > 0 {
		start2, end2 = end2, start2
	}
	if start1 == nil || start2 == nil {
		return nil
	}
	order := types.Compare(start1, start2)
	if order > 0 {
		start2, end1, end2 = start1, end2, end1 // let the first period be the earlier one
	}
	switch {
	case order != 0 && end1 != nil && types.Compare(start2, end1) < 0:
		return types.Bool(true)
	case end1 == nil || end2 == nil:
		return nil
	}
	return types.Bool(order == 0)
}
