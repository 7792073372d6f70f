package types

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// Dates, times and intervals are parsed in two steps, as in PostgreSQL's datetime.c, so that the
// same ambiguous forms get the same meaning: the input is split into tokens by their shape alone,
// and then each token is decoded in the light of the fields seen so far.

// The reasons for which a date, time or interval is refused.
var (
	errDateSyntax   = errors.New("invalid syntax")
	errFieldRange   = errors.New("field out of range")
	errOffsetRange  = errors.New("time zone displacement out of range")
	errUnknownZone  = errors.New("unknown time zone")
	errDateOverflow = errors.New("value out of range")
)

type dateTokenKind uint8

const (
	numberToken dateTokenKind = iota // 20200102, 1.5, .5
	clockToken                       // 03:04:05.6
	dateToken                        // 2020-01-02, jan-2-2020, america/new_york
	signedToken                      // +05:30, -1.5
	wordToken                        // january, -infinity
)

type dateTokenText struct {
	kind dateTokenKind
	text string // in lower case
}

// maxDateTokens is PostgreSQL's limit on the number of tokens.
const maxDateTokens = 25

const (
	digitChars  = "0123456789"
	letterChars = "abcdefghijklmnopqrstuvwxyz"
)

// skip returns the index of the first byte of s at or after i that is not in set.
func skip(s string, i int, set string) int {
	for i < len(s) && strings.IndexByte(set, s[i]) >= 0 {
		i++
	}
	return i
}

func byteAt(s string, i int) byte {
	if i < len(s) {
		return s[i]
	}
	return 0
}

func isLetter(c byte) bool { return c >= 'a' && c <= 'z' }

// splitDateTokens splits s into tokens. isKeyword reports whether a word ends before a digit or a
// plus sign, as the "t" in "t030405" does; other words continue as zone names such as "est5edt".
func splitDateTokens(s string, isKeyword func(string) bool) ([]dateTokenText, error) {
	var tokens []dateTokenText
	for s = strings.ToLower(s); s != ""; {
		kind, end := numberToken, 0
		switch c := s[0]; {
		case isDigit(c):
			kind, end = scanNumeric(s)
		case c == '.':
			end = skip(s, 1, digitChars)
		case isLetter(c):
			kind, end = wordToken, skip(s, 0, letterChars)
			next := byteAt(s, end)
			if next == '-' || next == '/' || next == '.' || (next == '+' || isDigit(next)) && !isKeyword(s[:end]) {
				kind, end = dateToken, skip(s, end, "+-/_.:"+digitChars+letterChars)
			}
		case c == '+' || c == '-':
			s = s[:1] + strings.TrimLeft(s[1:], " \t\n\r")
			if isDigit(byteAt(s, 1)) {
				kind, end = signedToken, skip(s, 1, ":.-"+digitChars)
			} else if kind, end = wordToken, skip(s, 1, letterChars); end == 1 {
				return nil, errDateSyntax
			}
		case isSpace(c) || c > ' ' && c < 0x7f:
			s = s[1:]
			continue
		default:
			return nil, errDateSyntax
		}
		if len(tokens) == maxDateTokens {
			return nil, errDateSyntax
		}
		tokens, s = append(tokens, dateTokenText{kind, s[:end]}), s[end:]
	}
	return tokens, nil
}

// scanNumeric returns the kind and the length of a token that begins with a digit.
func scanNumeric(s string) (dateTokenKind, int) {
	end := skip(s, 0, digitChars)
	sep := byteAt(s, end)
	switch {
	case sep == ':':
		return clockToken, skip(s, end, ":."+digitChars)
	case sep != '-' && sep != '/' && sep != '.':
		return numberToken, end
	case !isDigit(byteAt(s, end+1)):
		return dateToken, skip(s, end, string(sep)+digitChars+letterChars)
	}
	if end = skip(s, end+1, digitChars); byteAt(s, end) == sep {
		return dateToken, skip(s, end, string(sep)+digitChars)
	}
	if sep == '.' {
		return numberToken, end
	}
	return dateToken, end
}

