package builtins

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// citext holds the overloads of the extension citext. They are not in all, so that pg_proc and
// pg_operator do not refer to a type that a database may lack. Other functions take citext as text.
var citext = buildCIText()

// tablesFor returns contrib, rawJSON or citext if it has overloads of a name that apply to the arguments, and
// otherwise all.
//
// As in PostgreSQL, an operator ignores case if its left side is citext, and a function only if its
// second argument is not text.
func tablesFor(name string, args []*types.Type) *tables {
	if b := userRangeTables(args...); b != nil && len(b.functions[name])+len(b.operators[name]) > 0 {
		return b
	}
	if contrib.functions[name] != nil || contrib.sets[name] != nil {
		return contrib
	}
	if len(args) > 0 && args[0].Family == types.RawJSONFamily && hasRawJSONForm(name) {
		return rawJSON
	}
	if len(args) == 0 || args[0].Family != types.CITextFamily {
		return all
	}
	if len(citext.operators[name])+len(citext.aggregates[name]) > 0 || strings.HasSuffix(name, "like_escape") && len(citext.functions[name]) > 0 {
		return citext
	}
	if len(citext.functions[name])+len(citext.sets[name]) > 0 && len(args) > 1 && args[1].Family != types.StringFamily {
		return citext
	}
	return all
}

// withText returns a function that calls eval with text in place of its first argument.
func withText(eval evalFunc) evalFunc {
	return func(c *scalar.Context, a []types.Datum) (types.Datum, error) { return eval(c, firstAsText(a)) }
}

func firstAsText(a []types.Datum) []types.Datum {
	a = slices.Clone(a)
	a[0] = types.String(a[0].(types.CIText))
	return a
}

// ignoringCase returns the arguments of a regular expression function, whose flags are at the given
// index, with the flag i. A later flag c overrides it.
func ignoringCase(a []types.Datum, flags int) []types.Datum {
	if a = firstAsText(a); len(a) == flags {
		return append(a, types.String("i"))
	}
	a[flags] = "i" + a[flags].(types.String)
	return a
}

func buildCIText() *tables {
	b := newTables()
	for _, op := range []struct{ name, folding string }{
		{"LIKE", "ILIKE"}, {"NOT LIKE", "NOT ILIKE"}, {"~~", "~~*"}, {"!~~", "!~~*"}, {"~", "~*"}, {"!~", "!~*"},
	} {
		b.registerOperators([]def{{op.name + "(citext, text) bool", withText(all.operators[op.folding][0].Eval)}})
	}
	b.registerAggregates([]agg{
		{signature: "min(citext) citext", new: func(*scalar.Context) scalar.State { return &extreme{want: -1} }},
		{signature: "max(citext) citext", new: func(*scalar.Context) scalar.State { return &extreme{want: 1} }},
	})
	withFlags := func(flags int, eval evalFunc) evalFunc {
		return func(c *scalar.Context, a []types.Datum) (types.Datum, error) { return eval(c, ignoringCase(a, flags)) }
	}
	for _, flags := range []string{"", ", text"} {
		b.register(scalar.Immutable, []def{
			{"regexp_match(citext, text" + flags + ") text[]", withFlags(2, regexpMatch)},
			{"regexp_split_to_array(citext, text" + flags + ") text[]", withFlags(2, regexpSplit)},
			{"regexp_replace(citext, text, text" + flags + ") text", withFlags(3, regexpReplace)},
		})
		b.registerSets([]set{
			{"regexp_matches(citext, text" + flags + ")", "regexp_matches text[]", func(c *scalar.Context, a []types.Datum) (rows, error) {
				return regexpMatches(c, ignoringCase(a, 2))
			}},
			{"regexp_split_to_table(citext, text" + flags + ")", "regexp_split_to_table text", func(c *scalar.Context, a []types.Datum) (rows, error) {
				return regexpTable(c, ignoringCase(a, 2))
			}},
		})
	}
	b.register(scalar.Immutable, []def{
		{"like_escape(citext, text, text) bool", withText(all.functions["ilike_escape"][0].Eval)},
		{"strpos(citext, text) int4", withText(citextStrpos)},
		{"replace(citext, text, text) text", withText(citextReplace)},
		{"split_part(citext, text, int) text", withText(citextSplitPart)},
		{"translate(citext, text, text) text", withText(citextTranslate)},
	})
	return b
}

func citextStrpos(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	return strpos(c, []types.Datum{types.String(strings.ToLower(text(a[0]))), types.String(strings.ToLower(text(a[1])))})
}

// The following functions are defined as in the extension, in terms of others.

func citextReplace(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	return regexpReplace(c, []types.Datum{a[0], types.String(regexp.QuoteMeta(text(a[1]))), a[2], types.String("gi")})
}

func citextSplitPart(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	parts, err := regexpSplit(c, []types.Datum{a[0], types.String(regexp.QuoteMeta(text(a[1]))), types.String("i")})
	if n := integer(a[2]); err == nil && n >= 1 && n <= int64(len(array(parts).Items)) {
		return array(parts).Items[n-1], nil
	}
	return nil, err
}

func citextTranslate(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	s, err := translate(c, []types.Datum{a[0], types.String(strings.ToLower(text(a[1]))), a[2]})
	if err != nil {
		return nil, err
	}
	return translate(c, []types.Datum{s, types.String(strings.ToUpper(text(a[1]))), a[2]})
}
