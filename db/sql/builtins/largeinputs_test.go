package builtins

import (
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// callable is a function, operator or set function with concrete parameters.
type callable struct {
	name   string
	params []*types.Type
	call   func(*scalar.Context, []types.Datum) (types.Datum, error)
}

// wholeCatalog returns everything that the tables of this package declare.
func wholeCatalog() (list []callable) {
	add := func(name string, params []*types.Type, call func(*scalar.Context, []types.Datum) (types.Datum, error)) {
		f := callable{call: call}
		for _, p := range params {
			if p == anyArray {
				p = types.AnyArrayType
			}
			f.params = append(f.params, (*comparison).concrete(nil, p, types.StringType))
		}
		f.name = fmt.Sprintf("%s(%s)", name, typeList(f.params))
		if !strings.HasPrefix(name, "force_") {
			list = append(list, f)
		}
	}
	for _, b := range []*tables{all, contrib, rawJSON} {
		for _, o := range slices.Concat(sortedOverloads(b.functions), sortedOverloads(b.postgres), sortedOverloads(b.operators)) {
			if o.Eval != nil { // NewCall rewrites the others
				add(o.Name, o.Params, func(c *scalar.Context, a []types.Datum) (types.Datum, error) { return scalar.Apply(c, o, a) })
			}
		}
		for _, name := range slices.Sorted(maps.Keys(b.sets)) {
			for _, s := range b.sets[name] {
				add(name, s.Params, func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
					next, err := s.Start(c, a)
					if err == nil {
						_, err = next()
					}
					return nil, err
				})
			}
		}
	}
	return list
}

// largeInputs makes values of every type by parsing the same texts. These repeat one unit, which
// makes a search backtrack, or count up or down, which makes it fail late.
type largeInputs struct {
	texts  []string
	values map[string][]types.Datum // by the type's name
}

func newLargeInputs(size int) *largeInputs {
	in := &largeInputs{values: map[string][]types.Datum{}}
	for _, shape := range []string{
		"|a|", "%|a|b", "|é|a", "|w# |", "|a*|b", "|9|", "0.|1|", "|%s|", "|YYYY|",
		"{|#,|0}", "{|a,|a}", "[|#,|0]", "[|[#],|0]", `{|"#":#,|"a":1}`, "|k#=>v,|a=>b", "|w#:1 |", "|w# & |a", "|a.|a", "|*.a.|b",
		"(|(#,1),|(0,0))", "{|[#0,#5),|[0,1)}",
	} {
		parts := strings.Split(shape, "|")
		units := make([]string, size/len(strings.ReplaceAll(parts[1], "#", "1234")))
		for i := range units {
			units[i] = strings.ReplaceAll(parts[1], "#", fmt.Sprint(i+1))
		}
		in.texts = append(in.texts, parts[0]+strings.Join(units, "")+parts[2])
	}
	in.texts = append(in.texts, "a", "1", fmt.Sprint(size), fmt.Sprint(200*size), fmt.Sprintf("{%d}", 20*size), fmt.Sprintf("%%%ds", 200*size),
		"$[*] ? (@ == $[last])", "$[*] == -$[*]", "true", "{}", "2020-01-01 00:00:00", "english")
	return in
}

func (in *largeInputs) of(t *types.Type) []types.Datum {
	values, known := in.values[t.String()]
	if known {
		return values
	}
	for _, text := range slices.Concat(in.texts, samples[t.OID][:min(1, len(samples[t.OID]))]) {
		if d, err := types.ParseText(text, t, nil); err == nil && d != nil {
			values = append(values, d)
		}
	}
	in.values[t.String()] = values
	return values
}

// combinations yields at most limit lists of arguments: all that there are, or drawn ones.
func (in *largeInputs) combinations(params []*types.Type, limit int) iter.Seq[[]types.Datum] {
	return func(yield func([]types.Datum) bool) {
		total, r := 1, rand.New(rand.NewPCG(1, 2))
		for _, p := range params {
			total *= len(in.of(p))
		}
		for n := range min(total, limit) {
			if total > limit {
				n = r.IntN(total)
			}
			var args []types.Datum
			for _, p := range params {
				values := in.of(p)
				args = append(args, values[n%len(values)])
				n /= len(values)
			}
			if !yield(args) {
				return
			}
		}
	}
}
