package search

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/internal/build/testcat"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/internal/host/soak"

	"github.com/cockroachdb/datadriven"
)

// session is what the directives of one file share.
type session struct {
	cat *testcat.Catalog
	// rename is applied to every text before it is read.
	rename func(string) string
	cfg    Config
}

func newSession() *session {
	at := scalar.DefaultSettings()
	at.Region = "us-west1"
	return &session{cat: testcat.New(), rename: func(s string) string { return s }, cfg: Config{Settings: at}}
}

// run answers one directive:
//
//	ddl                  statements that define tables
//	stats                TABLE rows=N, then COLUMN distinct=N [low=N high=N] [nulls=N] a line
//	build                the expression as it is without any rule
//	norm [expect=RULE]   the normal form; the rule must have applied
//	opt [expect=RULE]    the plan; it must be another one with the rule off
//	plan                 the plan with its estimates
//	memo                 the groups after exploration
//	error                the error that the statement has
//
// The argument postgresql selects that dialect.
func (s *session) run(t *testing.T, d *datadriven.TestData) string {
	input := s.rename(d.Input)
	switch d.Cmd {
	case "ddl":
		if err := s.cat.Exec(input); err != nil {
			d.Fatalf(t, "%v", err)
		}
		return ""
	case "stats":
		if err := s.cat.ExecStatistics(input); err != nil {
			d.Fatalf(t, "%v", err)
		}
		return ""
	}
	expect := ""
	d.MaybeScanArgs(t, "expect", &expect)
	cfg := s.cfg
	if d.HasArg("postgresql") {
		cfg.Settings = new(*cfg.Settings)
		cfg.Settings.Postgres = true
	}
	if d.Cmd == "build" {
		cfg.Off = map[string]bool{}
		for _, r := range AllRules() {
			cfg.Off[r] = true
		}
	}
	p, pl, err := s.plan(&cfg, input)
	if d.Cmd == "error" {
		if err == nil {
			d.Fatalf(t, "no error")
		}
		return fmt.Sprintf("%s %s\n", sqlstateOf(err), err)
	}
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	if p.Loop() != nil {
		d.Fatalf(t, "rules undo each other: %v", p.Loop())
	}
	detail := plan.Detail{}
	switch d.Cmd {
	case "build":
		return text(p.memo.Format(p.root.Rel))
	case "norm":
		if expect != "" && p.Used()[expect] == 0 {
			d.Fatalf(t, "%s did not apply; applied were %v", expect, applied(p))
		}
		return text(p.memo.Format(p.root.Rel))
	case "memo":
		return text(p.memo.FormatGroups(p.root.Rel))
	case "plan":
		detail.Rows = true
	case "opt":
	default:
		d.Fatalf(t, "unknown directive %s", d.Cmd)
	}
	out := text(plan.Explain(pl, detail))
	if expect != "" {
		off := s.cfg
		off.Off = map[string]bool{expect: true}
		if _, other, err := s.plan(&off, input); err != nil || text(plan.Explain(other, detail)) == out {
			d.Fatalf(t, "the plan is the same without %s (%v)\n%s", expect, err, out)
		}
	}
	return out
}

func text(lines []string) string { return strings.Join(lines, "\n") + "\n" }

func applied(p *Prepared) []string {
	var out []string
	for r := range p.Used() {
		out = append(out, r)
	}
	slices.Sort(out)
	return out
}

func (s *session) plan(cfg *Config, sql string) (*Prepared, *plan.Plan, error) {
	stmts, err := parser.Parse(sql)
	if err != nil {
		return nil, nil, err
	}
	p, err := Prepare(cfg, s.cat, stmts[0].Tree, nil)
	if err != nil {
		return nil, nil, err
	}
	pl, err := p.Plan(cfg, s.cat, nil)
	return p, pl, err
}

func TestDialogues(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		if strings.HasSuffix(path, ".go") {
			return
		}
		s := newSession()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string { return s.run(t, d) })
	})
}

// TestEachRuleHasAWitness fails for rules that no expect= names.
func TestEachRuleHasAWitness(t *testing.T) {
	named := map[string]bool{}
	re := regexp.MustCompile(`expect=(\w+)`)
	for _, text := range dialogues(t) {
		for _, m := range re.FindAllStringSubmatch(text, -1) {
			named[m[1]] = true
		}
	}
	for _, r := range AllRules() {
		if !named[r] {
			t.Errorf("no dialogue in testdata expects rule %s", r)
		}
	}
}

func dialogues(t *testing.T) []string {
	dir, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, f := range dir {
		b, err := os.ReadFile("testdata/" + f.Name())
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, string(b))
	}
	return out
}

// TestOrderOfRulesDoesNotMatter tries the normalization rules in random orders and wants the same normal forms.
func TestOrderOfRulesDoesNotMatter(t *testing.T) {
	soak.Slow(t)
	for seed := range uint64(6) {
		datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
			if strings.HasSuffix(path, ".go") {
				return
			}
			s, r := newSession(), newSession()
			r.cfg.Shuffle = rand.New(rand.NewPCG(seed, 1)).Shuffle
			datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
				if d.Cmd != "norm" {
					if d.Cmd == "ddl" || d.Cmd == "stats" {
						s.run(t, d)
						return r.run(t, d)
					}
					return d.Expected
				}
				a, _, err := s.plan(&s.cfg, d.Input)
				if err != nil {
					t.Fatal(err)
				}
				b, _, err := r.plan(&r.cfg, d.Input)
				if err != nil {
					t.Fatal(err)
				}
				if b.Loop() != nil {
					t.Fatalf("%s: rules undo each other: %v", d.Pos, b.Loop())
				}
				if x, y := text(a.memo.Format(a.root.Rel)), text(b.memo.Format(b.root.Rel)); x != y {
					t.Errorf("%s, seed %d:\n%s\nnormal form as listed:\n%s\nin another order:\n%s", d.Pos, seed, d.Input, x, y)
				}
				return d.Expected
			})
		})
	}
}
