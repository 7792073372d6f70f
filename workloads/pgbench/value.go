package pgbench

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

type valueKind uint8

const (
	kindNull valueKind = iota
	kindBool
	kindInt
	kindDouble
	// kindText is a result of \gset or a configured variable. It is substituted into SQL verbatim, and
	// converted to another kind only when an expression uses it.
	kindText
)

func (k valueKind) String() string { return [...]string{"null", "boolean", "int", "double", "text"}[k] }

// value is the value of a variable or an expression. The zero value is NULL.
type value struct {
	kind valueKind
	b    bool
	i    int64
	f    float64
	text string
}

func boolValue(b bool) value      { return value{kind: kindBool, b: b} }
func intValue(i int64) value      { return value{kind: kindInt, i: i} }
func doubleValue(f float64) value { return value{kind: kindDouble, f: f} }
func textValue(s string) value    { return value{kind: kindText, text: s} }

// String returns the text that replaces a variable in SQL.
func (v value) String() string {
	switch v.kind {
	case kindNull:
		return "NULL"
	case kindBool:
		return strconv.FormatBool(v.b)
	case kindInt:
		return strconv.FormatInt(v.i, 10)
	case kindDouble:
		return strings.NewReplacer("+Inf", "Infinity", "-Inf", "-Infinity").Replace(strconv.FormatFloat(v.f, 'g', 15, 64))
	}
	return v.text
}

// typed converts a text to the value that it spells, and reports whether it spells one.
func (v value) typed() (value, bool) {
	if v.kind != kindText {
		return v, true
	}
	switch s := strings.ToLower(v.text); {
	case s == "":
		return v, false
	case s == "null":
		return value{}, true
	case strings.HasPrefix("true", s), strings.HasPrefix("yes", s), s == "on":
		return boolValue(true), true
	case strings.HasPrefix("false", s), strings.HasPrefix("no", s), s == "off", s == "of":
		return boolValue(false), true
	}
	s := strings.TrimSpace(v.text)
	i, err := strconv.ParseInt(s, 10, 64)
	// ParseInt reports an overflow before it has seen a decimal point or an exponent.
	if err == nil || errors.Is(err, strconv.ErrRange) && !strings.ContainsAny(s, ".eE") {
		return intValue(i), err == nil
	}
	f, err := strconv.ParseFloat(s, 64)
	return doubleValue(f), err == nil
}

// isTrue reports whether a condition holds: NULL, false and zero do not.
func (v value) isTrue() bool { return v.b || v.i != 0 || v.f != 0 }

func (v value) toBool() (bool, error) {
	if v.kind != kindBool {
		return false, fmt.Errorf("cannot coerce %s to boolean", v.kind)
	}
	return v.b, nil
}

func (v value) toInt() (int64, error) {
	switch v.kind {
	case kindInt:
		return v.i, nil
	case kindDouble:
		f := math.RoundToEven(v.f)
		if !(f >= math.MinInt64 && f < -math.MinInt64) {
			return 0, fmt.Errorf("double to int overflow for %s", v)
		}
		return int64(f), nil
	}
	return 0, fmt.Errorf("cannot coerce %s to int", v.kind)
}

func (v value) toDouble() (float64, error) {
	switch v.kind {
	case kindInt:
		return float64(v.i), nil
	case kindDouble:
		return v.f, nil
	}
	return 0, fmt.Errorf("cannot coerce %s to double", v.kind)
}
