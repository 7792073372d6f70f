package virtual

import (
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// procedure is one function, aggregate or window function with its parameters.
type procedure struct {
	name     string
	kind     string // of pg_proc: f, a or w
	params   []*types.Type
	result   *types.Type
	set      bool // it returns rows
	variadic bool
	strict   bool
	volatile string // "i", "s" or "v"

	// The output columns of a set-returning function that has more than one.
	outNames []string
	outTypes []*types.Type
}

// oid is made of the name, which a regproc is cast from, and of the parameters of all but the first function of a name.
func (p *procedure) oid(first bool) uint32 {
	if first {
		return functionOID(p.name)
	}
	return functionOID(p.name + "(" + p.arguments() + ")")
}

func (p *procedure) arguments() string {
	var parts []string
	for i, t := range p.params {
		text := t.String()
		if p.variadic && i == len(p.params)-1 {
			text = "VARIADIC " + text
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}

// procedures calls fn for every built-in function.
func procedures(postgres bool, fn func(oid uint32, p *procedure)) {
	for _, n := range procedureNames() {
		var all []procedure
		for _, o := range slices.Concat(builtins.DialectFunctions(n, postgres), builtins.SpecialForms(n)) {
			all = append(all, procedure{name: n, kind: "f", params: o.Params, result: o.Returns(o.Params), variadic: o.Variadic, strict: !o.NullArgs, volatile: volatilityLetters[o.Volatility]})
		}
		for _, a := range builtins.Aggregates(n) {
			all = append(all, procedure{name: n, kind: "a", params: a.Params, result: a.Returns(a.Params), volatile: "i"})
		}
		for _, w := range builtins.WindowFuncs(n) {
			all = append(all, procedure{name: n, kind: "w", params: w.Params, result: w.Returns(w.Params), volatile: "i"})
		}
		for _, s := range builtins.SetFuncs(n) {
			p := procedure{name: n, kind: "f", params: s.Params, result: types.RecordType, set: true, variadic: s.Variadic, strict: !s.NullArgs, volatile: "s"}
			if names, cols := s.Columns(s.Params); len(cols) == 1 {
				p.result = cols[0]
			} else {
				p.outNames, p.outTypes = names, cols
			}
			all = append(all, p)
		}
		for i := range all {
			fn(all[i].oid(i == 0), &all[i])
		}
	}
}

// postgres reports whether the session uses the PostgreSQL dialect.
func (s *Source) postgres() bool { return s.Format != nil && s.Format.Postgres }

// procedureNames returns the names in pg_proc, sorted.
func procedureNames() []string {
	names := slices.Concat(builtins.Names(), builtins.SpecialFormNames())
	slices.Sort(names)
	return slices.Compact(names)
}

// PostgreSQL's OIDs of the pseudo-types that appear in signatures.
const (
	oidAny         = 2276
	oidAnyArray    = 2277
	oidAnyElement  = 2283
	oidAnyNonArray = 2776
	oidAnyEnum     = 3500
)

var pseudoTypeNames = map[uint32]string{
	oidAny: "any", oidAnyArray: "anyarray", oidAnyElement: "anyelement", oidAnyNonArray: "anynonarray", oidAnyEnum: "anyenum", oidAnyRange: "anyrange",
	types.OIDTrigger: "trigger", types.OIDAnyCompatible: "anycompatible", types.OIDAnyCompatibleArray: "anycompatiblearray",
	types.OIDAnyCompatibleNonArray: "anycompatiblenonarray",
}

// pseudo returns the OID of a type in a signature, which may be a pseudo-type.
func pseudo(t *types.Type) uint32 {
	switch {
	case t == nil || t == types.AnyElementType:
		return oidAnyElement
	case t.Family == types.AnyFamily && t.OID != 0:
		return t.OID
	case t.Family == types.ArrayFamily && t.Elem != nil && (t.Elem.Family == types.AnyFamily || t.Elem.Family == types.EnumFamily):
		return oidAnyArray
	case t.Family == types.AnyFamily && t.Name == "anynonarray":
		return oidAnyNonArray
	case t.Family == types.AnyFamily:
		return oidAny
	case t.Family == types.EnumFamily:
		return oidAnyEnum
	}
	return t.OID
}

func typeOIDs(list []*types.Type) []int {
	oids := make([]int, len(list))
	for i, t := range list {
		oids[i] = int(pseudo(t))
	}
	return oids
}

func pgProc(w *writer) {
	procedures(w.postgres(), func(oid uint32, p *procedure) {
		args := typeOIDs(p.params)
		row := []any{"oid", oid, "proname", p.name, "pronamespace", schemaIDs[pgCatalog], "prokind", p.kind, "proisagg", p.kind == "a", "proiswindow", p.kind == "w",
			"proleakproof", p.volatile == "i", "proisstrict", p.strict, "proretset", p.set, "provolatile", p.volatile, "proparallel", "s", "pronargs", len(args), "prorettype", pseudo(p.result),
			"proargtypes", args, "prosrc", p.name}
		modes := slices.Concat(slices.Repeat([]string{"i"}, len(args)), slices.Repeat([]string{"o"}, len(p.outTypes)))
		if p.variadic {
			modes[len(args)-1] = "v"
			row = append(row, "provariadic", args[len(args)-1])
		}
		if p.variadic || p.outTypes != nil {
			row = append(row, "proargmodes", modes)
		}
		if p.outTypes != nil {
			row = append(row, "proallargtypes", slices.Concat(args, typeOIDs(p.outTypes)), "proargnames", slices.Concat(make([]string, len(args)), p.outNames))
		}
		w.add(row...)
	})
	userProcedures(w)
}

// ofProcedure answers pg_get_function_result and its like; NULL if there is no such function.
func ofProcedure(what func(p *procedure) string) function {
	return func(s *Source, a []types.Datum) (types.Datum, error) {
		var out types.Datum
		procedures(s.postgres(), func(oid uint32, p *procedure) {
			if oid == oidOf(a[0]) {
				out = types.String(what(p))
			}
		})
		return out, nil
	}
}

func resultOf(p *procedure) string {
	if p.set {
		return "SETOF " + p.result.String()
	}
	return p.result.String()
}

// signs are the operators that the parser has words for.
var signs = map[string]string{"LIKE": "~~", "ILIKE": "~~*"}

func pgOperator(w *writer) {
	add := func(name string, params []*types.Type, result *types.Type, more ...any) {
		kind, left := "b", uint32(0)
		if len(params) == 1 {
			kind = "l"
		} else {
			left = pseudo(params[0])
		}
		right := pseudo(params[len(params)-1])
		row := append([]any{"oid", operatorOID(name, left, right), "oprname", name, "oprnamespace", schemaIDs[pgCatalog], "oprkind", kind, "oprcanmerge", false, "oprcanhash", false, "oprleft", left, "oprright", right, "oprresult", pseudo(result),
			"oprcom", 0, "oprnegate", 0, "oprcode", types.OID{}, "oprrest", types.OID{}, "oprjoin", types.OID{}}, more...)
		w.add(row...)
	}
	// The result type of integer division depends on the session's dialect.
	settings := &scalar.Settings{IntegerDivision: w.postgres()}
	for _, name := range builtins.Signs() {
		for _, o := range builtins.Operators(name) {
			sign := name
			if s := signs[name]; s != "" {
				sign = s
			}
			result := o.Returns(o.Params)
			if _, _, t, err := builtins.ResolveOperator(settings, name, o.Params...); name == "/" && err == nil {
				result = t
			}
			add(sign, o.Params, result)
		}
	}
	commutes := map[string]string{"=": "=", "<>": "<>", "<": ">", ">": "<", "<=": ">=", ">=": "<="}
	negates := map[string]string{"=": "<>", "<>": "=", "<": ">=", ">": "<=", "<=": ">", ">=": "<"}
	ordered := []*types.Type{types.AnyArrayType, {Family: types.EnumFamily}}
	for oid := uint32(1); oid < lastOID; oid++ {
		if t := types.ByOID(oid); t != nil && t.Family != types.VoidFamily && t.Family != types.UnknownFamily && t.Family != types.ArrayFamily {
			ordered = append(ordered, t)
		}
	}
	for _, t := range ordered {
		oid := pseudo(t)
		for _, op := range []string{"=", "<>", "<", ">", "<=", ">="} {
			add(op, []*types.Type{t, t}, types.BoolType, "oprcanmerge", op == "=", "oprcanhash", op == "=", "oprcom", operatorOID(commutes[op], oid, oid), "oprnegate", operatorOID(negates[op], oid, oid))
		}
	}
	userOperators(w)
}

func operatorOID(name string, left, right uint32) uint32 {
	return functionOID("operator "+name) ^ left<<16 ^ right
}

// pgCast lists the casts between built-in types.
func pgCast(w *writer) {
	const firstCastOID = 10000 // pg_dump takes a cast with an OID from 16384 on for a user's
	var all []*types.Type
	for oid := uint32(1); oid < lastOID; oid++ {
		if t := types.ByOID(oid); t != nil && t.Family != types.ArrayFamily && t.Family != types.VoidFamily && t.Family != types.UnknownFamily && t.Family != types.TupleFamily {
			all = append(all, t)
		}
	}
	for _, from := range all {
		for _, to := range all {
			if from == to {
				continue
			}
			context := ""
			switch {
			case builtins.CastAllowed(from, to, types.Implicit):
				context = "i"
			case builtins.CastAllowed(from, to, types.Assignment):
				context = "a"
			case builtins.CastAllowed(from, to, types.Explicit):
				context = "e"
			default:
				continue
			}
			w.add("oid", firstCastOID+len(w.rows), "castsource", from.OID, "casttarget", to.OID, "castfunc", 0, "castcontext", context, "castmethod", "i")
		}
	}
	userCasts(w)
}

// pgAggregate lists the aggregates.
func pgAggregate(w *writer) {
	procedures(w.postgres(), func(oid uint32, p *procedure) {
		if p.kind == "a" {
			kind, direct := "n", 0
			if builtins.IsOrderedSet(p.name) {
				kind, direct = "o", len(p.params)-1
			}
			w.add("aggfnoid", types.OID{ID: oid, Name: p.name}, "aggkind", kind, "aggnumdirectargs", direct, "aggtransfn", types.OID{}, "aggfinalfn", types.OID{}, "aggsortop", 0, "aggtranstype", pseudo(p.result))
		}
	})
	userAggregates(w)
}
