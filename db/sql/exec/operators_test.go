package exec

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/apd/v3"
	"pgregory.net/rapid"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

var kinds = []*types.Type{types.IntType, types.StringType, types.FloatType, types.DecimalType}

func drawDatum(t *rapid.T, typ *types.Type) types.Datum {
	n := rapid.IntRange(-1, 6).Draw(t, "value")
	if n < 0 {
		return nil
	}
	switch typ.Family {
	case types.IntFamily:
		return types.Int(n)
	case types.StringFamily:
		return types.String(strings.Repeat("x", n))
	case types.FloatFamily:
		return types.Float(n)
	}
	return types.Decimal{Decimal: apd.New(int64(n), 0)}
}

// drawTable draws columns first, first+1, ... with few distinct values.
func drawTable(t *rapid.T, first scalar.Col, typs []*types.Type, most int) (*plan.Values, [][]types.Datum) {
	var cols []plan.Col
	for i, typ := range typs {
		cols = append(cols, plan.Col{ID: first + scalar.Col(i), Type: typ})
	}
	rows := make([][]types.Datum, rapid.IntRange(0, most).Draw(t, "rows"))
	for i := range rows {
		for _, typ := range typs {
			rows[i] = append(rows[i], drawDatum(t, typ))
		}
	}
	return table(cols, rows), rows
}

func textRow(row []types.Datum) string {
	var parts []string
	for _, d := range row {
		parts = append(parts, show(d))
	}
	return strings.Join(parts, " ")
}

func equal(a, b types.Datum) bool { return a != nil && b != nil && types.Compare(a, b) == 0 }

// wantJoin is the definition of each kind of join.
func wantJoin(kind plan.JoinKind, left, right [][]types.Datum, on func(l, r []types.Datum) bool) []string {
	var out []string
	hit := make([]bool, len(right))
	for _, l := range left {
		some := false
		for i, r := range right {
			if !on(l, r) {
				continue
			}
			hit[i], some = true, true
			if kind != plan.Semi && kind != plan.Anti {
				out = append(out, textRow(l)+" "+textRow(r))
			}
		}
		switch {
		case kind == plan.Semi && some, kind == plan.Anti && !some:
			out = append(out, textRow(l))
		case !some && (kind == plan.Left || kind == plan.Full):
			out = append(out, textRow(l)+strings.Repeat(" -", 2))
		}
	}
	if kind == plan.Right || kind == plan.Full {
		for i, r := range right {
			if !hit[i] {
				out = append(out, "- - "+textRow(r))
			}
		}
	}
	return out
}

// TestJoins compares each join operator with the definition of the join, in memory and when it
// spills.
func TestJoins(t *testing.T) {
	soak.Slow(t)
	spilled := expectSpills(t, "hash", "loop")
	rapid.Check(t, func(t *rapid.T) {
		sizes := drawSizes(t)
		typ := rapid.SampledFrom(kinds).Draw(t, "type")
		typs := []*types.Type{typ, types.IntType}
		most := rapid.SampledFrom([]int{5, 40, 1500}).Draw(t, "most")
		left, lrows := drawTable(t, 1, typs, min(most, 60))
		right, rrows := drawTable(t, 3, typs, most)
		kind := plan.JoinKind(rapid.IntRange(0, int(plan.Anti)).Draw(t, "kind"))
		var on scalar.Expr
		if rapid.Bool().Draw(t, "on") {
			on = &scalar.Compare{Op: scalar.LT, Left: &scalar.Var{Col: 2, Typ: types.IntType}, Right: &scalar.Var{Col: 4, Typ: types.IntType}}
		}
		want := wantJoin(kind, lrows, rrows, func(l, r []types.Datum) bool {
			return equal(l[0], r[0]) && (on == nil || l[1] != nil && r[1] != nil && types.Compare(l[1], r[1]) < 0)
		})
		out := slices.Concat(left.B.Cols, right.B.Cols)
		if kind == plan.Semi || kind == plan.Anti {
			out = left.B.Cols
		}
		base := plan.Base{Cols: out}
		lk, rk := []scalar.Col{1}, []scalar.Col{3}
		order := func(n plan.Node, col scalar.Col) plan.Node {
			return &plan.Sort{B: plan.Base{Cols: n.Base().Cols}, Input: n, By: []plan.Order{{Col: col}}}
		}
		all := &scalar.Compare{Op: scalar.EQ, Left: &scalar.Var{Col: 1, Typ: typ}, Right: &scalar.Var{Col: 3, Typ: typ}}
		cond := scalar.Expr(all)
		if on != nil {
			cond = &scalar.And{Args: []scalar.Expr{all, on}}
		}
		nodes := map[string]plan.Node{
			"hash":  &plan.HashJoin{B: base, Kind: kind, Left: left, Right: right, LeftKeys: lk, RightKeys: rk, On: on},
			"merge": &plan.MergeJoin{B: base, Kind: kind, Left: order(left, 1), Right: order(right, 3), LeftKeys: lk, RightKeys: rk, On: on},
			"loop":  &plan.LoopJoin{B: base, Kind: kind, Left: left, Right: right, On: cond},
		}
		if kind != plan.Right && kind != plan.Full {
			nodes["apply"] = &plan.Apply{B: base, Kind: kind, Left: left, Right: &plan.Filter{B: right.B, Input: right, Cond: all}, On: on}
		}
		for _, name := range []string{"hash", "merge", "loop", "apply"} {
			n := nodes[name]
			if n == nil {
				continue
			}
			for _, budget := range []int64{1 << 30, 4 << 10} {
				if name == "merge" && budget < 1<<20 {
					continue // rows with one key must fit into memory
				}
				inWorld(t, func(e env.Env, task env.Task) error {
					c := withSizes(newContext(e, task, budget), sizes)
					got, err := results(c, n)
					spilled(name, c, err)
					if err != nil && budget < 1<<20 && strings.Contains(err.Error(), "more memory") {
						return nil // a few keys with very many rows
					}
					if err != nil {
						return fmt.Errorf("%s join, kind %d, budget %d: %v", name, kind, budget, err)
					}
					if !slices.Equal(sorted(got), sorted(want)) {
						return fmt.Errorf("%s join, kind %d, budget %d gives\n%s\nwant\n%s", name, kind, budget, strings.Join(sorted(got), "\n"), strings.Join(sorted(want), "\n"))
					}
					return nil
				})
			}
		}
	})
}

