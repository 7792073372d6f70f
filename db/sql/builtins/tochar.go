package builtins

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

var (
	monthNames = []string{"January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November", "December"}
	dayNames   = []string{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"}
	roman      = []string{"I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"}
)

// timePatterns are what to_char and to_timestamp know, longer ones before their beginnings. Those of letters that may be written in
// capitals, in small letters or mixed are here in capitals.
var timePatterns = strings.Fields("FX SSSSS SSSS Y,YYY IYYY YYYY MONTH IDDD HH24 HH12 A.M. P.M. A.D. B.C. YYY IYY MON DAY DDD TZH TZM FF1 FF2 FF3 FF4 FF5 FF6 " +
	"YY IY HH MI SS MS US AM PM AD BC MM DY DD ID WW IW CC RM TZ OF Y I D W Q J")

// formatItem is a part of a format: a pattern, or text to be taken as it is.
type formatItem struct {
	pattern string // in capitals; "" for text
	text    string // as written
	fill    bool   // FM: without padding
	quoted  bool   // the text stood in double quotes
	ordinal string // "TH" or "th" behind the pattern
	// translated is set by TM, which leaves names of months and days unpadded.
	translated bool
}

// maxTemplate limits the length of a template, whose output can be a dozen times as long.
const maxTemplate = 1 << 20

func templateTooLong() error {
	return sqlstate.New(sqlstate.ProgramLimitExceeded, "a template may have at most %d MiB", maxTemplate>>20)
}

// formatItems parses a template. With modifiers, FM and TM may precede a pattern, and TH may follow.
func formatItems(f string, patterns []string, modifiers bool) ([]formatItem, error) {
	if len(f) > maxTemplate {
		return nil, templateTooLong()
	}
	var out []formatItem
	for f != "" {
		var it formatItem
		if p := leadingPattern(f, []string{"FM", "TM"}); p != "" && modifiers {
			it.fill, it.translated, f = p == "FM", p == "TM", f[2:]
		}
		if it.pattern = leadingPattern(f, patterns); it.pattern != "" {
			it.text, f = f[:len(it.pattern)], f[len(it.pattern):]
			if p := leadingPattern(f, []string{"TH", "SP"}); p != "" && modifiers {
				if p == "TH" {
					it.ordinal = f[:2]
				}
				f = f[2:]
			}
		} else if f != "" {
			it = formatItem{quoted: f[0] == '"'}
			it.text, f = literal(f)
		}
		out = append(out, it)
	}
	return out, nil
}

// leadingPattern returns the first of the patterns that f starts with, or "". A pattern is written
// in upper or in lower case; names of months and days may also be capitalized.
func leadingPattern(f string, patterns []string) string {
	upper := upperASCII(f[:min(len(f), 5)])
	for _, p := range patterns {
		if !strings.HasPrefix(upper, p) {
			continue
		}
		written := f[:len(p)]
		if written == p || written == strings.ToLower(p) || slices.Contains([]string{"Month", "Mon", "Day", "Dy"}, written) {
			return p
		}
	}
	return ""
}

// upperASCII is strings.ToUpper for ASCII letters alone, so that the length stays the same.
func upperASCII(s string) string {
	b := []byte(s)
	for i, c := range b {
		if c >= 'a' && c <= 'z' {
			b[i] -= 'a' - 'A'
		}
	}
	return string(b)
}

// literal reads "quoted text" or one character, which a backslash may precede.
func literal(f string) (text, rest string) {
	if f[0] == '"' {
		var b strings.Builder
		i := 1
		for ; i < len(f) && f[i] != '"'; i++ {
			if f[i] == '\\' && i+1 < len(f) {
				i++
			}
			b.WriteByte(f[i])
		}
		return b.String(), f[min(i+1, len(f)):]
	}
	if f[0] == '\\' && len(f) > 1 && f[1] == '"' {
		return `"`, f[2:]
	}
	n := len(firstRunes(f, 1))
	return f[:n], f[n:]
}

// clock is a moment taken apart, for to_char.
type clock struct {
	year       int64
	month, day int
	days       int64 // since 1970
	micros     int64 // of the day; of intervals, all
	offset     int64
	zone       string
	interval   bool
	strict     bool // patterns that need a calendar are refused for an interval
}

func addToChar(b *tables) {
	stamp := func(t types.Timestamp) clock {
		days := types.FloorDiv(int64(t), types.DayMicros)
		y, m, d := types.Civil(days)
		return clock{year: y, month: m, day: d, days: days, micros: types.FloorMod(int64(t), types.DayMicros)}
	}
	b.register(scalar.Stable, []def{
		{"to_char(timestamptz, text) text", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			t := a[0].(types.TimestampTZ)
			if isInfinite(int64(t)) {
				return nil, nil
			}
			k := stamp(zoneOf(c).ToLocal(t))
			k.offset, k.zone = zoneOf(c).OffsetAt(int64(t))
			return formatTime(k, text(a[1]))
		}},
		{"to_timestamp(text, text) timestamptz", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			days, micros, zone, err := parseByTemplate(text(a[0]), text(a[1]), postgresDialect(c))
			if err != nil {
				return nil, err
			}
			t, ok := types.MakeTimestamp(days, micros)
			if !ok {
				return nil, timestampRange()
			}
			return checkedTimestamp(cmp.Or(zone, zoneOf(c)).FromLocal(t), nil)
		}},
	})
	b.register(scalar.Immutable, []def{
		{"to_char(timestamp, text) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if isInfinite(types.ToWord(a[0])) {
				return nil, nil
			}
			return formatTime(stamp(a[0].(types.Timestamp)), text(a[1]))
		}},
		{"to_char(interval, text) text", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			iv := a[0].(types.Interval)
			k := clock{year: int64(iv.Months / 12), month: int(iv.Months % 12), day: int(iv.Days), micros: iv.Micros, interval: true, strict: postgresDialect(c)}
			k.days = julianDay(k.year, k.month, k.day) - unixJulianDay
			return formatTime(k, text(a[1]))
		}},
		{"to_date(text, text) date", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			days, _, _, err := parseByTemplate(text(a[0]), text(a[1]), postgresDialect(c))
			if err == nil && !types.ValidDate(days) {
				err = sqlstate.New(sqlstate.DatetimeFieldOverflow, "date out of range: \"%s\"", text(a[0]))
			}
			return types.Date(days), err
		}},
		{"to_char(int, text) text", formatNumber(types.IntType)}, {"to_char(int4, text) text", formatNumber(types.Int4Type)},
		{"to_char(decimal, text) text", formatNumber(types.DecimalType)},
		{"to_char(float, text) text", formatNumber(types.FloatType)}, {"to_char(float4, text) text", formatNumber(types.Float4Type)},
		{"to_number(text, text) decimal", toNumber},
	})
}

