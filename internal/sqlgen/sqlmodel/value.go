package sqlmodel

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
)

type valueKind int8

const (
	nullKind   valueKind = iota
	numberKind           // ordered by n
	textKind             // ordered by s
)

// value is a SQL value. The zero value is NULL.
type value struct {
	kind valueKind
	// n is the number, or the position among the values of a type that has no arithmetic.
	n float64
	// s is the value as the database prints it. Equal values can differ in it, as 1.0 and 1.00 do.
	s string
}

func number(n float64) value {
	if n == 0 {
		n = 0 // not -0
	}
	return value{numberKind, n, strconv.FormatFloat(n, 'f', -1, 64)}
}

func integer(n int) value { return number(float64(n)) }
func text(s string) value { return value{kind: textKind, s: s} }

func boolean(b bool) value {
	if b {
		return value{numberKind, 1, "true"}
	}
	return value{numberKind, 0, "false"}
}

func (v value) isNull() bool  { return v.kind == nullKind }
func (v value) isTrue() bool  { return v.n == 1 }
func (v value) isFalse() bool { return !v.isNull() && v.n == 0 }

func (v value) String() string {
	if v.isNull() {
		return "NULL"
	}
	return v.s
}

// compare orders two values of one type, with NULL first.
func compare(a, b value) int {
	if a.kind == textKind && b.kind == textKind {
		return strings.Compare(a.s, b.s)
	}
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.n, b.n))
}

func not(v value) value {
	if v.isNull() {
		return v
	}
	return boolean(v.isFalse())
}

func or(values ...value) value {
	found := slices.ContainsFunc(values, value.isTrue)
	if !found && hasNull(values) {
		return value{}
	}
	return boolean(found)
}

func and(values ...value) value { return not(or(each(values, not)...)) }

type row = []value

// notDistinct reports whether two rows are equal, where NULL equals NULL.
func notDistinct(a, b row) bool { return slices.CompareFunc(a, b, compare) == 0 }
func hasNull(r row) bool        { return slices.ContainsFunc(r, value.isNull) }
func allNull(r row) bool        { return notDistinct(r, make(row, len(r))) }

func indexOfRow(rows []row, r row) int {
	return slices.IndexFunc(rows, func(other row) bool { return notDistinct(r, other) })
}

// groupBy returns the classes of rows whose keys are not distinct, in the order of their first rows.
func groupBy(rows []row, key func(row) row) (groups [][]row) {
	var keys []row
	for _, r := range rows {
		k := key(r)
		if i := indexOfRow(keys, k); i >= 0 {
			groups[i] = append(groups[i], r)
		} else {
			keys, groups = append(keys, k), append(groups, []row{r})
		}
	}
	return groups
}

func firstRows(groups [][]row) []row { return each(groups, func(g []row) row { return g[0] }) }
func distinct(rows []row) []row      { return firstRows(groupBy(rows, func(r row) row { return r })) }

// sqlType is a type with the values that constants and generated rows can have.
type sqlType struct {
	name   string
	values []value
	// wider is a type with all of these values, to which comparisons convert them, or nil.
	wider *sqlType
	// excess is a suffix that an assignment to a column removes from a value, or "".
	excess string
	// unit is the interval that value.n counts, or "".
	unit string
	// spelled is set for a type without arithmetic whose equal values can print differently.
	spelled bool
}

// spelledType returns a type whose values are given in ascending pairs of equal ones.
func spelledType(name string, texts ...string) *sqlType {
	t := &sqlType{name: name, spelled: true}
	for i, s := range texts {
		t.values = append(t.values, value{numberKind, float64(i / 2), s})
	}
	return t
}

// roundedType returns a type with a modifier that removes the excess from each value.
func roundedType(name, excess string, texts ...string) *sqlType {
	t := orderedType(name, texts...)
	t.excess = excess
	return t
}

// timeType returns a type whose values are one unit apart.
func timeType(name, unit string, texts ...string) *sqlType {
	t := orderedType(name, texts...)
	t.unit = unit
	return t
}

// unboundedType returns a numeric type with infinities and NaN, which PostgreSQL sorts last.
func unboundedType(name string, postgres bool) *sqlType {
	texts := []string{"-Infinity", "-0.1", "0", "0.1", "Infinity"}
	if postgres {
		return orderedType(name, append(texts, "NaN")...)
	}
	return orderedType(name, append([]string{"NaN"}, texts...)...)
}

// orderedType returns a type whose values are given in ascending order.
func orderedType(name string, texts ...string) *sqlType {
	t := &sqlType{name: name}
	for i, s := range texts {
		t.values = append(t.values, value{numberKind, float64(i), s})
	}
	return t
}

// subtype returns a type with some of the values of t. Each text is a prefix of its text in t.
func subtype(t *sqlType, name string, texts ...string) *sqlType {
	return &sqlType{name: name, wider: t, values: each(texts, func(s string) value {
		return value{numberKind, float64(slices.IndexFunc(t.values, func(v value) bool { return strings.HasPrefix(v.s, s) })), s}
	})}
}

// numericType returns a type with arithmetic. Its values must be exact in binary.
func numericType(name string, texts ...string) *sqlType {
	t := orderedType(name, texts...)
	for i, s := range texts {
		t.values[i].n, _ = strconv.ParseFloat(s, 64)
	}
	return t
}

