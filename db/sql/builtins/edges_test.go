package builtins

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
)

// extremes adds to samples the values that PostgreSQL cannot take or gets wrong.
var extremes = map[uint32][]string{
	types.OIDInt8:        {"2147483648", "-2147483649", "4294967296", "9223372036854775806", "24", "12"},
	types.OIDFloat4:      {"NaN", "Infinity", "3e38", "1e-45"},
	types.OIDFloat8:      {"5e-324", "-1.7e308", "-0", "9.3e12"},
	types.OIDNumeric:     {"1e400", "-1e-400", "0.99999999999999999999999", "2147483648"},
	types.OIDDate:        {"-infinity", "294246-12-31", "294247-01-01"},
	types.OIDTimeTZ:      {"24:00:00-15:59", "00:00:00+15:59"},
	types.OIDTimestamp:   {"294246-12-31 23:59:59.999999"},
	types.OIDTimestampTZ: {"294246-12-31 23:59:59.999999Z", "4714-11-24 00:00:00Z BC", "-infinity"},
	types.OIDInterval:    {"-2147483648 mons -2147483648 days -9223372036854775808 us", "9223372036854775807 us", "1 us"},
	types.OIDText: {"FM0.00", "S9V9EEEE", "FM.9RN", "9PR", "YYYY-MM-DD HH24:MI:SS.FF3 TZH:TZM", "Y,YYY", "FXJ OF", "IYYY IDDD", "CC RM a.m. BC",
		"SSSSth", "%*s", "%99999999999999999999s", "%2$L", "%c%G", "[", "[[:alpha:]", `\d8`, "2147483647", "-2147483648", "1,", "+", "millennium",
		"week", "julian", "UTC-167", "escape", "base64", "latin1", "ſſ", "0", "-1", "delete_key"},
	1016: {"[2147483645:2147483646]={1,2}", "[-2147483648:-2147483648]={1}", "{2147483647,2}", "{4294967297}"},
	1009: {"{0}", "{-9223372036854775808}", "{{a,b},{c,d}}"},
	1022: {"{0,0.5,1,NULL}", "{NaN}"},
}

// edgeTester calls functions with extreme arguments and checks what must hold for any result.
type edgeTester struct {
	t       *testing.T
	rng     *rand.Rand
	context *scalar.Context
	values  map[uint32][]types.Datum
}

func (e *edgeTester) valuesOf(t *types.Type) []types.Datum {
	if _, ok := e.values[t.OID]; !ok {
		for _, s := range slices.Concat(samples[t.OID], extremes[t.OID]) {
			d, err := types.ParseText(s, t, nil)
			if err != nil {
				e.t.Fatalf("%s %q: %v", t, s, err)
			}
			e.values[t.OID] = append(e.values[t.OID], d)
		}
	}
	return e.values[t.OID]
}

// try calls f with random arguments. The result must not be a panic or an internal error, and a
// value must have the declared type and be valid input again.
func (e *edgeTester) try(name string, params []*types.Type, nulls bool, returns func([]*types.Type) *types.Type, f func([]types.Datum) (types.Datum, error)) {
	concrete := make([]*types.Type, len(params))
	total := 1
	for i, p := range params {
		concrete[i] = (*comparison).concrete(nil, p, types.IntType)
		if p == types.BitType { // without a length, BIT takes a single bit
			return
		}
		total = min(total*len(e.valuesOf(concrete[i])), 1<<20)
	}
	for range min(3*total, *combinations) {
		args := make([]types.Datum, len(params))
		for i, p := range concrete {
			if list := e.valuesOf(p); !nulls || e.rng.IntN(6) > 0 {
				args[i] = list[e.rng.IntN(len(list))]
			}
		}
		if problem := e.problem(returns(concrete), func() (types.Datum, error) { return f(args) }); problem != "" {
			e.t.Errorf("%s%.200s of %s: %.200s", name, types.FormatText(types.NewTuple(args...), nil, nil), typeList(concrete), problem)
			return
		}
	}
}

func (e *edgeTester) problem(result *types.Type, f func() (types.Datum, error)) (problem string) {
	defer func() {
		if r := recover(); r != nil {
			problem = fmt.Sprint("panic: ", r)
		}
	}()
	d, err := f()
	switch {
	case err != nil && sqlstate.CodeOf(err) == sqlstate.Internal:
		return err.Error()
	case err != nil || d == nil || result.Family == types.VoidFamily || result.Family == types.OIDFamily:
		return ""
	case d.Family() != result.Family:
		return fmt.Sprintf("returned a %T for %s", d, result)
	}
	s := types.FormatText(d, result, nil)
	if !utf8.ValidString(s) {
		return fmt.Sprintf("returned invalid UTF-8: %q", s)
	}
	if result.Family == types.TimeTZFamily || strings.HasPrefix(result.String(), "interval") {
		return "" // as in PostgreSQL, their most extreme values cannot be read back
	}
	if back, err := types.ParseText(s, result, nil); err != nil || types.Compare(back, d) != 0 {
		return fmt.Sprintf("returned %s, which does not read back: %v", s, err)
	}
	return ""
}

