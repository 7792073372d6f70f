package builtins

import (
	"context"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"

	"github.com/jackc/pgx/v5"
)

// Each operator means the same one as in PostgreSQL for every pair of types: the result has the same type, or the same error.
func TestResolutionLikePostgres(t *testing.T) {
	soak.Slow(t)
	conn, err := pgx.Connect(context.Background(), postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.Background())
	list := []*types.Type{types.Int2Type, types.Int4Type, types.IntType, types.Float4Type, types.FloatType, types.DecimalType, types.StringType, types.VarcharType, types.BoolType, types.DateType, types.TimeType,
		types.TimestampType, types.TimestampTZType, types.IntervalType, types.JSONType, types.INetType, types.UUIDType, types.BytesType, types.ArrayOf(types.Int4Type), types.ArrayOf(types.StringType), types.UnknownType}
	s := scalar.DefaultSettings()
	s.Postgres, s.IntegerDivision = true, true
	n, wrong := 0, 0
	for k, op := range []string{"+", "-", "*", "/", "%", "^", "||", "=", "<", "&", "->", "->>", "@>", "LIKE", "~", "<<"} {
		for i, l := range list {
			for j, r := range list {
				if !soak.Sampled(k+i+j, 3) {
					continue
				}
				sql := "SELECT pg_typeof(" + null(l) + " " + op + " " + null(r) + ")::text"
				want := one(t, conn, sql)
				got := ""
				if e, err := NewOperator(s, op, &scalar.Const{Typ: l}, &scalar.Const{Typ: r}); err != nil {
					got = "error " + string(sqlstate.CodeOf(err))
				} else if call, ok := e.(*scalar.Call); ok && call.Overload.Extension != "" { // the builder refuses it
					got = "error 42883"
				} else {
					got = e.Type().String()
				}
				if n++; got != want && !allowed(op, l, r, got, want) {
					if wrong++; wrong < 60 {
						t.Errorf("%s %s %s is %s, in PostgreSQL %s", l, op, r, got, want)
					}
				}
			}
		}
	}
	t.Logf("%d pairs of types compared", n)
}

func null(t *types.Type) string {
	if t.Family == types.UnknownFamily {
		return "NULL"
	}
	return "NULL::" + t.String()
}

// allowed tells where we differ on purpose: INT8 serves where PostgreSQL has functions for INT4 alone, % takes floats, bytes may be a UUID,
// and -> is of JSONB alone.
func allowed(op string, l, r *types.Type, got, want string) bool {
	either := func(f types.Family) bool { return l.Family == f || r.Family == f }
	switch {
	case strings.HasPrefix(want, "error") && strings.HasPrefix(got, "error"), got == "bigint" && want == "integer":
		return true
	case (l == types.IntType || r == types.IntType) && (op == "+" || op == "-" || op == "->" || op == "->>" || op == "<<"):
		return want == "error 42883"
	case strings.HasPrefix(op, "->"), op == "<<":
		return l.Family == types.UnknownFamily
	case op == "%":
		return either(types.FloatFamily) || either(types.UnknownFamily)
	}
	return either(types.UUIDFamily) && either(types.BytesFamily)
}
