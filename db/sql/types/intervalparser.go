package types

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// intervalUnit is a unit of an interval. Exactly one of its amounts is not 0.
type intervalUnit struct {
	field                       fieldSet
	years, months, days, micros int64
	names                       string // separated by spaces
}

var intervalUnits = []intervalUnit{
	{field: microsecondField, micros: 1, names: "microsecon us usec usecs usecond useconds"},
	{field: millisecondField, micros: 1e3, names: "millisecon ms msec msecs msecond mseconds"},
	{field: secondField, micros: 1e6, names: "second seconds s sec secs"},
	{field: minuteField, micros: 60e6, names: "minute minutes m min mins"},
	{field: hourField, micros: 3600e6, names: "hour hours h hr hrs"},
	{field: dayField, days: 1, names: "day days d"},
	{field: weekField, days: 7, names: "week weeks w"},
	{field: monthField, months: 1, names: "month months mon mons"},
	{field: yearField, years: 1, names: "year years y yr yrs"},
	{field: decadeField, years: 10, names: "decade decades dec decs"},
	{field: centuryField, years: 100, names: "century centuries c cent"},
	{field: millenniumField, years: 1000, names: "millennium millennia mil mils"},
}

// findUnit returns the unit with a name, or nil. PostgreSQL looks at the first ten letters only.
func findUnit(name string) *intervalUnit {
	name = name[:min(len(name), 10)]
	for i := range intervalUnits {
		for n := range strings.SplitSeq(intervalUnits[i].names, " ") {
			if n == name {
				unit := intervalUnits[i]
				return &unit
			}
		}
	}
	return nil
}

// intervalParser sums the parts of an interval, and records whether a sum has overflowed.
type intervalParser struct {
	years, months, days, micros int64
	overflow                    bool
}

// parseInterval parses "1 year 2 mons 3 days 04:05:06.7", "1-2 3 4:05", "P1Y2M3DT4H5M6S" and
// "3 days ago". Without the PostgreSQL dialect a unit may also repeat, and case does not matter.
func parseInterval(s string, t *Type, f *Format) (Datum, error) {
	in := s
	if !f.strict() {
		in = strings.ToUpper(strings.TrimSpace(strings.NewReplacer("µ", "u", "μ", "u").Replace(s)))
	}
	p := &intervalParser{}
	var err error
	if len(in) > 1 && in[0] == 'P' {
		err = p.iso8601(in[1:])
	} else {
		err = p.words(in, t, f)
	}
	months := p.years*12 + p.months
	switch {
	case p.overflow || err == errFieldRange:
		return nil, sqlstate.New(sqlstate.IntervalFieldOverflow, "interval field value out of range: \"%s\"", s)
	case err != nil:
		return nil, sqlstate.New(sqlstate.InvalidDatetimeFormat, "invalid input syntax for type interval: \"%s\"", s)
	case months != int64(int32(months)):
		return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "interval out of range")
	}
	return Interval{Months: int32(months), Days: int32(p.days), Micros: p.micros}, nil
}

// accumulate adds n*scale to *sum. The product and the sum must both fit in a number of bits.
func (p *intervalParser) accumulate(sum *int64, n, scale int64, bits int) {
	largest := int64(math.MaxInt64 >> (64 - bits))
	smallest := -largest - 1
	if n > largest/scale || n < smallest/scale {
		p.overflow = true
		return
	}
	if n *= scale; n > 0 && *sum > largest-n || n < 0 && *sum < smallest-n {
		p.overflow = true
		return
	}
	*sum += n
}

// add adds a quantity. Fractions of large units carry into smaller ones: half a month is 15 days.
func (p *intervalParser) add(whole int64, fraction float64, u *intervalUnit) {
	switch {
	case u.years != 0:
		p.accumulate(&p.years, whole, u.years, 32)
		p.accumulate(&p.months, int64(math.RoundToEven(float64(float64(fraction*float64(u.years))*12))), 1, 32)
	case u.months != 0:
		p.accumulate(&p.months, whole, 1, 32)
		p.addFractionalDays(float64(fraction * 30))
	case u.days != 0:
		p.accumulate(&p.days, whole, u.days, 32)
		p.addFractionalDays(float64(fraction * float64(u.days)))
	default:
		p.accumulate(&p.micros, whole, u.micros, 64)
		p.addFractionalMicros(float64(fraction * float64(u.micros)))
	}
}

