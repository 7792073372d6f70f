package builtins

import (
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addInternal has small functions that tools and scripts for PostgreSQL and CockroachDB call.
func addInternal(b *tables) {
	b.register(scalar.Volatile, []def{
		{"experimental_uuid_v4() bytea", b.functions["uuid_v4"][0].Eval},
		{"?no_constant_folding(anyelement) anyelement", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return a[0], nil }},
	})
	b.register(scalar.Immutable, []def{
		{"oid(int) oid", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if integer(a[0]) < 0 {
				return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "OID out of range")
			}
			return types.Cast(a[0], types.IntType, types.ByOID(types.OIDOID), nil, types.Explicit)
		}},
		{"?pg_collation_for(text) text", func(*scalar.Context, []types.Datum) (types.Datum, error) { return types.String(`"default"`), nil }},
		{"extract_duration(text, interval) int", extractDuration},
	})
	for _, t := range []string{"regclass", "regtype", "regproc", "regprocedure", "regnamespace"} {
		b.register(scalar.Immutable, []def{{"create_" + t + "(int, text) " + t, func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.OID{ID: uint32(integer(a[0])), Name: text(a[1])}, nil
		}}})
	}
	quote := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		return types.String(quoteLiteral(types.FormatText(a[0], nil, c.Format()))), nil
	}
	nullable := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		if a[0] == nil {
			return types.String("NULL"), nil
		}
		return quote(c, a)
	}
	b.register(scalar.Stable, []def{
		{"quote_literal(anyarray) text", quote}, {"?quote_nullable(anyarray) text", nullable},
	})
	// A literal without a type is text, not an array.
	b.register(scalar.Immutable, []def{{"quote_literal(text) text", quote}, {"?quote_nullable(text) text", nullable}})
}

// extractDuration is the time of an interval in whole units, without its days and months.
func extractDuration(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	unit := map[string]int64{"hour": 3600e6, "minute": 60e6, "second": 1e6, "millisecond": 1e3, "microsecond": 1}[strings.TrimSuffix(strings.ToLower(text(a[0])), "s")]
	if unit == 0 {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unsupported timespan: %s", text(a[0]))
	}
	return types.Int(a[1].(types.Interval).Micros / unit), nil
}
