package builtins

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// portableNames are the functions and operators that ignore the dialect and the formats of output. One
// that is missing here is only slower across dialects. Indexes of old stores are read only if all
// their functions are listed, so a change of a result must remove its name.
var portableNames = setOf(`+ - * % & | # || @> <@ ? ?| ?& && @@ -> ->> #> #>> ~~ ~~* LIKE ILIKE
	abs mod sign floor ceil ceiling greatest least nullif num_nonnulls num_nulls
	lower upper initcap btrim ltrim rtrim left right replace translate reverse repeat split_part starts_with md5 ascii chr
	length char_length character_length cardinality array_length array_lower array_upper unaccent soundex
	jsonb_typeof jsonb_array_length jsonb_extract_path jsonb_extract_path_text to_tsvector setweight
	isempty lower_inc upper_inc int4range int8range numrange daterange tsrange tstzrange host network
	now current_date current_timestamp localtimestamp transaction_timestamp statement_timestamp clock_timestamp
	current_user session_user nextval currval unique_rowid random gen_random_uuid uuid_generate_v4
	count min max sum bool_and bool_or every generate_series unnest`)

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for _, word := range strings.Fields(words) {
		set[word] = true
	}
	return set
}

// IsPortableName reports whether the built-in aggregates and set-returning functions of a name compute
// alike in both dialects.
func IsPortableName(name string) bool { return portableNames[name] }

// IsPortable reports whether e's own operation is known to compute alike in both dialects, and with any
// extra_float_digits and bytea_output. It may still fail in only one dialect.
func IsPortable(e scalar.Expr) bool {
	switch e := e.(type) {
	case *scalar.Call:
		return isPortableCall(e.Overload, e.Args)
	case *scalar.Quantified:
		return e.Overload == nil || isPortableCall(e.Overload, scalar.Children(e))
	case *scalar.Cast:
		from, to := e.X.Type(), e.Typ
		if from.Elem != nil && to.Elem != nil {
			from, to = from.Elem, to.Elem
		}
		if category(to) == 'S' {
			return !PrintsBySession(from)
		}
		return scalar.TimeLiteral(e) != nil || from.Family != types.TupleFamily && (category(from) != 'S' || !holdsTimes(to))
	}
	return true
}

func isPortableCall(o *scalar.Overload, args []scalar.Expr) bool {
	switch {
	case o.Inequality != nil: // the builder has chosen it for a dialect
		return true
	case o.UserDefined || !portableNames[o.Name]:
		return false
	case o.Name == "->" || o.Name == "->>": // the dialects differ on element 0 of a scalar
		return args[1].Type().Family != types.IntFamily
	}
	return !o.PrintsArgs || !slices.ContainsFunc(args, func(a scalar.Expr) bool { return PrintsBySession(a.Type()) })
}

// PrintsBySession reports whether session variables affect the text of a type, although its cast to
// text counts as immutable. A constant must print as a column with the same value does.
func PrintsBySession(t *types.Type) bool {
	if d := t.Family.Definition(); d != nil {
		t = d.PartType(0)
	}
	switch t.Family {
	case types.FloatFamily, types.DecimalFamily, types.BytesFamily, types.TupleFamily:
		return true
	}
	return t.Elem != nil && PrintsBySession(t.Elem)
}