func (p *intervalParser) addFractionalDays(days float64) {
	whole, fraction := math.Modf(days)
	p.accumulate(&p.days, int64(whole), 1, 32)
	p.addFractionalMicros(float64(fraction * DayMicros))
}

func (p *intervalParser) addFractionalMicros(micros float64) {
	whole, fraction := math.Modf(micros)
	p.accumulate(&p.micros, int64(whole+math.RoundToEven(fraction)), 1, 64)
}

// words parses quantities with units, clock times and the forms of the SQL standard. It goes from
// right to left, because a unit follows its number, and the number before a time is days.
func (p *intervalParser) words(s string, t *Type, f *Format) error {
	tokens, err := splitDateTokens(s, func(w string) bool { return !f.strict() || isDateKeyword(w) })
	if err != nil {
		return err
	}
	// In the SQL standard a single leading minus applies to all fields.
	allNegative := f != nil && f.IntervalStyle == "sql_standard" && len(tokens) > 0 && tokens[0].text[0] == '-' &&
		!slices.ContainsFunc(tokens[1:], func(t dateTokenText) bool { return t.text[0] == '-' || t.text[0] == '+' })
	unit := findUnit("second")
	if last := t.lastField(); last != "" {
		unit = findUnit(strings.ToLower(last))
	}
	var seen fieldSet
	ago, unitUsed := false, true
	for _, token := range slices.Backward(tokens) {
		var set fieldSet
		switch text := token.text; {
		case text == "ago":
			if ago = true; f.strict() {
				unit = nil // a number before "ago" needs a unit of its own
			}
		case token.kind == wordToken:
			if unit, unitUsed = findUnit(text), false; unit == nil {
				return errDateSyntax
			}
		case strings.Contains(text, ":"):
			set, unit, unitUsed = timeFields, findUnit("day"), true
			err = p.clock(text, text[0] == '-' || allNegative, t.fields() == "MINUTE TO SECOND", f.strict())
		default:
			if unit == nil && strings.LastIndexByte(text, '-') <= 0 {
				return errDateSyntax
			}
			if !f.strict() && seen != 0 && unitUsed {
				unit = findUnit("day")
			}
			if set, err = p.quantity(text, unit, allNegative); set == hourField {
				unit = findUnit("day")
			} else if set == monthField {
				unit = findUnit("month")
			}
			unitUsed = true
		}
		if err != nil || p.overflow {
			return err
		}
		if seen&set != 0 && f.strict() {
			return errDateSyntax
		}
		seen |= set
	}
	if seen == 0 || !unitUsed && !f.strict() {
		return errDateSyntax
	}
	if ago {
		p.overflow = min(p.years, p.months, p.days) == math.MinInt32 || p.micros == math.MinInt64
		p.years, p.months, p.days, p.micros = -p.years, -p.months, -p.days, -p.micros
	}
	return nil
}

func (p *intervalParser) clock(s string, negative, minutesFirst, strict bool) error {
	unsigned := strings.TrimLeft(s, "+-")
	c, err := parseClock(unsigned, minutesFirst)
	var sum intervalParser
	sign := int64(1)
	if negative {
		sign = -1
	}
	sum.accumulate(&sum.micros, sign*c.hour, 3600e6, 64)
	sum.accumulate(&sum.micros, sign*((c.minute*60+c.second)*1e6+c.micros), 1, 64)
	// PostgreSQL prints the smallest interval, but refuses to read it.
	if err == nil && (sum.overflow || strict && sum.micros == math.MinInt64) {
		err = errFieldRange
	}
	if err != nil && unsigned != s {
		return errDateSyntax // PostgreSQL then reads a signed token as a number
	}
	if err == nil {
		p.accumulate(&p.micros, sum.micros, 1, 64)
	}
	return err
}

