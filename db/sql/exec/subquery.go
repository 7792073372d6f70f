package exec

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// kept is the result of a subquery that refers to no outer column.
type kept struct {
	values []types.Datum
	done   bool
	bytes  int64
	// buffers are those that the subquery read. A correlated WITH and a recursion fill theirs again,
	// which makes the result stale.
	buffers []plan.BufferID
}

// readBuffers notes that the subquery results being computed depend on the given buffers.
func (c *Context) readBuffers(ids ...plan.BufferID) {
	for _, k := range c.filling {
		for _, id := range ids {
			if !slices.Contains(k.buffers, id) {
				k.buffers = append(k.buffers, id)
				c.dependents[id] = append(c.dependents[id], k)
			}
		}
	}
}

// invalidate drops the subquery results that were computed from a buffer.
func (c *Context) invalidate(id plan.BufferID) {
	for _, k := range c.dependents[id] {
		k.buffers = slices.DeleteFunc(k.buffers, func(b plan.BufferID) bool { return b == id })
		if k.done { // otherwise the buffer belongs to a WITH inside the subquery
			c.shrink(k.bytes)
			c.subBytes -= k.bytes
			k.values, k.bytes, k.done = nil, 0, false
		}
	}
	delete(c.dependents, id)
}

// Subquery implements that part of scalar.Session: it runs a subquery with the outer columns of e.
func (c *Context) Subquery(e *scalar.Context, q *scalar.Subquery) (types.Datum, error) {
	sub, ok := q.Input.(*plan.Subplan)
	if !ok {
		return nil, sqlstate.New(sqlstate.Internal, "a subquery was not planned")
	}
	was, demand := c.Eval, c.Demand
	if c.Eval, c.Demand = e, 0; q.Kind == scalar.ExistsQuery {
		c.Demand = 1
	}
	c.repeated++
	defer func() {
		c.Eval, c.Demand = was, demand
		c.repeated--
	}()
	if sub.Once {
		k := c.subs[sub]
		if k == nil {
			if c.subs == nil {
				c.subs, c.dependents = make(map[*plan.Subplan]*kept), make(map[plan.BufferID][]*kept)
			}
			k = &kept{}
			c.subs[sub] = k
		}
		return c.once(sub, q, k)
	}
	return c.fold(q, func(each func(d types.Datum) (bool, error)) error { return c.each(sub, each) })
}

// once computes from the rows of the first evaluation. Existence and comparisons with a quantifier need not all of them, and read
// what they need again only if it is a single value that is asked for.
func (c *Context) once(sub *plan.Subplan, q *scalar.Subquery, k *kept) (types.Datum, error) {
	if !k.done {
		c.shrink(k.bytes) // of an attempt that failed
		c.subBytes -= k.bytes
		k.values, k.bytes = nil, 0
		c.filling = append(c.filling, k)
		err := c.each(sub, func(d types.Datum) (bool, error) {
			k.values = append(k.values, d)
			bytes := types.Memory(d) + 16
			c.subBytes += bytes
			k.bytes += bytes
			if !c.grow(bytes) && c.exceedsAlone(c.subBytes) {
				return false, errMemory("a subquery", c.Budget.Limit)
			}
			switch q.Kind {
			case scalar.ExistsQuery:
				return false, nil
			case scalar.ScalarQuery:
				return len(k.values) < 2, nil
			}
			return true, nil
		})
		c.filling = c.filling[:len(c.filling)-1]
		if err != nil {
			return nil, err
		}
		k.done = true
	}
	c.readBuffers(k.buffers...)
	if err := c.worked(len(k.values) / 8); err != nil {
		return nil, err
	}
	return c.fold(q, func(each func(d types.Datum) (bool, error)) error {
		for _, d := range k.values {
			if more, err := each(d); err != nil || !more {
				return err
			}
		}
		return nil
	})
}

// each calls fn with the first column of each row until it returns false.
func (c *Context) each(sub *plan.Subplan, fn func(d types.Datum) (bool, error)) error {
	op, err := c.Build(sub.Root)
	if err != nil {
		return err
	}
	defer op.Close()
	for {
		b, err := op.Next()
		if err != nil || b == nil {
			return err
		}
		for i := range b.N {
			var d types.Datum
			if len(b.Cols) > 0 {
				d = b.Cols[0].Get(i)
			}
			if more, err := fn(d); err != nil || !more {
				return err
			}
		}
	}
}

// fold makes the subquery's value of its rows.
func (c *Context) fold(q *scalar.Subquery, rows func(func(d types.Datum) (bool, error)) error) (types.Datum, error) {
	n := 0
	switch q.Kind {
	case scalar.ExistsQuery:
		err := rows(func(types.Datum) (bool, error) { n++; return false, nil })
		return types.Bool(n > 0), err
	case scalar.ScalarQuery:
		var value types.Datum
		err := rows(func(d types.Datum) (bool, error) {
			if n++; n > 1 {
				return false, errManyRows()
			}
			value = d
			return true, nil
		})
		return value, err
	case scalar.ArrayQuery:
		a := &types.Array{Elem: q.Typ.Elem}
		var bytes int64
		err := rows(func(d types.Datum) (bool, error) {
			if bytes += types.Memory(d) + 16; bytes > c.Budget.Limit {
				return false, errMemory("an ARRAY subquery", c.Budget.Limit)
			}
			a.Items = append(a.Items, d)
			return true, nil
		})
		return a, err
	}
	return c.quantified(q, rows)
}

// quantified is x op ANY (query) and x op ALL (query): NULL if no row decides and one comparison is NULL.
func (c *Context) quantified(q *scalar.Subquery, rows func(func(d types.Datum) (bool, error)) error) (types.Datum, error) {
	left, err := scalar.Eval(c.Eval, q.Left, nil)
	if err != nil {
		return nil, err
	}
	decides := q.Kind == scalar.AnyQuery
	var result types.Datum = types.Bool(!decides)
	err = rows(func(d types.Datum) (bool, error) {
		r := scalar.CompareDatums(q.Op, left, d)
		if r == nil {
			result = nil
			return true, nil
		}
		if bool(r.(types.Bool)) == decides {
			result = types.Bool(decides)
			return false, nil
		}
		return true, nil
	})
	return result, err
}
