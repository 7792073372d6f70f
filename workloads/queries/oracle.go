package queries

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// Answer is what a statement gives: rows as text with NULL for a NULL, or an error with its SQLSTATE.
type Answer struct {
	Rows    [][]string
	Code    string // "" without an error
	Message string
}

// Client runs one SQL statement after the other. Its error ends the run: the database cannot be reached.
type Client interface {
	Exec(sql string) (Answer, error)
}

// Options say what is run.
type Options struct {
	Seed    uint64
	Queries int      // over one schema
	Rules   []string // of the optimizer: what optimizer_rules_off may name
	Only    string   // one oracle by its name; "" is all
}

// Finding is a disagreement.
type Finding struct {
	Oracle string
	Schema []string // the statements that make tables and rows
	Asked  []string // the statements whose answers disagree
	Why    string
}

// String prints a finding as a script with a comment.
func (f *Finding) String() string {
	return fmt.Sprintf("-- %s: %s\n%s;\n\n%s;\n", f.Oracle, f.Why, strings.Join(f.Schema, ";\n"), strings.Join(f.Asked, ";\n"))
}

// run is the judgement on one query.
type run struct {
	*generator
	c       Client
	o       *Options
	asked   []string
	finding *Finding
	err     error
	// inconclusive is set once a generated statement has raised an error.
	inconclusive bool
}

type oracle struct {
	name  string
	check func(r *run)
}

var oracles = []oracle{
	{"partition", (*run).partition},
	{"unoptimized", (*run).unoptimized},
	{"plans", (*run).plans},
	{"distributed", (*run).distributed},
	{"predicate", (*run).predicate},
	{"constants", (*run).constants},
	{"estimates", (*run).estimates},
}

// Oracles names all oracles.
func Oracles() []string {
	var out []string
	for _, o := range oracles {
		out = append(out, o.name)
	}
	return out
}

// Suite is a random schema with its rows, and random queries over it.
type Suite struct {
	tables []table
	schema []string
	stats  []string
	names  int
}

// NewSuite makes a suite from a seed.
func NewSuite(seed uint64) *Suite { return newSuite(rand.New(rand.NewPCG(seed, 0x5eed))) }

func newSuite(r *rand.Rand) *Suite {
	g := &generator{r: r}
	s := &Suite{schema: g.schema(), tables: g.tables}
	for _, t := range g.tables {
		if g.chance(60) {
			s.stats = append(s.stats, "CREATE STATISTICS s"+t.name+" FROM "+t.name)
		}
	}
	return s
}

// Schema are the statements that make the tables, their indexes, rows and statistics.
func (s *Suite) Schema() []string { return slices.Concat(s.schema, s.stats) }

// Judge asks random queries for one oracle, the n-th in turn unless Options.Only names it, and returns a disagreement, or nil.
func (s *Suite) Judge(c Client, rng *rand.Rand, n int, o Options) (*Finding, error) {
	x := oracles[n%len(oracles)]
	if o.Only != "" && o.Only != x.name {
		i := slices.IndexFunc(oracles, func(y oracle) bool { return y.name == o.Only })
		if i < 0 {
			return nil, fmt.Errorf("there is no oracle %q; there are %s", o.Only, strings.Join(Oracles(), ", "))
		}
		x = oracles[i]
	}
	r := &run{generator: &generator{r: rng, tables: s.tables, names: s.names}, c: c, o: &o}
	x.check(r)
	if s.names = r.names; r.err != nil {
		return nil, r.err
	}
	if r.finding != nil {
		r.finding.Oracle, r.finding.Schema, r.finding.Asked = x.name, s.schema, r.asked
	}
	return r.finding, nil
}

// Run makes a schema and judges queries over it. It returns the first disagreement, or nil, and how many queries were judged.
func Run(c Client, o Options) (*Finding, int, error) {
	rng := rand.New(rand.NewPCG(o.Seed, 0x5eed))
	s := newSuite(rng)
	for _, sql := range s.schema {
		r := &run{c: c}
		if a := r.ask(sql); r.err != nil || a.Code != "" {
			return r.finding, 0, r.err
		}
	}
	for _, sql := range s.stats {
		if _, err := c.Exec(sql); err != nil {
			return nil, 0, err
		}
	}
	for n := range o.Queries {
		f, err := s.Judge(c, rng, n, o)
		if err != nil {
			return nil, n, err
		}
		if f != nil {
			return f, n + 1, nil
		}
	}
	return nil, o.Queries, nil
}

