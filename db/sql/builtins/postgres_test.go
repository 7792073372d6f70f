package builtins

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// samples are values that functions are tried with, by the type's OID.
var samples = map[uint32][]string{
	types.OIDBool:        {"t", "f"},
	types.OIDInt2:        {"0", "1", "-1", "7", "-32768", "32767"},
	types.OIDInt4:        {"0", "1", "-1", "2", "7", "-13", "2147483647", "-2147483648"},
	types.OIDInt8:        {"0", "1", "-1", "2", "3", "7", "-13", "100", "9223372036854775807", "-9223372036854775808"},
	types.OIDFloat4:      {"0", "1", "-1.5", "2.25"},
	types.OIDFloat8:      {"0", "1", "-1", "0.5", "-0.5", "2", "2.5", "3.7", "-100.25", "1e10", "1e300", "NaN", "Infinity", "-Infinity", "0.1", "1e-10", "45", "1.7e308", "-90", "1e-300"},
	types.OIDNumeric:     {"0", "1", "-1", "2", "0.5", "-2.50", "3.14159", "12345678901234567890.5", "1000", "0.001", "7", "NaN", "99.995", "1e-8", "Infinity", "-Infinity", "1.0001", "1e40"},
	types.OIDText:        {"", "a", "Hello World", "hello", "xyxyx", "é€😀", "a_b%c", " pad ", "1,2,3", "o", "l+", "%lo%", "_", "12", "\\", "it''s", "(l)(l)", "g", "x", "hex", "aGk=", "day", "epoch", "century", "hours", "MSK", "UTC+3", "x*"},
	types.OIDBytea:       {`\x`, `\x00ff10`, `\x616263`},
	types.OIDDate:        {"2020-02-29", "1999-12-31", "0001-01-01 BC", "infinity", "2021-01-03", "1970-01-01", "5874897-12-31", "4714-11-24 BC"},
	types.OIDTime:        {"00:00:00", "13:14:15.5", "24:00:00", "23:59:59.999999"},
	types.OIDTimeTZ:      {"13:14:15+02", "00:30:00-08", "23:59:59.5+00"},
	types.OIDTimestamp:   {"2020-02-29 13:14:15.678", "1999-12-31 23:59:59", "infinity", "-infinity", "2021-01-31 00:00:00", "0044-03-15 12:00:00 BC", "1969-07-20 20:17:40", "4714-11-24 00:00:00 BC"},
	types.OIDTimestampTZ: {"2020-02-29 13:14:15.678+01", "1999-12-31 23:59:59Z", "infinity", "2020-03-31 02:30:00Z"},
	types.OIDInterval:    {"1 day", "-1 day", "1 mon", "1 year 2 mons 3 days 04:05:06.789", "-1 mon -1 day", "36:00:00", "-00:00:01", "40 days", "00:00:00", "1 mon -1 day", "2147483647 days 48:00:00", "2147483647 mons"},
	types.OIDUUID:        {"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"},
	types.OIDINet:        {"192.168.1.5/24", "10.0.0.1", "2001:db8::1/64", "192.168.1.0/26", "192.168.1.5"},
	types.OIDVarBit:      {"", "0101", "1111000011", "0"},
	types.OIDBit:         {"0101", "1100"},
	types.OIDOID:         {"0", "16"},
	types.OIDJSONB:       {`{"a": 1, "b": [1, 2, {"c": null}]}`, `[1, "a", 2.50, null, true]`, `"a"`, `1.50`, `null`, `{}`, `[]`, `{"a": {"b": "x"}}`, `{"a": "y"}`, `[[1, 2], 3]`, `2`},
	1007:                 {"{1,2,3}", "{}", "{1,NULL,2,1}", "{{1,2},{3,4}}"},
	1016:                 {"{1,2,3}", "{}", "{1,NULL,2,1}", "{{1,2},{3,4}}", "{2}", "[0:1]={1,2}"},
	1009:                 {"{a,b,NULL}", "{}", `{"",a}`, "{a}", "{a,b}"},
	1231:                 {"{1.5,2}", "{}"},
	1001:                 {`{"\\x01"}`},
}

