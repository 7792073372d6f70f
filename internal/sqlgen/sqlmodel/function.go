package sqlmodel

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// function is a built-in function or operator that returns NULL if an argument is NULL, unless its
// first argument is an array.
type function struct {
	format    string
	result    *sqlType
	arguments []*sqlType
	of        func(row) value
}

var functions = slices.Concat(textFunctions(), integerFunctions(), arrayFunctions(), roundings(decimalType, math.Round), roundings(floatType, math.RoundToEven))

// letters returns the characters of s from position from up to position to, counted from 0.
func letters(s string, from, to float64) string {
	all := []rune(s)
	clamp := func(n float64) int { return int(min(max(n, 0), float64(len(all)))) }
	return string(all[clamp(from):clamp(max(from, to))])
}

func length(s string) float64 { return float64(len([]rune(s))) }

// fromEnd returns n if it is not negative, and otherwise the length of s less -n.
func fromEnd(s string, n float64) float64 {
	if n < 0 {
		return length(s) + n
	}
	return n
}

func textFunctions() []function {
	define := func(format string, f func(s string, v row) string, more ...*sqlType) function {
		return function{format, textType, append([]*sqlType{textType}, more...), func(v row) value { return text(f(v[0].s, v)) }}
	}
	return []function{
		define("left(%s, (%s)::INT4)", func(s string, v row) string { return letters(s, 0, fromEnd(s, v[1].n)) }, intType),
		define("right(%s, (%s)::INT4)", func(s string, v row) string { return letters(s, length(s)-fromEnd(s, v[1].n), length(s)) }, intType),
		define("substr(%s, (%s)::INT4)", func(s string, v row) string { return letters(s, v[1].n-1, length(s)) }, intType),
		define("substr(%s, (%s)::INT4, 2)", func(s string, v row) string { return letters(s, v[1].n-1, v[1].n+1) }, intType),
		define("btrim(%s, %s)", func(s string, v row) string { return strings.Trim(s, v[1].s) }, textType),
		define("rtrim(%s)", func(s string, _ row) string { return strings.TrimRight(s, " ") }),
		define("rpad(%s, 2, %s)", func(s string, v row) string { return letters(s+v[1].s+v[1].s, 0, 2) }, textType),
		define("replace(%s, %s, 'b')", func(s string, v row) string { return strings.ReplaceAll(s, cmp.Or(v[1].s, "b"), "b") }, textType),
		define("split_part(%s, 'a', 2)", func(s string, _ row) string { return append(strings.Split(s, "a"), "")[1] }),
	}
}

func integerFunctions() []function {
	bitwise := func(format string, f func(a, b int) int) function {
		return function{format, intType, []*sqlType{intType, intType}, func(v row) value { return integer(f(int(v[0].n), int(v[1].n))) }}
	}
	return []function{
		bitwise("((%s) & (%s))", func(a, b int) int { return a & b }),
		bitwise("((%s) | (%s))", func(a, b int) int { return a | b }),
		bitwise("((%s) # (%s))", func(a, b int) int { return a ^ b }),
		{"strpos(%s, %s)", intType, []*sqlType{textType, textType}, func(v row) value {
			before, _, found := strings.Cut(v[0].s, v[1].s)
			return choose(boolean(found), number(length(before)+1), integer(0))
		}},
	}
}

// arrayFunctions returns functions of arrays. Since arrayType has a fixed set of values, a function
// that makes a new array is followed by a subscript.
func arrayFunctions() []function {
	items := func(array value) row { return slices.Concat(elements(array)...) }
	subscripted := func(format string, f func(v row) row, more ...*sqlType) function {
		return function{"(" + format + ")[%s]", intType, slices.Concat([]*sqlType{arrayType}, more, []*sqlType{intType}), func(v row) value {
			if all, i := f(v), int(v[len(v)-1].n); i >= 1 && i <= len(all) {
				return all[i-1]
			}
			return value{}
		}}
	}
	return []function{
		{"cardinality(%s)", intType, []*sqlType{arrayType}, skipNulls(func(v row) value { return integer(len(items(v[0]))) })},
		{"array_position(%s, (%s)::INT8)", intType, []*sqlType{arrayType, intType}, func(v row) value {
			i := indexOfRow(elements(v[0]), v[1:])
			return choose(boolean(i >= 0), integer(i+1), value{})
		}},
		subscripted("%s", func(v row) row { return items(v[0]) }),
		subscripted("%s || %s", func(v row) row { return append(items(v[0]), items(v[1])...) }, arrayType),
		subscripted("%s || (%s)::INT8", func(v row) row { return append(items(v[0]), v[1]) }, intType),
		subscripted("array_remove(%s, (%s)::INT8)", func(v row) row { return filter(items(v[0]), func(x value) bool { return compare(x, v[1]) != 0 }) }, intType),
	}
}

func roundings(t *sqlType, round func(float64) float64) []function {
	define := func(name string, f func(float64) float64) function {
		return function{name + "(%s)", t, []*sqlType{t}, func(v row) value { return number(f(v[0].n)) }}
	}
	return []function{define("floor", math.Floor), define("ceil", math.Ceil), define("trunc", math.Trunc), define("round", round)}
}

// functionCall returns a call with a result of type t, if there is a function for the types in use.
func (g *Generator) functionCall(s scope, t *sqlType) (expr, bool) {
	candidates := filter(functions, func(f function) bool { return f.result == t && slices.Contains(g.types, f.arguments[0]) })
	if len(candidates) == 0 {
		return expr{}, false
	}
	f := pick(g, candidates)
	arguments := each(f.arguments, func(t *sqlType) expr { return g.operand(s, t) })
	arguments[0] = g.term(s, f.arguments[0])
	if f.arguments[0] == arrayType {
		return call(t, f.format, f.of, arguments...), true
	}
	return strict(t, f.format, f.of, arguments...), true
}
