package types

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"simulacrum/db/codec"

	"github.com/cockroachdb/apd/v3"
)

// The JSON values without content. They must not be changed.
var (
	NullJSON  = &JSON{Kind: JSONNull}
	TrueJSON  = &JSON{Kind: JSONTrue}
	FalseJSON = &JSON{Kind: JSONFalse}
)

// BoolJSON returns true or false.
func BoolJSON(b bool) *JSON {
	if b {
		return TrueJSON
	}
	return FalseJSON
}

// StringJSON returns a string.
func StringJSON(s string) *JSON { return &JSON{Kind: JSONString, Str: s} }

// NumberJSON returns a number.
func NumberJSON(d *apd.Decimal) *JSON { return &JSON{Kind: JSONNumber, Num: d} }

// IntJSON returns a number.
func IntJSON(i int64) *JSON { return NumberJSON(apd.New(i, 0)) }

// ArrayJSON returns an array.
func ArrayJSON(items []*JSON) *JSON { return &JSON{Kind: JSONArray, Items: items} }

// ObjectJSON returns an object of keys and their values. Of equal keys the last one counts.
func ObjectJSON(keys []string, values []*JSON) *JSON {
	order := make([]int, len(keys))
	for i := range order {
		order[i] = i
	}
	sort.SliceStable(order, func(i, j int) bool { return keys[order[i]] < keys[order[j]] })
	o := &JSON{Kind: JSONObject, Keys: make([]string, 0, len(keys)), Items: make([]*JSON, 0, len(keys))}
	for _, i := range order {
		if n := len(o.Keys); n > 0 && o.Keys[n-1] == keys[i] {
			o.Items[n-1] = values[i]
			continue
		}
		o.Keys, o.Items = append(o.Keys, keys[i]), append(o.Items, values[i])
	}
	return o
}

// Field returns the value of an object's key, or nil.
func (j *JSON) Field(key string) *JSON {
	if j.Kind != JSONObject {
		return nil
	}
	if i, ok := slices.BinarySearch(j.Keys, key); ok {
		return j.Items[i]
	}
	return nil
}

// At returns an element of an array, or nil; negative indexes count from the end.
func (j *JSON) At(i int) *JSON {
	if i < 0 {
		i += len(j.Items)
	}
	if j.Kind != JSONArray || i < 0 || i >= len(j.Items) {
		return nil
	}
	return j.Items[i]
}

// Compare orders JSON as PostgreSQL does: objects above arrays, booleans, numbers, strings and null;
// arrays and objects with more elements above those with fewer. An empty array is lowest, but only
// at the top level.
func (j *JSON) Compare(k *JSON) int {
	if j.Kind != k.Kind {
		return cmp.Compare(j.rank(), k.rank())
	}
	return j.compareNested(k)
}

func (j *JSON) compareNested(k *JSON) int {
	if j.Kind != k.Kind {
		return cmp.Compare(j.Kind, k.Kind)
	}
	switch j.Kind {
	case JSONString:
		return strings.Compare(j.Str, k.Str)
	case JSONNumber:
		return CompareDecimals(j.Num, k.Num)
	case JSONArray, JSONObject:
		if c := cmp.Compare(len(j.Items), len(k.Items)); c != 0 {
			return c
		}
		for i := range j.Items {
			if j.Kind == JSONObject {
				if c := strings.Compare(j.Keys[i], k.Keys[i]); c != 0 {
					return c
				}
			}
			if c := j.Items[i].compareNested(k.Items[i]); c != 0 {
				return c
			}
		}
	}
	return 0
}

// rank is the place of a kind in the order. An empty array is below everything, which is how PostgreSQL has always had it.
func (j *JSON) rank() int {
	if j.Kind == JSONArray && len(j.Items) == 0 {
		return -1
	}
	return int(j.Kind)
}

func (j *JSON) memory() int64 {
	n := int64(80 + len(j.Str) + 24*len(j.Items))
	for _, it := range j.Items {
		n += it.memory()
	}
	for _, k := range j.Keys {
		n += int64(len(k))
	}
	if j.Num != nil {
		n += 48
	}
	return n
}

func (j *JSON) append(b []byte) []byte {
	b = append(b, byte(j.Kind))
	switch j.Kind {
	case JSONString:
		return codec.AppendString(b, j.Str)
	case JSONNumber:
		return appendDecimal(b, j.Num)
	case JSONArray, JSONObject:
		b = codec.AppendUvarint(b, uint64(len(j.Items)))
		for i, it := range j.Items {
			if j.Kind == JSONObject {
				b = codec.AppendString(b, j.Keys[i])
			}
			b = it.append(b)
		}
	}
	return b
}

// appendKey is append with numbers that are the same when they are equal.
func (j *JSON) appendKey(b []byte) []byte {
	switch j.Kind {
	case JSONNumber:
		return appendDecimalKey(append(b, byte(j.Kind)), j.Num)
	case JSONArray, JSONObject:
		b = codec.AppendUvarint(append(b, byte(j.Kind)), uint64(len(j.Items)))
		for i, it := range j.Items {
			if j.Kind == JSONObject {
				b = codec.AppendString(b, j.Keys[i])
			}
			b = it.appendKey(b)
		}
		return b
	}
	return j.append(b)
}

func readJSON(r *codec.Reader, depth int) *JSON {
	if depth > maxDepth {
		r.Failf("JSON nested deeper than %d", maxDepth)
	}
	j := &JSON{Kind: JSONKind(r.Byte())}
	switch j.Kind {
	case JSONString:
		j.Str = r.String()
	case JSONNumber:
		j.Num = readDecimal(r)
	case JSONArray, JSONObject:
		for n := r.Count(1<<31-1, 1); n > 0 && r.Err() == nil; n-- {
			if j.Kind == JSONObject {
				j.Keys = append(j.Keys, r.String())
			}
			j.Items = append(j.Items, readJSON(r, depth+1))
		}
	}
	return j
}