var combinations = flag.Int("combinations", soak.Size(15, 40), "how many lists of arguments to try for each overload")

// differences are answers of ours that may differ from PostgreSQL's.
var differences = map[string]string{
	"age":           "error 22008", // an infinite age is an error, not an odd number
	"convert_from":  "error 22023", // UTF8 is the only encoding
	"convert_to":    "error 22023",
	"div":           "error 22003", // div(int, int) is an INT
	"pow":           "error 22003", // more than some 2,000 digits before the point, with a fraction as exponent
	"power":         "error 22003",
	"^":             "error 22003",
	"<->":           "error 22008", // the distance to infinity
	"hstore":        "error 42601", // PostgreSQL 15 reports a syntax error as XX000
	"make_interval": "error 22008",
	"timezone":      "error 22009", // a TIMETZ cannot have an offset of 16 hours or more
}

// Every function and operator that PostgreSQL knows too gives its results, or fails with its code.
func TestFunctionsLikePostgres(t *testing.T) {
	soak.Slow(t)
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	c := &comparison{t: t, conn: conn, context: &scalar.Context{Settings: scalar.DefaultSettings()}}
	c.context.Settings.ExtraFloat = 1
	c.context.Settings.Postgres, c.context.Settings.IntegerDivision = true, true
	c.context.TxnStart = time.Now().UnixMicro()
	only := os.Getenv("FUNCTION")
	for _, name := range Names() {
		for _, o := range DialectFunctions(name, true) {
			if o.Volatility != scalar.Volatile && !leftOut(name) && (only == "" || only == name) {
				c.overload(o, false)
			}
		}
	}
	for _, name := range sortedNames(all.operators) {
		list := Operators(name)
		if name == "/" {
			list = all.integerDivision
		}
		for _, o := range list {
			if only == "" || only == name {
				c.overload(o, true)
			}
		}
	}
	t.Logf("%d calls compared, %d functions unknown to PostgreSQL", c.calls, c.unknown)
}

// leftOut reports whether a function depends on the session or has tests of its own. PostgreSQL 15's
// width_bucket overflows for extreme bounds.
func leftOut(name string) bool {
	return slices.Contains([]string{"to_char", "to_date", "to_timestamp", "to_number", "array_to_json", "width_bucket"}, name) || strings.HasSuffix(name, "_timestamp") || name == "now" || strings.HasPrefix(name, "inet_client") || strings.HasPrefix(name, "inet_server") || name == "current_database" || name == "version" || name == "pg_backend_pid" || name == "pg_encoding_to_char"
}

func sortedNames(m map[string][]*scalar.Overload) []string {
	var out []string
	for n := range m {
		out = append(out, n)
	}
	for i := range out {
		for j := i; j > 0 && out[j] < out[j-1]; j-- {
			out[j], out[j-1] = out[j-1], out[j]
		}
	}
	return out
}

type comparison struct {
	t              *testing.T
	conn           *pgx.Conn
	rng            *rand.Rand
	context        *scalar.Context
	calls, unknown int
}

