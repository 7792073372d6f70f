package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

func orderOf(postgres bool) func(a, b types.Datum) int {
	if postgres {
		return types.ComparePostgres
	}
	return types.Compare
}

var (
	postgresGreatest = overload(scalar.Immutable, def{"?postgres_greatest(anyelement...) anyelement", furthest(1, types.ComparePostgres)})
	postgresLeast    = overload(scalar.Immutable, def{"?postgres_least(anyelement...) anyelement", furthest(-1, types.ComparePostgres)})
)

// PostgresFurthest returns the form of greatest or least that uses types.ComparePostgres.
func PostgresFurthest(name string) *scalar.Overload {
	if name == "least" {
		return postgresLeast
	}
	return postgresGreatest
}

// PostgresExtreme returns the form of min or max that uses types.ComparePostgres. It has another name,
// so that it is not read from the end of an index.
func PostgresExtreme(a *scalar.Aggregate) *scalar.Aggregate {
	want := 1
	if a.Name == "min" {
		want = -1
	}
	return &scalar.Aggregate{Name: "postgres_" + a.Name, Params: a.Params, Returns: a.Returns,
		New: func(*scalar.Context) scalar.State { return &extreme{want: want, postgres: true} }}
}
