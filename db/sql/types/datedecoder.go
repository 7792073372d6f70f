package types

import (
	"slices"
	"strings"
)

// fieldSet is a set of the fields of a date, time or interval. Input may give each field once.
type fieldSet uint32

const (
	yearField fieldSet = 1 << iota
	monthField
	dayField
	hourField
	minuteField
	secondField
	millisecondField
	microsecondField
	weekField
	decadeField
	centuryField
	millenniumField
	yearDayField
	zoneField
	daylightField
	meridiemField
	eraField
	weekdayField
	specialField

	dateFields       = yearField | monthField | dayField
	allSecondsFields = secondField | millisecondField | microsecondField
	timeFields       = hourField | minuteField | allSecondsFields
)

// dateDecoder decodes the tokens of a date or time. Its methods that decode one token return the
// fields that the token sets.
type dateDecoder struct {
	format              *Format
	timeOnly            bool // a TIME or TIMETZ is wanted
	yearFirst, dayFirst bool // the order of DateStyle
	anyYear             bool // year 0 is accepted: drivers send times as timestamps in it

	seen  fieldSet
	label fieldSet // what the preceding word says that the next token is

	year, month, day, yearDay int64
	clock                     clockTime
	zone                      *Zone // nil: the session's
	daylight                  int64 // seconds that "dst" adds to the zone's offset
	infinity                  int   // -1 or 1 for the infinities
	meridiem                  string
	bc                        bool
	exactYear                 bool // the year was computed: no era or century applies
	twoDigitYear, namedMonth  bool
	unknownZone               string
}

func (m *dateDecoder) has(f fieldSet) bool { return m.seen&f == f }

func (m *dateDecoder) decode(tokens []dateTokenText) error {
	for i, t := range tokens {
		// A time may begin with a date, which matters for the offset of a named zone.
		leadingDate := i == 0 && len(tokens) > 1 && (tokens[len(tokens)-1].kind == dateToken || tokens[1].kind == clockToken)
		var set fieldSet
		var err error
		switch t.kind {
		case dateToken:
			set, err = m.dateOrZone(t.text, leadingDate)
		case clockToken:
			set, err = m.clockTime(t.text)
		case signedToken:
			set, err = zoneField, m.setOffset(t.text)
		case numberToken:
			set, err = m.number(t.text, leadingDate)
		case wordToken:
			set, err = m.word(t.text, tokens[i+1:])
		}
		if err != nil {
			return err
		}
		if m.seen&set != 0 {
			return errDateSyntax
		}
		m.seen |= set
	}
	return m.finish()
}

func (m *dateDecoder) setOffset(s string) error {
	seconds, err := parseUTCOffset(s)
	m.zone = FixedZone(int(seconds))
	return err
}

func (m *dateDecoder) setDay(days int64) {
	year, month, day := Civil(days)
	m.year, m.month, m.day, m.exactYear = year, int64(month), int64(day), true
}

func (m *dateDecoder) setTime(micros int64) {
	m.clock = clockTime{hour: micros / 3600e6, minute: micros / 60e6 % 60, second: micros / 1e6 % 60, micros: micros % 1e6}
}

// dateOrZone decodes a token with separators: a date, a zone name, or a number with an offset.
func (m *dateDecoder) dateOrZone(s string, leadingDate bool) (fieldSet, error) {
	if m.label == 0 && (m.timeOnly && leadingDate || !m.timeOnly && !m.has(monthField|dayField)) {
		return m.date(s)
	}
	if m.label == 0 && !isDigit(s[0]) {
		if m.zone = LoadZone(s); m.zone == nil {
			m.unknownZone = s
			return 0, errUnknownZone
		}
		return zoneField, nil
	}
	at := strings.IndexByte(s, '-')
	if at < 0 || m.has(timeFields) {
		return 0, errDateSyntax
	}
	if err := m.setOffset(s[at:]); err != nil {
		return 0, err
	}
	if m.label != 0 {
		set, err := m.labelled(s[:at])
		return set | zoneField | timeFields, err
	}
	set, err := m.compact(s[:at], m.timeOnly || m.has(dateFields))
	return set | zoneField, err
}

// date decodes a date whose parts are joined by separators.
func (m *dateDecoder) date(s string) (fieldSet, error) {
	var numbers []string
	seen, named := m.seen, false
	for s != "" {
		if s = strings.TrimLeft(s, "+-/_.:"); s == "" {
			return 0, errDateSyntax
		}
		end := max(skip(s, 0, digitChars), skip(s, 0, letterChars))
		switch part := s[:end]; {
		case isDigit(s[0]):
			numbers = append(numbers, part)
		case monthNumber(part) == 0 || seen&monthField != 0:
			return 0, errDateSyntax
		default:
			m.month, seen, named = monthNumber(part), seen|monthField, true
		}
		s = s[min(end+1, len(s)):]
	}
	for _, part := range numbers {
		set, err := m.datePart(part, seen, named)
		if err != nil {
			return 0, err
		}
		if seen&set != 0 {
			return 0, errDateSyntax
		}
		seen |= set
	}
	if seen&^(yearDayField|zoneField) != dateFields {
		return 0, errDateSyntax
	}
	return seen &^ m.seen, nil
}

