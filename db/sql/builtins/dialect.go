package builtins

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// The release of PostgreSQL that its dialect follows, and reports to clients.
const (
	PostgresVersion       = "15.18"
	PostgresVersionNumber = "150018"
)

// version implements version().
func version(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
	if postgresDialect(c) {
		return types.String("PostgreSQL " + PostgresVersion + " (simulacrum)"), nil
	}
	return types.String("PostgreSQL 15.0 (simulacrum)"), nil
}

// postgresDialect reports whether the session follows PostgreSQL where CockroachDB differs.
func postgresDialect(c *scalar.Context) bool {
	return c != nil && c.Settings != nil && c.Settings.Postgres
}

// DialectFunctions returns the overloads of a name that a session can call. With the PostgreSQL
// dialect, an overload of that dialect replaces a general one with the same parameters.
func DialectFunctions(name string, postgres bool) []*scalar.Overload {
	if !postgres {
		return all.functions[name]
	}
	list := slices.Clone(all.postgres[name])
	for _, o := range all.functions[name] {
		sameParams := func(p *scalar.Overload) bool {
			return p.Variadic == o.Variadic && slices.EqualFunc(p.Params, o.Params, sameType)
		}
		if !slices.ContainsFunc(all.postgres[name], sameParams) {
			list = append(list, o)
		}
	}
	return list
}

// registerPostgres adds overloads that take precedence with the PostgreSQL dialect.
func (b *tables) registerPostgres(v scalar.Volatility, defs []def) {
	for _, d := range defs {
		o := overload(v, d)
		b.postgres[o.Name] = append(b.postgres[o.Name], o)
	}
}

// addPostgresOverloads derives overloads for the PostgreSQL dialect from the general ones.
func addPostgresOverloads(b *tables) {
	// These return INT4 in PostgreSQL.
	for _, name := range strings.Fields(`array_length array_lower array_ndims array_position array_upper ascii
		bit_length cardinality char_length character_length family get_bit get_byte json_array_length
		jsonb_array_length length masklen min_scale num_nonnulls num_nulls octet_length position regexp_count
		regexp_instr scale strpos`) {
		for _, o := range b.functions[name] {
			narrow := *o
			narrow.Returns = always(types.Int4Type)
			b.postgres[name] = append(b.postgres[name], &narrow)
		}
	}
	// CockroachDB has further overloads of these, which would win for integer arguments.
	for _, declared := range []string{
		"cbrt(float)", "div(decimal, decimal)", "log(float)", "log(decimal)", "log(decimal, decimal)",
		"round(decimal, int)", "sign(float)", "sign(decimal)",
	} {
		s := parseSignature(declared + " void")
		at := slices.IndexFunc(b.functions[s.name], func(o *scalar.Overload) bool { return slices.Equal(o.Params, s.params) })
		b.postgres[s.name] = append(b.postgres[s.name], b.functions[s.name][at])
	}
}
