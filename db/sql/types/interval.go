package types

import (
	"math"
	"strconv"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// unit is what a name of a unit stands for in an interval.
type unit struct {
	months, days, micros int64 // exactly one is not 0
}

var units = map[string]unit{
	"microsecond": {micros: 1}, "us": {micros: 1}, "µs": {micros: 1}, "μs": {micros: 1}, "usec": {micros: 1}, "usecond": {micros: 1},
	"millisecond": {micros: 1e3}, "ms": {micros: 1e3}, "msec": {micros: 1e3}, "msecond": {micros: 1e3},
	"second": {micros: 1e6}, "s": {micros: 1e6}, "sec": {micros: 1e6},
	"minute": {micros: 60e6}, "m": {micros: 60e6}, "min": {micros: 60e6},
	"hour": {micros: 3600e6}, "h": {micros: 3600e6}, "hr": {micros: 3600e6},
	"day": {days: 1}, "d": {days: 1}, "week": {days: 7}, "w": {days: 7},
	"month": {months: 1}, "mon": {months: 1}, "year": {months: 12}, "y": {months: 12}, "yr": {months: 12},
	"decade": {months: 120}, "dec": {months: 120}, "century": {months: 1200}, "centurie": {months: 1200}, "c": {months: 1200}, "cent": {months: 1200},
	"millennium": {months: 12000}, "millennia": {months: 12000}, "mil": {months: 12000},
}

func findUnit(w string) (unit, bool) {
	if u, ok := units[w]; ok {
		return u, ok
	}
	u, ok := units[strings.TrimSuffix(w, "s")]
	return u, ok
}

// intervalParser adds up the parts of an interval. Fractions of large units go over into smaller ones:
// half a month is 15 days, half a day 12 hours.
type intervalParser struct {
	months, days, micros float64
	exact                int64 // whole microseconds, which a float could not hold
	bad, outside         bool
}

func (p *intervalParser) add(whole int64, frac float64, u unit) {
	w := float64(whole)
	switch {
	case u.months != 0:
		p.months += w * float64(u.months)
		part := frac * float64(u.months)
		m := math.Trunc(part)
		p.months += m
		if u.months == 1 || part != m {
			if u.months == 1 {
				p.addDays(float64((part - m) * 30))
			} else {
				p.months += math.Round(part - m)
			}
		}
	case u.days != 0:
		p.days += w * float64(u.days)
		p.addDays(frac * float64(u.days))
	default:
		if whole > math.MaxInt64/u.micros || whole < math.MinInt64/u.micros {
			p.outside = true
			return
		}
		p.exact += whole * u.micros
		p.micros += float64(frac * float64(u.micros))
	}
}

func (p *intervalParser) addDays(d float64) {
	whole := math.Trunc(d)
	p.days += whole
	p.micros += math.RoundToEven(float64((d - whole) * DayMicros))
}

func (p *intervalParser) result() (Interval, bool) {
	micros := math.RoundToEven(p.micros)
	iv := Interval{Months: int32(p.months), Days: int32(p.days), Micros: p.exact + int64(micros)}
	ok := math.Abs(p.months) <= math.MaxInt32 && math.Abs(p.days) <= math.MaxInt32 && math.Abs(float64(p.exact)+micros) < 9.3e18
	return iv, ok && !p.outside
}

// parseInterval reads "1 year 2 mons 3 days 04:05:06.7", "1-2 3 4:05", "P1Y2M3DT4H5M6S", "3 days ago" and the like.
func parseInterval(s string, t *Type, f *Format) (Datum, error) {
	p := &intervalParser{}
	in := strings.ToLower(strings.TrimSpace(s))
	switch {
	case in == "":
		p.bad = true
	case in[0] == 'p':
		p.iso(in[1:])
	default:
		p.words(withUnit(in, t), f != nil && f.IntervalStyle == "sql_standard")
	}
	if p.bad {
		return nil, sqlstate.New(sqlstate.InvalidDatetimeFormat, "invalid input syntax for type interval: \"%s\"", s)
	}
	iv, ok := p.result()
	if !ok {
		return nil, sqlstate.New(sqlstate.IntervalFieldOverflow, "interval field value out of range: \"%s\"", s)
	}
	return iv, nil
}

// quantity reads a number with a sign and a fraction.
func quantity(s string) (whole int64, frac float64, neg bool, rest string, ok bool) {
	i := 0
	if i < len(s) && (s[i] == '-' || s[i] == '+') {
		neg = s[i] == '-'
		i++
	}
	n := digitRun(s[i:])
	whole, err := strconv.ParseInt("0"+s[i:i+n], 10, 64)
	i += n
	m := 0
	if i < len(s) && s[i] == '.' {
		m = digitRun(s[i+1:])
		frac, _ = strconv.ParseFloat("0"+s[i:i+1+m], 64)
		i += 1 + m
	}
	if neg {
		whole, frac = -whole, -frac
	}
	return whole, frac, neg, s[i:], err == nil && n+m > 0
}

func (p *intervalParser) iso(s string) {
	inTime, any := false, false
	for s != "" && !p.bad {
		if s[0] == 't' {
			inTime, s = true, s[1:]
			continue
		}
		whole, frac, _, rest, ok := quantity(s)
		if !ok || rest == "" {
			p.bad = true
			return
		}
		u, known := map[string]unit{"y": {months: 12}, "m": {months: 1}, "w": {days: 7}, "d": {days: 1}, "th": {micros: 3600e6}, "tm": {micros: 60e6}, "ts": {micros: 1e6}}[timed(inTime)+rest[:1]]
		if !known {
			p.bad = true
			return
		}
		p.add(whole, frac, u)
		s, any = rest[1:], true
	}
	p.bad = p.bad || !any
}

func timed(t bool) string {
	if t {
		return "t"
	}
	return ""
}

// words reads quantities with units, clock times and the years-months of the SQL standard. A number without a unit is seconds at the end, days before a clock time.
func (p *intervalParser) words(s string, standard bool) {
	allNegative := standard && strings.HasPrefix(s, "-") && strings.Count(s, "-")+strings.Count(s, "+") == 1
	ago, any := false, false
	for s = strings.TrimLeft(s, " @"); s != "" && !p.bad; s = strings.TrimLeft(s, " ,\t\n") {
		if s == "ago" {
			ago, s = true, ""
			continue
		}
		whole, frac, neg, rest, ok := quantity(s)
		if !ok {
			p.bad = true
			return
		}
		any = true
		neg = neg || allNegative
		if allNegative && whole > 0 {
			whole, frac = -whole, -frac
		}
		if strings.HasPrefix(rest, ":") {
			s = p.clock(s, neg)
			continue
		}
		if strings.HasPrefix(rest, "-") && digitRun(rest[1:]) > 0 { // years-months
			n := digitRun(rest[1:])
			months := int64(atoi(rest[1 : 1+min(n, 9)]))
			if neg {
				months = -months
			}
			p.bad = p.bad || months > 11 || months < -11
			p.add(whole, 0, unit{months: 12})
			p.add(months, 0, unit{months: 1})
			s = rest[1+n:]
			continue
		}
		rest = strings.TrimLeft(rest, " ")
		n := wordRun(rest)
		u, known := findUnit(rest[:n])
		switch {
		case n > 0 && rest[:n] != "ago" && !known:
			p.bad = true
			return
		case known:
			rest = rest[n:]
		case rest == "" || rest == "ago":
			u = unit{micros: 1e6}
		default:
			u = unit{days: 1}
		}
		p.add(whole, frac, u)
		s = rest
	}
	p.bad = p.bad || !any
	if ago {
		p.months, p.days, p.micros, p.exact = -p.months, -p.days, -p.micros, -p.exact
	}
}

// clock reads [-]hh:mm[:ss[.ffffff]], or mm:ss.ffffff.
func (p *intervalParser) clock(s string, neg bool) string {
	s = strings.TrimLeft(s, "+-")
	var parts [3]int64
	n := 0
	for ; n < 3; n++ {
		d := digitRun(s)
		if d == 0 || d > 15 || n > 0 && d > 2 {
			p.bad = true
			return ""
		}
		parts[n] = int64(atoi(s[:d]))
		s = s[d:]
		if n == 2 || !strings.HasPrefix(s, ":") {
			n++
			break
		}
		s = s[1:]
	}
	frac, rest := fraction(s)
	if n == 2 && rest != s {
		parts = [3]int64{0, parts[0], parts[1]}
	}
	p.outside = p.outside || parts[1] > 59 || parts[2] > 59 || parts[0] > 2562047787
	micros := parts[0]*3600e6 + parts[1]*60e6 + parts[2]*1e6 + frac
	if neg {
		micros = -micros
	}
	p.exact += micros
	return rest
}

// appendInterval writes an interval in the session's style.
func appendInterval(b []byte, iv Interval, f *Format) []byte {
	style := "postgres"
	if f != nil && f.IntervalStyle != "" {
		style = f.IntervalStyle
	}
	years, months := int64(iv.Months/12), int64(iv.Months%12)
	switch style {
	case "iso_8601":
		return intervalISO(b, years, months, int64(iv.Days), iv.Micros)
	case "sql_standard":
		return intervalSQL(b, years, months, int64(iv.Days), iv.Micros)
	case "postgres_verbose":
		return intervalVerbose(b, years, months, int64(iv.Days), iv.Micros)
	}
	start, negative := len(b), false
	for _, p := range []struct {
		n    int64
		name string
	}{{years, "year"}, {months, "mon"}, {int64(iv.Days), "day"}} {
		if p.n == 0 {
			continue
		}
		if len(b) > start {
			b = append(b, ' ')
		}
		if negative && p.n > 0 {
			b = append(b, '+')
		}
		b = append(strconv.AppendInt(b, p.n, 10), ' ')
		b = append(b, p.name...)
		if p.n != 1 {
			b = append(b, 's')
		}
		negative = p.n < 0
	}
	if iv.Micros != 0 || len(b) == start {
		if len(b) > start {
			b = append(b, ' ')
		}
		if negative && iv.Micros > 0 {
			b = append(b, '+')
		}
		b = appendClock(b, iv.Micros)
	}
	return b
}

func appendClock(b []byte, micros int64) []byte {
	u := uint64(micros)
	if micros < 0 {
		b, u = append(b, '-'), -u
	}
	b = append(appendPadded(b, int64(u/3600e6), 2), ':')
	b = append(appendPadded(b, int64(u/60e6%60), 2), ':')
	return appendSeconds(b, int64(u%60e6), 2)
}

func intervalISO(b []byte, years, months, days, micros int64) []byte {
	if years == 0 && months == 0 && days == 0 && micros == 0 {
		return append(b, "PT0S"...)
	}
	part := func(n int64, name byte) {
		if n != 0 {
			b = append(strconv.AppendInt(b, n, 10), name)
		}
	}
	b = append(b, 'P')
	part(years, 'Y')
	part(months, 'M')
	part(days, 'D')
	if micros != 0 {
		b = append(b, 'T')
		part(micros/3600e6, 'H')
		part(micros/60e6%60, 'M')
		if s := micros % 60e6; s != 0 {
			if s < 0 {
				b, s = append(b, '-'), -s
			}
			b = append(appendSeconds(b, s, 1), 'S')
		}
	}
	return b
}

func intervalSQL(b []byte, years, months, days, micros int64) []byte {
	hasMonths, hasDays := years != 0 || months != 0, days != 0 || micros != 0
	signs := 0
	for _, n := range []int64{years, months, days, micros} {
		if n < 0 {
			signs |= 1
		} else if n > 0 {
			signs |= 2
		}
	}
	sign := func(n int64) byte {
		if n < 0 {
			return '-'
		}
		return '+'
	}
	abs := func(n int64) int64 { return max(n, -n) }
	switch {
	case !hasMonths && !hasDays:
		return append(b, '0')
	case signs == 3 || hasMonths && hasDays:
		b = append(strconv.AppendInt(append(b, sign(years+months)), abs(years), 10), '-')
		b = append(strconv.AppendInt(b, abs(months), 10), ' ')
		b = append(strconv.AppendInt(append(b, sign(days)), abs(days), 10), ' ')
		b = append(b, sign(micros))
		return sqlClock(b, abs(micros))
	case hasMonths:
		if signs == 1 {
			b = append(b, '-')
		}
		return strconv.AppendInt(append(strconv.AppendInt(b, abs(years), 10), '-'), abs(months), 10)
	}
	if signs == 1 {
		b = append(b, '-')
	}
	if days != 0 {
		b = append(strconv.AppendInt(b, abs(days), 10), ' ')
	}
	return sqlClock(b, abs(micros))
}

func sqlClock(b []byte, micros int64) []byte {
	b = append(strconv.AppendInt(b, micros/3600e6, 10), ':')
	b = append(appendPadded(b, micros/60e6%60, 2), ':')
	return appendSeconds(b, micros%60e6, 2)
}

func intervalVerbose(b []byte, years, months, days, micros int64) []byte {
	b = append(b, '@')
	start, ago := len(b), false
	part := func(n int64, name string) {
		if n == 0 {
			return
		}
		if len(b) == start {
			ago = n < 0
		}
		if ago {
			n = -n
		}
		b = append(strconv.AppendInt(append(b, ' '), n, 10), ' ')
		b = append(b, name...)
		if n != 1 {
			b = append(b, 's')
		}
	}
	part(years, "year")
	part(months, "mon")
	part(days, "day")
	part(micros/3600e6, "hour")
	part(micros/60e6%60, "min")
	if s := micros % 60e6; s != 0 {
		if len(b) == start {
			ago = s < 0
		}
		b = append(b, ' ')
		if ago != (s < 0) {
			b = append(b, '-')
		}
		b = append(appendSeconds(b, max(s, -s), 1), " sec"...)
		if s != 1e6 && s != -1e6 {
			b = append(b, 's')
		}
	}
	if len(b) == start {
		return append(b, " 0"...)
	}
	if ago {
		b = append(b, " ago"...)
	}
	return b
}