// overload tries a function with some combinations of samples. They depend only on its name, so
// that a new function does not change those of the others.
func (c *comparison) overload(o *scalar.Overload, operator bool) {
	c.rng = rand.New(rand.NewPCG(1, uint64(crc32.ChecksumIEEE([]byte(o.Name)))))
	params := o.Params
	if o.Variadic {
		params = append(params[:len(params):len(params)], params[len(params)-1])
	}
	elem := types.IntType
	combined := 1
	for _, p := range params {
		combined *= max(len(samples[c.concrete(p, elem).OID]), 1)
	}
	wrong := 0
	for range min(combined, *combinations) {
		args := make([]scalar.Expr, len(params))
		texts := make([]string, len(params))
		for i, p := range params {
			p = c.concrete(p, elem)
			list := samples[p.OID]
			if len(list) == 0 {
				return
			}
			s := list[c.rng.IntN(len(list))]
			d, err := types.ParseText(strings.ReplaceAll(s, "''", "'"), p, c.context.Format())
			if err != nil {
				c.t.Fatalf("%s %q: %v", p, s, err)
			}
			args[i], texts[i] = &scalar.Const{Value: d, Typ: p}, "'"+s+"'::"+p.String()
		}
		got := c.ours(o, args)
		if got == "" { // there is no session here
			return
		}
		want, ok := c.theirs(o.Name, texts, operator)
		if !ok {
			c.unknown++
			return
		}
		c.calls++
		if strings.HasPrefix(o.Name, "json_") || strings.HasSuffix(o.Name, "_to_json") { // JSON keeps its spaces there, JSONB has its own
			got, want = strings.ReplaceAll(got, " ", ""), strings.ReplaceAll(want, " ", "")
		}
		if got != want && !closeFloats(got, want) && (differences[o.Name] == "" || differences[o.Name] != got) {
			for len(got) > 60 && len(want) > 60 && got[0] == want[0] {
				got, want = got[1:], want[1:]
			}
			c.t.Errorf("%s(%s) = %.200s, PostgreSQL %.200s", o.Name, strings.Join(texts, ", "), got, want)
			if wrong++; wrong == 4 {
				return
			}
		}
	}
}

func (c *comparison) concrete(p, elem *types.Type) *types.Type {
	switch {
	case p == types.AnyElementType:
		return elem
	case p == types.AnyArrayType:
		return types.ArrayOf(elem)
	case p.Family == types.AnyFamily:
		return types.StringType
	}
	return p
}

func (c *comparison) ours(o *scalar.Overload, args []scalar.Expr) string {
	result := o.Returns(typesOf(args))
	d, err := scalar.Eval(c.context, &scalar.Call{Overload: o, Args: args, Typ: result}, nil)
	if err != nil {
		if strings.Contains(err.Error(), "needs a session") {
			return ""
		}
		return "error " + string(sqlstate.CodeOf(err))
	}
	if s := types.FormatText(d, result, c.context.Format()); s != "" {
		return s
	}
	if d == nil {
		return "NULL"
	}
	return "(empty)"
}

// theirs asks PostgreSQL; where it has no function for INT8, the one for INT4 is meant.
func (c *comparison) theirs(name string, args []string, operator bool) (string, bool) {
	call := name + "(" + strings.Join(args, ", ") + ")"
	if operator {
		call = args[0] + " " + name + " " + args[len(args)-1]
		if len(args) == 1 {
			call = name + " " + args[0]
		}
	}
	narrowed := strings.ReplaceAll(call, "::bigint", "::integer")
	if name == "<<" || name == ">>" { // the result of a shift depends on the width of its left side
		narrowed = args[0] + " " + name + " " + strings.ReplaceAll(args[1], "::bigint", "::integer")
	}
	for _, q := range []string{call, narrowed} {
		var s *string
		err := c.conn.QueryRow(context.Background(), "SELECT format('%s', x) FROM (SELECT "+q+" AS x) t WHERE x IS NOT NULL", pgx.QueryExecModeSimpleProtocol).Scan(&s)
		var e *pgconn.PgError
		switch {
		case err == pgx.ErrNoRows:
			return "NULL", true
		case errors.As(err, &e) && (e.Code == "42883" || e.Code == "42725" || e.Code == "42601" || e.Code == "42704"):
			continue
		case errors.As(err, &e):
			if strings.Contains(e.Message, "out of range for type integer") && q != call {
				return "", false
			}
			return "error " + e.Code, true
		case err != nil:
			c.t.Fatal(err)
		}
		if *s == "" {
			return "(empty)", true
		}
		return *s, true
	}
	return "", false
}

// closeFloats allows for the last digit: C libraries do not always round right.
func closeFloats(a, b string) bool {
	x, err1 := strconv.ParseFloat(a, 64)
	y, err2 := strconv.ParseFloat(b, 64)
	return err1 == nil && err2 == nil && strings.ContainsAny(a, ".e") && fmt.Sprintf("%.12g", x) == fmt.Sprintf("%.12g", y)
}
