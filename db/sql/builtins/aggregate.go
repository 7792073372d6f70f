package builtins

import (
	"math/bits"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// agg declares an aggregate, with a signature as in def.
type agg struct {
	signature string
	new       func(c *scalar.Context) scalar.State
	partial   []string
	final     string
}

func (b *tables) registerAggregates(list []agg) {
	for _, a := range list {
		s := parseSignature(a.signature)
		b.aggregates[s.name] = append(b.aggregates[s.name], &scalar.Aggregate{Name: s.name, Params: s.params, Returns: s.returns(),
			NullArgs: s.nullArgs, New: a.new, Partial: a.partial, Final: a.final})
	}
}

func addBasicAggregates(b *tables) {
	b.registerAggregates([]agg{
		{"?count() int", newCount, []string{"count"}, "final_count"},
		{"count(any) int", newCount, []string{"count"}, "final_count"},
		{"sum(int2) int", newIntSum, []string{"sum"}, "sum_int"},
		{"sum(int4) int", newIntSum, []string{"sum"}, "sum_int"},
		{"sum(int) decimal", newBigSum, []string{"sum"}, "sum"},
		{"sum_int(int) int", newIntSum, []string{"sum_int"}, "sum_int"},
		{"sum(decimal) decimal", newDecimalSum, []string{"sum"}, "sum"},
		{"sum(float4) float4", newFloatSum(types.Float4Type), nil, ""},
		{"sum(float) float", newFloatSum(types.FloatType), nil, ""},
		{"sum(interval) interval", newIntervalSum, []string{"sum"}, "sum"},
	})
	for _, t := range []string{"int2", "int4", "int8", "float4", "float8", "numeric", "text", "bytea", "date", "time", "timetz", "timestamp", "timestamptz",
		"interval", "inet", "bool", "uuid", "jsonb", "bit", "varbit", "oid", "xid8", "anyarray", "anyenum", "record"} {
		b.registerAggregates([]agg{
			{"min(" + t + ") " + t, func(*scalar.Context) scalar.State { return &extreme{want: -1} }, []string{"min"}, "min"},
			{"max(" + t + ") " + t, func(*scalar.Context) scalar.State { return &extreme{want: 1} }, []string{"max"}, "max"},
		})
	}
}

// fixed is embedded by states that hold no more than their struct.
type fixed struct{}

func (fixed) Bytes() int64 { return 0 }

type count struct {
	fixed
	n int64
}

func newCount(*scalar.Context) scalar.State { return &count{} }

func (s *count) Add([]types.Datum) error      { s.n++; return nil }
func (s *count) Result() (types.Datum, error) { return types.Int(s.n), nil }

// intSum adds integers to an INT.
type intSum struct {
	fixed
	sum int64
	any bool
}

func newIntSum(*scalar.Context) scalar.State { return &intSum{} }

func (s *intSum) Add(a []types.Datum) error {
	r, ok := addInt(s.sum, int64(a[0].(types.Int)))
	if !ok {
		return intOutOfRange(types.IntType)
	}
	s.sum, s.any = r, true
	return nil
}

func (s *intSum) Result() (types.Datum, error) {
	if !s.any {
		return nil, nil
	}
	return types.Int(s.sum), nil
}

// bigSum adds integers in 128 bits, for a DECIMAL.
type bigSum struct {
	fixed
	lo, hi uint64
	n      int64
}

func newBigSum(*scalar.Context) scalar.State { return &bigSum{} }

func (s *bigSum) Add(a []types.Datum) error {
	s.add(int64(a[0].(types.Int)))
	return nil
}

func (s *bigSum) add(x int64) {
	var carry uint64
	s.lo, carry = bits.Add64(s.lo, uint64(x), 0)
	s.hi, _ = bits.Add64(s.hi, uint64(x>>63), carry)
	s.n++
}

func (s *bigSum) Result() (types.Datum, error) {
	if s.n == 0 {
		return nil, nil
	}
	return types.Decimal{Decimal: s.decimal()}, nil
}

func (s *bigSum) decimal() *apd.Decimal {
	lo, hi, neg := s.lo, s.hi, int64(s.hi) < 0
	if neg {
		var borrow uint64
		lo, borrow = bits.Sub64(0, lo, 0)
		hi, _ = bits.Sub64(0, hi, borrow)
	}
	d := &apd.Decimal{Negative: neg}
	d.Coeff.SetUint64(hi)
	if hi != 0 {
		d.Coeff.Lsh(&d.Coeff, 64)
	}
	d.Coeff.Add(&d.Coeff, new(apd.BigInt).SetUint64(lo))
	return d
}

type decimalSum struct {
	fixed
	sum *apd.Decimal
}

func newDecimalSum(*scalar.Context) scalar.State { return &decimalSum{} }

func (s *decimalSum) Add(a []types.Datum) error {
	x := a[0].(types.Decimal).Decimal
	if s.sum == nil {
		s.sum = new(apd.Decimal).Set(x)
		return nil
	}
	if s.sum.Form == apd.Finite && x.Form == apd.Finite {
		c := exactContext()
		err := overflowIfFailed(c.Add(s.sum, s.sum, x))
		return err
	}
	r, err := addDecimals(s.sum, x)
	s.sum = r
	return err
}

func (s *decimalSum) Result() (types.Datum, error) {
	if s.sum == nil {
		return nil, nil
	}
	return decimal(new(apd.Decimal).Set(s.sum), nil)
}

type floatSum struct {
	fixed
	typ *types.Type
	sum float64
	any bool
}

func newFloatSum(t *types.Type) func(*scalar.Context) scalar.State {
	return func(*scalar.Context) scalar.State { return &floatSum{typ: t} }
}

func (s *floatSum) Add(a []types.Datum) (err error) {
	x := float(a[0])
	if s.any {
		x, err = checkFloat(s.sum+x, s.typ, !finite(s.sum) || !finite(x), true)
	}
	s.sum, s.any = x, true
	return err
}

func (s *floatSum) Result() (types.Datum, error) {
	if !s.any {
		return nil, nil
	}
	return types.Float(s.sum), nil
}

type intervalSum struct {
	fixed
	sum types.Interval
	any bool
}

func newIntervalSum(*scalar.Context) scalar.State { return &intervalSum{} }

func (s *intervalSum) Add(a []types.Datum) (err error) {
	s.sum, err = addIntervals(s.sum, a[0].(types.Interval))
	s.any = true
	return err
}

func (s *intervalSum) Result() (types.Datum, error) {
	if !s.any {
		return nil, nil
	}
	return s.sum, nil
}

// extreme is min and max.
type extreme struct {
	best     types.Datum
	want     int // what Compare says of a better value
	postgres bool
}

func (s *extreme) Add(a []types.Datum) error {
	if s.best == nil || orderOf(s.postgres)(a[0], s.best) == s.want {
		s.best = a[0]
	}
	return nil
}

func (s *extreme) Result() (types.Datum, error) { return s.best, nil }
func (s *extreme) Bytes() int64                 { return types.Memory(s.best) }
