package builtins

import (
	"math"
	"math/bits"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addArithmetic(b *tables) {
	for _, t := range []*types.Type{types.Int2Type, types.Int4Type, types.IntType} {
		b.addInts("+", t, addInt)
		b.addInts("-", t, subInt)
		b.addInts("*", t, mulInt)
		b.addInts("%", t, modInt)
		b.addInts("//", t, divInt)
		b.integerDivision = append(b.integerDivision, intOperator("/", t, divInt))
	}
	for _, t := range []*types.Type{types.Float4Type, types.FloatType} {
		b.addFloats("+", t, func(a, b float64) float64 { return a + b })
		b.addFloats("-", t, func(a, b float64) float64 { return a - b })
		b.addFloats("*", t, func(a, b float64) float64 { return a * b })
		b.addFloatDivision(t)
	}
	for _, op := range []string{"+", "-", "*", "/"} { // FLOAT4 beside FLOAT8, which decides what an INT beside a FLOAT4 becomes
		same := b.operators[op][len(b.operators[op])-1]
		for _, params := range [][]*types.Type{{types.Float4Type, types.FloatType}, {types.FloatType, types.Float4Type}} {
			mixed := *same
			mixed.Params = params
			b.operators[op] = append(b.operators[op], &mixed)
		}
	}
}

// intOp computes an integer; ok is false if it does not fit into 64 bits.
type intOp func(a, b int64) (r int64, ok bool)

func addInt(a, b int64) (int64, bool) {
	r := a + b
	return r, (a^r)&(b^r) >= 0
}

func subInt(a, b int64) (int64, bool) {
	r := a - b
	return r, (a^b)&(a^r) >= 0
}

func mulInt(a, b int64) (int64, bool) {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	h := int64(hi) // of the signed product
	if a < 0 {
		h -= b
	}
	if b < 0 {
		h -= a
	}
	return int64(lo), h == int64(lo)>>63
}

// divInt and modInt are not called with 0 as b.
func divInt(a, b int64) (int64, bool) {
	if b == -1 {
		return -a, a != math.MinInt64
	}
	return a / b, true
}

func modInt(a, b int64) (int64, bool) {
	if b == -1 {
		return 0, true
	}
	return a % b, true
}

func intOutOfRange(t *types.Type) error {
	return sqlstate.New(sqlstate.NumericValueOutOfRange, "%s out of range", t)
}

func divisionByZero() error { return sqlstate.New(sqlstate.DivisionByZero, "division by zero") }

func (b *tables) addInts(op string, t *types.Type, f intOp) {
	b.operators[op] = append(b.operators[op], intOperator(op, t, f))
}

func intOperator(op string, t *types.Type, f intOp) *scalar.Overload {
	divides := op == "/" || op == "%" || op == "//"
	shift := 64 - t.Width
	one := func(a, b int64) (int64, error) {
		if divides && b == 0 {
			return 0, divisionByZero()
		}
		r, ok := f(a, b)
		if !ok || r<<shift>>shift != r {
			return 0, intOutOfRange(t)
		}
		return r, nil
	}
	return &scalar.Overload{Name: op, Params: []*types.Type{t, t}, Returns: always(t),
		Eval: func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			r, err := one(int64(a[0].(types.Int)), int64(a[1].(types.Int)))
			if err != nil {
				return nil, err
			}
			return types.Int(r), nil
		},
		Kernel: func(_ *scalar.Context, sel []int32, args []*types.Vec, out *types.Vec) error {
			a, b, o := args[0].Words, args[1].Words, out.Words
			for _, i := range sel {
				if divides && b[i] == 0 {
					return divisionByZero()
				}
				r, ok := f(a[i], b[i])
				if !ok || r<<shift>>shift != r {
					return intOutOfRange(t)
				}
				o[i] = r
			}
			return nil
		}}
}

func always(t *types.Type) func([]*types.Type) *types.Type {
	return func([]*types.Type) *types.Type { return t }
}

func floatOverflow() error {
	return sqlstate.New(sqlstate.NumericValueOutOfRange, "value out of range: overflow")
}

// checkFloat fails if a result is infinite or 0 though the arguments were not, as PostgreSQL does.
func checkFloat(r float64, t *types.Type, fromInfinity, mayBeZero bool) (float64, error) {
	if t.Width == 32 {
		r = float64(float32(r))
	}
	if math.IsInf(r, 0) && !fromInfinity {
		return 0, floatOverflow()
	}
	if r == 0 && !mayBeZero {
		return 0, sqlstate.New(sqlstate.NumericValueOutOfRange, "value out of range: underflow")
	}
	return r, nil
}

func (b *tables) addFloats(op string, t *types.Type, f func(a, b float64) float64) {
	b.operators[op] = append(b.operators[op], floatOperator(op, t, func(a, b float64) (float64, error) {
		r := f(a, b)
		if r != 0 && r-r == 0 && t.Width == 64 { // finite, and no underflow
			return r, nil
		}
		return checkFloat(r, t, math.IsInf(a, 0) || math.IsInf(b, 0), op != "*" || a == 0 || b == 0)
	}))
}

func (b *tables) addFloatDivision(t *types.Type) {
	b.operators["/"] = append(b.operators["/"], floatOperator("/", t, func(a, b float64) (float64, error) {
		if b == 0 && a == a {
			return 0, divisionByZero()
		}
		return checkFloat(a/b, t, math.IsInf(a, 0), a == 0 || math.IsInf(b, 0))
	}))
	b.operators["%"] = append(b.operators["%"], floatOperator("%", t, func(a, b float64) (float64, error) {
		if b == 0 {
			return 0, divisionByZero()
		}
		return math.Mod(a, b), nil
	}))
	b.operators["//"] = append(b.operators["//"], floatOperator("//", t, func(a, b float64) (float64, error) {
		if b == 0 {
			return 0, divisionByZero()
		}
		return checkFloat(math.Trunc(a/b), t, !finite(a), true)
	}))
}

func floatOperator(op string, t *types.Type, f func(a, b float64) (float64, error)) *scalar.Overload {
	return &scalar.Overload{Name: op, Params: []*types.Type{t, t}, Returns: always(t),
		Eval: func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			r, err := f(float64(a[0].(types.Float)), float64(a[1].(types.Float)))
			if err != nil {
				return nil, err
			}
			return types.Float(r), nil
		},
		Kernel: func(_ *scalar.Context, sel []int32, args []*types.Vec, out *types.Vec) error {
			a, b, o := args[0].Words, args[1].Words, out.Words
			for _, i := range sel {
				r, err := f(math.Float64frombits(uint64(a[i])), math.Float64frombits(uint64(b[i])))
				if err != nil {
					return err
				}
				o[i] = int64(math.Float64bits(r))
			}
			return nil
		}}
}