func (m *dateDecoder) clockTime(s string) (set fieldSet, err error) {
	if m.label != 0 && m.label != timeFields {
		return 0, errDateSyntax
	}
	m.label = 0
	if m.clock, err = parseClock(s, false); err == nil && !m.timeOnly && m.clock.exceedsDay() {
		err = errFieldRange
	}
	return timeFields, err
}

func (m *dateDecoder) number(s string, leadingDate bool) (fieldSet, error) {
	point := strings.IndexByte(s, '.')
	switch {
	case m.label != 0:
		return m.labelled(s)
	case point >= 0 && (m.timeOnly && leadingDate || !m.timeOnly && m.seen&dateFields == 0):
		return m.date(s)
	case m.timeOnly:
		return m.compact(s, true)
	case point > 2 || len(s) >= 6 && (m.seen&dateFields == 0 || m.seen&timeFields == 0):
		return m.compact(s, m.has(dateFields))
	}
	return m.datePart(s, m.seen, m.namedMonth)
}

// labelled decodes a number that follows a word such as "j" or "t".
func (m *dateDecoder) labelled(s string) (fieldSet, error) {
	set := m.label
	m.label = 0
	if set == timeFields {
		return m.compact(s, true)
	}
	n, rest, err := leadingInt(s, 32)
	if err != nil {
		return 0, err
	}
	fraction, err := parseFraction(rest)
	if err != nil || rest != "" && set != dateFields && set != secondField {
		return 0, errDateSyntax
	}
	if set == monthField && m.has(monthField|hourField) {
		set = minuteField
	}
	switch set {
	case yearField:
		m.year = n
	case monthField:
		m.month = n
	case dayField:
		m.day = n
	case hourField:
		m.clock.hour = n
	case minuteField:
		m.clock.minute = n
	case secondField:
		m.clock.second = n
		m.clock.micros, _ = fractionMicros(rest)
		set = allSecondsFields
	case dateFields: // a Julian day
		m.setDay(n + firstDay)
		if rest != "" {
			m.setTime(int64(fraction * DayMicros))
			set |= timeFields
		}
	}
	return set, nil
}

// compact decodes digits without separators: yyyymmdd or yymmdd, or once the date is known, hhmm or
// hhmmss[.ffffff].
func (m *dateDecoder) compact(s string, dateKnown bool) (fieldSet, error) {
	if point := strings.IndexByte(s, '.'); point >= 0 {
		var err error
		if m.clock.micros, err = fractionMicros(s[point:]); err != nil {
			return 0, err
		}
		s = s[:point]
	} else if n := len(s); !dateKnown && n >= 6 {
		year, _, err := leadingInt(s[:n-4], 32)
		m.year, m.month, m.day, m.twoDigitYear = year, int64(atoi(s[n-4:n-2])), int64(atoi(s[n-2:])), n == 6
		return dateFields, err
	}
	if m.has(timeFields) || len(s) != 4 && len(s) != 6 || skip(s, 0, digitChars) != len(s) {
		return 0, errDateSyntax
	}
	m.clock.hour, m.clock.minute, m.clock.second = int64(atoi(s[:2])), int64(atoi(s[2:4])), int64(atoi(s[4:]))
	return timeFields, nil
}

// datePart decodes a number that is the year, the month or the day, depending on the fields seen so
// far and on DateStyle.
func (m *dateDecoder) datePart(s string, seen fieldSet, namedMonth bool) (fieldSet, error) {
	n, rest, err := leadingInt(s, 32)
	if err != nil {
		return 0, err
	}
	if rest == s {
		return 0, errDateSyntax
	}
	if m.clock.micros == 0 {
		if m.clock.micros, err = fractionMicros(rest); err != nil {
			return 0, err
		}
	}
	yearLike := len(s) >= 3 || m.yearFirst
	var set fieldSet
	switch seen &= dateFields; {
	case seen == yearField && len(s) == 3 && n >= 1 && n <= 366:
		m.yearDay = n
		return yearDayField | monthField | dayField, nil
	case seen == dateFields:
		return m.compact(s, true)
	case seen == yearField|monthField && namedMonth && len(s) >= 3 && m.twoDigitYear:
		m.day, m.year, m.twoDigitYear = m.year, n, false // the first number was the day after all
		return dayField, nil
	case seen == 0 && yearLike, seen == monthField && namedMonth && yearLike, seen == monthField|dayField:
		set, m.year, m.twoDigitYear = yearField, n, len(s) <= 2
	case seen == 0 && m.dayFirst, seen == monthField, seen == yearField|monthField:
		set, m.day = dayField, n
	case seen == 0, seen == yearField, seen == dayField:
		set, m.month = monthField, n
	default:
		return 0, errDateSyntax
	}
	return set, nil
}

