package sqlmodel

import (
	"fmt"
	"math"
	"slices"
	"strconv"
)

type sortKey struct {
	expr
	descending bool
	// nullsHigh makes NULL the largest value. That is PostgreSQL's default, but not the database's.
	nullsHigh bool
}

type ordering []sortKey

func (k sortKey) compare(a, b value) int {
	if k.descending != (k.nullsHigh && (a.isNull() || b.isNull())) {
		return compare(b, a)
	}
	return compare(a, b)
}

func (o ordering) exprs() []expr { return each(o, func(k sortKey) expr { return k.expr }) }

// sort returns the rows in order. key returns the values of a row's sort keys.
func (o ordering) sort(rows []row, key func(row) row) []row {
	keyed := each(rows, func(r row) [2]row { return [2]row{key(r), r} })
	slices.SortStableFunc(keyed, func(a, b [2]row) int {
		for i, k := range o {
			if c := k.compare(a[0][i], b[0][i]); c != 0 {
				return c
			}
		}
		return 0
	})
	return each(keyed, func(pair [2]row) row { return pair[1] })
}

func (g *Generator) ordering(list []expr) ordering {
	return each(list, func(e expr) sortKey { return sortKey{e, g.chance(35), g.chance(12)} })
}

// orderBy returns the clause with a leading space, or "" if there are no keys.
func (g *Generator) orderBy(o ordering) string {
	if len(o) == 0 {
		return ""
	}
	return " ORDER BY " + commas(each(o, func(k sortKey) string {
		sql := k.sql + when(k.descending, " DESC")
		switch {
		case k.nullsHigh == g.Postgres:
			return sql
		case k.nullsHigh == k.descending:
			return sql + " NULLS FIRST"
		}
		return sql + " NULLS LAST"
	}))
}

// orderingOf returns sort keys for a relation, often those that a scan of an index provides.
func (g *Generator) orderingOf(in relation) ordering {
	if len(in.indexes) == 0 || g.chance(35) {
		return g.ordering(some(g, in.columns, 3))
	}
	key, reverse := pick(g, in.indexes).key, g.chance(40)
	if len(key) > 1 && g.chance(25) { // a condition may fix the first column
		key = key[1:]
	}
	o := each(key[:g.between(1, len(key))], func(k sortKey) sortKey {
		k.descending, k.nullsHigh = k.descending != reverse != g.chance(10), g.chance(8)
		return k
	})
	return g.completed(o, some(g, in.columns, 1)[:g.rng.IntN(2)])
}

// completed returns o followed by keys for the columns that it lacks.
func (g *Generator) completed(o ordering, columns []expr) ordering {
	return slices.Concat(o, g.ordering(filter(columns, func(c expr) bool { return !containsExpr(o.exprs(), c) })))
}

// sorted orders q by all its columns, so that only equal rows are tied. o gives the directions; if
// it is nil they are random.
func (g *Generator) sorted(q query, o ordering) query {
	if o = slices.Clone(o); o == nil {
		o = g.ordering(q.items)
	}
	for i := range o {
		o[i].sql = strconv.Itoa(i + 1)
	}
	return query{q.sql + g.orderBy(o), each(q.items, inexact), func() []row { return o.sort(q.rows(), func(r row) row { return r }) }}
}

// slice adds OFFSET and LIMIT to a sorted query.
func (g *Generator) slice(q query, offset, limit int64) query {
	sql := q.sql
	if limit < math.MaxInt64 || g.chance(50) {
		sql += fmt.Sprintf(oneOf(g, " LIMIT %d", " LIMIT %d", " LIMIT %d", " LIMIT %d", " LIMIT ('%d'::INT8)", " LIMIT ('%d'::INT8)", " LIMIT (SELECT %d)"), limit)
	} else {
		sql += oneOf(g, "", " LIMIT ALL", " LIMIT (NULL::INT8)")
	}
	if offset > 0 || g.chance(10) {
		sql += fmt.Sprintf(oneOf(g, " OFFSET %d", " OFFSET %d", " OFFSET ('%d'::INT8)"), offset)
	}
	return query{sql, q.items, func() []row {
		rows := q.rows()
		rows = rows[min(offset, int64(len(rows))):]
		return rows[:min(limit, int64(len(rows)))]
	}}
}

func (g *Generator) limited(q query) query {
	offset := oneOf[int64](g, 0, 0, 0, 0, 1, 1, 2)
	if g.Postgres { // it overflows when it adds the offset to the largest limit
		return g.slice(q, offset, g.rng.Int64N(5))
	}
	return g.slice(q, offset, oneOf[int64](g, 0, 1, 1, 1, 1, 2, 2, 2, 3, 3, 5, math.MaxInt64, math.MaxInt64))
}

func (g *Generator) limit(in relation) query {
	o := g.orderingOf(in)
	return g.limited(g.sorted(g.selectFrom(in, o.exprs()), o))
}

// limitWithTies returns the first rows, and the peers of the last of them.
func (g *Generator) limitWithTies(in relation) query {
	o, n := g.ordering(some(g, in.columns, 2)), g.between(1, 3)
	sql := fmt.Sprintf("%s%s FETCH FIRST %d ROWS WITH TIES", in.sql, g.orderBy(o), n)
	return g.selectFrom(relation{in.scope, sql, in.columns, func() (out []row) {
		key := g.evaluator(in.columns, o.exprs()...)
		for _, peers := range groupBy(o.sort(in.rows(), key), key) {
			if len(out) < n {
				out = append(out, peers...)
			}
		}
		return out
	}}, some(g, in.columns, 3))
}

func (g *Generator) distinctOn(in relation) query {
	o := g.ordering(some(g, in.columns, 3))
	keys := g.between(1, len(o))
	q := g.sorted(g.selectFrom(in, o.exprs()), o)
	return query{"SELECT DISTINCT ON (" + sqlList(shuffled(g, o.exprs()[:keys])) + ")" + q.sql[len("SELECT"):], q.items, func() []row {
		return firstRows(groupBy(q.rows(), func(r row) row { return r[:keys] }))
	}}
}
