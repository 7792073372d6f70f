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
