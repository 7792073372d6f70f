package exec

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// Filters and hash joins pass to the virtual scans below them the keys they can use (sideways
// information passing), so that a query about one table does not read the whole catalog. They still
// check their conditions, so plans are the same as without keys.

// VirtualIndexes finds rows of virtual tables. Columns are positions in Table.Columns.
type VirtualIndexes interface {
	// IsKey reports whether Lookup accepts a column.
	IsKey(t *catalog.Table, column int) bool
	// Lookup returns the rows that have one of the values in a column.
	Lookup(t *catalog.Table, column int, values []types.Datum) ([][]types.Datum, error)
}

// maxPassedKeys is the number of rows up to which one side of a join restricts the other.
const maxPassedKeys = 256

// virtualKeys are the values of a column outside of which a scan may omit rows.
type virtualKeys struct {
	column int
	values []scalar.Expr
}

func (v *virtualScan) load() ([][]types.Datum, error) {
	if v.keys == nil && v.c.VirtualColumns != nil {
		return v.c.VirtualColumns(v.n.Table, v.at)
	}
	if v.keys == nil {
		return v.c.Virtual(v.n.Table)
	}
	values := make([]types.Datum, len(v.keys.values))
	for i, e := range v.keys.values {
		var err error
		if values[i], err = scalar.Eval(v.c.Eval, e, nil); err != nil {
			return nil, err
		}
	}
	return v.c.VirtualIndexes.Lookup(v.n.Table, v.keys.column, values)
}

// restrict keeps the shortest list of keys that it is given.
func (v *virtualScan) restrict(column int, values []scalar.Expr) {
	if v.keys == nil || len(values) < len(v.keys.values) {
		v.keys = &virtualKeys{column, values}
	}
}

// keySource returns the scan and the key column from which an expression over the output of n takes
// its value, or nil. Omitting a row of the scan only removes output rows with that row's key.
func (c *Context) keySource(n plan.Node, e scalar.Expr) (*virtualScan, int) {
	if cast, ok := e.(*scalar.Cast); ok && keepsKey(cast) {
		return c.keySource(n, cast.X)
	}
	v, ok := e.(*scalar.Var)
	if !ok {
		return nil, 0
	}
	at := slices.IndexFunc(n.Base().Cols, func(col plan.Col) bool { return col.ID == v.Col })
	if at < 0 {
		return nil, 0
	}
	joined := func(kind plan.JoinKind, left, right plan.Node) (scan *virtualScan, column int) {
		if kind != plan.Right && kind != plan.Full {
			scan, column = c.keySource(left, e)
		}
		if scan == nil && right != nil && (kind == plan.Inner || kind == plan.Right) {
			return c.keySource(right, e)
		}
		return scan, column
	}
	switch n := n.(type) {
	case *plan.VirtualScan:
		if scan := c.virtualScans[n]; scan != nil && c.VirtualIndexes.IsKey(n.Table, scan.at[at]) {
			return scan, scan.at[at]
		}
	case *plan.Filter:
		return c.keySource(n.Input, e)
	case *plan.Project:
		return c.keySource(n.Input, n.Exprs[at])
	case *plan.HashJoin:
		return joined(n.Kind, n.Left, n.Right)
	case *plan.LoopJoin:
		return joined(n.Kind, n.Left, n.Right)
	case *plan.Apply:
		return joined(n.Kind, n.Left, nil)
	case *plan.GroupBy:
		if slices.Contains(n.Keys, v.Col) {
			return c.keySource(n.Input, e)
		}
	case *plan.Sort:
		if n.Limit == 0 {
			return c.keySource(n.Input, e)
		}
	}
	return nil, 0
}

// keepsKey reports whether a cast leaves an OID or a name unchanged.
func keepsKey(c *scalar.Cast) bool {
	return c.Typ.Family == c.X.Type().Family && (c.Typ.Family == types.OIDFamily || c.Typ.OID == types.OIDText)
}

