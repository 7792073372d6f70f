package builtins

import (
	"context"
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"

	"github.com/jackc/pgx/v5"
)

// Formats of to_char and its like give what PostgreSQL makes of them.
func TestFormatsLikePostgres(t *testing.T) {
	soak.Slow(t)
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	c := &comparison{t: t, conn: conn, context: &scalar.Context{Settings: scalar.DefaultSettings()}}
	c.context.Settings.Postgres = true
	for _, f := range []struct {
		name    string
		typ     *types.Type
		values  []string
		formats []string
	}{
		{"to_char", types.TimestampType, []string{"2020-02-09 03:04:05.678901", "1999-12-31 23:59:59", "0044-03-15 12:00:00 BC", "2021-01-03 00:00:00"},
			[]string{"YYYY-MM-DD HH24:MI:SS", "FMMonth FMDDth, YYYY", "Day DD Mon YY", "DY MONTH mon month", "HH12:MI AM", "hh:mi:ss a.m.", "MS US FF1 FF4", "IYYY-IW-ID", "DDD WW W Q J CC", "Y,YYY YYY YY Y BC",
				"SSSS", "RM rm", `"Year" YYYY \"x`, "IDDD D", "FMHH24:FMMI", "TZ OF", "xyz-1"}},
		{"to_char", types.TimestampTZType, []string{"2020-02-09 03:04:05.678901+00"}, []string{"YYYY TZ tz OF TZH:TZM"}},
		{"to_char", types.IntervalType, []string{"1 year 2 mons 3 days 04:05:06.789", "36:10:00"}, []string{"YYYY MM DD HH24:MI:SS.MS", "HH12 MI"}},
		{"to_char", types.DecimalType, []string{"0", "1", "-1", "0.5", "-0.5", "12.345", "1234567.891", "485", "-485", "148.5"},
			[]string{"999", "999.99", "FM999.99", "000", "9999.00", "9,999,999.99", "999PR", "S999", "999S", "MI999", "999MI", "SG999", "FM990.009", "0009.9", "9.99EEEE", "RN", "FMRN", "99V99", "999D99", "9G999", "FM9990.0", "PL999"}},
		{"to_timestamp", types.StringType, []string{"2020-02-09 03:04:05"}, []string{"YYYY-MM-DD HH24:MI:SS", "YYYY-MM-DD"}},
		{"to_timestamp", types.StringType, []string{"05 Dec 2000"}, []string{"DD Mon YYYY"}},
		{"to_date", types.StringType, []string{"20200209", "20201332"}, []string{"YYYYMMDD"}},
		{"to_timestamp", types.StringType, []string{"12:34 PM 2020", "01:00 AM 2020", "13:00 PM 2020"}, []string{"HH12:MI AM YYYY"}},
		{"to_number", types.StringType, []string{"12,454.8-", "1234", "x"}, []string{"99G999D9S"}},
	} {
		for _, v := range f.values {
			for _, format := range f.formats {
				d, err := types.ParseText(v, f.typ, nil)
				if err != nil {
					t.Fatal(err)
				}
				args := []scalar.Expr{&scalar.Const{Value: d, Typ: f.typ}, &scalar.Const{Value: types.String(format), Typ: types.StringType}}
				o, _, _, err := ResolveFunction(f.name, typesOf(args))
				if err != nil {
					t.Fatal(err)
				}
				got := c.ours(o, args)
				if want, _ := c.theirs(f.name, []string{"'" + v + "'::" + f.typ.String(), "'" + format + "'::text"}, false); got != want {
					t.Errorf("%s(%s, %q) = %q, PostgreSQL %q", f.name, v, format, got, want)
				}
			}
		}
	}
}
