package builtins

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

func connectToPostgres(t *testing.T, setup string) *pgx.Conn {
	conn, err := pgx.Connect(t.Context(), postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	if _, err := conn.Exec(t.Context(), setup); err != nil {
		t.Fatal(err)
	}
	return conn
}

// declared is a function or operator of PostgreSQL's catalog.
type declared struct {
	Name       string
	Params     []string
	Volatility string
}

// volatilitiesOf returns the volatilities of the entries whose parameters fit o best.
func volatilitiesOf(o *scalar.Overload, entries []declared) (best []string) {
	most := 0
	for _, e := range entries {
		if e.Name != o.Name || len(e.Params) != len(o.Params) {
			continue
		}
		score := 0
		for i, p := range o.Params {
			if e.Params[i] == p.Internal() || p.Family == types.IntFamily && strings.HasPrefix(e.Params[i], "int") && e.Params[i] != "interval" {
				score++
			}
		}
		if score > most {
			most, best = score, nil
		}
		if score == most {
			best = append(best, e.Volatility)
		}
	}
	return best
}

func TestVolatilityLikePostgres(t *testing.T) {
	soak.Slow(t)
	var setup strings.Builder
	for _, name := range strings.Fields("citext fuzzystrmatch hstore ltree pg_trgm pgcrypto unaccent uuid-ossp") {
		fmt.Fprintf(&setup, "CREATE EXTENSION %q;", name)
	}
	const typeNames = "ARRAY(SELECT typname::text FROM unnest(%s) WITH ORDINALITY a (id, n) JOIN pg_type t ON t.oid = id ORDER BY n)"
	rows, _ := connectToPostgres(t, setup.String()).Query(t.Context(),
		"SELECT proname::text, "+fmt.Sprintf(typeNames, "proargtypes")+", provolatile::text FROM pg_proc UNION ALL "+
			"SELECT oprname, "+fmt.Sprintf(typeNames, "ARRAY[oprleft, oprright]")+", provolatile::text FROM pg_operator JOIN pg_proc p ON p.oid = oprcode")
	entries, err := pgx.CollectRows(rows, pgx.RowToStructByPos[declared])
	if err != nil {
		t.Fatal(err)
	}
	// These differences never let an index store what PostgreSQL's cannot.
	differs := setOf(`
		age:s hstore:s populate_record:s #=:s acldefault:s pg_partition_root:s pg_size_pretty:s
		pg_current_xact_id:v pg_current_xact_id_if_assigned:v txid_current:v txid_current_if_assigned:v
		pg_database_size:s pg_relation_size:s pg_table_size:s pg_total_relation_size:s pg_is_in_recovery:s`)
	compared := 0
	for _, b := range []*tables{all, contrib, citext, rawJSON} {
		for _, byName := range []map[string][]*scalar.Overload{b.functions, b.postgres, b.operators} {
			for _, o := range slices.Concat(slices.Collect(maps.Values(byName))...) {
				got, want := "isv"[o.Volatility:o.Volatility+1], volatilitiesOf(o, entries)
				if PrintsArguments(o) { // a definition in the PostgreSQL dialect treats these as Stable
					got = "s"
				}
				if compared += min(len(want), 1); len(want) > 0 && !slices.Contains(want, got) && !differs[o.Name+":"+got] {
					t.Errorf("%s%v has the volatility %s, and in PostgreSQL %v", o.Name, o.Params, got, slices.Compact(want))
				}
			}
		}
	}
	if compared < 1000 {
		t.Errorf("only %d functions and operators were compared", compared)
	}
}

// A cast is immutable here if PostgreSQL allows it in an index.
func TestVolatilityOfCastsLikePostgres(t *testing.T) {
	soak.Slow(t)
	list := map[string]*types.Type{
		"mood": types.EnumOf("mood", 100, []string{"sad"}),
		"pair": types.CompositeOf("pair", 101, []*types.Type{types.Int4Type}, []string{"a"}),
	}
	for _, name := range strings.Fields(`bool int2 int4 int8 float4 float8 numeric text varchar bpchar name bytea date time timetz timestamp
		timestamptz interval uuid json jsonb jsonpath inet cidr macaddr bit varbit oid tsvector tsquery point box int4range tstzrange`) {
		list[name] = types.NamedIn(name, true)
	}
	for _, name := range strings.Fields("int4 text date timestamptz mood") {
		list[name+"[]"] = types.ArrayOf(list[name])
	}
	names := slices.Sorted(maps.Keys(list))
	setup := "CREATE TYPE mood AS ENUM ('sad'); CREATE TYPE pair AS (a int4); CREATE TEMP TABLE t (k int"
	for _, name := range names {
		setup += fmt.Sprintf(", %q %[1]s", name)
	}
	conn := connectToPostgres(t, setup+")")
	for _, from := range names {
		for _, to := range names {
			if from == to || !CastAllowed(list[from], list[to], types.Explicit) {
				continue
			}
			_, err := conn.Exec(t.Context(), fmt.Sprintf("CREATE INDEX i ON t (k) WHERE %q::%s IS NULL; DROP INDEX i", from, to))
			refusal, _ := errors.AsType[*pgconn.PgError](err)
			if refusal != nil && refusal.Code == "42846" {
				continue // only CockroachDB has the cast
			} else if err != nil && (refusal == nil || refusal.Code != "42P17") {
				t.Fatal(err)
			}
			cast := &scalar.Cast{X: &scalar.Var{Typ: list[from]}, Typ: list[to]}
			if got := scalar.DeclaredVolatility(cast) == scalar.Immutable; got != (err == nil) {
				t.Errorf("%s to %s: immutable is %t, and PostgreSQL answers %v", from, to, got, err)
			}
		}
	}
}

// Functions that count as portable give the same results with any dialect and format.
func TestPortableFunctions(t *testing.T) {
	contexts := []*scalar.Context{{Settings: scalar.DefaultSettings()}, {Settings: scalar.DefaultSettings()}}
	other := contexts[1].Settings
	other.Postgres, other.IntegerDivision, other.ByteaEscape, other.ExtraFloat = true, true, true, -3
	for name := range portableNames {
		for _, o := range slices.Concat(Functions(name), Operators(name)) {
			for round := 0; round < 60 && o.Volatility == scalar.Immutable; round++ {
				call := &scalar.Call{Overload: o}
				for i, p := range o.Params {
					p = new(comparison).concrete(p, types.IntType)
					if list := samples[p.OID]; list != nil {
						value, _ := types.ParseText(list[(round+i*(round/len(list)+1))%len(list)], p, nil)
						call.Args = append(call.Args, &scalar.Const{Value: value, Typ: p})
					}
				}
				if len(call.Args) < len(o.Params) || !IsPortable(call) {
					break
				}
				a, errA := scalar.Eval(contexts[0], call, nil)
				b, errB := scalar.Eval(contexts[1], call, nil)
				if errA == nil && errB == nil && types.FormatText(a, nil, nil) != types.FormatText(b, nil, nil) {
					t.Errorf("%s gives %v or %v", scalar.String(call, nil), a, b)
				}
			}
		}
	}
}
