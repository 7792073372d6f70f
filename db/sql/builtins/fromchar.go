package builtins

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// templateParser reads a date and time according to a template of to_timestamp, by the rules of
// PostgreSQL's formatting.c. A field that is 0 was not given.
type templateParser struct {
	input  string
	at     int
	strict bool // the PostgreSQL dialect: OF is refused, and names must have the length asked for
	exact  bool // FX: blanks are not skipped
	// skipped is how many more characters than the template has were consumed since the last field.
	skipped int

	gregorian, iso, halfDay bool
	shortYear               bool

	century, year, month, day, yearDay, week, monthWeek, weekday, julian int64
	hour, minute, second, daySecond, millis, micros                      int64
	pm, bc                                                               int64
	zoneSign, zoneHour, zoneMinute                                       int64
}

func badFormat(format string, args ...any) *sqlstate.Error {
	return sqlstate.New(sqlstate.InvalidDatetimeFormat, format, args...)
}

func (p *templateParser) outOfRange() error {
	return sqlstate.New(sqlstate.DatetimeFieldOverflow, "date/time field value out of range: \"%s\"", p.input)
}

func (p *templateParser) rest() string { return p.input[p.at:] }

func (p *templateParser) skipBlanks() int {
	n := len(p.rest()) - len(strings.TrimLeftFunc(p.rest(), unicode.IsSpace))
	p.at += n
	return n
}

// parse reads the input. It stops without an error where either the input or the template ends.
func (p *templateParser) parse(template string) error {
	items, err := formatItems(template, timePatterns, true)
	if err != nil {
		return err
	}
	for i, it := range items {
		if p.rest() == "" {
			break
		}
		if !p.exact && it.pattern != "FX" && (i == 0 || it.pattern != "") {
			p.skipped += p.skipBlanks()
		}
		if it.pattern == "" {
			p.skipLiteral(it)
			continue
		}
		// A number has a fixed width only where digits follow it directly.
		fixedWidth := !it.fill && it.ordinal == "" && i+1 < len(items) && beginsWithDigit(items[i+1])
		if err := p.field(it, fixedWidth); err != nil {
			return err
		}
		if it.ordinal != "" {
			p.at += len(firstRunes(p.rest(), 2))
		}
		if !p.exact {
			p.skipped = p.skipBlanks()
		}
	}
	return nil
}

