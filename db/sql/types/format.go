package types

import (
	"strings"
	"time"
)

// Format is the part of the session's settings that the text of values depends on.
// A nil *Format stands for PostgreSQL's defaults, with UTC as the time zone.
type Format struct {
	Location      *Zone  // of TIMESTAMPTZ in text; nil is UTC
	DateStyle     string // "ISO, MDY": the output's style, and the order of 1/2/2020 in input
	IntervalStyle string // "postgres", "postgres_verbose", "sql_standard", "iso_8601"
	ExtraFloat    int    // extra_float_digits; at 0 or less, floats print 15 digits or fewer, else as many as it takes
	ByteaEscape   bool   // bytea_output = escape
	// Postgres asks for PostgreSQL's results where CockroachDB's differ: digits of decimal quotients and averages, decimals without exponents.
	Postgres bool
	Now      int64 // microseconds since 1970 UTC: what 'now' and 'today' mean in input
}

// DefaultFormat returns the defaults of a session, which are CockroachDB's.
func DefaultFormat() Format {
	return Format{DateStyle: "ISO, MDY", IntervalStyle: "postgres"}
}

func (f *Format) zone() *Zone {
	if f == nil || f.Location == nil {
		return UTC
	}
	return f.Location
}

func (f *Format) dayFirst() bool {
	return f != nil && strings.Contains(strings.ToUpper(f.DateStyle), "DMY")
}

func (f *Format) yearFirst() bool {
	return f != nil && strings.Contains(strings.ToUpper(f.DateStyle), "YMD")
}

// strict reports whether input that only CockroachDB accepts is refused.
func (f *Format) strict() bool { return f != nil && f.Postgres }

func (f *Format) now() int64 {
	if f == nil {
		return 0
	}
	return f.Now
}

// Zone is a time zone: PostgreSQL's name for it and its rules, which come from embedded data,
// never from the host.
type Zone struct {
	Name     string
	Location *time.Location

	// abbreviated is set if Name is an abbreviation that takes its offset from Location's history.
	abbreviated bool
}

// UTC is the zone of sessions that ask for none.
var UTC = &Zone{Name: "UTC", Location: time.UTC}

// OffsetAt returns how far the zone's clocks are ahead of UTC at a moment, in seconds, and the
// abbreviation that holds then. The moment is in microseconds since 1970 UTC.
func (z *Zone) OffsetAt(micros int64) (seconds int64, abbreviation string) {
	if z.Location == time.UTC {
		return 0, "UTC"
	}
	t := time.Unix(FloorDiv(micros, 1e6), 0).In(z.Location)
	if z.abbreviated {
		return int64(z.abbreviationOffset(t)), z.Name
	}
	name, off := t.Zone()
	return int64(off), name
}

// needsDate reports whether the zone is given by a name and has had more than one offset.
func (z *Zone) needsDate() bool {
	start, end := time.Unix(0, 0).In(z.Location).ZoneBounds()
	return !z.abbreviated && !(start.IsZero() && end.IsZero())
}

// ToLocal returns what the zone's clocks show at a moment.
func (z *Zone) ToLocal(t TimestampTZ) Timestamp {
	if t == MinInstant || t == MaxInstant || z.Location == time.UTC {
		return Timestamp(t)
	}
	off, _ := z.OffsetAt(int64(t))
	return Timestamp(int64(t) + off*1e6)
}

// FromLocal returns the moment at which the zone's clocks show t. Where they skip t, the offset
// before the change counts; where they show it twice, the second time is meant. PostgreSQL does so too.
func (z *Zone) FromLocal(t Timestamp) TimestampTZ {
	if t == Timestamp(MinInstant) || t == Timestamp(MaxInstant) || z.Location == time.UTC {
		return TimestampTZ(t)
	}
	if z.abbreviated {
		off, _ := z.OffsetAt(int64((&Zone{Location: z.Location}).FromLocal(t)))
		return TimestampTZ(int64(t) - off*1e6)
	}
	const day = 24 * 3600 * 1e6
	before, _ := z.OffsetAt(int64(t) - day)
	after, _ := z.OffsetAt(int64(t) + day)
	if before != after {
		if off, _ := z.OffsetAt(int64(t) - after*1e6); off == after {
			return TimestampTZ(int64(t) - after*1e6)
		}
	}
	return TimestampTZ(int64(t) - before*1e6)
}

// The infinities of timestamps and dates.
const (
	MinInstant = -1 << 63
	MaxInstant = 1<<63 - 1
	MinDate    = -1 << 31
	MaxDate    = 1<<31 - 1
)

// The range of finite dates and timestamps, in days since 1970. The first day is 4714-11-24 BC, as
// in PostgreSQL. Timestamps end with the year 294246, which leaves room in an int64 for any time
// zone offset.
const (
	firstDay         = -2440588
	lastDate         = 2145042905
	lastTimestampDay = 106751981
)

// ValidDate reports whether a number of days since 1970 is within the range of DATE.
func ValidDate(days int64) bool { return days >= firstDay && days <= lastDate }

// ValidTimestamp reports whether a number of microseconds since 1970 is a finite timestamp.
func ValidTimestamp(micros int64) bool {
	return micros >= firstDay*DayMicros && micros < (lastTimestampDay+1)*DayMicros
}

// MakeTimestamp returns the local time that is micros after the start of a day. It reports false if
// the day is so far out of range that no time zone offset could make the result valid.
func MakeTimestamp(days, micros int64) (Timestamp, bool) {
	days += FloorDiv(micros, DayMicros)
	return Timestamp(days*DayMicros + FloorMod(micros, DayMicros)), days >= firstDay-1 && days <= lastTimestampDay+1
}

// FloorDiv divides and rounds down, also below zero.
func FloorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// FloorMod is the rest of FloorDiv: never negative.
func FloorMod(a, b int64) int64 {
	if m := a % b; m < 0 {
		return m + b
	} else {
		return m
	}
}

// Civil returns the Gregorian date of a number of days since 1970-01-01. Year 0 is 1 BC.
func Civil(days int64) (year int64, month, day int) {
	z := days + 719468 // since 0000-03-01: years that begin in March have the leap day at their end
	era := FloorDiv(z, 146097)
	doe := z - era*146097
	yoe := (doe - doe/1460 + doe/36524 - doe/146096) / 365
	doy := doe - (365*yoe + yoe/4 - yoe/100)
	mp := (5*doy + 2) / 153
	day = int(doy - (153*mp+2)/5 + 1)
	year = yoe + era*400
	if mp < 10 {
		return year, int(mp) + 3, day
	}
	return year + 1, int(mp) - 9, day
}

// Days returns the number of days from 1970-01-01 to a Gregorian date. Months outside of 1 to 12 and days beyond a month's end run over.
func Days(year int64, month, day int) int64 {
	year += FloorDiv(int64(month)-1, 12)
	m := FloorMod(int64(month)-1, 12) + 1
	if m <= 2 {
		year--
		m += 12
	}
	era := FloorDiv(year, 400)
	yoe := year - era*400
	doy := (153*(m-3) + 2) / 5
	return era*146097 + yoe*365 + yoe/4 - yoe/100 + doy + int64(day) - 1 - 719468
}

// MonthLength is the number of days in a month.
func MonthLength(year int64, month int) int {
	switch month {
	case 2:
		if year%4 == 0 && (year%100 != 0 || year%400 == 0) {
			return 29
		}
		return 28
	case 4, 6, 9, 11:
		return 30
	}
	return 31
}
