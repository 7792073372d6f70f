package access_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/sqlgen/grammar"
)

var (
	statements = flag.Int("statements", soak.Size(1000, 20000), "compare this many statements with PostgreSQL")
	firstSeed  = flag.Uint64("seed", 1, "the first seed; each has 1,000 statements")
	trace      = flag.Bool("changes", false, "log the statements that are committed")
)

const statementsPerSeed = 1000

// refusal is a reason for which a statement fails only here.
type refusal struct {
	// manual is a part of its description in docs/sql.md.
	manual string
	// pattern matches "statement => our error => PostgreSQL's notices".
	pattern *regexp.Regexp
}

func readFile(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func readRefusals(t *testing.T) (all []refusal) {
	for line := range strings.Lines(readFile(t, "testdata/refusals.txt")) {
		if manual, pattern, ok := strings.Cut(strings.TrimSpace(line), "\t"); ok {
			all = append(all, refusal{manual, regexp.MustCompile(pattern)})
		}
	}
	return all
}

func readGrammar(t *testing.T) *grammar.Grammar {
	g, err := grammar.Parse(os.DirFS("testdata"), "privileges.txt")
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestManualListsRefusals(t *testing.T) {
	manual := readFile(t, "../../../docs/sql.md")
	for _, r := range readRefusals(t) {
		if !strings.Contains(manual, r.manual) {
			t.Errorf("docs/sql.md lacks %q", r.manual)
		}
	}
}

func TestPrivilegesAsPostgreSQL(t *testing.T) {
	soak.Slow(t)
	server := postgres.Start(t)
	c := comparison{grammar: readGrammar(t), refusals: readRefusals(t), counts: map[string]int{}}
	for i := 0; i*statementsPerSeed < *statements; i++ {
		seed := *firstSeed + uint64(i)
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			start := sqltest.New
			if seed%4 == 0 {
				start = sqltest.ReadCommitted
			}
			c.t, c.rand = t, rand.New(rand.NewPCG(seed, 0))
			c.ours, c.theirs = openSimulated(t, start(t, 1)), openPostgres(t, server)
			c.run()
		})
	}
	for _, kind := range slices.Sorted(maps.Keys(c.counts)) {
		t.Logf("%6d %s", c.counts[kind], kind)
	}
	if min(c.counts["allowed by both"], c.counts["denied by both"]) < *statements/10 {
		t.Error("too few statements were allowed, or too few denied")
	}
}

// comparison runs the same statements on both servers.
type comparison struct {
	t            *testing.T
	grammar      *grammar.Grammar
	refusals     []refusal
	counts       map[string]int
	rand         *rand.Rand
	ours, theirs executor
}

func (c *comparison) draw(rule string) string {
	return strings.Join(strings.Fields(c.grammar.Generate(c.rand, rule, nil, grammar.Limits{})), " ")
}

func (c *comparison) both(statements ...string) {
	c.theirs.must(c.t, statements...)
	c.ours.must(c.t, statements...)
}

func (c *comparison) run() {
	c.both(c.draw("setup"), "BEGIN")
	for i := range statementsPerSeed - 1 {
		switch n := c.rand.IntN(100); {
		case i < 40 || n < 6:
			c.inTransaction("root", c.draw("change"), true)
		case n < 22:
			c.inTransaction(c.draw("role"), c.draw("change"), true)
		default:
			c.inTransaction(c.draw("role"), c.draw("statement"), false)
		}
	}
	// PostgreSQL copies files for each new database, so there is only one such statement.
	role := c.draw("role")
	c.both("ROLLBACK", "CREATE DATABASE other OWNER "+c.draw("role"), "SET SESSION AUTHORIZATION "+role)
	c.compare(role, c.draw("standalone"))
	c.theirs.must(c.t, "RESET SESSION AUTHORIZATION", "DROP DATABASE IF EXISTS new", "DROP DATABASE IF EXISTS other")
}

// inTransaction commits only what both servers allow, so that their states stay the same.
func (c *comparison) inTransaction(role, sql string, commit bool) {
	// Ending the last transaction here saves a round trip.
	c.both("ROLLBACK; BEGIN; SET LOCAL SESSION AUTHORIZATION " + role)
	if !c.compare(role, sql) || !commit {
		return
	}
	c.both("COMMIT; BEGIN")
	if *trace {
		c.t.Logf("%s: %s", role, sql)
	}
}

var countedTag = regexp.MustCompile(`^(INSERT|UPDATE|DELETE|COPY) `)

// compare judges one statement, and reports whether both servers have allowed it.
func (c *comparison) compare(role, sql string) bool {
	ours, theirs := c.ours(sql), c.theirs(sql)
	slices.Sort(ours.rows)
	slices.Sort(theirs.rows)
	fail := func(kind, difference string) {
		c.counts[kind]++
		c.t.Errorf("%s: %s: %s => %s", kind, role, sql, difference)
	}
	switch {
	case ours.err == nil && theirs.err != nil:
		fail("allowed only here", theirs.err.Message)
	case ours.err == nil && (!slices.Equal(ours.rows, theirs.rows) && ours.tag != "EXPLAIN" || countedTag.MatchString(ours.tag) && ours.tag != theirs.tag):
		fail("other rows", fmt.Sprint(ours.tag, ours.rows, ", want ", theirs.tag, theirs.rows))
	case ours.err == nil:
		c.counts["allowed by both"]++
	case ours.err.Code == sqlstate.Internal:
		fail("internal error", ours.err.Message)
	case theirs.err == nil:
		difference := ours.err.Message + " => " + strings.Join(theirs.notices, "; ")
		if i := slices.IndexFunc(c.refusals, func(r refusal) bool { return r.pattern.MatchString(sql + " => " + difference) }); i >= 0 {
			c.counts["refused only here: "+c.refusals[i].manual]++
		} else {
			fail("refused only here, and not listed", difference)
		}
	case strings.Contains(ours.err.Detail, "secret") && !strings.Contains(theirs.err.Detail, "secret"):
		fail("shown only here", ours.err.Detail+" => "+theirs.err.Message)
	case theirs.err.Code == sqlstate.InsufficientPrivilege:
		c.counts["denied by both"]++
	default:
		c.counts["invalid on both"]++
	}
	return ours.err == nil && theirs.err == nil
}

// TestEveryKindIsCompared checks that the grammar generates each kind of statement that declares privileges.
func TestEveryKindIsCompared(t *testing.T) {
	// The comparison itself controls transactions, and PostgreSQL lacks the others.
	generated := []string{"*tree.Begin", "*tree.Commit", "*tree.Rollback", "*tree.Cancel", "*tree.ConfigureZone", "*tree.Unsupported"}
	c := comparison{grammar: readGrammar(t), rand: rand.New(rand.NewPCG(1, 0))}
	for i := range 12000 {
		sql := c.draw([]string{"standalone", "change", "statement"}[min(i%10, 2)])
		all, err := parser.Parse(sql)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		for _, s := range all {
			generated = append(generated, fmt.Sprintf("%T", s.Tree))
		}
	}
	declarations := readFile(t, "../../../db/sql/schema/internal/privileges/declarations.go")
	for _, kind := range regexp.MustCompile(`\*tree\.\w+`).FindAllString(declarations, -1) {
		if !slices.Contains(generated, kind) {
			t.Errorf("testdata/privileges.txt generates no %s", kind)
		}
	}
}
