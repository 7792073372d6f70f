package virtual

import (
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file deparses the constructs whose parts share one type.

// unify returns the texts of expressions that are converted to a common type, and that type. It is
// nil unless all that are not string literals or NULL have the same one.
func (d *deparser) unify(list []tree.Expr) (texts []string, common *types.Type) {
	parts, mixed := make([]deparsed, len(list)), false
	for i, x := range list {
		switch parts[i] = d.expr(x); {
		case parts[i].typ == nil:
			mixed = true
		case parts[i].typ.Family == types.UnknownFamily:
		case common == nil:
			common = parts[i].typ
		case common.OID != parts[i].typ.OID:
			mixed = true
		}
	}
	if mixed {
		common = nil
	} else if common == nil {
		common = types.StringType
	}
	for _, p := range parts {
		texts = append(texts, d.coerce(p, common))
	}
	return texts, common
}

// array writes ARRAY[...], cast to an array type unless that is nil.
func (d *deparser) array(x *tree.ArrayLit, cast *types.Type) deparsed {
	if cast != nil && len(x.Items) > 0 && !slices.ContainsFunc(x.Items, func(item tree.Expr) bool { return !isA[*tree.StrLit](item) }) {
		var texts []string
		for _, item := range x.Items {
			texts = append(texts, d.cast(item, cast.Elem).text)
		}
		return deparsed{text: "ARRAY[" + strings.Join(texts, ", ") + "]", typ: cast}
	}
	texts, elem := d.unify(x.Items)
	out := deparsed{text: "ARRAY[" + strings.Join(texts, ", ") + "]"}
	if elem != nil {
		out.typ = types.ArrayOf(elem)
	}
	switch {
	case cast == nil:
	case slices.ContainsFunc(x.Items, isA[*tree.ArrayLit]): // the cast applies to the literals of the inner lists
		return deparsed{text: tree.String(x) + "::" + d.source.typeName(cast), typ: cast}
	case len(x.Items) == 0 || elem == nil:
		return deparsed{text: out.text + "::" + d.source.typeName(cast), typ: cast}
	case !types.Equal(out.typ, cast):
		return deparsed{text: "(" + out.text + ")::" + d.source.typeName(cast), typ: cast}
	}
	return out
}

// quantified writes a comparison with ANY or ALL of an array.
func (d *deparser) quantified(x *tree.Quantified) (deparsed, bool) {
	if x.Array == nil || !slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, x.Op) {
		return deparsed{}, false
	}
	left, right := d.expr(x.X), d.expr(x.Array)
	if right.typ == nil || right.typ.Elem == nil || left.typ == nil || !builtins.CastAllowed(left.typ, right.typ.Elem, types.Implicit) {
		return deparsed{}, false
	}
	return condition("(" + d.coerce(left, right.typ.Elem) + " " + x.Op + map[bool]string{false: " ANY (", true: " ALL ("}[x.All] + right.text + "))"), true
}

// caseOf writes CASE on one line, unlike PostgreSQL.
func (d *deparser) caseOf(x *tree.Case) deparsed {
	var results []tree.Expr
	for _, w := range x.Whens {
		results = append(results, w.Then)
	}
	if x.Else != nil {
		results = append(results, x.Else)
	}
	texts, typ := d.unify(results)
	text := "CASE"
	if x.X != nil {
		text += " " + d.expr(x.X).text
	}
	for i, w := range x.Whens {
		text += " WHEN " + d.expr(w.Cond).text + " THEN " + texts[i]
	}
	if x.Else != nil {
		text += " ELSE " + texts[len(texts)-1]
	}
	return deparsed{text: text + " END", typ: typ}
}
