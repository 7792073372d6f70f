package types

import (
	"slices"
	"strings"
)

// intervalFields are what may stand behind INTERVAL. A type's Scale is a place here.
var intervalFields = []string{"", "YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND",
	"YEAR TO MONTH", "DAY TO HOUR", "DAY TO MINUTE", "DAY TO SECOND", "HOUR TO MINUTE", "HOUR TO SECOND", "MINUTE TO SECOND"}

// WithFields is an INTERVAL type with fields such as "DAY TO HOUR". The last of them is the unit of a number that has none, and values
// are cut to it. It returns nil if SQL has no such fields.
func (t *Type) WithFields(fields string) *Type {
	at := slices.Index(intervalFields, fields)
	if at < 0 {
		return nil
	}
	c := *t
	c.Scale = int32(at)
	return &c
}

// fields are those of an INTERVAL type; "" if it has none.
func (t *Type) fields() string {
	if t == nil || t.Family != IntervalFamily || t.Scale < 0 || int(t.Scale) >= len(intervalFields) {
		return ""
	}
	return intervalFields[t.Scale]
}

func (t *Type) lastField() string {
	f := t.fields()
	return f[strings.LastIndexByte(f, ' ')+1:]
}

// withUnit rewrites the end of an interval's text, in lower case, as the fields of its type have it read: a bare number is in the last
// field, and 1:2 is minutes and seconds for MINUTE TO SECOND.
func withUnit(s string, t *Type) string {
	words := strings.Fields(s)
	if t.fields() == "" || len(words) == 0 {
		return s
	}
	isNumber := func(w string) bool { return strings.Trim(strings.TrimLeft(w, "+-"), "0123456789.") == "" }
	last := len(words) - 1
	switch w := words[last]; {
	case isNumber(w):
		words[last] += " " + strings.ToLower(t.lastField())
		if last > 0 && isNumber(words[last-1]) && t.lastField() == "HOUR" {
			words[last-1] += " day"
		}
	case t.fields() == "MINUTE TO SECOND" && strings.Count(w, ":") == 1 && !strings.Contains(w, "."):
		words[last] += ".0"
	}
	return strings.Join(words, " ")
}

// cutToFields drops what is below the last field of a type.
func cutToFields(x Interval, t *Type) Interval {
	switch t.lastField() {
	case "YEAR":
		return Interval{Months: x.Months / 12 * 12}
	case "MONTH":
		return Interval{Months: x.Months}
	case "DAY":
		x.Micros = 0
	case "HOUR":
		x.Micros -= x.Micros % 3600e6
	case "MINUTE":
		x.Micros -= x.Micros % 60e6
	}
	return x
}