func beginsWithDigit(it formatItem) bool {
	if it.pattern == "" {
		return it.text != "" && isDigit(it.text[0])
	}
	return it.pattern == "TZM" || fieldWidths[it.pattern] > 0 && it.pattern != "TZH"
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isSeparator(r rune) bool {
	return unicode.IsSpace(r) || r > ' ' && r < 0x7f && !unicode.IsLetter(r) && !unicode.IsDigit(r)
}

// skipLiteral consumes input for text in the template, which need not match it.
func (p *templateParser) skipLiteral(it formatItem) {
	for _, r := range it.text {
		next := firstRunes(p.rest(), 1)
		switch {
		case p.exact:
			p.at += len(next)
		case !it.quoted && isSeparator(r):
			if len(next) == 1 && isSeparator(rune(next[0])) {
				p.at++
			} else {
				p.skipped--
			}
		case p.skipped > 0:
			p.skipped--
		default:
			p.at += len(next)
		}
	}
}

// fieldWidths is the number of digits of each numeric pattern.
var fieldWidths = map[string]int{
	"Y,YYY": 5, "YYYY": 4, "YYY": 3, "YY": 2, "Y": 1, "IYYY": 4, "IYY": 3, "IY": 2, "I": 1, "CC": 2, "Q": 1, "MM": 2,
	"WW": 2, "IW": 2, "W": 1, "DDD": 3, "IDDD": 3, "DD": 2, "D": 1, "ID": 1, "J": 1, "HH": 2, "HH12": 2, "HH24": 2,
	"MI": 2, "SS": 2, "SSSS": 4, "SSSSS": 5, "MS": 3, "US": 6, "FF1": 1, "FF2": 2, "FF3": 3, "FF4": 4, "FF5": 5, "FF6": 6,
	"TZH": 2, "TZM": 2,
}

func (p *templateParser) field(it formatItem, fixedWidth bool) error {
	p.iso = p.iso || it.pattern[0] == 'I'
	p.gregorian = p.gregorian || it.pattern[0] == 'Y' || slices.Contains([]string{"MM", "MON", "MONTH", "RM", "DD", "DDD", "D", "W", "WW"}, it.pattern)
	if p.iso && p.gregorian {
		return badFormat("invalid combination of date conventions").WithHint("Do not mix Gregorian and ISO week date conventions in a formatting template.")
	}
	dotted := len(it.pattern) == 4
	switch it.pattern {
	case "FX":
		p.exact = true
		return nil
	case "AM", "PM", "A.M.", "P.M.":
		p.halfDay = true
		return p.name(it, &p.pm, 0, map[bool][]string{false: {"am", "pm"}, true: {"a.m.", "p.m."}}[dotted])
	case "AD", "BC", "A.D.", "B.C.":
		return p.name(it, &p.bc, 0, map[bool][]string{false: {"ad", "bc"}, true: {"a.d.", "b.c."}}[dotted])
	case "MONTH", "MON":
		return p.name(it, &p.month, 1, monthNames)
	case "DAY", "DY":
		if !p.strict {
			return p.name(it, &p.weekday, 1, dayNames)
		}
		// PostgreSQL compares with an earlier field before it converts to Sunday = 1.
		err := p.name(it, &p.weekday, 0, dayNames)
		p.weekday++
		return err
	case "RM":
		return p.name(it, &p.month, 1, roman)
	case "TZ", "OF":
		if p.strict || it.pattern == "TZ" {
			return sqlstate.New(sqlstate.FeatureNotSupported, "formatting field \"%s\" is only supported in to_char", it.text)
		}
		return p.offset()
	case "TZH":
		p.zoneSign = 1
		if strings.HasPrefix(p.rest(), "-") || p.skipped > 0 && p.input[p.at-1] == '-' && !strings.HasPrefix(p.rest(), "+") {
			p.zoneSign = -1
		}
		if strings.IndexAny(p.rest(), "+- ") == 0 {
			p.at++
		}
	case "Y,YYY":
		thousands, _, err := p.integer(it, 0)
		if err != nil || !strings.HasPrefix(p.rest(), ",") {
			return badFormat("invalid input string for \"Y,YYY\"")
		}
		p.at++
		years, _, err := p.integer(it, min(3, len(p.rest())))
		if err != nil {
			return err
		}
		return p.set(it, &p.year, thousands*1000+years)
	}
	width := 0
	if fixedWidth {
		width = fieldWidths[it.pattern]
	}
	n, digits, err := p.integer(it, width)
	if err != nil {
		return err
	}
	return p.setNumber(it, n, digits)
}

// offset reads a UTC offset in any of the forms of a TIMETZ.
func (p *templateParser) offset() error {
	word, _, _ := strings.Cut(p.rest(), " ")
	if word != "" && isDigit(word[0]) && p.at > 0 && strings.IndexAny(p.input[p.at-1:], "+-") == 0 {
		p.at--
		word = p.rest()[:len(word)+1]
	}
	d, err := types.ParseText("00:00:00"+word, types.TimeTZType, nil)
	if err != nil {
		return badFormat("invalid value \"%s\" for \"OF\"", word)
	}
	west := int64(d.(types.TimeTZ).Offset)
	if p.zoneSign = 1; west > 0 {
		p.zoneSign = -1
	}
	p.zoneHour, p.zoneMinute = max(west, -west)/3600, max(west, -west)/60%60
	p.at += len(word)
	return nil
}

// name reads the longest of names that the input begins with, and sets *field to its index + base.
func (p *templateParser) name(it formatItem, field *int64, base int64, names []string) error {
	short := it.pattern == "MON" || it.pattern == "DY"
	calendar := short || it.pattern == "MONTH" || it.pattern == "DAY"
	index, length := -1, 0
	for i, name := range names {
		forms := []string{name}
		if calendar && !p.strict {
			forms = append(forms, name[:3])
		} else if short {
			forms[0] = name[:3]
		}
		for _, form := range forms {
			if len(form) > length && len(form) <= len(p.rest()) && strings.EqualFold(p.rest()[:len(form)], form) {
				index, length = i, len(form)
			}
		}
	}
	if index < 0 {
		word, _, _ := strings.Cut(p.rest(), " ")
		return badFormat("invalid value \"%s\" for \"%s\"", word, it.text).WithDetail("The given value did not match any of the allowed values for this field.")
	}
	p.at += length
	return p.set(it, field, int64(index)+base)
}

// integer reads a signed number of a width, or of any width if that is 0.
func (p *templateParser) integer(it formatItem, width int) (n int64, length int, err error) {
	p.skipBlanks()
	s := p.rest()
	if len(s) < width {
		return 0, 0, badFormat("source string too short for \"%s\" formatting field", it.text)
	}
	if width > 0 {
		s = s[:width]
	}
	sign := 0
	if strings.IndexAny(s, "+-") == 0 {
		sign = 1
	}
	length = len(s) - len(strings.TrimLeft(s[sign:], "0123456789"))
	if length == sign || length < width {
		return 0, 0, badFormat("invalid value \"%s\" for \"%s\"", firstRunes(p.rest(), int64(fieldWidths[it.pattern])), it.text).WithDetail("Value must be an integer.")
	}
	if n, err = strconv.ParseInt(s[:length], 10, 32); err != nil {
		return 0, 0, sqlstate.New(sqlstate.DatetimeFieldOverflow, "value for \"%s\" in source string is out of range", it.text)
	}
	p.at += length
	return n, length, nil
}

func (p *templateParser) set(it formatItem, field *int64, n int64) error {
	if *field != 0 && *field != n {
		return badFormat("conflicting values for \"%s\" field in formatting string", it.text)
	}
	*field = n
	return nil
}

// nearYear2020 completes a year of fewer than four digits to the one that is closest to 2020.
func nearYear2020(year int64) int64 {
	switch {
	case year < 70, year >= 100 && year < 520:
		return year + 2000
	case year < 100:
		return year + 1900
	}
	return year + 1000
}

//house:flat one case per pattern
func (p *templateParser) setNumber(it formatItem, n int64, digits int) error {
	fraction := func(width int) int64 {
		for ; digits < width; digits++ {
			n *= 10
		}
		return n
	}
	switch it.pattern {
	case "YYY", "YY", "Y", "IYY", "IY", "I":
		if p.shortYear = len(it.pattern) <= 2; digits < 4 {
			n = nearYear2020(n)
		}
		return p.set(it, &p.year, n)
	case "HH", "HH12":
		p.halfDay = true
		return p.set(it, &p.hour, n)
	case "MS":
		return p.set(it, &p.millis, fraction(3))
	case "US":
		return p.set(it, &p.micros, fraction(6))
	case "FF1", "FF2", "FF3", "FF4", "FF5", "FF6":
		unit := power10(6 - int32(it.pattern[2]-'0')).Int64()
		return p.set(it, &p.micros, (fraction(6)+unit/2)/unit*unit)
	case "ID":
		day := n + 1
		if day > 7 {
			day = 1
		}
		if !p.strict {
			n = day // see DAY for the order in which PostgreSQL compares and converts
		}
		err := p.set(it, &p.weekday, n)
		p.weekday = day
		return err
	case "TZM":
		if p.zoneSign == 0 {
			p.zoneSign = 1
		}
		return p.set(it, &p.zoneMinute, n)
	case "Q":
		return nil // a quarter does not determine a date
	}
	return p.set(it, map[string]*int64{
		"YYYY": &p.year, "IYYY": &p.year, "CC": &p.century, "MM": &p.month, "WW": &p.week, "IW": &p.week, "W": &p.monthWeek,
		"DDD": &p.yearDay, "IDDD": &p.yearDay, "DD": &p.day, "D": &p.weekday, "J": &p.julian, "HH24": &p.hour,
		"MI": &p.minute, "SS": &p.second, "SSSS": &p.daySecond, "SSSSS": &p.daySecond, "TZH": &p.zoneHour,
	}[it.pattern], n)
}

// astronomicalYear combines the year, the century and the era. Year 0 is 1 BC, the default.
func (p *templateParser) astronomicalYear() int64 {
	year, century := p.year, p.century
	if p.bc != 0 {
		year, century = -year, -century
	}
	switch within := p.year % 100; {
	case century == 0 || p.year != 0 && !p.shortYear:
		if year < 0 {
			year++
		}
		return year
	case p.year == 0 && century > 0:
		return (century-1)*100 + 1
	case century > 0 && within == 0:
		return century * 100
	case century > 0:
		return (century-1)*100 + within
	case within == 0:
		return century*100 + 1
	default:
		return (century+1)*100 - within + 1
	}
}

// days returns the date in days since 1970.
func (p *templateParser) days() (int64, error) {
	year, month, day := p.astronomicalYear(), 1, 1
	if p.julian != 0 {
		year, month, day = types.Civil(p.julian - 2440588)
	}
	january4 := types.Days(year, 1, 4) // always in the first ISO week
	isoStart := january4 - types.FloorMod(january4+3, 7)
	if p.week != 0 && p.iso {
		offset := int64(0)
		if p.weekday != 0 {
			offset = (p.weekday + 5) % 7 // from Sunday = 1 to Monday = 0
		}
		year, month, day = types.Civil(isoStart + (p.week-1)*7 + offset)
	} else if p.week != 0 {
		p.yearDay = (p.week-1)*7 + 1
	}
	if p.monthWeek != 0 {
		p.day = (p.monthWeek-1)*7 + 1
	}
	if p.day != 0 {
		day = int(p.day)
	}
	if p.month != 0 {
		month = int(p.month)
	}
	if p.yearDay != 0 && (month <= 1 || day <= 1) {
		if year == 0 && p.bc == 0 {
			return 0, badFormat("cannot calculate day of year without year information")
		}
		if p.iso {
			return isoStart + p.yearDay - 1, nil
		}
		y, m, d := types.Civil(types.Days(year, 1, int(p.yearDay)))
		if y != year {
			return 0, p.outOfRange()
		}
		if month <= 1 {
			month = m
		}
		if day <= 1 {
			day = d
		}
	}
	if month < 1 || month > 12 || day < 1 || day > types.MonthLength(year, month) {
		return 0, p.outOfRange()
	}
	return types.Days(year, month, day), nil
}

// timeOfDay returns the time in microseconds since midnight.
func (p *templateParser) timeOfDay() (int64, error) {
	parts := [3]int64{p.daySecond / 3600, p.daySecond / 60 % 60, p.daySecond % 60}
	for i, given := range []int64{p.hour, p.minute, p.second} {
		if given != 0 {
			parts[i] = given
		}
	}
	hour, minute, second, micros := parts[0], parts[1], parts[2], p.millis*1000+p.micros
	if p.halfDay {
		if hour < 1 || hour > 12 {
			return 0, badFormat("hour \"%d\" is invalid for the 12-hour clock", hour).WithHint("Use the 24-hour clock, or give an hour between 1 and 12.")
		}
		hour = hour%12 + 12*p.pm
	}
	if min(hour, minute, second, micros) < 0 || hour > 24 || hour == 24 && p.strict || minute > 59 || second > 59 || micros > 1e6 {
		return 0, p.outOfRange()
	}
	if min(p.zoneHour, p.zoneMinute) < 0 || p.zoneHour > 15 || p.zoneMinute > 59 {
		return 0, sqlstate.New("22009", "time zone displacement out of range: \"%s\"", p.input)
	}
	return ((hour*60+minute)*60+second)*1e6 + micros, nil
}

// parseByTemplate returns the day and the time of day in input, and its zone or nil.
func parseByTemplate(input, template string, strict bool) (days, micros int64, zone *types.Zone, err error) {
	p := &templateParser{input: input, strict: strict}
	if err = p.parse(template); err != nil {
		return 0, 0, nil, err
	}
	if micros, err = p.timeOfDay(); err != nil {
		return 0, 0, nil, err
	}
	if p.zoneSign != 0 {
		zone = types.FixedZone(int(p.zoneSign * (p.zoneHour*3600 + p.zoneMinute*60)))
	}
	days, err = p.days()
	return days, micros, zone, err
}