// calendarPatterns have no meaning for an interval.
var calendarPatterns = strings.Fields("MONTH MON DAY DY D ID AD BC A.D. B.C. TZ TZH TZM OF")

func formatTime(k clock, f string) (types.Datum, error) {
	items, err := formatItems(f, timePatterns, true)
	if err != nil || f == "" {
		return nil, err
	}
	var b strings.Builder
	for _, it := range items {
		switch {
		case it.pattern == "":
			b.WriteString(it.text)
		case k.strict && slices.Contains(calendarPatterns, it.pattern):
			return nil, badFormat("invalid format specification for an interval value").WithHint("Intervals are not tied to specific calendar dates.")
		case it.pattern != "FX":
			s := k.field(it)
			if it.ordinal != "" && s != "" && isDigit(s[len(s)-1]) && !slices.Contains([]string{"TZ", "TZH", "TZM", "OF"}, it.pattern) {
				s += ordinal(s, it.ordinal)
			}
			b.WriteString(s)
		}
	}
	return types.String(b.String()), nil
}

// ordinal is the ending of 1st, 2nd, 3rd, 4th.
func ordinal(s, as string) string {
	end := "th"
	if n := len(s); n > 0 && !(n > 1 && s[n-2] == '1') {
		switch s[n-1] {
		case '1':
			end = "st"
		case '2':
			end = "nd"
		case '3':
			end = "rd"
		}
	}
	if as == strings.ToUpper(as) {
		return strings.ToUpper(end)
	}
	return end
}

