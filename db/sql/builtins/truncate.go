package builtins

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// unitMicros is the length of the units below a day, and unitMonths that of the units above a week.
var (
	unitMicros = map[string]int64{"microsecond": 1, "millisecond": 1e3, "second": 1e6, "minute": 60e6, "hour": 3600e6}
	unitMonths = map[string]int32{"month": 1, "quarter": 3, "year": 12, "decade": 120, "century": 1200, "millennium": 12000}
)

func addTruncation(b *tables) {
	b.register(scalar.Stable, []def{
		{"date_trunc(text, timestamptz) timestamptz", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			return truncateInZone(c, unitName(text(a[0])), a[1].(types.TimestampTZ), zoneOf(c))
		}},
		{"date_trunc(text, date) timestamptz", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			t, err := types.Cast(a[1], types.DateType, types.TimestampTZType, c.Format(), types.Implicit)
			if err != nil {
				return nil, err
			}
			return truncateInZone(c, unitName(text(a[0])), t.(types.TimestampTZ), zoneOf(c))
		}},
	})
	b.register(scalar.Immutable, []def{
		{"date_trunc(text, timestamp) timestamp", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			t, err := truncate(c, unitName(text(a[0])), a[1].(types.Timestamp), types.TimestampType)
			return checkedTimestamp(t, err)
		}},
		{"date_trunc(text, time) interval", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			unit := unitName(text(a[0]))
			if !postgresDialect(c) && (unit == "day" || unit == "week" || unitMonths[unit] > 0) {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unsupported timespan: %s", text(a[0]))
			}
			return truncateInterval(c, unit, types.Interval{Micros: int64(a[1].(types.Time))})
		}},
		{"date_trunc(text, interval) interval", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			return truncateInterval(c, unitName(text(a[0])), a[1].(types.Interval))
		}},
		{"date_trunc(text, timestamptz, text) timestamptz", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			if isInfinite(types.ToWord(a[1])) {
				return a[1], nil
			}
			z, err := findZone(c, text(a[2]))
			if err != nil {
				return nil, err
			}
			return truncateInZone(c, unitName(text(a[0])), a[1].(types.TimestampTZ), z.Unabbreviated())
		}},
	})
}

// truncateInZone truncates the local time of t. Units below a day keep the offset of t, which
// matters in the hour that occurs twice when daylight saving time ends.
func truncateInZone(c *scalar.Context, unit string, t types.TimestampTZ, z *types.Zone) (types.Datum, error) {
	local := z.ToLocal(t)
	r, err := truncate(c, unit, local, types.TimestampTZType)
	if unitMicros[unit] > 0 {
		return checkedTimestamp(t-types.TimestampTZ(local-r), err)
	}
	return checkedTimestamp(z.FromLocal(r), err)
}

// truncate returns the start of the unit that contains t.
func truncate(c *scalar.Context, unit string, t types.Timestamp, typ *types.Type) (types.Timestamp, error) {
	if isInfinite(int64(t)) {
		return t, nil
	}
	days := types.FloorDiv(int64(t), types.DayMicros)
	year, month, _ := types.Civil(days)
	switch months := int64(unitMonths[unit]); {
	case unitMicros[unit] > 0:
		return t - types.Timestamp(types.FloorMod(int64(t), unitMicros[unit])), nil
	case unit == "week":
		days -= types.FloorMod(days+3, 7)
	case months > 0:
		elapsed := year*12 + int64(month) - 1
		if months >= 1200 {
			elapsed -= 12 // centuries and millennia begin with the year 1
		}
		days = types.Days(year, month-int(types.FloorMod(elapsed, months)), 1)
	case unit != "day":
		return 0, truncationError(c, unit, typ)
	}
	return types.Timestamp(days * types.DayMicros), nil
}

func truncateInterval(c *scalar.Context, unit string, iv types.Interval) (types.Datum, error) {
	switch {
	case unitMicros[unit] > 0:
		iv.Micros -= iv.Micros % unitMicros[unit]
	case unit == "day":
		iv.Micros = 0
	case unitMonths[unit] > 0:
		iv = types.Interval{Months: iv.Months - iv.Months%unitMonths[unit]}
	default:
		return nil, truncationError(c, unit, types.IntervalType)
	}
	return iv, nil
}

// truncationError is unitError for date_trunc, to which fields such as "dow" are not units at all.
func truncationError(c *scalar.Context, unit string, t *types.Type) error {
	if unit != "week" && !slices.Contains(clockUnits, unit) {
		c = nil
	}
	return unitError(c, unit, t)
}

var unitAliases = map[string]string{
	"h": "hour", "hr": "hour", "m": "minute", "min": "minute", "sec": "second", "msec": "millisecond",
	"msecond": "millisecond", "usec": "microsecond", "usecond": "microsecond", "d": "day", "w": "week",
	"mon": "month", "qtr": "quarter", "y": "year", "yr": "year", "dec": "decade", "c": "century",
	"cent": "century", "centurie": "century", "mil": "millennium", "millennia": "millennium", "dayofweek": "dow",
	"dayofyear": "doy", "timezone_h": "timezone_hour", "timezone_m": "timezone_minute",
}

// unitName returns the canonical name of a unit: "Hours" is "hour".
func unitName(s string) string {
	s = strings.ToLower(strings.TrimSpace(s))
	switch s {
	case "s":
		return "second"
	case "ms":
		return "millisecond"
	case "us":
		return "microsecond"
	}
	s = strings.TrimSuffix(s, "s")
	if name, ok := unitAliases[s]; ok {
		return name
	}
	return s
}
