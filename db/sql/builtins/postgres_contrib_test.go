package builtins

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"

	"github.com/jackc/pgx/v5"
)

var structuredSamples = []struct {
	name   string
	values []string
}{
	{"int4range", []string{"empty", "(,)", "[1,3]", "(3,7)", `["2",)`, "(,2]", "[0,2147483647)"}},
	{"int8range", []string{"[1,1)", "[1,7)", "(-1,2]", "[7,100]"}},
	{"numrange", []string{"empty", "[1.0,2)", "[1,2.00]", "(2,7]", "[2,2]", "(,0.5)", "[0.5,)"}},
	{"daterange", []string{"[1999-12-31,2020-02-29]", "(2020-02-29,infinity]", "[2020-01-01,)"}},
	{"tsrange", []string{"[1999-12-31 23:59:59,2021-01-31)", "[2021-01-31,infinity)"}},
	{"tstzrange", []string{"[1999-12-31 23:59:59Z,2021-01-31)", "(,2020-01-01 12:00+02]"}},
	{"point", []string{"(0,0)", "1,2", " ( 1.0000001 , 2 ) ", "(-3.5,1e3)"}},
	{"box", []string{"(0,0),(1,2)", "((1,2),(3,-4))", "-5,-5,5,5", "(7,7,8,9)"}},
	{"cidr", []string{"10", "192.168.1", "128.1/16", "10.1.2.3", "2001:db8::/32"}},
	{"macaddr", []string{"08:00:2b:01:02:03", "08002B-010203", "0800.2b01.0203"}},
	{"hstore", []string{"", "a=>1", `hello => NULL, a=>1, a=>2,`, `"b"=>t, "x\"y"=>"NULL", o=>01, g=>1.5e3`}},
	{"ltree", []string{"", "a", "a.b", "a.b.c.a.b", "Top.foo_bar.é", "a.c", "ab"}},
	{"lquery", []string{"*", "a.*", "*.b|c.*{,2}", "!a{1,}", "top@.bar%.*{1}", "a*.!c{,}.b{0,1}", "*{2,3}"}},
	{"ltxtquery", []string{"a", "a & !c", "b | c | TOP@", "!(a | b) & ba%*", "a & (b | c & !!x)"}},
	{"ltree[]", []string{"{}", "{a.b.c,a.b}", `{ab,""}`, "{a,NULL}"}},
	{"lquery[]", []string{"{a,*.c}", "{*}"}},
}

func init() {
	for _, s := range structuredSamples {
		samples[typeNamed(s.name).OID] = s.values
	}
}

func TestExtensionsLikePostgres(t *testing.T) {
	soak.Slow(t)
	conn, err := pgx.Connect(t.Context(), postgres.Start(t).ConnString())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.Background())
	for _, name := range []string{"hstore", "ltree", "pg_trgm", "unaccent", "btree_gist", "fuzzystrmatch"} {
		if _, err := conn.Exec(t.Context(), "CREATE EXTENSION "+name); err != nil {
			t.Fatal(err)
		}
	}
	c := &comparison{t: t, conn: conn, rng: rand.New(rand.NewPCG(1, 2)), context: &scalar.Context{Settings: scalar.DefaultSettings()}}
	c.context.Settings.ExtraFloat, c.context.Settings.Postgres = 1, true
	for _, o := range slices.Concat(sortedOverloads(contrib.functions), sortedOverloads(contrib.operators)) {
		if o.Extension == "fuzzystrmatch" && len(o.Params) > 2 {
			continue // PostgreSQL wraps large costs, and its result above a bound is arbitrary
		}
		// JSONB orders its keys differently here, and PostgreSQL overflows for the longest intervals.
		if o.Returns(o.Params) != types.JSONType && !slices.Contains(o.Params, types.IntervalType) {
			c.overload(o, contrib.operators[o.Name] != nil)
		}
	}
	for _, s := range structuredSamples {
		for i := 0; i < *combinations && typeNamed(s.name).Elem == nil; i++ {
			c.formats(typeNamed(s.name), c.mutate(s.values[i%len(s.values)], min(i/len(s.values), 1)))
		}
	}
	for range *combinations {
		for _, name := range []string{"word_similarity", "strict_word_similarity"} {
			c.onTexts(name, c.mutate("ab cab", 4), c.mutate("abc ab ba cab aab c", 12))
		}
	}
	for block := rune(0x80); block < 0x20000; block += 0x1000 {
		var s []rune
		for r := range rune(0x1000) {
			s = append(s, block+r)
		}
		c.onTexts("unaccent", string(s))
	}
	t.Logf("%d calls compared, %d functions unknown to PostgreSQL", c.calls, c.unknown)
}

// mutate deletes a character of s or copies one to another place, n times.
func (c *comparison) mutate(s string, n int) string {
	r := []rune(s)
	for ; n > 0 && len(r) > 0; n-- {
		if i := c.rng.IntN(len(r)); c.rng.IntN(2) == 0 {
			r = slices.Delete(r, i, i+1)
		} else {
			r = slices.Insert(r, c.rng.IntN(len(r)+1), r[i])
		}
	}
	return string(r)
}

func (c *comparison) onTexts(name string, texts ...string) {
	var args []scalar.Expr
	for i, s := range texts {
		args, texts[i] = append(args, &scalar.Const{Value: types.String(s), Typ: types.StringType}), "'"+s+"'"
	}
	want, _ := c.theirs(name, texts, false)
	if got := c.ours(contrib.functions[name][0], args); got != want {
		c.t.Errorf("%s(%.100s) = %.100s, PostgreSQL %.100s", name, strings.Join(texts, ", "), got, want)
	}
}

// formats compares whether a text is valid, and its value's text and binary formats.
func (c *comparison) formats(t *types.Type, s string) {
	theirs := c.conn.PgConn().ExecParams(c.t.Context(), fmt.Sprintf("SELECT x, x FROM CAST($1 AS %s) AS x", t), [][]byte{[]byte(s)}, nil, nil, []int16{0, 1}).Read()
	d, err := types.ParseText(s, t, c.context.Format())
	if err != nil || theirs.Err != nil {
		// PostgreSQL reads these two sloppily; docs/sql.md lists that.
		sloppy := t == types.LTxtQueryType || t.Internal() == "macaddr"
		if err == nil || sqlstate.CodeOf(err) == sqlstate.Internal || theirs.Err == nil && !sloppy {
			c.t.Errorf("%q::%s: %v, PostgreSQL %v", s, t, err, theirs.Err)
		}
		return
	}
	text, binary := types.FormatText(d, t, c.context.Format()), types.AppendBinary(nil, d, t)
	if want := theirs.Rows[0]; text != string(want[0]) || !slices.Equal(binary, want[1]) {
		c.t.Errorf("%q::%s = %s %x, PostgreSQL %s %x", s, t, text, binary, want[0], want[1])
	}
	if back, err := types.ParseBinary(binary, t); err != nil || types.Compare(back, d) != 0 {
		c.t.Errorf("%q::%s reads back as %v, %v", s, t, back, err)
	}
}