func TestEdgeValues(t *testing.T) {
	soak.Slow(t)
	e := &edgeTester{t: t, rng: rand.New(rand.NewPCG(3, 4)), values: map[uint32][]types.Datum{}}
	for _, postgres := range []bool{false, true} {
		e.context = &scalar.Context{Settings: scalar.DefaultSettings()}
		e.context.Settings.Postgres, e.context.Settings.ExtraFloat = postgres, 1
		if postgres {
			e.context.Settings.Location = types.LoadZone("Pacific/Kiritimati")
		}
		var overloads []*scalar.Overload
		for _, name := range Names() {
			if !strings.HasPrefix(name, "force_") {
				overloads = append(overloads, DialectFunctions(name, postgres)...)
			}
			e.aggregatesAndSets(name)
		}
		for _, sign := range Signs() {
			overloads = append(overloads, Operators(sign)...)
		}
		for _, o := range overloads {
			params := o.Params
			if o.Variadic {
				params = append(slices.Clip(params), params[len(params)-1])
			}
			e.try(o.Name, params, o.NullArgs, o.Returns, func(a []types.Datum) (types.Datum, error) { return scalar.Apply(e.context, o, a) })
		}
		e.casts()
	}
}

// TestImmutableIgnoresSession checks that no immutable call depends on the time zone, the styles or
// the clock. The optimizer evaluates such calls once and caches the plan.
func TestImmutableIgnoresSession(t *testing.T) {
	soak.Slow(t)
	e := &edgeTester{t: t, rng: rand.New(rand.NewPCG(5, 6)), values: map[uint32][]types.Datum{}}
	plain, other := &scalar.Context{Settings: scalar.DefaultSettings()}, &scalar.Context{Settings: scalar.DefaultSettings(), TxnStart: 1e15}
	other.Settings.Format = types.Format{Location: types.LoadZone("America/New_York"), DateStyle: "ISO, DMY", IntervalStyle: "iso_8601", ByteaEscape: true}
	var overloads []*scalar.Overload
	for _, name := range Names() {
		overloads = append(overloads, DialectFunctions(name, true)...)
	}
	for _, sign := range Signs() {
		overloads = append(overloads, Operators(sign)...)
	}
	for _, o := range overloads {
		for _, elem := range []*types.Type{types.TimestampTZType, types.IntervalType, types.BytesType} {
			call := &scalar.Call{Overload: o}
			params := make([]*types.Type, len(o.Params))
			for i, p := range o.Params {
				if params[i] = (*comparison).concrete(nil, p, elem); p == types.AnyType {
					params[i] = elem
				}
				call.Args = append(call.Args, &scalar.Const{Typ: params[i]})
			}
			if scalar.VolatilityOf(call) != scalar.Immutable {
				continue
			}
			e.try(o.Name, params, false, o.Returns, func(a []types.Datum) (types.Datum, error) {
				x, _ := scalar.Apply(plain, o, a)
				if y, err := scalar.Apply(other, o, a); err == nil && types.Compare(x, y) != 0 {
					t.Errorf("%s(%s) is immutable, but returns %v or %v", o.Name, typeList(params), x, y)
				}
				return nil, nil
			})
			if !slices.ContainsFunc(o.Params, func(p *types.Type) bool { return polymorphic(p) || p == types.AnyType }) {
				break
			}
		}
	}
}

func (e *edgeTester) aggregatesAndSets(name string) {
	for _, a := range Aggregates(name) {
		n := len(a.Params)
		e.try(name, slices.Repeat(a.Params, 3), a.NullArgs, a.Returns, func(args []types.Datum) (types.Datum, error) {
			state := a.New(e.context)
			for i := range 3 {
				if err := state.Add(args[i*n : (i+1)*n]); err != nil {
					return nil, err
				}
			}
			return state.Result()
		})
	}
	for _, s := range SetFuncs(name) {
		if slices.Contains(s.Params, anyArray) {
			continue
		}
		first := func(args []*types.Type) *types.Type { _, cols := s.Columns(args); return cols[0] }
		e.try(name, s.Params, s.NullArgs, first, func(args []types.Datum) (last types.Datum, err error) {
			next, err := s.Start(e.context, args)
			for i := 0; i < 3 && err == nil; i++ {
				var row []types.Datum
				if row, err = next(); row == nil {
					break
				}
				last = row[0]
			}
			return last, err
		})
	}
}

func (e *edgeTester) casts() {
	var list []*types.Type
	for oid := range uint32(4000) {
		if samples[oid] != nil && oid != types.OIDBit {
			list = append(list, types.ByOID(oid))
		}
	}
	for _, from := range list {
		for _, to := range list {
			if CastAllowed(from, to, types.Explicit) {
				e.try("cast to "+to.String(), []*types.Type{from}, false, always(to), func(a []types.Datum) (types.Datum, error) {
					return types.Cast(a[0], from, to, e.context.Format(), types.Explicit)
				})
			}
		}
	}
}

func TestMissingFunctionsAreMissing(t *testing.T) {
	if !slices.IsSorted(missingFunctions) {
		t.Error("missingFunctions is not sorted")
	}
	for _, name := range Names() {
		if unsupportedFunction(name) != nil {
			t.Errorf("%s exists, and is listed in missingFunctions", name)
		}
	}
}
