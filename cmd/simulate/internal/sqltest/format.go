package sqltest

import (
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"simulacrum/db/sql/types"
)

// sqlite writes a value as SQLite's test program does: by the type that the record asks for, I, R or T.
func sqlite(v Value, want byte, oid uint32) string {
	if v == nil {
		return "NULL"
	}
	s := *v
	switch want {
	case 'I':
		if oid == types.OIDBool {
			return strconv.Itoa(strings.Count(s, "t"))
		}
		if f, err := strconv.ParseFloat(s, 64); err == nil {
			if n, err := strconv.ParseInt(s, 10, 64); err == nil {
				return strconv.FormatInt(n, 10)
			}
			return strconv.FormatFloat(math.Trunc(f)+0, 'f', 0, 64) // + 0: there is no -0 among integers
		}
		return "0"
	case 'R':
		f, err := strconv.ParseFloat(s, 64)
		if err != nil {
			return "0.000"
		}
		return strconv.FormatFloat(f, 'f', 3, 64)
	}
	if s == "" {
		return "(empty)"
	}
	b := []byte(s)
	for i, c := range b {
		if c < ' ' || c > '~' {
			b[i] = '@'
		}
	}
	return string(b)
}

// letters are the types under which CockroachDB's files may ask for a column. Its test program looks at what the Go driver
// makes of a value: an int64, a float64, a bool, a string, or the bytes of the text for every other type.
func letters(oid uint32) string {
	switch oid {
	case types.OIDInt2, types.OIDInt4, types.OIDInt8:
		return "I"
	case types.OIDFloat4, types.OIDFloat8:
		return "RF"
	case types.OIDBool:
		return "B"
	case types.OIDText, types.OIDVarchar, types.OIDDate, types.OIDTime, types.OIDTimeTZ, types.OIDTimestamp, types.OIDTimestampTZ:
		return "T"
	}
	return "TRFO"
}

// times are the types that CockroachDB's test program prints as Go prints a time.
var times = map[uint32][]string{
	types.OIDDate:        {"2006-01-02"},
	types.OIDTimestamp:   {"2006-01-02 15:04:05.999999"},
	types.OIDTimestampTZ: {"2006-01-02 15:04:05.999999-07", "2006-01-02 15:04:05.999999-07:00", "2006-01-02 15:04:05.999999-07:00:00"},
	types.OIDTime:        {"15:04:05.999999"},
	types.OIDTimeTZ:      {"15:04:05.999999-07", "15:04:05.999999-07:00"},
}

// cockroach writes a value as CockroachDB's test program does.
func cockroach(v Value, oid uint32) string {
	if v == nil {
		return "NULL"
	}
	s := *v
	switch {
	case s == "":
		return "·"
	case oid == types.OIDBool:
		return strconv.FormatBool(strings.HasPrefix(s, "t"))
	case oid == types.OIDFloat4 || oid == types.OIDFloat8:
		if f, err := strconv.ParseFloat(s, 64); err == nil {
			return fmt.Sprint(f)
		}
	case oid == types.OIDBytea:
		if raw, err := hex.DecodeString(strings.TrimPrefix(s, `\x`)); err == nil && strings.HasPrefix(s, `\x`) {
			if len(raw) == 0 {
				return "·"
			}
			if utf8.Valid(raw) {
				return string(raw)
			}
			return fmt.Sprint(raw)
		}
	}
	for _, layout := range times[oid] {
		if t, err := time.Parse(layout, s); err == nil {
			_, offset := t.Zone()
			if offset == 0 && (oid == types.OIDDate || oid == types.OIDTimestamp) {
				return t.In(time.FixedZone("", 0)).String()
			}
			if offset == 0 {
				return t.UTC().String()
			}
			return t.In(time.FixedZone("", offset)).String()
		}
	}
	return s
}
