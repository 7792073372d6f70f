package smith

import (
	_ "embed"
	"slices"
	"strings"
)

// postgresSignatures lists the functions, operators and casts of PostgreSQL 15 in the format of
// parseFunctions. It is embedded so that a seed gives the same statements with or without a server.
// TestPostgresSignatures checks and rewrites it.
//
//go:embed postgres15.txt
var postgresSignatures string

const castKind functionKind = "c"

func postgresCatalog() *Catalog {
	c := &Catalog{}
	for _, f := range parseFunctions(postgresSignatures) {
		if f.kind == castKind {
			c.casts = append(c.casts, cast{from: f.params[0], to: f.result, explicit: f.name == "explicit"})
		} else {
			c.functions = append(c.functions, instantiateRanges(f)...)
		}
	}
	return c
}

// instantiateRanges returns a copy of f for each range type if it takes anyrange, and otherwise f.
func instantiateRanges(f *function) []*function {
	if !slices.Contains(f.params, Type{Name: "anyrange"}) {
		return []*function{f}
	}
	return each(split("int4range int4|int8range int8|numrange numeric|daterange date|tsrange timestamp|tstzrange timestamptz"), func(pair string) *function {
		name, element, _ := strings.Cut(pair, " ")
		concrete := func(t Type) Type {
			t.Name = strings.NewReplacer("anyrange", name, "anyelement", element).Replace(t.Name)
			return t
		}
		instance := *f
		instance.params, instance.result = each(f.params, concrete), concrete(f.result)
		return &instance
	})
}

// parseFunctions parses lines of the form "kind name(type,type...) result [format]".
func parseFunctions(text string) []*function {
	parseType := func(s string) Type {
		name, array := strings.CutSuffix(s, "[]")
		return Type{Name: name, Array: array}
	}
	var out []*function
	for line := range strings.Lines(strings.TrimSpace(text)) {
		fields := append(strings.SplitN(strings.TrimSpace(line), " ", 4), "")
		name, params, _ := strings.Cut(strings.TrimSuffix(fields[1], ")"), "(")
		f := &function{kind: functionKind(fields[0]), name: name, result: parseType(fields[2]), format: fields[3]}
		if params, f.variadic = strings.CutSuffix(params, "..."); params != "" {
			f.params = each(strings.Split(params, ","), parseType)
		}
		out = append(out, f)
	}
	return out
}

// differentTypes are the types that docs/sql.md lists as different from PostgreSQL's: CHAR(n) is
// not padded.
var differentTypes = []string{"bpchar"}

// intersect returns the part of c that PostgreSQL also has. Calls use PostgreSQL's parameter types,
// which c accepts through implicit casts, and cast their result to the type that c returns.
func (c *Catalog) intersect(pg *Catalog) *Catalog {
	out := &Catalog{types: filter(c.types, func(t Type) bool { return !slices.Contains(differentTypes, t.Name) })}
	known := func(t Type) bool {
		return t.polymorphic() || t.Name == "record" || slices.Contains(out.types, t.element())
	}
	ours := map[string][]*function{}
	for _, f := range c.functions {
		ours[f.name] = append(ours[f.name], f)
	}
	for _, theirs := range pg.functions {
		if !known(theirs.result) || len(filter(theirs.params, known)) < len(theirs.params) {
			continue
		}
		if match := bestOverload(ours[theirs.name], theirs); match != nil && !match.varies {
			f := *theirs
			f.format = match.format
			if f.result != match.result && !match.result.polymorphic() && !f.result.polymorphic() {
				f.result, f.castResult = match.result, true
			}
			out.functions = append(out.functions, &f)
		}
	}
	out.casts = filter(pg.casts, func(k cast) bool {
		return slices.ContainsFunc(c.casts, func(o cast) bool { return o.from == k.from && o.to == k.to })
	})
	return out
}

// bestOverload returns the candidate that a call with the parameter types of f resolves to, or nil.
func bestOverload(candidates []*function, f *function) *function {
	accepts := func(ours, theirs Type) bool {
		switch {
		case ours.polymorphic():
			return !ours.Array || theirs.Array
		case ours.Array != theirs.Array:
			return false
		}
		return ours == theirs || ours.Name == "int8" && theirs.element().isInteger() || ours.Name == "varbit" && theirs.Name == "bit"
	}
	var best *function
	for _, c := range candidates {
		if c.kind != f.kind || !slices.EqualFunc(c.params, f.params, accepts) {
			continue
		}
		if slices.Equal(c.params, f.params) {
			return c
		}
		if best == nil || slices.ContainsFunc(best.params, Type.polymorphic) {
			best = c
		}
	}
	return best
}
