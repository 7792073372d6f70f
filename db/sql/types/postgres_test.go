package types_test

import (
	"context"
	"errors"
	"testing"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// inputs are texts that each type is asked to read.
var inputs = []struct {
	typ  string
	text []string
}{
	{"bool", []string{"t", "TRUE", " yes ", "n", "off", "of", "o", "1", "2", "", "tr", "truest"}},
	{"int4", []string{"0", "-1", " 12 ", "+7", "2147483647", "2147483648", "1.0", "", "abc", "1_000", "0x10", "99999999999999999999"}},
	{"int2", []string{"32767", "-32768", "32768"}},
	{"int8", []string{"9223372036854775807", "-9223372036854775808", "9223372036854775808"}},
	{"float8", []string{"0", "-0", "1", "0.1", "1e15", "123456789012345", "1234567890123456", "1e14", "1e-4", "1e-5", "0.00012345", "NaN", "inf", "-Infinity", "1e400", "1e-400", "1.7976931348623157e308",
		"x", "1e", "3.0000000000000004", "123456.789", "5e-324", "100000"}},
	{"float4", []string{"0.1", "1e6", "999999", "123456.7", "1234567", "1e-4", "1e-5", "1e39", "16777217", "3.4028235e38"}},
	{"numeric", []string{"0", "-0", "-0.00", "1.50", "1e3", "1.5e-3", "-12345678901234567890.123456789", "NaN", "Infinity", "-inf", ".5", "5.", "", ".", "1e", "0x1", "1e99", "1e131072", "00012"}},
	{"numeric(5,2)", []string{"1", "123.455", "-123.455", "999.994", "999.995", "NaN", "0.001"}},
	{"numeric(3,0)", []string{"1.5", "2.5", "999.5"}},
	{"text", []string{"", "a b", "é"}},
	{"varchar(3)", []string{"abc", "abc  ", "éèà"}},
	{"bytea", []string{`\x0aFF`, `\x0`, `\xzz`, "abc", `a\\b`, `\001x`, `\9`, "é"}},
	{"date", []string{"2020-01-02", "2020-1-2", "20200102", "Jan 2 2020", "January 2, 2020", "2 Jan 2020", "1/2/2020", "2020-02-30", "2020-13-01", "infinity", "-infinity", "epoch", "0044-03-15 BC", "5874897-12-31",
		"5874898-01-01", "2020-01-02 03:04:05", "x", "", "1999-Jan-08", "Jan-08-1999", "08-Jan-1999", "99-01-08", "J2451187", "2020.123", "0000-01-01", "Thu Jan 2 2020", "010203"}},
	{"time", []string{"03:04:05", "3:04", "030405", "03:04:05.123456789", "03:04:05.5 PM", "24:00:00", "24:00:01", "23:59:60", "25:00", "03:04:05+07", "12:00 AM", "12:30 pm", "", "13:00 pm", "allballs"}},
	{"timetz", []string{"03:04:05+07", "03:04:05", "03:04:05-07:30", "03:04:05 PST", "030405+0100", "24:00:00-15"}},
	{"timestamp", []string{"2020-01-02 03:04:05", "2020-01-02T03:04:05.678Z", "2020-01-02", "2020-01-02 03:04:05.123456789", "20200102T030405", "2020-01-02 24:00:00", "2020-01-02 25:00:00", "infinity",
		"0001-01-01 00:00:00 BC", "294246-12-31 23:59:59", "294277-01-01", "2020-01-02 03:04:05+05", "Jan 2 03:04:05 2020", "Thu Jan 02 03:04:05 2020", "2020-01-02 3:04 PM", "4713-01-01 BC", "2020-01-02 03:04:60",
		"1969-12-31 23:59:59.999999", "x", "2020-01-02 garbage"}},
	{"timestamp(2)", []string{"2020-01-02 03:04:05.678", "1960-01-02 03:04:05.675"}},
	{"timestamptz", []string{"2020-01-02 03:04:05", "2020-01-02 03:04:05+05:30", "2020-01-02 03:04:05-08", "2020-01-02 03:04:05 America/New_York", "2020-07-02 03:04:05 america/new_york", "2020-01-02 03:04:05 PST",
		"2020-03-08 02:30:00 America/New_York", "2020-11-01 01:30:00 America/New_York", "epoch", "-infinity", "2020-01-02 03:04:05Z", "2020-01-02 03:04:05 EST5EDT", "2020-01-02 03:04:05 Nowhere/City"}},
	{"interval", []string{"1 year 2 mons 3 days 04:05:06.7", "1 day", "-1 day", "1.5 days", "1.5 months", "1.5 years", "1.25 weeks", "P1Y2M3DT4H5M6S", "PT-1.5S", "1-2", "1-2 3 4:05:06", "-1-2", "3 days ago", "1 day -00:00:01",
		"04:05", "04:05:06", "-04:05:06", "5", "100 hours", "1 month -1 day", "@ 1 minute", "1h 2m", "1 mon 2 min 3.5 secs", "0", "", "x", "1 fortnight", "1 decade 1 century 1 millennium", "2 us 3 ms", "0.1 months",
		"-1.5 months 2 days", "1:2:3:4", "10000000000 years", "P1W", "1 year 13 months", "05:06.7"}},
	{"uuid", []string{"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "{A0EEBC99-9C0B4EF8-BB6D6BB9-BD380A11}", "a0eebc999c0b4ef8bb6d6bb9bd380a11", "x", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1", "a0-eebc999c0b4ef8bb6d6bb9bd380a11"}},
	{"inet", []string{"192.168.0.1", "192.168.0.1/24", "10.0.0.0/8", "::1", "::", "2001:db8::1/64", "::ffff:1.2.3.4", "1.2.3", "1.2.3.4/33", "2001:db8:0:0:1:0:0:1", "::1.2.3.4", "1.2.3.256", "fe80::", "1:2:3:4:5:6:7:8"}},
	{"bit(4)", []string{"0101", "01", "x5", "012"}},
	{"varbit", []string{"", "0101", "xf0", "b01"}},
	{"varbit(3)", []string{"010", "0101"}},
	{"int4[]", []string{"{}", "{1,2,3}", "{1,NULL,3}", "{{1,2},{3,4}}", "[0:1]={5,6}", "{ 1 , 2 }", "{1,2", "1,2", "{1,,2}", "{{1},{2,3}}", "{a}", "{1}x", "{{1,2},3}", "{{}}", "[2:3][1:1]={{1},{2}}"}},
	{"text[]", []string{`{a,"b c","d\"e",NULL,"NULL",""}`, `{a\,b}`, `{"a,b",{}}`, `{ a b , c }`, `{"a" "b"}`, `{"{x}"}`, `{null}`}},
	{"jsonb", []string{`{"b":1,"a":[1,2.50,{"x":null}],"b":2}`, `"a\u00e9\n"`, `1e3`, `1.50`, `[]`, `{}`, ` [ 1 , true , false ] `, `{"a":}`, `[1,]`, `tru`, `"\ud83d\ude00"`, `"a`, `01`, `-1`, `{"a" 1}`, ``, `"\u0001"`, `-`}},
	{"oid", []string{"1", "4294967295", "4294967296", "-1", "x"}},
}

// Every text is read and written, or refused with the same code, as PostgreSQL does it.
func TestTextLikePostgres(t *testing.T) {
	soak.Slow(t)
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	f := types.DefaultFormat()
	f.Postgres, f.ExtraFloat = true, 1
	for _, in := range inputs {
		typ := typeOf(t, in.typ)
		for _, s := range in.text {
			var want string
			err := conn.QueryRow(ctx, "SELECT format('%s', ('"+quote(s)+"'::text)::"+in.typ+")", pgx.QueryExecModeSimpleProtocol).Scan(&want)
			if typ.Width > 0 && typ.Family == types.StringFamily || typ.Family == types.BitFamily && typ.Width > 0 {
				err = conn.QueryRow(ctx, "SELECT '"+quote(s)+"'::"+in.typ+"::text", pgx.QueryExecModeSimpleProtocol).Scan(&want)
			}
			if err != nil {
				want = "error " + code(err)
			}
			d, err := types.Cast(types.String(s), types.StringType, typ, &f, types.Explicit)
			got := types.FormatText(d, typ, &f)
			if err != nil {
				got = "error " + string(sqlstate.CodeOf(err))
			}
			if got != want {
				got, want = got[:min(len(got), 100)], want[:min(len(want), 100)]
				t.Errorf("%s %q: %s, PostgreSQL %s", in.typ, s, got, want)
			}
		}
	}
}

func quote(s string) string {
	out := ""
	for _, r := range s {
		if r == '\'' {
			out += "'"
		}
		out += string(r)
	}
	return out
}

func code(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return err.Error()
}

// typeOf reads a type's name with its modifiers.
func typeOf(t *testing.T, name string) *types.Type {
	base, mods, array := name, []int32{}, false
	if n := len(name) - 2; n > 0 && name[n:] == "[]" {
		base, array = name[:n], true
	}
	for i, r := range name {
		if r == '(' {
			base = name[:i]
			for _, c := range name[i:] {
				switch {
				case c == '(' || c == ',':
					mods = append(mods, 0)
				case c != ')':
					mods[len(mods)-1] = mods[len(mods)-1]*10 + c - '0'
				}
			}
			break
		}
	}
	b := types.Named(base)
	if b == nil {
		t.Fatalf("no type %s", base)
	}
	if array {
		return types.ArrayOf(b)
	}
	if len(mods) == 0 {
		return b
	}
	c := *b
	switch c.Family {
	case types.DecimalFamily:
		c.Precision, c.Scale = mods[0], mods[1]
	case types.StringFamily, types.BitFamily:
		c.Width = mods[0]
	default:
		c.Precision, c.PrecisionSet = mods[0], true
	}
	return &c
}
