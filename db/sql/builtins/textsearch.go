package builtins

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/internal/tsearch"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// defaultConfig is the only value of default_text_search_config.
const defaultConfig = tsearch.English

func addTextSearch(b *tables) {
	b.addConfigured("to_tsvector", "text", "tsvector", func(c tsearch.Config, d types.Datum) (types.Datum, error) {
		return vectorDatum(c.Vector(text(d)))
	})
	b.addConfigured("to_tsvector", "jsonb", "tsvector", func(c tsearch.Config, d types.Datum) (types.Datum, error) {
		return vectorDatum(c.Vector(appendJSONStrings(nil, json(d))...))
	})
	addQuery := func(name string, parse func(tsearch.Config, string) (*tsearch.Query, error)) {
		b.addConfigured(name, "text", "tsquery", func(c tsearch.Config, d types.Datum) (types.Datum, error) { return queryDatum(parse(c, text(d))) })
	}
	addQuery("to_tsquery", tsearch.Config.Query)
	addQuery("plainto_tsquery", tsearch.Config.PlainQuery)
	addQuery("phraseto_tsquery", tsearch.Config.PhraseQuery)
	addQuery("websearch_to_tsquery", tsearch.Config.WebQuery)
	b.registerOperators([]def{
		{"@@(tsvector, tsquery) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(tsvector(a[0]).Matches(tsquery(a[1]))), nil
		}},
		{"@@(tsquery, tsvector) bool", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(tsvector(a[1]).Matches(tsquery(a[0]))), nil
		}},
		{"||(tsvector, tsvector) tsvector", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return vectorDatum(tsvector(a[0]).Concat(tsvector(a[1])))
		}},
		{"||(tsquery, tsquery) tsquery", combineQueries(tsearch.Or)},
		{"&&(tsquery, tsquery) tsquery", combineQueries(tsearch.And)},
		{"<->(tsquery, tsquery) tsquery", combineQueries(tsearch.Phrase)},
		{"!!(tsquery) tsquery", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if q := tsquery(a[0]); q != nil {
				return queryDatum(&tsearch.Query{Op: tsearch.Not, Right: q}, nil)
			}
			return a[0], nil
		}},
	})
	b.registerOperatorsAs(scalar.Stable, []def{{"@@(text, tsquery) bool", textMatches}, {"@@(text, text) bool", textMatches}})
	b.register(scalar.Stable, []def{{"get_current_ts_config() regconfig", func(*scalar.Context, []types.Datum) (types.Datum, error) {
		return types.Canonical{Of: types.RegConfigFamily, Text: defaultConfig.String()}, nil
	}}})
	b.register(scalar.Immutable, []def{
		{"tsquery_phrase(tsquery, tsquery) tsquery", combineQueries(tsearch.Phrase)},
		{"tsquery_phrase(tsquery, tsquery, int) tsquery", combineQueries(tsearch.Phrase)},
		{"numnode(tsquery) int4", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(tsquery(a[0]).Size()), nil
		}},
		{"length(tsvector) int4", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(len(tsvector(a[0]))), nil
		}},
		{"strip(tsvector) tsvector", stripPositions},
		{`setweight(tsvector, "char") tsvector`, setWeight}, {`setweight(tsvector, "char", text[]) tsvector`, setWeight},
		{"ts_delete(tsvector, text) tsvector", deleteLexemes}, {"ts_delete(tsvector, text[]) tsvector", deleteLexemes},
		{"tsvector_to_array(tsvector) text[]", vectorToArray}, {"array_to_tsvector(text[]) tsvector", arrayToVector},
		{"ts_rank(tsvector, tsquery) float4", textRank}, {"ts_rank(tsvector, tsquery, int) float4", textRank},
		{"ts_rank(float4[], tsvector, tsquery) float4", textRank}, {"ts_rank(float4[], tsvector, tsquery, int) float4", textRank},
	})
}

