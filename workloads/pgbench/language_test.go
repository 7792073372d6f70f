package pgbench

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

// recorder is a host that logs commands. A statement that mentions "none" returns no rows, and every
// other returns n = 7 and s = "x y".
type recorder struct{ log []string }

func (r *recorder) exec(sql string) ([]Result, error) {
	r.log = append(r.log, sql)
	result := Result{Columns: []string{"n", "s"}, Rows: [][]string{{"7", "x y"}}}
	if strings.Contains(sql, "none") {
		result.Rows = nil
	}
	return []Result{result}, nil
}

func (r *recorder) sleep(d time.Duration) error {
	r.log = append(r.log, d.String())
	return nil
}

// interpret returns the commands that a script executes, separated by " | ", or its error.
func interpret(text string) string {
	s, err := parseScript("f.sql", text)
	r := &recorder{}
	if err == nil {
		err = s.run(&evaluator{variables: map[string]value{}, random: newGenerator(1), debug: func(value) {}}, r)
	}
	if err != nil {
		return err.Error()
	}
	return strings.Join(r.log, " | ")
}

// expressions and their values in pgbench 15. TestExpressionsAgreeWithPgbench confirms them.
var expressions = [][2]string{
	{"1 + 2 * 3 - -4", "11"}, {"-7 / 2", "-3"}, {"-7 % 3", "-1"}, {"7 / 2.0", "3.5"}, {"mod(7.5, 3)", "2"},
	{"1 | 2 & 4", "0"}, {"1 << 2 + 1", "8"}, {"~1 + 1", "-3"}, {"5 # 3", "6"}, {"-16 >> 2", "-4"},
	{"-9223372036854775808", "-9223372036854775808"}, {"-9223372036854775808 % -1", "0"},
	{"1e20", "1e+20"}, {".00001", "1e-05"}, {"1 / 3.", "0.333333333333333"}, {"100000.0 * 100000", "10000000000"},
	{"int(2.5)", "2"}, {"int(5.4 + 3.8)", "9"}, {"double(3) / 2", "1.5"}, {"abs(-2) + ABS(-0.5)", "2.5"},
	{"pi()", "3.14159265358979"}, {"sqrt(2)", "1.4142135623731"}, {"exp(1)", "2.71828182845905"}, {"ln(10)", "2.30258509299405"},
	{"pow(2, 10)", "1024"}, {"power(2, -1.5)", "0.353553390593274"}, {"1 / 0.0", "Infinity"},
	{"least(3, 1, 2)", "1"}, {"greatest(1, 2.5)", "2.5"},
	{"1 < 2 AND NOT 2 <= 1", "true"}, {"1 != 1.0 or 2 >= 3", "false"}, {"true or 1 / 0 = 0", "true"}, {"null or true", "NULL"},
	{"1 + null", "NULL"}, {"null is null", "true"}, {"1 notnull", "true"}, {"1 = 1 is not true", "false"}, {"0 is false", "false"},
	{"case when 0 then 1 / 0 when 0.5 then 2 else 3 end", "2"}, {"case when null then 1 end", "NULL"},
	{"hash(10, 5432)", "-5817877081768721676"}, {"hash_murmur2(10, 5432)", "-5817877081768721676"}, {"hash_fnv1a(10, 5432)", "-7793829335365542153"},
	{"permute(0, 2, 5432)", "0"}, {"permute(1, 2, 5432)", "1"}, {"permute(7, 1, 1)", "0"}, {"random(4, 4)", "4"},
}

func TestExpressions(t *testing.T) {
	for _, e := range expressions {
		if got := interpret(fmt.Sprintf("\\set x %s\n:x", e[0])); got != e[1] {
			t.Errorf("%s is %s, want %s", e[0], got, e[1])
		}
	}
}