var (
	intType     = numericType("INT8", "-2", "-1", "0", "1", "2", "3", "4", "5", "6", "7")
	decimalType = numericType("DECIMAL", "-1.5", "-1", "0", "0.0", "0.5", "1", "1.0", "1.00", "1.5", "2", "2.50", "10")
	floatType   = numericType("FLOAT8", "-1.5", "-1", "-0", "0", "0.5", "1", "2", "2.5")
	boolType    = orderedType("BOOL", "false", "true")
	textType    = &sqlType{name: "TEXT", values: each([]string{"", "%", "_b", "A", "a", "a ", "a%", "a.b", `a\`, `a\b`, "a_", "aB", "ab", "abb", "a€", "a\U0010FFFF", "b", "b'"}, text)}
	enumType    = orderedType("mood", "sad", "", "calm", "Glad")
	arrayType   = orderedType("INT8[]", "{}", "{0}", "{1}", "{1,1}", "{1,2}", "{2}", "{2,1,0}", "{3,NULL}")
	jsonType    = orderedType("JSONB", `null`, `"a"`, `1`, `true`, `["a"]`, `[1]`, `[[]]`, `[[1]]`, `[{}]`, `[{"a": 1}]`, `[1, 1]`, `[1, 2]`, `{}`,
		`{"a": null}`, `{"a": 1}`, `{"a": []}`, `{"a": [1]}`, `{"a": [1, 2]}`, `{"a": {}}`, `{"a": {"b": 1}}`, `{"b": 1}`, `{"a": 1, "b": 1}`)
	wideNumberType = orderedType("DECIMAL", "-9223372036854775809", "-9223372036854775808", "-9223372036854775807", "-32768", "-1", "-0.1", "0",
		"32766", "32767", "32767.4", "32768", "9223372036854775806", "9223372036854775807", "9223372036854775808")
	timestampType = orderedType("TIMESTAMP", "-infinity", "1969-12-31 00:00:00", "1969-12-31 23:59:59.999999", "1970-01-01 00:00:00",
		"1970-01-01 00:00:00.000001", "2000-02-29 00:00:00", "2000-02-29 12:00:00", "2000-03-01 00:00:00", "infinity")
	collatedType = orderedType(`TEXT COLLATE "en-x-icu"`, "", "a", "A", "á", "ab", "b", "B")
	// comparedTypes are only compared. Their values are extremes and direct neighbours.
	comparedTypes = []*sqlType{
		wideNumberType, timestampType,
		subtype(wideNumberType, "INT8", "-9223372036854775808", "-9223372036854775807", "-32768", "-1", "0", "32767", "32768", "9223372036854775806", "9223372036854775807"),
		subtype(wideNumberType, "INT2", "-32768", "-1", "0", "32766", "32767"),
		subtype(timestampType, "DATE", "-infinity", "1969-12-31", "1970-01-01", "2000-02-29", "2000-03-01", "infinity"),
		orderedType("TIME", "00:00:00", "00:00:00.000001", "12:00:00", "23:59:59.999999", "24:00:00"),
		orderedType("INTERVAL", "-25:00:00", "-1 days", "00:00:00", "1 day", "25:00:00", "29 days", "1 mon", "31 days"),
		orderedType("BYTEA", `\x`, `\x00`, `\x0000`, `\x0001`, `\x00ff`, `\x01`, `\xff`, `\xff00`, `\xffff`),
		orderedType("TIMETZ", "00:00:00+15", "01:00:00+01", "00:00:00+00", "23:00:00+00", "24:00:00+00", "23:00:00-01", "23:00:00-15"),
		orderedType("INET", "0.0.0.0/0", "10.0.0.0/8", "10.0.0.1/8", "10.0.0.0", "10.0.0.1", "255.255.255.255", "::", "::1"),
		orderedType("TEXT[]", `{}`, `{""}`, `{"",a}`, `{a}`, `{a,""}`, `{a,b}`, `{ab}`),
		collatedType,
		spelledType("INTERVAL", "00:00:00", "1 day -24:00:00", "1 day", "24:00:00", "1 mon", "30 days"),
		spelledType("DECIMAL[]", "{0}", "{0.0}", "{1}", "{1.00}", "{1,10}", "{1.0,10.0}"),
		spelledType("JSONB", "1", "1.0", "[10]", "[10.0]", `{"a": 0}`, `{"a": 0.00}`),
		roundedType("DECIMAL(3,1)", "4", "-99.9", "-0.1", "0.0", "0.1", "1.0", "10.0", "99.9"),
		roundedType("TIMESTAMP(0)", ".4", "1969-12-31 23:59:59", "1970-01-01 00:00:00", "1970-01-01 00:00:01", "2000-02-29 23:59:59"),
		roundedType("VARCHAR(2)", " ", " a", "a ", "aa", "ab", "a€", "€€"),
		timeType("DATE", "days", "2000-02-27", "2000-02-28", "2000-02-29", "2000-03-01", "2000-03-02"),
		timeType("TIME", "hours", "00:00:00", "01:00:00", "02:00:00", "03:00:00"),
		timeType("TIMESTAMPTZ", "hours", "1969-12-31 22:00:00+00", "1969-12-31 23:00:00+00", "1970-01-01 00:00:00+00", "1970-01-01 01:00:00+00"),
		orderedType("VARBIT", "", "0", "00", "01", "1", "10", "100000000", "11"),
		orderedType("UUID", "00000000-0000-0000-0000-000000000000", "00000000-0000-0000-0000-000000000001", "80000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff"),
	}
)

func (t *sqlType) isNumeric() bool { return t == intType || t == decimalType || t == floatType }

// hasDistances reports whether a RANGE frame over the type can have offsets.
func (t *sqlType) hasDistances() bool { return t.isNumeric() || t.unit != "" }

// hasSpellings reports whether equal values of the type can print differently.
func (t *sqlType) hasSpellings() bool { return t == decimalType || t == floatType || t.spelled }

func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

func each[T, U any](list []T, f func(T) U) []U { return lists.Map(list, f) }

func filter[T any](list []T, keep func(T) bool) []T { return lists.Filter(list, keep) }

func commas(list []string) string { return strings.Join(list, ", ") }