// restrictByFilter passes on the keys of conditions such as relname = $1. The input must be built.
func (c *Context) restrictByFilter(n *plan.Filter) {
	if c.virtualScans == nil || c.VirtualIndexes == nil {
		return
	}
	input := colIDs(n.Input.Base().Cols)
	try := func(key scalar.Expr, values ...scalar.Expr) {
		scan, column := c.keySource(n.Input, key)
		if scan != nil && !slices.ContainsFunc(values, func(e scalar.Expr) bool { return e.Type().Family != key.Type().Family || variesByRow(e, input) }) {
			scan.restrict(column, values)
		}
	}
	scalar.Walk(n.Cond, func(e scalar.Expr) bool {
		switch e := e.(type) {
		case *scalar.And:
			return true
		case *scalar.In:
			try(e.X, e.List...)
		case *scalar.Compare:
			if e.Op == scalar.EQ {
				try(e.Left, e.Right)
				try(e.Right, e.Left)
			}
		}
		return false
	})
}

// variesByRow reports whether e may have different values for two rows with the input columns.
func variesByRow(e scalar.Expr, input []scalar.Col) bool {
	varies := scalar.VolatilityOf(e) == scalar.Volatile
	scalar.Walk(e, func(e scalar.Expr) bool {
		switch e := e.(type) {
		case *scalar.Var:
			varies = varies || slices.Contains(input, e.Col)
		case *scalar.Subquery:
			varies = varies || len(e.Outer) > 0
		}
		return !varies
	})
	return varies
}

// hasKeys reports whether a virtual scan in a plan is restricted, so that the plan likely has few rows.
func (c *Context) hasKeys(n plan.Node) bool {
	if n, ok := n.(*plan.VirtualScan); ok {
		return c.virtualScans[n] != nil && c.virtualScans[n].keys != nil
	}
	return slices.ContainsFunc(n.Inputs(), c.hasKeys)
}

// keyPassingJoin starts a hash join by reading its restricted side, whose keys restrict the other.
type keyPassingJoin struct {
	*hashJoin
	started bool
}

func (c *Context) passingKeys(j *hashJoin) Operator {
	if c.virtualScans == nil || c.VirtualIndexes == nil {
		return j
	}
	return &keyPassingJoin{hashJoin: j}
}

func (j *keyPassingJoin) Next() (_ *types.Batch, err error) {
	switch n := j.n; {
	case j.started:
	case (n.Kind == plan.Inner || n.Kind == plan.Semi || n.Kind == plan.Right) && j.c.hasKeys(n.Right):
		j.right, err = j.pass(j.right, j.rcols, j.rat, n.Left, n.LeftKeys)
	case n.Kind != plan.Right && n.Kind != plan.Full && j.c.hasKeys(n.Left) && !planHasEffects(n.Left):
		j.left, err = j.pass(j.left, j.lcols, j.lat, n.Right, n.RightKeys)
	}
	if j.started = true; err != nil {
		return nil, err
	}
	return j.hashJoin.Next()
}

// pass reads ahead in one side and, if that ends soon, restricts the other side to the values at its
// key positions. It returns the operator that replaces from.
func (j *keyPassingJoin) pass(from Operator, cols []plan.Col, at []int, to plan.Node, keys []scalar.Col) (Operator, error) {
	head := newRows(j.c, cols)
	out := &readAhead{head: rowSource{r: head}, rest: from}
	for !out.ended {
		b, err := from.Next()
		if err != nil {
			return out, err
		}
		if out.ended = b == nil; !out.ended && (!head.add(b) || head.n > maxPassedKeys) {
			return out, nil
		}
	}
	for i, key := range keys {
		if scan, column := j.c.keySource(to, &scalar.Var{Col: key}); scan != nil {
			vec, values := head.cols[at[i]], make([]scalar.Expr, head.n)
			for row := range values {
				values[row] = &scalar.Const{Value: vec.Get(row), Typ: vec.Type}
			}
			scan.restrict(column, values)
		}
	}
	return out, nil
}

// readAhead returns the rows that were already read from an operator, and then its others.
type readAhead struct {
	head  rowSource
	rest  Operator
	ended bool // rest has no more rows
}

func (r *readAhead) Next() (*types.Batch, error) {
	if b, err := r.head.Next(); b != nil || err != nil {
		return b, err
	}
	if r.head.r.clear(); r.ended {
		return nil, nil
	}
	return r.rest.Next()
}

func (r *readAhead) Close() {
	r.head.r.clear()
	r.rest.Close()
}