func (m *dateDecoder) word(w string, following []dateTokenText) (fieldSet, error) {
	if z := abbreviatedZone(w); z != nil {
		m.zone = z
		return zoneField, nil
	}
	switch {
	case w == "at" || w == "on":
		return 0, nil
	case w == "am" || w == "pm":
		m.meridiem = w
		return meridiemField, nil
	case w == "ad" || w == "bc":
		m.bc = w == "bc"
		return eraField, nil
	case w == "dst":
		m.daylight = 3600
		return daylightField, nil
	case labelWords[w] != 0:
		m.label = labelWords[w]
		if w == "t" && (!m.timeOnly && !m.has(dateFields) || len(following) == 0 || following[0].kind >= signedToken) {
			return 0, errDateSyntax
		}
		return 0, nil
	case monthNumber(w) > 0 && !m.timeOnly:
		set := monthField
		if m.has(monthField) && !m.namedMonth && !m.has(dayField) && m.month >= 1 && m.month <= 31 {
			m.day, set = m.month, dayField // the number before the name was the day
		}
		m.month, m.namedMonth = monthNumber(w), true
		return set, nil
	case slices.Contains(weekdayWords, w) && !m.timeOnly:
		return weekdayField, nil
	}
	return m.special(w)
}

// special decodes words such as "now", and zone names that are a single word.
func (m *dateDecoder) special(w string) (fieldSet, error) {
	if m.timeOnly && w != "now" && w != "allballs" && (isDateKeyword(w) || w == "-infinity") {
		return 0, errDateSyntax
	}
	offset, _ := m.format.zone().OffsetAt(m.format.now())
	now := m.format.now() + offset*1e6
	switch w {
	case "infinity":
		m.infinity = 1
	case "-infinity":
		m.infinity = -1
	case "epoch":
	case "allballs":
		m.zone = UTC
		return timeFields | zoneField, nil
	case "now":
		m.setDay(FloorDiv(now, DayMicros))
		m.setTime(FloorMod(now, DayMicros))
		m.zone = FixedZone(int(offset))
		return dateFields | timeFields | zoneField, nil
	case "yesterday", "today", "tomorrow":
		m.setDay(FloorDiv(now, DayMicros) + int64(slices.Index([]string{"yesterday", "today", "tomorrow"}, w)) - 1)
		return dateFields, nil
	default:
		if m.zone = namedZone(w); m.zone == nil {
			return 0, errDateSyntax
		}
		return zoneField, nil
	}
	return specialField, nil
}

// finish applies the era and the half of the day, and checks the fields.
func (m *dateDecoder) finish() error {
	if err := m.finishDate(); err != nil {
		return err
	}
	if m.meridiem != "" {
		if m.clock.hour > 12 {
			return errFieldRange
		}
		if m.clock.hour %= 12; m.meridiem == "pm" {
			m.clock.hour += 12
		}
	}
	switch {
	case m.has(specialField): // "epoch" and the infinities override all other fields
		m.setDay(0)
		m.clock, m.zone, m.daylight = clockTime{}, UTC, 0
	case m.timeOnly && m.clock.exceedsDay():
		return errFieldRange
	case m.timeOnly && !m.has(timeFields), !m.timeOnly && !m.has(dateFields), m.has(daylightField) && !m.has(zoneField):
		return errDateSyntax
	case m.timeOnly && !m.has(dateFields) && m.format.strict() && m.zone != nil && m.zone.needsDate():
		return errDateSyntax
	}
	return nil
}

func (m *dateDecoder) finishDate() error {
	if m.has(yearField) && !m.exactYear {
		switch {
		case m.twoDigitYear && !m.bc && m.year < 70:
			m.year += 2000
		case m.twoDigitYear && !m.bc:
			m.year += 1900
		case m.year <= 0 && !m.anyYear:
			return errFieldRange
		case m.bc:
			m.year = 1 - m.year
		}
	}
	if m.has(yearDayField) {
		m.setDay(Days(m.year, 1, int(m.yearDay)))
	}
	if m.has(monthField) && (m.month < 1 || m.month > 12) || m.has(dayField) && (m.day < 1 || m.day > 31) ||
		m.has(dateFields) && m.day > int64(MonthLength(m.year, int(m.month))) {
		return errFieldRange
	}
	return nil
}