// TestGroupsAndDistinct compares GROUP BY, DISTINCT and set operations with their definitions, in
// memory and when they spill.
func TestGroupsAndDistinct(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 40)
	spilled := expectSpills(t, "GROUP BY", "DISTINCT", "INTERSECT", "EXCEPT")
	rapid.Check(t, func(t *rapid.T) {
		sizes := drawSizes(t)
		typ := rapid.SampledFrom(kinds).Draw(t, "type")
		most := rapid.SampledFrom([]int{5, 40, 2500}).Draw(t, "most")
		in, rows := drawTable(t, 1, []*types.Type{typ, types.IntType}, most)
		other, orows := drawTable(t, 3, []*types.Type{typ, types.IntType}, most)
		sum := aggregateOf(t, "sum", types.IntType)
		count := aggregateOf(t, "count", types.AnyType)
		group := &plan.GroupBy{Input: in, Keys: []scalar.Col{1}, Aggs: []plan.Agg{
			{Func: sum, Args: []scalar.Expr{&scalar.Var{Col: 2, Typ: types.IntType}}},
			{Func: count, Args: []scalar.Expr{&scalar.Var{Col: 2, Typ: types.IntType}}, Distinct: true},
		}}
		group.B.Cols = []plan.Col{in.B.Cols[0], {ID: 10, Type: sum.Returns([]*types.Type{types.IntType})}, {ID: 11, Type: types.IntType}}
		stream := *group
		stream.Streaming = true
		stream.Input = &plan.Sort{B: in.B, Input: in, By: []plan.Order{{Col: 1}}}
		distinct := &plan.Distinct{B: in.B, Input: in, Keys: []scalar.Col{1, 2}}
		check := func(name string, n plan.Node, want []string) {
			for _, budget := range []int64{1 << 30, 6 << 10} {
				inWorld(t, func(e env.Env, task env.Task) error {
					c := withSizes(newContext(e, task, budget), sizes)
					got, err := results(c, n)
					spilled(name, c, err)
					if err != nil && budget < 1<<20 && strings.Contains(err.Error(), "more memory") {
						return nil
					}
					if err != nil {
						return fmt.Errorf("%s, budget %d: %v", name, budget, err)
					}
					if !slices.Equal(sorted(got), sorted(want)) {
						return fmt.Errorf("%s, budget %d gives\n%s\nwant\n%s", name, budget, strings.Join(sorted(got), "\n"), strings.Join(sorted(want), "\n"))
					}
					return nil
				})
			}
		}
		check("GROUP BY", group, wantGroups(rows))
		check("streaming GROUP BY", &stream, wantGroups(rows))
		check("DISTINCT", distinct, uniq(rows))
		for _, kind := range []plan.SetKind{plan.Union, plan.Intersect, plan.Except} {
			for _, all := range []bool{true, false} {
				if kind == plan.Union && !all {
					continue
				}
				n := &plan.SetOp{B: in.B, Kind: kind, All: all, Left: in, Right: other}
				name := [...]string{plan.Union: "UNION", plan.Intersect: "INTERSECT", plan.Except: "EXCEPT"}[kind]
				if all {
					name += " ALL"
				}
				check(name, n, wantSet(kind, all, rows, orows))
			}
		}
	})
}

