package types

import (
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// parseMoment parses a DATE, TIME, TIMETZ, TIMESTAMP or TIMESTAMPTZ in any of PostgreSQL's forms:
// 2020-01-02 03:04:05.6+07, 20200102T030405Z, Jan 2 2020 3:04 PM, 1/2/2020, now, infinity.
func parseMoment(s string, t *Type, f *Format) (Datum, error) {
	timeOnly := t.Family == TimeFamily || t.Family == TimeTZFamily
	m := &dateDecoder{format: f, timeOnly: timeOnly, yearFirst: f.yearFirst(), dayFirst: f.dayFirst()}
	tokens, err := splitDateTokens(s, isDateKeyword)
	if err == nil {
		err = m.decode(tokens)
	}
	if err != nil && !f.strict() {
		if relaxed := decodeRelaxed(s, timeOnly, f); relaxed != nil {
			m, err = relaxed, nil
		}
	}
	var d Datum
	if err == nil {
		d, err = m.datum(t.Family)
	}
	switch err {
	case nil:
		return d, nil
	case errFieldRange:
		return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "date/time field value out of range: \"%s\"", s)
	case errDateOverflow:
		return nil, sqlstate.New(sqlstate.DatetimeFieldOverflow, "%s out of range: \"%s\"", strings.Fields(t.String())[0], s)
	case errOffsetRange:
		return nil, sqlstate.New("22009", "time zone displacement out of range: \"%s\"", s)
	case errUnknownZone:
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "time zone \"%s\" not recognized", m.unknownZone)
	}
	return nil, sqlstate.New(sqlstate.InvalidDatetimeFormat, "invalid input syntax for type %s: \"%s\"", t, s)
}

// decodeRelaxed decodes the forms that are accepted without the PostgreSQL dialect: "the 2nd of
// January 2020", "3 pm", "1999-08-Jan", "+infinity", offsets with seconds and no colons, 1/2/2020
// whatever the DateStyle, and any timestamp in place of a time. It returns nil for other input.
func decodeRelaxed(s string, timeOnly bool, f *Format) *dateDecoder {
	all, err := splitDateTokens(strings.TrimPrefix(s, "+"), isDateKeyword)
	if err != nil {
		return nil
	}
	var tokens []dateTokenText
	for i, t := range all {
		next := ""
		if i+1 < len(all) {
			next = all[i+1].text
		}
		switch {
		case slices.Contains([]string{"the", "of", "st", "nd", "rd", "th"}, t.text):
			continue
		case t.kind == numberToken && (next == "am" || next == "pm"):
			t = dateTokenText{clockToken, t.text + ":00"}
		case t.kind == dateToken && strings.HasSuffix(t.text, "-") && monthNumber(next) > 0:
			t.text, all[i+1].text = t.text+next, "the"
		case t.kind == signedToken && len(t.text) == 7 && skip(t.text, 1, digitChars) == 7:
			t.text = t.text[:3] + ":" + t.text[3:5] + ":" + t.text[5:]
		}
		tokens = append(tokens, t)
	}
	m := &dateDecoder{format: f, dayFirst: f.dayFirst(), anyYear: timeOnly}
	if m.decode(tokens) != nil || timeOnly && !m.has(timeFields) {
		return nil
	}
	return m
}

// datum returns the decoded value as a member of a family.
func (m *dateDecoder) datum(family Family) (Datum, error) {
	if m.infinity != 0 {
		return infinite(family, m.infinity < 0), nil
	}
	days, micros := Days(m.year, int(m.month), int(m.day)), m.clock.sinceMidnight()
	if family == DateFamily {
		if !ValidDate(days) {
			return nil, errDateOverflow
		}
		return Date(days), nil
	}
	zone := m.zone
	if zone == nil {
		zone = m.format.zone()
	}
	local, ok := MakeTimestamp(days, micros)
	switch family {
	case TimeFamily:
		return Time(micros), nil
	case TimeTZFamily:
		at := m.format.now()
		if m.has(dateFields) && ok {
			at = int64(zone.FromLocal(local))
		}
		offset, _ := zone.OffsetAt(at)
		return TimeTZ{Micros: micros, Offset: int32(-offset - m.daylight)}, nil
	case TimestampTZFamily:
		if ok {
			local = Timestamp(int64(zone.FromLocal(local)) - m.daylight*1e6)
		}
	}
	if !ok || !ValidTimestamp(int64(local)) {
		return nil, errDateOverflow
	}
	return FromWord(family, int64(local)), nil
}

func infinite(f Family, negative bool) Datum {
	i := int64(MaxInstant)
	if negative {
		i = MinInstant
	}
	switch f {
	case DateFamily:
		if negative {
			return Date(MinDate)
		}
		return Date(MaxDate)
	case TimestampFamily:
		return Timestamp(i)
	}
	return TimestampTZ(i)
}

var monthNames = []string{"january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december"}

// monthNumber returns the number of a month from its name or abbreviation, or 0.
func monthNumber(w string) int64 {
	if w == "sept" {
		return 9
	}
	return int64(1 + slices.IndexFunc(monthNames, func(name string) bool { return w == name || w == name[:3] }))
}

var weekdayWords = strings.Fields(`sun sunday mon monday tue tues tuesday wed weds wednesday thu thur thurs
	thursday fri friday sat saturday`)

// labelWords are the words that say which field the next number is, as in "y2001m02d04".
var labelWords = map[string]fieldSet{
	"y": yearField, "m": monthField, "d": dayField, "h": hourField, "mm": minuteField, "s": secondField,
	"j": dateFields, "jd": dateFields, "julian": dateFields, "t": timeFields,
}

var otherDateWords = strings.Fields("ad bc am pm at on dst allballs epoch infinity now today tomorrow yesterday")

func isDateKeyword(w string) bool {
	return labelWords[w] != 0 || monthNumber(w) > 0 || slices.Contains(weekdayWords, w) || slices.Contains(otherDateWords, w)
}
