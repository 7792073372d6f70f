package builtins

import (
	"math"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/internal/tsearch"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// The conversions in this file round where PostgreSQL does, and keep the compiler from fusing operations.

// rankWeights is the value of an occurrence, by its tsearch.Weight.
type rankWeights [4]float32

// The bits of ts_rank's last argument. Each divides the rank by something.
const (
	byLogLength   = 1
	byLength      = 2
	byLexemes     = 8
	byLogLexemes  = 16
	byRankPlusOne = 32
)

// textRank implements ts_rank.
func textRank(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	weights := rankWeights{0.1, 0.2, 0.4, 1}
	if given, ok := a[0].(*types.Array); ok {
		if err := weights.set(given); err != nil {
			return nil, err
		}
		a = a[1:]
	}
	v, q := tsvector(a[0]), tsquery(a[1])
	if len(v) == 0 || q == nil {
		return types.Float(0), nil
	}
	operands := appendOperands(nil, q)
	slices.SortStableFunc(operands, func(a, b *tsearch.Query) int { return strings.Compare(a.Word, b.Word) })
	operands = slices.CompactFunc(operands, func(a, b *tsearch.Query) bool { return a.Word == b.Word })
	var rank float32
	if (q.Op == tsearch.And || q.Op == tsearch.Phrase) && len(operands) > 1 {
		rank = weights.byProximity(v, operands)
	} else {
		rank = weights.byFrequency(v, operands)
	}
	if len(a) > 2 {
		rank = normalizeRank(rank, v, integer(a[2]))
	}
	return types.Float(rank), nil
}

func (w *rankWeights) set(given *types.Array) error {
	if len(given.Dims) > 1 || len(given.Items) < len(w) {
		return sqlstate.New(sqlstate.ArraySubscriptError, "array of weight must have one dimension and %d elements", len(w))
	}
	for i := range w {
		switch d := given.Items[i]; {
		case d == nil:
			return sqlstate.New(sqlstate.NullValueNotAllowed, "array of weight must not contain nulls")
		case float(d) > 1:
			return sqlstate.New(sqlstate.InvalidParameterValue, "weight out of range")
		case float(d) >= 0:
			w[i] = float32(float(d))
		}
	}
	return nil
}

func appendOperands(list []*tsearch.Query, q *tsearch.Query) []*tsearch.Query {
	switch {
	case q == nil:
		return list
	case q.Op == tsearch.Operand:
		return append(list, q)
	}
	return appendOperands(appendOperands(list, q.Right), q.Left)
}

// occurrences returns the positions of a lexeme, or one at the end if it has none.
func occurrences(l tsearch.Lexeme) []tsearch.Position {
	if len(l.Positions) == 0 {
		return []tsearch.Position{{At: tsearch.MaxPosition}}
	}
	return l.Positions
}

// byFrequency counts the heaviest occurrence of each operand in full, and the nth one by 1/n².
func (w *rankWeights) byFrequency(v tsearch.Vector, operands []*tsearch.Query) (rank float32) {
	const limit = 1.64493406685 // of the sum of 1/n²
	for _, q := range operands {
		for _, l := range v.Find(q) {
			var sum, heaviest, counted float32 = 0, -1, 0
			for i, p := range occurrences(l) {
				share := w[p.Weight] / float32((i+1)*(i+1))
				if sum += share; w[p.Weight] > heaviest {
					heaviest, counted = w[p.Weight], share
				}
			}
			rank = float32(float64(rank) + float64(float32(heaviest+sum)-counted)/limit)
		}
	}
	return rank / float32(len(operands))
}

// byProximity rates each pair of occurrences of different operands by their distance.
func (w *rankWeights) byProximity(v tsearch.Vector, operands []*tsearch.Query) float32 {
	rank := float32(-1)
	var earlier []tsearch.Lexeme
	for _, q := range operands {
		found := v.Find(q)
		for _, l := range found {
			for _, other := range earlier {
				rank = w.addPairs(rank, l, other)
			}
		}
		if len(found) > 0 {
			earlier = append(earlier, found[len(found)-1])
		}
	}
	if rank < 0 {
		return 1e-20
	}
	return rank
}

func (w *rankWeights) addPairs(rank float32, a, b tsearch.Lexeme) float32 {
	for _, p := range occurrences(a) {
		for _, q := range occurrences(b) {
			distance, closeness := max(p.At-q.At, q.At-p.At), float32(1e-30)
			if distance == 0 && len(a.Positions) > 0 && len(b.Positions) > 0 {
				continue
			}
			if distance > 0 && distance <= 100 {
				closeness = float32(1 / (1.005 + float64(0.05*expFloat(float64(float64(distance)/1.5)-2))))
			}
			pair := float32(math.Sqrt(float64(float32(w[p.Weight]*w[q.Weight]) * closeness)))
			if rank >= 0 {
				pair = float32(1 - float64((1-float64(rank))*(1-float64(pair))))
			}
			rank = pair
		}
	}
	return rank
}

func normalizeRank(rank float32, v tsearch.Vector, method int64) float32 {
	length := 0
	for _, l := range v {
		length += len(occurrences(l))
	}
	log2 := func(n int) float64 { return logFloat(float64(n)) / math.Ln2 }
	divide := func(bit int64, by float64) {
		if method&bit != 0 {
			rank = float32(float64(rank) / by)
		}
	}
	divide(byLogLength, log2(length+1))
	divide(byLength, float64(length))
	divide(byLexemes, float64(len(v)))
	divide(byLogLexemes, log2(len(v)+1))
	divide(byRankPlusOne, float64(rank+1))
	return rank
}