// quantity parses a number in a unit, or years-months, and returns the fields that it sets.
func (p *intervalParser) quantity(s string, unit *intervalUnit, forceNegative bool) (fieldSet, error) {
	whole, rest, err := leadingInt(s, 64)
	if err != nil {
		return 0, err
	}
	fraction := 0.0
	if byteAt(rest, 0) == '-' {
		months, rest, err := leadingInt(rest[1:], 32)
		if err != nil || months < 0 || months > 11 || whole != int64(int32(whole)) {
			return 0, errFieldRange
		}
		if rest != "" {
			return 0, errDateSyntax
		}
		if s[0] == '-' {
			months = -months
		}
		whole, unit = whole*12+months, findUnit("month")
	} else if fraction, err = parseFraction(rest); err != nil {
		return 0, err
	}
	if s[0] == '-' || forceNegative {
		whole, fraction = min(whole, -whole), -fraction
	}
	p.add(whole, fraction, unit)
	if unit.field == secondField && fraction != 0 {
		return allSecondsFields, nil
	}
	return unit.field, nil
}

// iso8601 parses what follows the P of "P1Y2M3DT4H5M6S", "P0001-02-03T04:05:06" or
// "P00010203T040506".
func (p *intervalParser) iso8601(s string) error {
	date, clock, _ := strings.Cut(s, "T")
	err := p.isoPart(date, "-", 8, []string{"year", "month", "day", "week"})
	if err != nil {
		return err
	}
	return p.isoPart(clock, ":", 6, []string{"hour", "minute", "second"})
}

// isoPart parses the date or the time of an ISO 8601 interval. Each unit's first letter is its
// designator. In the alternative format the first three units are joined by a separator, or packed
// into a number of a fixed width.
func (p *intervalParser) isoPart(s, separator string, packedWidth int, units []string) error {
	for position := 0; s != ""; position++ {
		if rest, ok := strings.CutPrefix(s, "T"); ok { // PostgreSQL lets the time start again
			s, position = rest, -1
			continue
		}
		width := skip(strings.TrimPrefix(s, "-"), 0, digitChars)
		whole, fraction, rest, err := isoNumber(s)
		if err != nil {
			return err
		}
		designated := slices.IndexFunc(units, func(u string) bool { return byteAt(rest, 0) == u[0]-'a'+'A' })
		switch {
		case designated >= 0:
			p.add(whole, fraction, findUnit(units[designated]))
			s = rest[1:]
			continue
		case position > 0:
			return errDateSyntax
		case rest == "" && width == packedWidth:
			p.add(whole/10000, 0, findUnit(units[0]))
			p.add(whole/100%100, 0, findUnit(units[1]))
			p.add(whole%100, fraction, findUnit(units[2]))
			return nil
		}
		for i, unit := range units[:3] {
			p.add(whole, fraction, findUnit(unit))
			if rest == "" {
				return nil
			}
			if i == 2 || !strings.HasPrefix(rest, separator) {
				break
			}
			if whole, fraction, rest, err = isoNumber(rest[1:]); err != nil {
				return err
			}
		}
		return errDateSyntax
	}
	return nil
}

// isoNumber parses the floating-point number at the start of s.
func isoNumber(s string) (whole int64, fraction float64, rest string, err error) {
	end := skip(s, min(skip(s, 0, "-"), 1), "."+digitChars)
	if byteAt(s, end)|0x20 == 'e' {
		end = skip(s, skip(s, end+1, "+-"), digitChars)
	}
	x, err := strconv.ParseFloat(s[:end], 64)
	if err != nil {
		return 0, 0, "", errDateSyntax
	}
	if math.Abs(x) > 1e15 {
		return 0, 0, "", errFieldRange
	}
	w, fraction := math.Modf(x)
	return int64(w), fraction, s[end:], nil
}