// ask runs a statement. An error that no statement may have is a finding by itself.
func (r *run) ask(sql string) Answer {
	if r.err != nil {
		return Answer{Code: "08000"}
	}
	r.asked = append(r.asked, sql)
	a, err := r.c.Exec(sql)
	if err != nil {
		r.err = err
		return Answer{Code: "08000"}
	}
	if a.Code != "" && !excused(a.Code) && r.finding == nil {
		r.finding = &Finding{Why: a.Code + " " + a.Message}
	}
	return a
}

// excused tells whether data may cause an error: values out of range, too long a computation. Whether it comes depends on the plan.
func excused(code string) bool {
	return strings.HasPrefix(code, "22") || code == "57014" || code == "53200" || code == "54001"
}

func (r *run) disagree(format string, args ...any) {
	if r.finding == nil {
		r.finding = &Finding{Why: fmt.Sprintf(format, args...)}
	}
}

// lines makes one text of each row, in an order that does not depend on the plan unless ordered is set.
func lines(rows [][]string, ordered bool) []string {
	out := make([]string, len(rows))
	for i, r := range rows {
		out[i] = strings.Join(r, " | ")
	}
	if !ordered {
		slices.Sort(out)
	}
	return out
}

func (r *run) same(a, b Answer, ordered bool, what string) {
	if a.Code != "" || b.Code != "" {
		return
	}
	r.sameLines(lines(a.Rows, ordered), lines(b.Rows, ordered), what)
}

func (r *run) sameLines(x, y []string, what string) {
	if slices.Equal(x, y) {
		return
	}
	i := 0
	for i < len(x) && i < len(y) && x[i] == y[i] {
		i++
	}
	at := func(l []string) string {
		if i < len(l) {
			return strconv.Quote(l[i])
		}
		return "nothing"
	}
	r.disagree("%s: %d rows and %d, of which number %d is %s and %s", what, len(x), len(y), i+1, at(x), at(y))
}

// partition divides the rows of a query by a condition, which is true, false or NULL for each.
func (r *run) partition() {
	from, cols := r.source(1)
	p := r.cond(cols, 3)
	parts := []string{p, "NOT (" + p + ")", "(" + p + ") IS NULL"}
	distinct, list, counted := "", one(r.generator, cols).name+", "+one(r.generator, cols).name, ""
	count := r.chance(20)
	switch {
	case count:
		counted = one(r.generator, cols).name
		list = "count(*), count(" + counted + ")"
	case r.chance(25):
		distinct = "DISTINCT "
	}
	whole := r.ask(fmt.Sprintf("SELECT %s%s FROM %s", distinct, list, from))
	var all [][]string
	for _, w := range parts {
		a := r.ask(fmt.Sprintf("SELECT %s%s FROM %s WHERE %s", distinct, list, from, w))
		if a.Code != "" || whole.Code != "" {
			return
		}
		all = append(all, a.Rows...)
	}
	if count && len(all) > 0 {
		all = [][]string{sums(all)}
		known := r.ask(fmt.Sprintf("SELECT count(*) FROM %s WHERE %s IS NOT NULL", from, counted))
		if known.Code == "" && known.Rows[0][0] != whole.Rows[0][1] {
			r.disagree("%s values are counted in %s rows that have one", whole.Rows[0][1], known.Rows[0][0])
		}
	}
	x, y := lines(whole.Rows, false), lines(all, false)
	if distinct != "" {
		y = slices.Compact(y)
	}
	r.sameLines(x, y, "all rows against the parts")
}

func sums(rows [][]string) []string {
	total := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, v := range row {
			n, _ := strconv.Atoi(v)
			total[i] += n
		}
	}
	out := make([]string, len(total))
	for i, n := range total {
		out[i] = strconv.Itoa(n)
	}
	return out
}

// unoptimized asks with all rules, and with none or half of them.
func (r *run) unoptimized() {
	q, ordered := r.query()
	a := r.ask(q)
	off := r.o.Rules
	if r.chance(60) {
		off = nil
		for _, x := range r.o.Rules {
			if r.chance(50) {
				off = append(off, x)
			}
		}
	}
	r.ask("SET optimizer_rules_off = '" + strings.Join(off, ",") + "'")
	b := r.ask(q)
	r.ask("SET optimizer_rules_off = ''")
	r.same(a, b, ordered, "with all rules against with some")
}

