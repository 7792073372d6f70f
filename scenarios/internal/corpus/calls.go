package corpus

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/tree"
)

// Most built-in functions have few examples or none. Calls are therefore generated from their
// signatures, so a new overload is swept once values.sql has values of its types.

// callsPerEpisode is the number of overloads and casts in an episode with calls.
const callsPerEpisode = 60

// loadSignatures returns the overloads whose types have values, with typeKey as the types' names.
// It also returns the types that have none.
func loadSignatures(l *literals) (callable []builtins.Signature, valueless []string) {
	for _, s := range builtins.Signatures() {
		complete := true
		for i, name := range s.Params {
			s.Params[i] = typeNamed(name)
			element := strings.TrimSuffix(s.Params[i], "[]")
			if !isPolymorphic(element) && len(l.byType[element]) == 0 {
				complete = false
				valueless = append(valueless, element)
			}
		}
		// Between two values of the examples, a series can have billions of rows.
		if complete && s.Name != "generate_series" {
			callable = append(callable, s)
		}
	}
	slices.Sort(valueless)
	return callable, slices.Compact(valueless)
}

func isPolymorphic(t string) bool { return t == "any" || t == "anyelement" || t == "anynonarray" }

// ValuelessTypes returns the types that overloads take, and of which the corpus has no values.
func (c *Corpus) ValuelessTypes() []string { return slices.Clone(c.valueless) }

// runCalls calls random overloads and casts.
func (g *Generator) runCalls() {
	for range callsPerEpisode {
		if g.chance(12) {
			g.cast()
		} else {
			g.call(pick(g.rand, g.corpus.signatures))
		}
	}
}

// cast converts a value to another type, which often is text.
func (g *Generator) cast() {
	from, to := g.drawType(), g.drawType()
	if g.chance(15) {
		from += "[]"
		to += "[]"
	}
	g.install("", from, to)
	value := g.typed(from)
	if g.chance(25) {
		value += "::text"
	}
	g.exec(fmt.Sprintf("SELECT %s::%s AS converted", value, to))
}

// call runs an overload on constants, which the planner folds, or on columns.
func (g *Generator) call(s builtins.Signature) {
	types := g.bindTypes(s)
	g.install(s.Extension, types...)
	if s.Kind != builtins.AggregateCall && g.chance(50) {
		g.exec("SELECT " + formatCall(s, g.arguments(s, types)))
		return
	}
	columns, rows := make([]string, len(types)), make([]string, 1+g.rand.IntN(3))
	for i := range columns {
		columns[i] = fmt.Sprint("c", i)
	}
	for i := range rows {
		rows[i] = "(" + strings.Join(g.arguments(s, types), ", ") + ")"
	}
	g.exec(fmt.Sprintf("SELECT %s FROM (VALUES %s) v (%s)", formatCall(s, columns), strings.Join(rows, ", "), strings.Join(columns, ", ")))
}

// bindTypes returns the types of the arguments of one call.
func (g *Generator) bindTypes(s builtins.Signature) []string {
	types := slices.Clone(s.Params)
	for s.Variadic && g.chance(50) {
		types = append(types, s.Params[len(s.Params)-1])
	}
	// Many overloads take INT8 where those of PostgreSQL take INT4.
	element, narrow := g.drawType(), g.chance(70)
	for i, t := range types {
		switch base := strings.TrimSuffix(t, "[]"); {
		case t == "any":
			types[i] = g.drawType()
		case isPolymorphic(base):
			types[i] = element + t[len(base):]
		case base == "int8" && narrow:
			types[i] = "int4" + t[len(base):]
		}
	}
	return types
}

func (g *Generator) arguments(s builtins.Signature, types []string) []string {
	values := make([]string, len(types))
	for i, t := range types {
		values[i] = g.typedOrNull(t)
		if known := g.corpus.literals.byArgument[argumentKey(s.Name, i)]; len(known) > 0 && t == "text" && g.chance(75) {
			values[i] = tree.QuoteText(pick(g.rand, known)) + "::text"
		}
	}
	return values
}

// withOwnSyntax are the functions that take a plain list of arguments only if their name is quoted.
var withOwnSyntax = []string{"extract", "normalize", "overlaps", "overlay", "position"}

func formatCall(s builtins.Signature, arguments []string) string {
	switch {
	case slices.Contains(withOwnSyntax, s.Name):
		return fmt.Sprintf(`"%s"(%s)`, s.Name, strings.Join(arguments, ", "))
	case s.Kind != builtins.OperatorCall:
		return fmt.Sprintf("%s(%s)", s.Name, strings.Join(arguments, ", "))
	case len(arguments) == 1:
		return s.Name + " " + arguments[0]
	}
	return arguments[0] + " " + s.Name + " " + arguments[1]
}