// padded writes a number with zeros in front, or without them after FM.
func padded(n int64, width int, fill bool) string {
	if fill {
		return strconv.FormatInt(n, 10)
	}
	if n < 0 {
		width++
	}
	return fmt.Sprintf("%0*d", width, n)
}

// name writes a name in the case of its pattern, padded to nine characters unless FM stands in front.
func name(s string, it formatItem, width int) string {
	switch {
	case it.text == strings.ToUpper(it.text):
		s = strings.ToUpper(s)
	case it.text == strings.ToLower(it.text):
		s = strings.ToLower(s)
	}
	if !it.fill && (!it.translated || it.pattern == "RM") && len(s) < width {
		s += strings.Repeat(" ", width-len(s))
	}
	return s
}

// field is the text of one pattern.
//
//house:flat one case a pattern
func (k clock) field(it formatItem) string {
	hour := k.micros / 3600e6
	half := hour % 12
	if half == 0 {
		half = 12
	}
	year := k.year
	if !k.interval && year <= 0 {
		year = 1 - year
	}
	weekday := types.FloorMod(k.days+4, 7)
	isoYear, isoDay := k.isoDate()
	if !k.interval && isoYear <= 0 {
		isoYear = 1 - isoYear
	}
	yearDay := k.days - types.Days(k.year, 1, 1) + 1
	if k.interval {
		yearDay = int64(k.year)*360 + int64(k.month)*30 + int64(k.day)
	}
	// The fields of an interval may be negative. Some get an extra position for the sign.
	fixed := func(n int64, width int, negative bool) string {
		if it.fill {
			width = 0
		} else if negative {
			width++
		}
		return fmt.Sprintf("%0*d", width, n)
	}
	last := func(y int64, digits int) string {
		return fixed(y%power10(int32(digits)).Int64(), digits, year < 0 && digits > 1)
	}
	switch it.pattern {
	case "HH", "HH12":
		return fixed(half, 2, hour < 0)
	case "HH24":
		return padded(hour, 2, it.fill)
	case "MI":
		return padded(k.micros/60e6%60, 2, it.fill)
	case "SS":
		return padded(k.micros/1e6%60, 2, it.fill)
	case "MS", "FF3":
		return fmt.Sprintf("%03d", k.micros%1e6/1e3)
	case "US", "FF6":
		return fmt.Sprintf("%06d", k.micros%1e6)
	case "FF1", "FF2", "FF4", "FF5":
		digits := int32(it.pattern[2] - '0')
		return fmt.Sprintf("%0*d", digits, k.micros%1e6/power10(6-digits).Int64())
	case "SSSS", "SSSSS":
		return strconv.FormatInt(k.micros/1e6, 10)
	case "AM", "PM", "A.M.", "P.M.":
		s := "AM"
		if hour%24 >= 12 {
			s = "PM"
		}
		if len(it.pattern) == 4 {
			s = s[:1] + "." + s[1:] + "."
		}
		return name(s, it, 0)
	case "AD", "BC", "A.D.", "B.C.":
		s := "AD"
		if k.year <= 0 {
			s = "BC"
		}
		if len(it.pattern) == 4 {
			s = s[:1] + "." + s[1:] + "."
		}
		return name(s, it, 0)
	case "YYYY":
		return padded(year, 4, it.fill)
	case "Y,YYY":
		return strconv.FormatInt(year/1000, 10) + "," + fmt.Sprintf("%03d", year%1000)
	case "YYY", "YY", "Y":
		return last(year, len(it.pattern))
	case "IYYY":
		return fixed(isoYear, 4, year < 0)
	case "IYY", "IY", "I":
		return last(isoYear, len(it.pattern))
	case "MONTH", "MON", "RM":
		return k.monthName(it)
	case "MM":
		return padded(int64(k.month), 2, it.fill)
	case "DAY":
		return name(dayNames[weekday], it, 9)
	case "DY":
		return name(dayNames[weekday][:3], it, 0)
	case "DDD":
		return fixed(yearDay, 3, false)
	case "IDDD":
		return fixed(isoDay+1, 3, false)
	case "DD":
		return fixed(int64(k.day), 2, false)
	case "D":
		return strconv.FormatInt(weekday+1, 10)
	case "ID":
		return strconv.FormatInt(types.FloorMod(k.days+3, 7)+1, 10)
	case "W":
		return strconv.Itoa((k.day-1)/7 + 1)
	case "WW":
		return fixed((yearDay-1)/7+1, 2, false)
	case "IW":
		return fixed(isoDay/7+1, 2, false)
	case "CC":
		if k.interval {
			return padded(year/100, 2, it.fill)
		}
		if k.year <= 0 {
			return "-" + padded((year+99)/100, 2, it.fill)
		}
		return padded((year+99)/100, 2, it.fill)
	case "Q":
		if k.month == 0 {
			return ""
		}
		return strconv.Itoa((k.month-1)/3 + 1)
	case "J":
		return strconv.FormatInt(k.days+unixJulianDay, 10)
	}
	return k.zoneField(it)
}