func aggregateOf(t *rapid.T, name string, arg *types.Type) *scalar.Aggregate {
	for _, a := range builtins.Aggregates(name) {
		if len(a.Params) == 1 && (types.Equal(a.Params[0], arg) || a.Params[0].Family == types.AnyFamily) {
			return a
		}
	}
	t.Fatalf("no aggregate %s", name)
	return nil
}

func uniq(rows [][]types.Datum) []string {
	seen := map[string]bool{}
	var out []string
	for _, r := range rows {
		if s := textRow(r); !seen[s] {
			seen[s] = true
			out = append(out, s)
		}
	}
	return out
}

func wantGroups(rows [][]types.Datum) []string {
	type group struct {
		sum  int64
		some bool
		seen map[types.Datum]bool
	}
	groups := map[string]*group{}
	var out []string
	for _, r := range rows {
		k := show(r[0])
		g := groups[k]
		if g == nil {
			g = &group{seen: map[types.Datum]bool{}}
			groups[k] = g
		}
		if r[1] != nil {
			g.sum += int64(r[1].(types.Int))
			g.some = true
			g.seen[r[1]] = true
		}
	}
	for k, g := range groups {
		sum := "-"
		if g.some {
			sum = fmt.Sprint(g.sum)
		}
		out = append(out, fmt.Sprintf("%s %s %d", k, sum, len(g.seen)))
	}
	return out
}

func wantSet(kind plan.SetKind, all bool, left, right [][]types.Datum) []string {
	var out []string
	if kind == plan.Union {
		for _, r := range slices.Concat(left, right) {
			out = append(out, textRow(r))
		}
		return out
	}
	count := map[string]int{}
	for _, r := range right {
		count[textRow(r)]++
	}
	given := map[string]bool{}
	for _, r := range left {
		s := textRow(r)
		in := count[s] > 0
		if all {
			count[s]--
		}
		if in == (kind == plan.Intersect) && (all || !given[s]) {
			given[s] = true
			out = append(out, s)
		}
	}
	return out
}

// TestSort checks that sorts are stable, also with a limit, with a sorted prefix, and when they
// spill.
func TestSort(t *testing.T) {
	spilled := expectSpills(t, "sort")
	rapid.Check(t, func(t *rapid.T) {
		sizes := drawSizes(t)
		typ := rapid.SampledFrom(kinds).Draw(t, "type")
		in, rows := drawTable(t, 1, []*types.Type{typ, types.IntType, types.IntType}, rapid.SampledFrom([]int{5, 3000}).Draw(t, "most"))
		by := []plan.Order{
			{Col: 1, Desc: rapid.Bool().Draw(t, "desc 1"), NullsLast: rapid.Bool().Draw(t, "nulls 1")},
			{Col: 2, Desc: rapid.Bool().Draw(t, "desc 2"), NullsLast: rapid.Bool().Draw(t, "nulls 2")},
		}
		compare := func(a, b []types.Datum, parts int) int {
			for i, o := range by[:parts] {
				x, y := a[i], b[i]
				switch {
				case x == nil && y == nil:
					continue
				case x == nil || y == nil:
					if (x == nil) == o.NullsLast {
						return 1
					}
					return -1
				}
				if c := types.Compare(x, y); c != 0 {
					if o.Desc {
						return -c
					}
					return c
				}
			}
			return 0
		}
		prefix := rapid.IntRange(0, 1).Draw(t, "prefix")
		if prefix == 1 {
			slices.SortStableFunc(rows, func(a, b []types.Datum) int { return compare(a, b, 1) })
			in = table(in.B.Cols, rows)
		}
		limit := rapid.SampledFrom([]int{0, 1, 7}).Draw(t, "limit")
		want := slices.Clone(rows)
		slices.SortStableFunc(want, func(a, b []types.Datum) int { return compare(a, b, 2) })
		if limit > 0 {
			want = want[:min(limit, len(want))]
		}
		n := &plan.Sort{B: in.B, Input: in, By: by, Limit: int64(limit), Prefix: prefix}
		var limited plan.Node = n // the optimizer puts no Limit above a top-k sort
		if prefix > 0 {
			limited = &plan.Limit{B: in.B, Input: n, Count: limitOf(limit)}
		}
		for _, budget := range []int64{1 << 30, 16 << 10} {
			inWorld(t, func(e env.Env, task env.Task) error {
				c := withSizes(newContext(e, task, budget), sizes)
				got, err := results(c, limited)
				spilled("sort", c, err)
				if err != nil {
					return err
				}
				var text []string
				for _, r := range want {
					text = append(text, textRow(r))
				}
				if !slices.Equal(got, text) {
					return fmt.Errorf("budget %d gives\n%s\nwant\n%s", budget, strings.Join(got, "\n"), strings.Join(text, "\n"))
				}
				return nil
			})
		}
	})
}

func limitOf(n int) scalar.Expr {
	if n == 0 {
		return nil
	}
	return &scalar.Const{Value: types.Int(n), Typ: types.IntType}
}