// plans asks with other costs.
func (r *run) plans() {
	q, ordered := r.query()
	a := r.ask(q)
	for range 3 {
		r.ask(fmt.Sprintf("SET optimizer_cost_seed = %d", 1+r.r.IntN(1000)))
		b := r.ask(q)
		r.ask("SET optimizer_cost_seed = 0")
		r.same(a, b, ordered, "the cheapest plan against another")
	}
}

// distributed asks the gateway alone, and all nodes that have rows.
func (r *run) distributed() {
	q, ordered := r.query()
	r.ask("SET distsql = off")
	a := r.ask(q)
	r.ask("SET distsql = always")
	b := r.ask(q)
	r.ask("RESET distsql")
	r.same(a, b, ordered, "at the gateway against on many nodes")
}

// predicate changes and deletes what a condition chooses, and takes it back.
func (r *run) predicate() {
	t := one(r.generator, r.tables)
	p := r.cond(t.under(t.name), 3)
	a := r.ask(fmt.Sprintf("SELECT pk FROM %s WHERE %s", t.name, p))
	r.ask("BEGIN")
	b := r.ask(fmt.Sprintf("UPDATE %s SET pk = pk WHERE %s RETURNING pk", t.name, p))
	r.ask("ROLLBACK")
	r.ask("BEGIN")
	c := r.ask(fmt.Sprintf("DELETE FROM %s WHERE %s RETURNING pk", t.name, p))
	r.ask("ROLLBACK")
	r.same(a, b, false, "SELECT against UPDATE")
	r.same(a, c, false, "SELECT against DELETE")
}

// constants replaces a subquery by its result.
func (r *run) constants() {
	from, cols := r.source(0)
	c := one(r.generator, cols)
	op := one(r.generator, comparisons)
	if r.chance(50) {
		sub := r.scalarQuery(c.kind, nil, 1)
		v := r.ask("SELECT " + sub)
		if v.Code != "" || len(v.Rows) != 1 {
			return
		}
		q := fmt.Sprintf("SELECT %s FROM %s WHERE %s %s ", c.name, from, c.name, op)
		r.same(r.ask(q+sub), r.ask(q+literal(v.Rows[0][0], c.kind)), false, "a subquery against its value")
		return
	}
	inner, mine := r.scan()
	same := of(c.kind, mine)
	if len(same) == 0 {
		return
	}
	sub := fmt.Sprintf("SELECT %s FROM %s WHERE %s", one(r.generator, same).name, inner, r.cond(mine, 2))
	v := r.ask(sub)
	if v.Code != "" || len(v.Rows) == 0 {
		return
	}
	var list []string
	for _, row := range v.Rows {
		list = append(list, literal(row[0], c.kind))
	}
	not := one(r.generator, []string{"", "NOT "})
	q := fmt.Sprintf("SELECT %s FROM %s WHERE %s %sIN (", c.name, from, c.name, not)
	r.same(r.ask(q+sub+")"), r.ask(q+strings.Join(list, ", ")+")"), false, "a subquery against the list of its values")
}

func literal(v string, k kind) string {
	if v == "NULL" {
		return "NULL::" + typeNames[k]
	}
	return "'" + strings.ReplaceAll(v, "'", "''") + "'::" + typeNames[k]
}

// estimates compares the estimated rows of a query with those of a stricter one.
func (r *run) estimates() {
	t := one(r.generator, r.tables)
	p, q := r.simple(t.under(t.name), 0), r.simple(t.under(t.name), 0)
	a := r.ask(fmt.Sprintf("EXPLAIN (VERBOSE) SELECT * FROM %s WHERE %s", t.name, p))
	b := r.ask(fmt.Sprintf("EXPLAIN (VERBOSE) SELECT * FROM %s WHERE (%s) AND (%s)", t.name, p, q))
	x, okA := estimated(a)
	y, okB := estimated(b)
	if okA && okB && y > x*1.01+1 {
		r.disagree("%g rows are estimated, and %g with one more condition", x, y)
	}
}

// estimated finds the first "rows N" in the lines of an EXPLAIN: the estimate of the root.
func estimated(a Answer) (float64, bool) {
	for _, row := range a.Rows {
		_, rest, ok := strings.Cut(row[0], "rows ")
		if !ok {
			continue
		}
		n := strings.IndexFunc(rest, func(c rune) bool { return c != '.' && (c < '0' || c > '9') })
		if n < 0 {
			n = len(rest)
		}
		f, err := strconv.ParseFloat(rest[:n], 64)
		return f, err == nil
	}
	return 0, false
}