func TestScripts(t *testing.T) {
	branches := "\\if :x = 1\na;\n\\elif :x = 2\n\\if false\nb;\n\\endif\nc;\n\\else\nd;\n\\endif\ne"
	for _, c := range [][2]string{
		{"a;;b -- c;\n; /* ; /* ; */ */ c", "a | b | c"},
		{`a ';\' E'\';' ";" $t$;$$\$t$ (;); b \; c`, `a ';\' E'\';' ";" $t$;$$\$t$ (;) | b ; c`},
		{"\\set int 1 + \\\r\n 2\r\na :int::int ':int' :other", "a 3::int '3' :other"},
		{"a \\gset\nb :n ':s'; \\gset p_\n\\set m :p_n + 1\n:m", "a | b 7 'x y' | 8"},
		{"none \\aset\n:n", "none | :n"},
		{"\\set x 1\n" + branches, "a | e"}, {"\\set x 2\n" + branches, "c | e"}, {"\\set x 3\n" + branches, "d | e"},
		{"\\set x 5\n\\sleep :x ms\n\\sleep 2\n\\sleep 10us", "5ms | 2s | 10µs"},

		{"a;\nnone\n\\gset", `f.sql:2: \gset expected one row, got 0`},
		{"a \\gset\n\\set x :s", `f.sql:2: the variable "s" is "x y", which is not a number or boolean`},
		{"\\set x :y", `f.sql:1: undefined variable "y"`},
		{"\\set x 9223372036854775807 + 1", "f.sql:1: 9223372036854775807 + 1 is out of range for bigint"},
		{"\\set x 1 % 0", "f.sql:1: division by zero"},
		{"\\set x 1 and true", "f.sql:1: cannot coerce int to boolean"},
		{"\\set x random(2, 1)", "f.sql:1: the range 2 to 1 of random is empty"},
		{"\\set x 1 < 2 < 3", `f.sql:1: syntax error at "<"`},
		{"\\set x (1", "f.sql:1: syntax error: the expression is incomplete"},
		{"\\set x nope(1)", "f.sql:1: unknown function nope"},
		{"\\set x random(1)", "f.sql:1: wrong number of arguments for random: 1"},
		{"a;\n\n\\if 1\nb", `f.sql:3: \if without \endif`},
		{"\\if 1\n\\else\n\\elif 1\n\\endif", `f.sql:3: \elif after \else`},
		{"\\set x 1\n\\gset", `f.sql:2: \gset must follow a SQL command`},
		{"a\n'b\n", "f.sql:2: unterminated quoted string"},
		{"-- nothing", "f.sql:1: the script has no commands"},
	} {
		if got := interpret(c[0]); got != c[1] {
			t.Errorf("%q:\n got %s\nwant %s", c[0], got, c[1])
		}
	}
	for _, refused := range []string{`\shell ls`, `\setshell x ls`, `\startpipeline`, `\copy t from x`, "COPY t FROM stdin;", `\sleep 1 h`} {
		if err := Validate("f.sql", "a;\n"+refused); err == nil || !strings.HasPrefix(err.Error(), "f.sql:2: ") {
			t.Errorf("%s: got error %v", refused, err)
		}
	}
}

// The share of draws from 1 to 10 that are 1 follows from the formulas in pgbench's manual.
func TestDistributions(t *testing.T) {
	phi := func(x float64) float64 { return (1 + math.Erf(x/math.Sqrt2)) / 2 }
	harmonic := 0.0
	for k := 1.0; k <= 10; k++ {
		harmonic += math.Pow(k, -1.5)
	}
	for text, want := range map[string]float64{
		"random(1, 10)":                0.1,
		"random_exponential(1, 10, 3)": (1 - math.Exp(-0.3)) / (1 - math.Exp(-3)),
		"random_gaussian(1, 10, 2)":    (phi(-1.6) - phi(-2)) / (2*phi(2) - 1),
		"random_zipfian(1, 10, 1.5)":   1 / harmonic,
	} {
		e, err := parseExpr(text)
		if err != nil {
			t.Fatal(err)
		}
		const draws = 20_000
		ev, counts := &evaluator{random: newGenerator(1)}, make([]int, 10)
		for range draws {
			v, _ := ev.eval(e)
			counts[v.i-1]++
		}
		if got := float64(counts[0]) / draws; math.Abs(got-want) > 4*math.Sqrt(want/draws) || slices.Contains(counts, 0) {
			t.Errorf("%s: the counts are %v, and the first should be a share of %.3f", text, counts, want)
		}
	}
}

func FuzzScript(f *testing.F) {
	for _, e := range expressions {
		f.Add("\\if " + e[0] + "\nSELECT $$a$$, 'b' \\gset\n\\endif")
	}
	f.Fuzz(func(t *testing.T, text string) { interpret(text) }) // it must not panic
}

func TestSkippedStatementsAreThoseOfAnEvaluatedCondition(t *testing.T) {
	s, err := parseScript("a.sql", "\\if false\nA;\n\\if true\nB;\n\\endif\n\\elif true\nC;\n\\elif true\nD;\n\\endif\n\\if true\nE;\n\\else\nF;\n\\endif\n")
	if err != nil {
		t.Fatal(err)
	}
	if err := s.run(&evaluator{}, silentHost{}); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join((&Workload{scripts: []*script{s}}).Skipped(), " "); strings.ReplaceAll(got, ";", "") != "A F" {
		t.Errorf("got %q", got)
	}
}

type silentHost struct{ host }

func (silentHost) exec(string) ([]Result, error) { return nil, nil }
