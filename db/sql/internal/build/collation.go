package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// collationReader is a catalog.Reader that has the collations of CREATE COLLATION.
type collationReader interface {
	Collation(database catalog.ID, name string) (*types.Collation, *catalog.Schema)
}

// ResolveCollation finds a collation in a database, or in the session's if that is 0. The name of
// every locale is also a collation.
func ResolveCollation(cat catalog.Reader, database catalog.ID, name string) (*types.Collation, error) {
	if r, ok := cat.(collationReader); ok && !tree.OrdersByBytes(name) {
		if c, _ := r.Collation(database, name); c != nil {
			return c, nil
		}
	}
	locale, err := types.ParseLocale(name)
	return &types.Collation{Name: name, Locale: locale}, err
}

func collatedType(cat catalog.Reader, database catalog.ID, t *types.Type, name string) (*types.Type, error) {
	c, err := ResolveCollation(cat, database, name)
	dialect, ok := cat.(dialectReader)
	switch isCIText := t.Extension() == "citext"; {
	case err != nil:
		return t, err
	case !t.IsCollatable() && !isCIText && (c.Locale != "" || ok && dialect.PostgresDialect()):
		return t, sqlstate.New(sqlstate.DatatypeMismatch, "collations are not supported by type %s", t)
	case isCIText && c.Locale != "", t.HasDomain() && !types.SameCollation(t, t.WithCollation(c)):
		return t, sqlstate.New(sqlstate.FeatureNotSupported, "COLLATE on citext or on a domain is not supported")
	}
	return t.WithCollation(c), nil
}

// collate builds x COLLATE name.
func (b *Builder) collate(x scalar.Expr, name string, pos int) scalar.Expr {
	var database catalog.ID
	if b.lastTable != nil && b.inDescriptor() {
		database = b.lastTable.Database
	}
	x = b.known(x)
	t, err := collatedType(b.cat, database, x.Type().WithoutDomain(), name)
	if err != nil {
		b.fail(sqlstate.As(err).At(pos))
	}
	x = b.explicit(x, t, pos)
	if v, ok := x.(*scalar.Var); ok { // other references to the column must not count as explicit
		x = new(*v)
	}
	b.collated = append(b.collated, x)
	return x
}

// applyExplicitCollation casts all arguments to the collation of one that has a COLLATE clause.
func (b *Builder) applyExplicitCollation(args []scalar.Expr) []scalar.Expr {
	i := slices.IndexFunc(args, b.hasExplicitCollation)
	if i < 0 {
		return args
	}
	out := slices.Clone(args)
	for j, x := range args {
		switch {
		case types.SameCollation(x.Type(), args[i].Type()):
		case b.hasExplicitCollation(x):
			b.failf(0, "42P21", "collation mismatch between explicit collations")
		case x.Type().Collation() != nil:
			out[j] = b.explicit(x, x.Type().WithCollation(args[i].Type().Collation()), 0)
		}
	}
	return out
}

func (b *Builder) hasExplicitCollation(x scalar.Expr) bool { return slices.Contains(b.collated, x) }

// substringSearches are the functions and operators that PostgreSQL refuses for nondeterministic collations.
var substringSearches = []string{"LIKE", "ILIKE", "SIMILAR TO", "~~", "~~*", "!~~", "!~~*", "~", "~*", "!~", "!~*", "^@", "like_escape", "ilike_escape",
	"strpos", "position", "replace", "split_part", "starts_with", "string_to_array", "regexp_match", "regexp_replace", "regexp_like"}

// inheritCollation casts a string result to the collation of its arguments. Functions compute on plain text.
func (b *Builder) inheritCollation(result scalar.Expr, args ...scalar.Expr) scalar.Expr {
	if i := slices.IndexFunc(args, func(x scalar.Expr) bool { return x.Type().Collation() != nil }); i >= 0 {
		c := args[i].Type().Collation()
		if call, ok := result.(*scalar.Call); ok && c.Nondeterministic && slices.Contains(substringSearches, call.Overload.Name) {
			b.failf(0, sqlstate.FeatureNotSupported, "nondeterministic collations are not supported for %s", call.Overload.Name)
			return memo.Null(result.Type())
		}
		if call, ok := result.(*scalar.Call); ok && call.Overload.Name == "pg_collation_for" {
			return &scalar.Const{Value: types.String(tree.Quote(c.Name)), Typ: types.StringType}
		}
		result = b.explicit(result, result.Type().WithCollation(c), 0)
	}
	if slices.ContainsFunc(args, b.hasExplicitCollation) && result.Type().IsCollatable() {
		b.collated = append(b.collated, result)
	}
	return result
}