// addConfigured registers a function with and without a configuration as its first argument.
func (b *tables) addConfigured(name, param, result string, f func(tsearch.Config, types.Datum) (types.Datum, error)) {
	b.register(scalar.Immutable, []def{{name + "(regconfig, " + param + ") " + result, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return f(tsearch.Config(a[0].(types.Canonical).Text), a[1])
	}}})
	b.register(scalar.Stable, []def{{name + "(" + param + ") " + result, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return f(defaultConfig, a[0])
	}}})
}

func tsvector(d types.Datum) tsearch.Vector {
	v, _ := tsearch.ParseVector(d.(types.Canonical).Text) // canonical text is valid
	return v
}

func tsquery(d types.Datum) *tsearch.Query {
	q, _ := tsearch.ParseQuery(d.(types.Canonical).Text) // canonical text is valid
	return q
}

func vectorDatum(v tsearch.Vector, err error) (types.Datum, error) {
	if err != nil {
		return nil, err
	}
	return types.Canonical{Of: types.TSVectorFamily, Text: v.String()}, nil
}

// queryDatum parses the text of the query, to be sure that it is within the parser's limits.
func queryDatum(q *tsearch.Query, err error) (types.Datum, error) {
	if err != nil {
		return nil, err
	}
	return types.ParseText(q.String(), types.TSQueryType, nil)
}

func appendJSONStrings(list []string, j *types.JSON) []string {
	if j.Kind == types.JSONString {
		return append(list, j.Str)
	}
	for _, item := range j.Items {
		list = appendJSONStrings(list, item)
	}
	return list
}

func combineQueries(op tsearch.Op) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		distance := 1
		if len(a) > 2 {
			distance = int(integer(a[2]))
		}
		return queryDatum(tsearch.Combine(op, tsquery(a[0]), tsquery(a[1]), distance), tsearch.CheckDistance(distance))
	}
}

func textMatches(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	v, err := defaultConfig.Vector(text(a[0]))
	if err != nil {
		return nil, err
	}
	if words, ok := a[1].(types.String); ok {
		q, err := defaultConfig.PlainQuery(string(words))
		return types.Bool(v.Matches(q)), err
	}
	return types.Bool(v.Matches(tsquery(a[1]))), nil
}

func stripPositions(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	v := tsvector(a[0])
	for i := range v {
		v[i].Positions = nil
	}
	return vectorDatum(v, nil)
}

// wordSet returns the words of a text or a text array.
func wordSet(d types.Datum) map[string]bool {
	items, words := []types.Datum{d}, map[string]bool{}
	if list, ok := d.(*types.Array); ok {
		items = list.Items
	}
	for _, item := range items {
		if item != nil {
			words[text(item)] = true
		}
	}
	return words
}

func setWeight(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	weight, ok := tsearch.ParseWeight((text(a[1]) + " ")[0])
	if !ok {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized weight: %q", text(a[1]))
	}
	v, only := tsvector(a[0]), wordSet(a[len(a)-1])
	for _, l := range v {
		for i := 0; i < len(l.Positions) && (len(a) == 2 || only[l.Word]); i++ {
			l.Positions[i].Weight = weight
		}
	}
	return vectorDatum(v, nil)
}

func deleteLexemes(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	words := wordSet(a[1])
	return vectorDatum(slices.DeleteFunc(tsvector(a[0]), func(l tsearch.Lexeme) bool { return words[l.Word] }), nil)
}

func vectorToArray(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	var words []types.Datum
	for _, l := range tsvector(a[0]) {
		words = append(words, types.String(l.Word))
	}
	return types.NewArray(types.StringType, words), nil
}

func arrayToVector(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	var list []tsearch.Lexeme
	for _, item := range array(a[0]).Items {
		if item == nil {
			return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "lexeme array may not contain nulls")
		}
		if text(item) == "" {
			return nil, sqlstate.New("2200F", "lexeme array may not contain empty strings")
		}
		list = append(list, tsearch.Lexeme{Word: text(item)})
	}
	return vectorDatum(tsearch.NewVector(list))
}
