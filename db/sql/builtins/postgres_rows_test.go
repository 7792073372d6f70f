package builtins

import (
	"context"
	"fmt"
	"sort"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// columns are inputs of aggregates.
var columns = []struct {
	typ    *types.Type
	values []string
}{
	{types.Int2Type, []string{"1", "2", "3", "-4"}}, {types.Int4Type, []string{"7", "7", "2147483647", "1"}}, {types.IntType, []string{"9223372036854775807", "9223372036854775807", "5"}},
	{types.IntType, []string{"1", "2", "2"}}, {types.DecimalType, []string{"1.5", "2.25", "-3", "1000000.001"}}, {types.DecimalType, []string{"NaN"}},
	{types.FloatType, []string{"1.5", "2.5", "1e10", "-7"}}, {types.FloatType, []string{"3"}}, {types.BoolType, []string{"t", "f"}}, {types.StringType, []string{"b", "a", "c"}},
	{types.IntervalType, []string{"1 day", "1 mon", "02:00:00"}}, {types.DateType, []string{"2020-01-01", "1999-01-01"}}, {types.VarBitType, []string{"1100", "1010"}},
	{types.ArrayOf(types.IntType), []string{"{1,2}", "{3,4}"}}, {types.JSONType, []string{"1", `"a"`}}, {types.TimestampType, []string{"2020-01-01 00:00:00", "2021-01-01 12:00:00"}},
}

func one(t *testing.T, conn *pgx.Conn, sql string) string {
	var s *string
	err := conn.QueryRow(context.Background(), sql, pgx.QueryExecModeSimpleProtocol).Scan(&s)
	if e, ok := err.(*pgconn.PgError); ok {
		return "error " + e.Code
	}
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	if s == nil {
		return "NULL"
	}
	return *s
}

// Aggregates have PostgreSQL's results, and types of results.
func TestAggregatesLikePostgres(t *testing.T) {
	soak.Slow(t)
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	c := &scalar.Context{Settings: scalar.DefaultSettings()}
	c.Settings.Postgres, c.Settings.ExtraFloat = true, 1
	names := make([]string, 0, len(all.aggregates))
	for n := range all.aggregates {
		names = append(names, n)
	}
	sort.Strings(names)
	compared := 0
	for _, name := range names {
		for _, col := range columns {
			for arity := 1; arity <= 2; arity++ {
				args := []*types.Type{col.typ, col.typ}[:arity]
				a, params, result, err := ResolveAggregate(name, args)
				if err != nil || strings.HasPrefix(name, "percentile") || name == "mode" {
					continue
				}
				rows := make([]string, 0, len(col.values)+1)
				for _, v := range append(col.values, "") {
					if v == "" {
						rows = append(rows, "(NULL::"+col.typ.String()+")")
						continue
					}
					rows = append(rows, "('"+v+"'::"+col.typ.String()+")")
				}
				x := strings.Repeat(", x", arity)[2:]
				want := one(t, conn, fmt.Sprintf("SELECT format('%%s %%s', pg_typeof(%s(%s)), %s(%s)) FROM (VALUES %s) t(x)", name, x, name, x, strings.Join(rows, ", ")))
				if want == "error 42883" || want == "error 42725" {
					continue
				}
				got := result.String() + " " + aggregate(t, c, a, params, result, col.typ, col.values)
				if strings.Contains(got, " error ") {
					got = got[strings.Index(got, "error "):]
				}
				if strings.HasPrefix(name, "json") {
					got, want = strings.TrimPrefix(got, "jsonb"), strings.TrimPrefix(strings.TrimPrefix(want, "jsonb"), "json")
					got, want = strings.ReplaceAll(got, " ", ""), strings.ReplaceAll(want, " ", "")
				}
				got, want = strings.Replace(got, "bit varying ", "bit ", 1), strings.ReplaceAll(want, ",\n", ",")
				if compared++; got != want {
					t.Errorf("%s(%s) of %v = %s, PostgreSQL %s", name, typeList(args), col.values, got, want)
				}
			}
		}
	}
	t.Logf("%d results compared", compared)
}

func aggregate(t *testing.T, c *scalar.Context, a *scalar.Aggregate, params []*types.Type, result, typ *types.Type, values []string) string {
	s := a.New(c)
	for _, v := range append(values, "") {
		row := make([]types.Datum, len(params))
		for i, p := range params {
			if v == "" {
				continue
			}
			d, err := types.ParseText(v, typ, nil)
			if err != nil {
				t.Fatal(err)
			}
			if row[i], err = types.Cast(d, typ, p, nil, types.Explicit); err != nil {
				t.Fatal(err)
			}
		}
		if v == "" && !a.NullArgs {
			continue
		}
		if err := s.Add(row); err != nil {
			return "error " + string(sqlstate.CodeOf(err))
		}
	}
	d, err := s.Result()
	if err != nil {
		return "error " + string(sqlstate.CodeOf(err))
	}
	return types.FormatText(d, result, c.Format())
}

// Functions that return rows give those of PostgreSQL.
func TestSetsLikePostgres(t *testing.T) {
	soak.Slow(t)
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	c := &scalar.Context{Settings: scalar.DefaultSettings()}
	c.Settings.Postgres, c.Settings.ExtraFloat = true, 1
	for _, call := range []struct {
		name string
		args []string // text::type
	}{
		{"generate_series", []string{"1::int4", "5::int4"}}, {"generate_series", []string{"5::int8", "1::int8", "-2::int8"}}, {"generate_series", []string{"1::int8", "5::int8", "0::int8"}},
		{"generate_series", []string{"9223372036854775805::int8", "9223372036854775807::int8"}}, {"generate_series", []string{"1.1::numeric", "2::numeric", "0.25::numeric"}},
		{"generate_series", []string{"2020-01-30::timestamp", "2020-05-01::timestamp", "1 month::interval"}}, {"generate_series", []string{"2020-01-01::timestamptz", "2019-12-31::timestamptz", "-7 hours::interval"}},
		{"unnest", []string{"{{1,2},{3,NULL}}::int8[]"}}, {"generate_subscripts", []string{"[2:4]={1,2,3}::int8[]", "1::int8"}}, {"generate_subscripts", []string{"{1,2,3}::int8[]", "1::int8", "t::bool"}},
		{"regexp_split_to_table", []string{"hello world  x::text", " ::text"}}, {"regexp_split_to_table", []string{"abc::text", "::text"}}, {"regexp_matches", []string{"foobarbequebaz::text", "ba(.)::text", "g::text"}},
		{"string_to_table", []string{"a,b::text", ",::text"}}, {"jsonb_array_elements", []string{`[1,"a",null]::jsonb`}}, {"jsonb_array_elements_text", []string{`[1,"a",null]::jsonb`}},
		{"jsonb_array_elements", []string{`{}::jsonb`}}, {"jsonb_each", []string{`{"a":1,"b":null}::jsonb`}}, {"jsonb_each_text", []string{`{"a":1,"b":null}::jsonb`}}, {"jsonb_object_keys", []string{`{"a":1,"b":null}::jsonb`}},
		{"jsonb_object_keys", []string{`[]::jsonb`}},
	} {
		var args []types.Datum
		var typs []*types.Type
		var sql []string
		for _, a := range call.args {
			at := strings.LastIndex(a, "::")
			typ := typeNamed(a[at+2:])
			d, err := types.ParseText(a[:at], typ, nil)
			if err != nil {
				t.Fatal(err)
			}
			args, typs, sql = append(args, d), append(typs, typ), append(sql, "'"+a[:at]+"'::"+a[at+2:])
		}
		got := rowsOf(t, c, call.name, args, typs)
		q := "SELECT string_agg(x::text, ';') FROM (SELECT " + call.name + "(%s) AS x) t"
		want := one(t, conn, fmt.Sprintf(q, strings.Join(sql, ", ")))
		if want == "error 42883" {
			want = one(t, conn, fmt.Sprintf(q, strings.ReplaceAll(strings.Join(sql, ", "), "::int8", "::int4")))
		}
		if got != want {
			t.Errorf("%s(%s) = %s, PostgreSQL %s", call.name, strings.Join(sql, ", "), got, want)
		}
	}
}

func rowsOf(t *testing.T, c *scalar.Context, name string, args []types.Datum, typs []*types.Type) string {
	f, params, err := ResolveSet(name, typs)
	if err != nil {
		t.Fatal(err)
	}
	_, cols := f.Columns(params)
	next, err := f.Start(c, args)
	if err != nil {
		return "error " + string(sqlstate.CodeOf(err))
	}
	var out []string
	for {
		row, err := next()
		if err != nil {
			return "error " + string(sqlstate.CodeOf(err))
		}
		if row == nil {
			break
		}
		if len(row) == 1 && row[0] != nil {
			out = append(out, types.FormatText(row[0], cols[0], c.Format()))
		} else if len(row) > 1 {
			out = append(out, types.FormatText(&types.Tuple{Items: row}, types.TupleOf(cols, nil), c.Format()))
		}
	}
	if out == nil {
		return "NULL"
	}
	return strings.Join(out, ";")
}
