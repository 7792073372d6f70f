package builtins

import (
	"strconv"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/internal/trigram"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// trigramMeasure returns the similarity of two texts, from 0 to 1.
type trigramMeasure func(c *scalar.Context, a, b string) (float32, error)

func wordSimilarity(strict bool) trigramMeasure {
	return func(c *scalar.Context, a, b string) (float32, error) {
		return trigram.WordSimilarity(a, b, strict, c.Spend)
	}
}

func addTrigrams(b *tables) {
	for _, m := range []struct {
		name              string
		similar, distance []string // an operator and its commutator
		measure           trigramMeasure
	}{
		{"similarity", []string{"%"}, []string{"<->"}, func(_ *scalar.Context, a, b string) (float32, error) { return trigram.Similarity(a, b), nil }},
		{"word_similarity", []string{"<%", "%>"}, []string{"<<->", "<->>"}, wordSimilarity(false)},
		{"strict_word_similarity", []string{"<<%", "%>>"}, []string{"<<<->", "<->>>"}, wordSimilarity(true)},
	} {
		b.register(scalar.Immutable, []def{{m.name + "(text, text) float4", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			score, err := m.measure(c, text(a[0]), text(a[1]))
			return types.Float(score), err
		}}})
		distance := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			score, err := m.measure(c, text(a[0]), text(a[1]))
			return types.Float(1 - score), err
		}
		similar := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			threshold, err := trigramThreshold(c, m.name, nil)
			if err != nil {
				return nil, err
			}
			score, err := m.measure(c, text(a[0]), text(a[1]))
			return types.Bool(float64(score) >= threshold), err
		}
		for i := range m.similar {
			b.registerOperatorsAs(scalar.Stable, []def{{m.similar[i] + "(text, text) bool", similar}})
			b.registerOperators([]def{{m.distance[i] + "(text, text) float4", distance}})
			similar, distance = commuted(similar), commuted(distance)
		}
	}
	b.register(scalar.Immutable, []def{{"show_trgm(text) text[]", pure(func(a []types.Datum) types.Datum {
		var items []types.Datum
		for _, s := range trigram.Show(text(a[0])) {
			items = append(items, types.String(s))
		}
		return types.NewArray(types.StringType, items)
	})}})
	b.register(scalar.Stable, []def{{"show_limit() float4", similarityLimit}})
	b.register(scalar.Volatile, []def{{"set_limit(float4) float4", similarityLimit}})
}

// trigramThreshold returns the session's threshold for a measure, after setting it unless value is nil.
func trigramThreshold(c *scalar.Context, measure string, value *string) (float64, error) {
	if c == nil || c.Session == nil {
		return 0, sqlstate.New(sqlstate.FeatureNotSupported, "the threshold of %s needs a session", measure)
	}
	s, err := c.Session.Setting("pg_trgm."+measure+"_threshold", value, false)
	if err != nil {
		return 0, err
	}
	return strconv.ParseFloat(s, 64)
}

func similarityLimit(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	var value *string
	if len(a) > 0 {
		value = new(types.FormatText(a[0], types.Float4Type, nil))
	}
	limit, err := trigramThreshold(c, "similarity", value)
	return types.Float(float32(limit)), err
}