// unixJulianDay is the Julian day of 1970-01-01.
const unixJulianDay = 2440588

// julianDay is PostgreSQL's formula for the Julian day. For the fields of an interval, which may be
// zero or negative, it differs from types.Days.
func julianDay(year int64, month, day int) int64 {
	y, m := year+4799, int64(month)+13
	if month > 2 {
		y, m = year+4800, int64(month)+1
	}
	return y*365 - 32167 + y/4 - y/100 + y/400 + 7834*m/256 + int64(day)
}

// isoDate returns the ISO 8601 year and the days since its start.
func (k clock) isoDate() (year, day int64) {
	elapsed := func(year int64) int64 {
		january4 := julianDay(year, 1, 4)
		return k.days + unixJulianDay - january4 + types.FloorMod(january4, 7)
	}
	if year = k.year; elapsed(year) < 0 {
		year--
	}
	if elapsed(year) >= 51*7 && elapsed(year+1) >= 0 {
		year++
	}
	return year, elapsed(year)
}

func (k clock) monthName(it formatItem) string {
	if it.pattern == "RM" && k.month <= 0 && (k.month != 0 || k.year != 0) { // of an interval
		k.month += 12
		if k.month == 12 && k.year < 0 {
			k.month = 1
		} else if k.month < 12 {
			k.month++
		}
	}
	if k.month < 1 {
		return ""
	}
	switch it.pattern {
	case "MONTH":
		return name(monthNames[k.month-1], it, 9)
	case "MON":
		return name(monthNames[k.month-1][:3], it, 0)
	}
	return name(roman[k.month-1], it, 4)
}

func (k clock) zoneField(it formatItem) string {
	sign, off := "+", k.offset
	if off < 0 {
		sign, off = "-", -off
	}
	switch it.pattern {
	case "TZ":
		return name(k.zone, it, 0)
	case "TZH":
		return fmt.Sprintf("%s%02d", sign, off/3600)
	case "TZM":
		return fmt.Sprintf("%02d", off/60%60)
	}
	if off%3600 != 0 { // OF
		return fmt.Sprintf("%s%s:%02d", sign, padded(off/3600, 2, it.fill), off/60%60)
	}
	return sign + padded(off/3600, 2, it.fill)
}
