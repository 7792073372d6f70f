// Package stats holds what the optimizer knows of a table's contents: equi-depth histograms and
// distinct counts, how they are made from samples, and how they answer.
//
// Values are compared as the keys of an ascending index compare, so that one histogram serves every type.
package stats

import (
	"bytes"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/types"
)

// Histogram answers which part of a table's rows has values in a range.
type Histogram struct {
	typ     *types.Type
	buckets []catalog.Bucket
	before  []float64 // rows in the buckets before each
	total   float64
	most    float64 // rows with the most common value
}

// End is one end of a range of values.
type End struct {
	Value types.Datum
	Out   bool
	Open  bool
}

// NewHistogram prepares buckets for questions; without buckets it returns nil.
func NewHistogram(t *types.Type, buckets []catalog.Bucket) *Histogram {
	if len(buckets) == 0 {
		return nil
	}
	h := &Histogram{typ: t, buckets: buckets, before: make([]float64, len(buckets))}
	for i := range buckets {
		h.before[i] = h.total
		h.total += float64(buckets[i].Equal + buckets[i].Less)
		h.most = max(h.most, float64(buckets[i].Equal), float64(buckets[i].Less)/float64(max(buckets[i].DistinctLess, 1)))
	}
	if h.total == 0 {
		return nil
	}
	return h
}

// Equal estimates which part of the rows has the value d.
func (h *Histogram) Equal(d types.Datum) float64 {
	key, ok := h.keyOf(d)
	if !ok {
		return 1 / h.total
	}
	i, found := h.find(key)
	switch {
	case i == len(h.buckets):
		return 0.5 / h.total
	case found:
		return float64(h.buckets[i].Equal) / h.total
	case h.buckets[i].DistinctLess == 0:
		return 0.5 / h.total
	}
	return float64(h.buckets[i].Less) / float64(h.buckets[i].DistinctLess) / h.total
}

// MostCommon estimates the share of the rows that have the most common value.
func (h *Histogram) MostCommon() float64 { return h.most / h.total }

// Between estimates which part of the rows lies between two ends.
func (h *Histogram) Between(lo, hi End) float64 {
	from, to := 0.0, h.total
	if !lo.Open {
		from = h.below(lo.Value, lo.Out)
	}
	if !hi.Open {
		to = h.below(hi.Value, !hi.Out)
	}
	return max(to-from, 0.5) / h.total
}

func (h *Histogram) find(key []byte) (int, bool) {
	return slices.BinarySearchFunc(h.buckets, key, func(b catalog.Bucket, k []byte) int { return bytes.Compare(b.Upper, k) })
}

// below estimates how many rows are below d, or up to it.
func (h *Histogram) below(d types.Datum, included bool) float64 {
	key, ok := h.keyOf(d)
	if !ok {
		return h.total / 2
	}
	i, found := h.find(key)
	if i == len(h.buckets) {
		return h.total
	}
	b := &h.buckets[i]
	if found {
		n := h.before[i] + float64(b.Less)
		if included {
			n += float64(b.Equal)
		}
		return n
	}
	if i == 0 {
		return float64(b.Less) / 2
	}
	return h.before[i] + float64(float64(b.Less)*h.position(d, key, i))
}

// position tells where d lies within a bucket, from 0 to 1.
func (h *Histogram) position(d types.Datum, key []byte, i int) float64 {
	low, err := row.DecodeKey(h.typ, h.buckets[i-1].Upper)
	high, err2 := row.DecodeKey(h.typ, h.buckets[i].Upper)
	if err != nil || err2 != nil {
		return 0.5
	}
	x, ok := number(d)
	l, okLow := number(low)
	u, okHigh := number(high)
	if !ok || !okLow || !okHigh || u <= l {
		return between(h.buckets[i-1].Upper, key, h.buckets[i].Upper)
	}
	return min(max((x-l)/(u-l), 0), 1)
}

// number returns values that have distances as numbers.
func number(d types.Datum) (float64, bool) {
	switch d := d.(type) {
	case types.Int:
		return float64(d), true
	case types.Float:
		return float64(d), true
	case types.Decimal:
		f, err := d.Float64()
		return f, err == nil
	case types.Date:
		return float64(d), true
	case types.Time:
		return float64(d), true
	case types.Timestamp:
		return float64(d), true
	case types.TimestampTZ:
		return float64(d), true
	}
	return 0, false
}

// between tells where key lies between low and high, from 0 to 1: by the first seven bytes from where those two differ.
func between(low, key, high []byte) float64 {
	n := 0
	for n < len(low) && n < len(high) && low[n] == high[n] {
		n++
	}
	word := func(b []byte) float64 {
		x := uint64(0)
		for i := range 7 {
			x <<= 8
			if n+i < len(b) {
				x |= uint64(b[n+i])
			}
		}
		return float64(x)
	}
	l, k, u := word(low), word(key), word(high)
	if u <= l {
		return 0.5
	}
	return min(max((k-l)/(u-l), 0), 1)
}

// keyOf returns d as the key of an ascending index has it. Constants may be of another type of the same family.
func (h *Histogram) keyOf(d types.Datum) ([]byte, bool) {
	if d == nil || d.Family() != h.typ.Family {
		return nil, false
	}
	key, err := row.EncodeKey(nil, h.typ, d, false)
	return key, err == nil
}
