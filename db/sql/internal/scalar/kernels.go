package scalar

import (
	"cmp"
	"math"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// compareNode compares vectors.
type compareNode struct {
	op          CompareOp
	left, right node
	out         *types.Vec
	family      types.Family // of both sides; Unknown if they have to be compared as datums
}

func (p *Program) compileCompare(e *Compare) node {
	n := &compareNode{op: e.Op, left: p.compile(e.Left), right: p.compile(e.Right), out: types.NewVec(types.BoolType, 0)}
	if l, r := e.Left.Type().Family, e.Right.Type().Family; l == r && types.FormOf(l) != types.Datums {
		n.family = l
	}
	return n
}

func (n *compareNode) run(p *Program, sel []int32) (*types.Vec, error) {
	l, err := n.left.run(p, sel)
	if err != nil {
		return nil, err
	}
	r, err := n.right.run(p, sel)
	if err != nil {
		return nil, err
	}
	n.out.Resize(p.batch.N)
	out := n.out.Words
	switch types.FormOf(n.family) {
	case types.Words:
		if n.family == types.FloatFamily {
			compareFloats(n.op, l.Words, r.Words, sel, out)
		} else {
			compareValues(n.op, l.Words, r.Words, sel, out)
		}
	case types.Text:
		compareValues(n.op, l.Text, r.Text, sel, out)
	default:
		for _, i := range sel {
			n.out.Set(int(i), CompareDatums(n.op, l.Get(int(i)), r.Get(int(i))))
		}
		return n.out, nil
	}
	if l.Nulls == nil && r.Nulls == nil {
		return n.out, nil
	}
	for _, i := range sel {
		ln, rn := l.IsNull(int(i)), r.IsNull(int(i))
		switch {
		case !ln && !rn:
		case n.op == IsDistinctFrom:
			out[i] = bit(ln != rn)
		case n.op == IsNotDistinctFrom:
			out[i] = bit(ln == rn)
		default:
			n.out.SetNull(int(i))
		}
	}
	return n.out, nil
}

func compareValues[T cmp.Ordered](op CompareOp, a, b []T, sel []int32, out []int64) {
	switch op {
	case EQ, IsNotDistinctFrom:
		for _, i := range sel {
			out[i] = bit(a[i] == b[i])
		}
	case NE, IsDistinctFrom:
		for _, i := range sel {
			out[i] = bit(a[i] != b[i])
		}
	case LT:
		for _, i := range sel {
			out[i] = bit(a[i] < b[i])
		}
	case LE:
		for _, i := range sel {
			out[i] = bit(a[i] <= b[i])
		}
	case GT:
		for _, i := range sel {
			out[i] = bit(a[i] > b[i])
		}
	case GE:
		for _, i := range sel {
			out[i] = bit(a[i] >= b[i])
		}
	}
}

// compareFloats compares floats by their bits; NaN equals itself and is lowest.
func compareFloats(op CompareOp, a, b []int64, sel []int32, out []int64) {
	less, equal, greater := bit(op.holds(-1)), bit(op.holds(0)), bit(op.holds(1))
	for _, i := range sel {
		x, y := math.Float64frombits(uint64(a[i])), math.Float64frombits(uint64(b[i]))
		switch {
		case x < y:
			out[i] = less
		case x > y:
			out[i] = greater
		case x == y:
			out[i] = equal
		default:
			switch types.CompareFloats(x, y) {
			case -1:
				out[i] = less
			case 0:
				out[i] = equal
			default:
				out[i] = greater
			}
		}
	}
}

// inNode is x IN (constants).
type inNode struct {
	x     node
	words map[int64]struct{}  // of families whose words are equal if their values are
	text  map[string]struct{} // of text, or keys of other values
	keyed bool
	null  bool // the list has a NULL
	out   *types.Vec
	key   []byte
}

// compileIn returns nil if the list has anything but constants of one family, or rows: they may have NULLs in them.
func (p *Program) compileIn(e *In) node {
	f := e.X.Type().Family
	if f == types.TupleFamily || f == types.UnknownFamily || len(e.List) == 0 {
		return nil
	}
	n := &inNode{out: types.NewVec(types.BoolType, 0), words: map[int64]struct{}{}, text: map[string]struct{}{}}
	n.keyed = f == types.FloatFamily || types.FormOf(f) == types.Datums
	for _, it := range e.List {
		c, ok := it.(*Const)
		switch {
		case !ok || c.Value != nil && c.Value.Family() != f:
			return nil
		case c.Value == nil:
			n.null = true
		case n.keyed:
			n.text[string(types.AppendKey(nil, c.Value))] = struct{}{}
		case types.FormOf(f) == types.Text:
			n.text[types.TextOf(c.Value)] = struct{}{}
		default:
			n.words[types.ToWord(c.Value)] = struct{}{}
		}
	}
	n.x = p.compile(e.X)
	return n
}

func (n *inNode) run(p *Program, sel []int32) (*types.Vec, error) {
	v, err := n.x.run(p, sel)
	if err != nil {
		return nil, err
	}
	n.out.Resize(p.batch.N)
	for _, i := range sel {
		if v.IsNull(int(i)) {
			n.out.SetNull(int(i))
			continue
		}
		var found bool
		switch {
		case n.keyed:
			n.key = v.AppendKey(n.key[:0], int(i))
			_, found = n.text[string(n.key)]
		case v.Form == types.Text:
			_, found = n.text[v.Text[i]]
		default:
			_, found = n.words[v.Words[i]]
		}
		n.out.Words[i] = bit(found)
		if n.null && !found {
			n.out.SetNull(int(i))
		}
	}
	return n.out, nil
}

// callNode is a function or operator.
type callNode struct {
	o    *Overload
	args []node
	out  *types.Vec
	vecs []*types.Vec
	row  []types.Datum
	open []int32
}

func (p *Program) compileCall(e *Call) node {
	return &callNode{o: e.Overload, args: p.compileAll(e.Args), out: types.NewVec(e.Typ, 0), vecs: make([]*types.Vec, len(e.Args)), row: make([]types.Datum, len(e.Args))}
}

func (n *callNode) run(p *Program, sel []int32) (*types.Vec, error) {
	nulls := false
	for k, a := range n.args {
		v, err := a.run(p, sel)
		if err != nil {
			return nil, err
		}
		n.vecs[k] = v
		nulls = nulls || v.Nulls != nil || v.Form == types.Datums
	}
	n.out.Resize(p.batch.N)
	if nulls && !n.o.NullArgs {
		sel = n.known(sel)
	}
	if n.o.Kernel != nil {
		return n.out, n.o.Kernel(p.c, sel, n.vecs, n.out)
	}
	for k, a := range n.args {
		if c, ok := a.(*constNode); ok {
			n.row[k], n.vecs[k] = c.value, nil
		}
	}
	for _, i := range sel {
		for k, v := range n.vecs {
			if v != nil {
				n.row[k] = v.Get(int(i))
			}
		}
		d, err := callChecked(p.c, n.o, n.row)
		if err == nil {
			err = p.store(n.out, i, d)
		}
		if err != nil {
			return nil, err
		}
	}
	return n.out, nil
}

// known makes the result NULL where an argument is, and returns the other rows.
func (n *callNode) known(sel []int32) []int32 {
	n.open = n.open[:0]
rows:
	for _, i := range sel {
		for _, v := range n.vecs {
			if v.IsNull(int(i)) {
				n.out.SetNull(int(i))
				continue rows
			}
		}
		n.open = append(n.open, i)
	}
	return n.open
}

// castNode converts row by row, or a vector of numbers at once.
type castNode struct {
	e      *Cast
	x      node
	out    *types.Vec
	kernel func(to *types.Type, sel []int32, in, out []int64) error
	open   []int32
}

func (p *Program) compileCast(e *Cast) node {
	from, to := e.X.Type(), e.Typ
	n := &castNode{e: e, out: types.NewVec(to, 0)}
	switch {
	case from.Family == to.Family && types.Equal(from, to):
		return p.compile(e.X)
	case from.Family == types.IntFamily && to.Family == types.IntFamily && to.Width >= from.Width,
		from.Family == types.StringFamily && to.OID == types.OIDText && to.Collate == nil && to.Width == 0,
		from.Family == types.FloatFamily && to.Family == types.FloatFamily && to.Width != 32:
		return &relabelNode{x: p.compile(e.X), to: to}
	case from.Family == types.IntFamily && to.Family == types.IntFamily:
		n.kernel = narrowInts
	case from.Family == types.IntFamily && to.Family == types.FloatFamily && to.Width != 32:
		n.kernel = intsToFloats
	}
	n.x = p.compile(e.X)
	return n
}

func (n *castNode) run(p *Program, sel []int32) (*types.Vec, error) {
	v, err := n.x.run(p, sel)
	if err != nil {
		return nil, err
	}
	n.out.Resize(p.batch.N)
	if n.kernel != nil {
		if v.Nulls != nil {
			n.open = n.open[:0]
			for _, i := range sel {
				if v.Nulls[i] {
					n.out.SetNull(int(i))
				} else {
					n.open = append(n.open, i)
				}
			}
			sel = n.open
		}
		return n.out, n.kernel(n.e.Typ, sel, v.Words, n.out.Words)
	}
	for _, i := range sel {
		d := v.Get(int(i))
		if d != nil {
			if d, err = castDatum(p.c, d, n.e); err != nil {
				return nil, err
			}
		}
		if err := p.store(n.out, i, d); err != nil {
			return nil, err
		}
	}
	return n.out, nil
}

// relabelNode is a cast that changes no value. The vector still needs the new type, which decides how
// its values are formatted.
type relabelNode struct {
	x   node
	to  *types.Type
	out types.Vec
}

func (n *relabelNode) run(p *Program, sel []int32) (*types.Vec, error) {
	v, err := n.x.run(p, sel)
	if err != nil {
		return nil, err
	}
	n.out = *v
	n.out.Type = n.to
	return &n.out, nil
}

func narrowInts(to *types.Type, sel []int32, in, out []int64) error {
	shift := 64 - to.Width
	for _, i := range sel {
		if out[i] = in[i]; in[i]<<shift>>shift != in[i] {
			return sqlstate.New(sqlstate.NumericValueOutOfRange, "%s out of range", to)
		}
	}
	return nil
}

func intsToFloats(_ *types.Type, sel []int32, in, out []int64) error {
	for _, i := range sel {
		out[i] = int64(math.Float64bits(float64(in[i])))
	}
	return nil
}
