package types

import "strconv"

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
		return sqlClock(b, micros)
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
	return sqlClock(b, micros)
}

// sqlClock appends the magnitude of micros. It takes it field by field because -MinInt64 overflows.
func sqlClock(b []byte, micros int64) []byte {
	hours, rest := micros/3600e6, micros%3600e6
	hours, rest = max(hours, -hours), max(rest, -rest)
	b = append(strconv.AppendInt(b, hours, 10), ':')
	b = append(appendPadded(b, rest/60e6, 2), ':')
	return appendSeconds(b, rest%60e6, 2)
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