// leadingInt parses the optionally signed integer at the start of s. Without digits it returns 0
// and all of s.
func leadingInt(s string, bits int) (n int64, rest string, err error) {
	start := min(skip(s, 0, "+-"), 1)
	end := skip(s, start, digitChars)
	if end == start {
		return 0, s, nil
	}
	if n, err = strconv.ParseInt(s[:end], 10, bits); err != nil {
		return 0, "", errFieldRange
	}
	return n, s[end:], nil
}

// parseFraction parses "" or a point that only digits follow.
func parseFraction(s string) (float64, error) {
	if s == "" {
		return 0, nil
	}
	if s[0] != '.' || skip(s, 1, digitChars) != len(s) {
		return 0, errDateSyntax
	}
	f, _ := strconv.ParseFloat("0"+s, 64)
	return f, nil
}

// fractionMicros parses a fraction of a second.
func fractionMicros(s string) (int64, error) {
	f, err := parseFraction(s)
	return int64(math.RoundToEven(float64(f * 1e6))), err
}

// clockTime is a time of day, or the time part of an interval.
type clockTime struct{ hour, minute, second, micros int64 }

// parseClock parses hh:mm, mm:ss.ffffff or hh:mm:ss[.ffffff]. With minutesFirst, two parts are
// always minutes and seconds. The hours are not limited.
func parseClock(s string, minutesFirst bool) (c clockTime, err error) {
	if c.hour, s, err = leadingInt(s, 64); err != nil {
		return c, err
	}
	if byteAt(s, 0) != ':' {
		return c, errDateSyntax
	}
	if c.minute, s, err = leadingInt(s[1:], 32); err != nil {
		return c, err
	}
	if byteAt(s, 0) == ':' {
		if c.second, s, err = leadingInt(s[1:], 32); err != nil {
			return c, err
		}
	} else if s != "" || minutesFirst {
		c = clockTime{minute: c.hour, second: c.minute}
	}
	if c.micros, err = fractionMicros(s); err != nil {
		return c, err
	}
	if c.hour < 0 || c.minute < 0 || c.minute > 59 || c.second < 0 || c.second > 60 {
		return c, errFieldRange
	}
	return c, nil
}

// sinceMidnight returns the time in microseconds. The hours must fit in 31 bits.
func (c clockTime) sinceMidnight() int64 {
	return ((c.hour*60+c.minute)*60+c.second)*1e6 + c.micros
}

// exceedsDay reports whether c is later than 24:00 or has a field out of range.
func (c clockTime) exceedsDay() bool {
	return c.hour > 24 || c.minute > 59 || c.second > 60 || c.sinceMidnight() > DayMicros
}

// parseUTCOffset parses +hh, +hhmm or +hh:mm[:ss] and returns seconds east of UTC.
func parseUTCOffset(s string) (int64, error) {
	if s == "" || s[0] != '+' && s[0] != '-' {
		return 0, errDateSyntax
	}
	var parts [3]int64
	rest := ":" + s[1:]
	n := 0
	for ; n < len(parts) && byteAt(rest, 0) == ':'; n++ {
		var err error
		if parts[n], rest, err = leadingInt(rest[1:], 32); err != nil {
			return 0, errOffsetRange
		}
	}
	if n == 1 && rest == "" && len(s) > 3 {
		parts[0], parts[1] = parts[0]/100, parts[0]%100
	}
	if min(parts[0], parts[1], parts[2]) < 0 || parts[0] > 15 || parts[1] > 59 || parts[2] > 59 {
		return 0, errOffsetRange
	}
	if rest != "" {
		return 0, errDateSyntax
	}
	seconds := (parts[0]*60+parts[1])*60 + parts[2]
	if s[0] == '-' {
		seconds = -seconds
	}
	return seconds, nil
}
