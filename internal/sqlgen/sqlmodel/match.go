package sqlmodel

import (
	"encoding/json"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// typePredicate returns a predicate that only the type of x has, if there is one.
func (g *Generator) typePredicate(s scope, x expr) (expr, bool) {
	switch {
	case x.typ.excess != "": // only an assignment may round or cut a constant
		differs := g.chance(25)
		return strict(boolType, "(%s "+when(differs, "!")+"= "+withExcess(x.typ, g.value(x.typ, 0))+")", func(row) value { return boolean(differs) }, x), true
	case x.typ == boolType:
		return oneOf(g, x, negation(x)), true
	case x.typ == textType && g.chance(10): // the pattern can change from row to row
		return strict(boolType, "(%s LIKE (%s || '%%'))", func(v row) value { return boolean(like([]rune(v[0].s), []rune(v[1].s+"%"))) },
			shuffled(g, []expr{x, g.operand(s, textType)})...), true
	case x.typ == textType:
		return g.patternMatch(x), true
	case x.typ == arrayType:
		return g.arrayPredicate(s, x), true
	case x.typ == jsonType:
		return g.jsonPredicate(s, x), true
	case x.typ.unit != "" && x.typ.name != "TIMESTAMPTZ": // its arithmetic is not immutable
		return g.comparison().scalars(g.shifted(x), g.operand(s, x.typ)), true
	case x.typ.hasSpellings() && (x.typ.isNumeric() || x.typ.name == "JSONB") && !x.inexact && g.chance(40):
		return g.comparison().scalars(cast(x, textType), cast(g.operand(scope{}, x.typ), textType)), true
	}
	return x, false
}

// shifted returns a date or a time plus or minus an interval. It has no text, so it can only be compared.
func (g *Generator) shifted(x expr) expr {
	n := g.between(-2, 2)
	operation := oneOf(g, "+ '"+strconv.Itoa(n), "- '"+strconv.Itoa(-n))
	return strict(x.typ, "(%s "+operation+" "+x.typ.unit+"'::INTERVAL)", func(v row) value {
		return choose(boolean(x.typ.name == "TIME"), integer((int(v[0].n)+n+24)%24), integer(int(v[0].n)+n))
	}, x)
}

// like reports whether s matches a pattern that does not end with an escape character.
func like(s, pattern []rune) bool {
	switch {
	case len(pattern) == 0:
		return len(s) == 0
	case pattern[0] == '%':
		return like(s, pattern[1:]) || len(s) > 0 && like(s[1:], pattern)
	case pattern[0] == '\\':
		return len(s) > 0 && s[0] == pattern[1] && like(s[1:], pattern[2:])
	}
	return len(s) > 0 && (pattern[0] == '_' || s[0] == pattern[0]) && like(s[1:], pattern[1:])
}

// pattern returns a LIKE pattern that resembles a common value, and the same as a regular expression.
// The characters in escaped are always written after the escape character.
func (g *Generator) pattern(escape, escaped string) (like, expression string) {
	wildcard := func(percent int) {
		if g.chance(percent) {
			like, expression = like+"%", expression+".*"
		}
	}
	for _, letter := range strings.Split(g.value(textType, 0).s, "") {
		switch wildcard(12); g.rng.IntN(10) {
		case 0:
			like, expression = like+"_", expression+"."
		case 1: // left out
		default:
			if strings.Contains(escaped+escape, letter) {
				like += escape
			}
			like, expression = like+letter, expression+regexp.QuoteMeta(letter)
		}
	}
	wildcard(50)
	return like, expression
}

func (g *Generator) patternMatch(x expr) expr {
	op, negated := oneOf(g, "LIKE", "LIKE", "LIKE", "LIKE", "ILIKE", "SIMILAR TO", "~", "~*"), g.optional(25, "NOT ")
	escape, escaped, clause := `\`, "%_", ""
	if op[0] != '~' && g.chance(15) {
		escape, clause = "#", " ESCAPE '#'"
	}
	if strings.HasSuffix(op, "LIKE") {
		escaped += g.optional(20, oneOf(g, "a", "b"))
	}
	pattern, expression := g.pattern(escape, escaped)
	if op[0] == '~' {
		expression = g.optional(70, "^") + expression + oneOf(g, "", "", "$", "$", "b?", "b*$", "|b")
		pattern, negated = expression, g.optional(25, "!")
	} else {
		expression = "^" + expression + "$"
	}
	if op == "ILIKE" || op == "~*" {
		expression = "(?i)" + expression
	}
	re := regexp.MustCompile(expression)
	return strict(boolType, "(%s "+negated+op+" %s"+clause+")", func(v row) value {
		return boolean(re.MatchString(v[0].s) == (negated == ""))
	}, x, g.literal(textType, text(pattern)))
}

// elements returns one row for each element of a value of arrayType.
func elements(array value) []row {
	return each(strings.FieldsFunc(array.s, func(r rune) bool { return strings.ContainsRune("{,}", r) }), func(s string) row {
		if n, err := strconv.Atoi(s); err == nil {
			return row{integer(n)}
		}
		return row{{}}
	})
}

func (g *Generator) arrayPredicate(s scope, x expr) expr {
	// found returns, for each element of b, whether a has it.
	found := func(a, b value) row {
		return each(elements(b), func(e row) value { return boolean(!hasNull(e) && indexOfRow(elements(a), e) >= 0) })
	}
	args := shuffled(g, []expr{x, g.operand(s, arrayType)})
	switch g.rng.IntN(4) {
	case 0:
		return strict(boolType, "(%s && %s)", func(v row) value { return or(found(v[0], v[1])...) }, args...)
	case 1:
		return g.quantified([]expr{g.operand(s, intType)}, "("+x.sql+")::INT8[]", func() []row {
			if array := x.eval(); !array.isNull() {
				return elements(array)
			}
			return []row{{{}}}
		})
	}
	return strict(boolType, oneOf(g, "(%s @> %s)", "(%[2]s <@ %[1]s)"), func(v row) value { return and(found(v[0], v[1])...) }, args...)
}

func parseJSON(v value) (document any) {
	if err := json.Unmarshal([]byte(v.s), &document); err != nil {
		panic(err) // the values of jsonType are valid
	}
	return document
}

// jsonContains implements @>. Only a top-level array contains its scalar elements.
func jsonContains(a, b any, top bool) bool {
	list, isList := a.([]any)
	switch b := b.(type) {
	case map[string]any:
		object, isObject := a.(map[string]any)
		return isObject && !slices.ContainsFunc(slices.Sorted(maps.Keys(b)), func(key string) bool {
			field, exists := object[key]
			return !exists || !jsonContains(field, b[key], false)
		})
	case []any:
		return isList && !slices.ContainsFunc(b, func(wanted any) bool {
			return !slices.ContainsFunc(list, func(element any) bool { return jsonContains(element, wanted, false) })
		})
	}
	return a == b || top && slices.Contains(list, b)
}

// jsonPredicate returns a test for keys or for containment, or a comparison of a field.
func (g *Generator) jsonPredicate(s scope, x expr) expr {
	key, other := g.literal(textType, text(oneOf(g, "a", "a", "b"))), g.operand(s, jsonType)
	if g.chance(40) { // two arbitrary documents seldom contain each other
		whole := parseJSON(g.value(jsonType, 0))
		other = g.literal(jsonType, pick(g, filter(jsonType.values, func(part value) bool { return jsonContains(whole, parseJSON(part), true) })))
	}
	field := func(v row) (any, bool) {
		object, _ := parseJSON(v[0]).(map[string]any)
		f, exists := object[v[1].s]
		return f, exists
	}
	hasKey := func(v row) value {
		_, exists := field(v)
		return boolean(exists || jsonContains(parseJSON(v[0]), v[1].s, true))
	}
	onField := func(op string, holds func(a, b any) bool) expr {
		return strict(boolType, "((%s -> %s) "+op+" %s)", func(v row) value {
			f, exists := field(v)
			return choose(boolean(exists), boolean(holds(f, parseJSON(v[2]))), value{})
		}, x, key, oneOf(g, other, g.literal(jsonType, pick(g, jsonType.values))))
	}
	switch g.rng.IntN(8) {
	case 0:
		return strict(boolType, "(%s ? %s)", hasKey, x, key)
	case 4:
		keys, all := repeat(g.rng.IntN(3), func() value { return text(oneOf(g, "a", "b")) }), g.chance(50)
		return strict(boolType, "(%s ?"+when(all, "&")+when(!all, "|")+" '{"+joined(keys, ",")+"}'::TEXT[])", func(v row) value {
			found := each(keys, func(k value) value { return hasKey(row{v[0], k}) })
			return choose(boolean(all), and(found...), or(found...))
		}, x)
	case 1, 2:
		return onField("=", reflect.DeepEqual)
	case 3:
		return onField("@>", func(a, b any) bool { return jsonContains(a, b, true) })
	}
	return strict(boolType, oneOf(g, "(%s @> %s)", "(%[2]s <@ %[1]s)"), func(v row) value {
		return boolean(jsonContains(parseJSON(v[0]), parseJSON(v[1]), true))
	}, shuffled(g, []expr{x, other})...)
}
