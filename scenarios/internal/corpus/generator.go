package corpus

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/wire"
)

// Session runs the statements of an episode in an empty database.
type Session interface {
	// Exec returns the response, or nil once the session has ended. An error must leave an open
	// transaction usable.
	Exec(s *Statement) *wire.Response
	// InTxn reports whether a transaction is open.
	InTxn() bool
}

// Generator generates one episode.
type Generator struct {
	// Source is the name of the script from which the episode starts.
	Source string
	// Postgres is set if the session must use PostgreSQL's dialect.
	Postgres bool
	// ReadCommitted is set while all transactions of the session are known to have that level.
	ReadCommitted bool

	corpus         *Corpus
	rand           *rand.Rand
	session        Session
	ended          bool
	lastCode       string // the SQLSTATE of the last statement, or ""
	database       string
	setup, passage []*Statement
	onTour         bool              // see TourGenerator
	unchanged      bool              // RunExamples is running
	renames        map[string]string // for all examples; roles and databases need names that no other episode has

	tables       []*table
	generated    map[string]bool // names of columns that accept only DEFAULT
	examples     []*Statement    // that have run, and can be mutated
	texts        []string        // the literals of the examples
	numbers      []int
	grafted      int
	hasTemporary bool
	extensions   []string // that install has created
	loops        bool     // a large argument could make a routine or a view run for very long
}

// The sizes of an episode.
const passageLength, maxChanges, variedTables, variationsPerTable = 24, 24, 3, 9

// Generator returns the generator of an episode in a database, whose name must be unique.
func (c *Corpus) Generator(seed uint64, database string) *Generator {
	r := rand.New(rand.NewPCG(seed, 0))
	g := c.generatorOf(c.drawStart(r).surroundings(), r, database)
	g.Postgres = g.Postgres && g.chance(92) || g.chance(20)
	return g
}

// GeneratorsWith returns the episodes that start at the examples of a syntax feature, in each dialect.
func (c *Corpus) GeneratorsWith(feature, database string) iter.Seq[*Generator] {
	return func(yield func(*Generator) bool) {
		for _, p := range slices.Backward(c.byFeature[feature]) {
			for _, postgres := range []bool{p.script.Postgres, !p.script.Postgres} {
				g := c.generatorOf(p.surroundings(), rand.New(rand.NewPCG(0, 0)), database)
				g.Postgres = postgres
				if !yield(g) {
					return
				}
			}
		}
	}
}

func (c *Corpus) generatorOf(p passage, r *rand.Rand, database string) *Generator {
	g := &Generator{Source: p.script.Name, Postgres: p.script.Postgres, corpus: c, rand: r, database: database,
		setup: p.script.prerequisites(p.start, p.end, maxChanges), passage: p.script.Statements[p.start:p.end],
		renames: map[string]string{"defaultdb": database}, generated: map[string]bool{}, texts: []string{"", "a", "b"}, numbers: []int{0}}
	for _, s := range slices.Concat(g.setup, g.passage) {
		g.loops = g.loops || s.repeats()
		if s.isGlobal() && s.Defines() != "public" {
			g.renames[s.Defines()] = s.Defines() + "_" + database
		}
	}
	return g
}

func (g *Generator) chance(percent int) bool { return g.rand.IntN(100) < percent }

// RunExamples runs only the examples of the episode, unchanged.
func (g *Generator) RunExamples(session Session) {
	g.session, g.unchanged = session, true
	defer func() { g.unchanged = false }()
	for _, s := range slices.Concat(g.setup, g.passage) {
		g.runExample(s.rename(g.renames), 0)
	}
}

// Run runs the episode: its passage, then variations on its tables. On the tour the passage is unchanged
// and comes first. Run leaves no transaction open.
func (g *Generator) Run(session Session) {
	g.session = session
	g.drawPlans()
	g.drawIsolation()
	plain := 0
	if g.onTour {
		g.RunExamples(session)
		g.endTxn()
		g.exec("RESET ROLE")
		g.inspect(100)
	} else {
		// The reference skips the rest of an episode after some known differences, which most often
		// come from the examples. So the steps that use no example come first.
		g.runWithoutExamples()
		plain = len(g.tables)
		g.runPassage()
	}
	for range variedTables {
		// Several variations in a row use one table, so that they interact.
		t := g.drawTable(pick(g.rand, g.passage))
		if t != nil && !g.read(t) {
			t = nil
		}
		for t != nil && len(t.rows) < 3 && g.chance(75) {
			g.exec(g.insert(t))
		}
		if t != nil && slices.Index(g.tables, t) >= plain && g.chance(20) {
			g.combine(t)
		} else {
			g.varyTable(t)
		}
	}
	g.exec("RESET ROLE")
	for _, s := range g.TableReads() {
		g.run(s)
	}
	if g.chance(30) {
		g.inspect(50)
	}
}

// runWithoutExamples may call functions, vary a table of random types, run a combination, stack
// objects that override one another's settings, or write a table with many features.
func (g *Generator) runWithoutExamples() {
	switch n := g.rand.IntN(100); {
	case n < 15:
		g.runCalls()
	case n < 27:
		if t := g.createTyped(); t != nil {
			g.varyTable(t)
		}
	case n < 77 && g.Postgres:
		if t := g.createHost(); t != nil {
			g.combine(t)
		}
	case n < 90 && g.Postgres:
		g.runOverrides()
	case g.Postgres:
		g.runTableFeatures()
	}
}

// varyTable runs several variations. t is nil if the episode has no table.
func (g *Generator) varyTable(t *table) {
	for range variationsPerTable {
		g.vary(t)
	}
	g.endTxn()
}

// drawIsolation may choose a weak level for the session. It changes how statements lock and read,
// but not the results of a session that runs alone.
func (g *Generator) drawIsolation() {
	level := pick(g.rand, []string{"", "", "", "read committed", "read committed", "repeatable read"})
	if level != "" && g.exec("SET default_transaction_isolation = "+tree.QuoteText(level)) != nil {
		g.ReadCommitted = level == "read committed"
	}
}

// runPassage runs the examples of the episode, and mutates some of them.
func (g *Generator) runPassage() {
	if g.chance(50) {
		// The values of a sequence are not determined, which would excuse any rows of its table.
		g.renames["serial"], g.renames["SERIAL"] = "int", "int"
	}
	mutated := pick(g.rand, []int{0, 10, 30})
	for _, s := range g.setup {
		g.runExample(s.rename(g.renames), mutated)
	}
	for _, s := range g.passage {
		g.runExample(s.rename(g.renames), mutated)
		// A test often drops its objects or resets its role, so variations cannot wait for its end.
		if t := g.drawTable(s); t != nil && s.Mentions(t.name.Table) && g.chance(30) {
			g.varyRows(t)
		}
	}
	g.endTxn()
}

// TableReads returns a query for each table and view.
func (g *Generator) TableReads() []*Statement {
	reads := lists.Map(g.tables, func(t *table) *Statement { return Parse("SELECT * FROM " + t.String()) })
	return lists.Filter(reads, func(s *Statement) bool { return s != nil })
}

// run runs a statement, and returns the response if it has succeeded. It skips nil, and statements
// that would affect other episodes, that may be too large, or that the reference cannot replay.
func (g *Generator) run(s *Statement) *wire.Response {
	if s != nil { // a mutation or a graft can bring the name back
		s = s.rename(map[string]string{"defaultdb": g.database})
	}
	if s != nil && g.Postgres {
		s = s.withText(portable(s.SQL))
	}
	if s == nil || g.ended || !s.IsContained() || s.isGlobal() && !strings.Contains(s.Defines(), "_"+g.database) {
		return nil
	}
	if s.joinsMany() && !g.unchanged {
		return nil
	}
	if s.removesDatabase() && s.Mentions(g.database) {
		return nil // later sessions need it
	}
	if s.IsDML() && s.Mentions("system") && s.Mentions("time") && g.session.InTxn() {
		return nil // AS OF SYSTEM TIME makes the transaction historical even if the statement fails
	}
	g.hasTemporary = g.hasTemporary || s.Mentions("temp", "temporary", "pg_temp")
	g.ReadCommitted = g.ReadCommitted && !s.mayChangeIsolation()
	r := g.session.Exec(s)
	g.ended = r == nil
	if g.ended {
		return nil
	}
	g.lastCode = r.Code
	if r.Code != "" {
		return nil
	}
	if alter, ok := s.Tree.(*tree.AlterTable); ok && !slices.ContainsFunc(g.tables, func(t *table) bool { return t.name.Table == alter.Name.Table }) {
		return r // ALTER TABLE also renames sequences and indexes
	}
	if name, ok := definedRelation(s.Tree); ok && !slices.ContainsFunc(g.tables, func(t *table) bool { return t.String() == tree.String(name) }) {
		g.tables = append(g.tables, &table{name: name})
	}
	return r
}

func (g *Generator) exec(sql string) *wire.Response { return g.run(Parse(sql)) }

func (g *Generator) execAll(statements []string) {
	for _, sql := range statements {
		g.exec(sql)
	}
}

// runExample runs an example or, with the given chance in percent, a mutation that succeeds.
func (g *Generator) runExample(s *Statement, mutated int) {
	if s == nil {
		return
	}
	g.learn(s)
	succeeded := g.chance(mutated) && g.run(g.mutate(s)) != nil
	if !succeeded {
		succeeded = g.run(s) != nil
	}
	if _, drops := s.Tree.(*tree.Drop); succeeded && !drops && s.Defines() == "" && !s.ControlsTransaction() && !s.joinsMany() {
		g.examples = append(g.examples, s)
	}
}

// learn collects the literals and generated columns of an example.
func (g *Generator) learn(s *Statement) {
	const maxText = 40
	g.loops = g.loops || s.repeats()
	tree.Walk(s.Tree, func(n tree.Node) {
		switch n := n.(type) {
		case *tree.StrLit:
			if len(n.Value) <= maxText {
				g.texts = append(g.texts, n.Value)
			}
		case *tree.NumLit:
			if number, err := strconv.ParseInt(n.Text, 10, 16); err == nil {
				g.numbers = append(g.numbers, int(number))
			}
		case *tree.ColumnDef:
			g.generated[n.Name] = n.Computed != nil || n.Identity == "ALWAYS"
		}
	})
}

// drawTable returns a table with known columns, preferably one that s names, or nil.
func (g *Generator) drawTable(s *Statement) *table {
	candidates := lists.Filter(g.tables, func(t *table) bool { return s.Mentions(t.name.Table) })
	if len(candidates) == 0 {
		candidates = g.tables
	}
	if len(candidates) == 0 {
		return nil
	}
	t := pick(g.rand, candidates)
	if len(t.columns) == 0 {
		g.read(t)
	}
	if len(t.columns) == 0 {
		return nil
	}
	return t
}

// read updates what the generator knows of a table, and reports whether the table is readable.
func (g *Generator) read(t *table) bool {
	r := g.exec("SELECT * FROM " + t.String())
	if r == nil || len(r.Columns) == 0 {
		return false
	}
	t.columns, t.types, t.rows = r.Columns, r.OIDs, r.Rows
	return true
}

// vary runs one variation. t is nil if the episode has no table.
func (g *Generator) vary(t *table) {
	switch n := g.rand.IntN(100); {
	case t == nil || n < 20:
		if len(g.examples) > 0 {
			g.run(g.mutate(pick(g.rand, g.examples)))
		}
	case n < 35:
		for range 20 {
			if g.graft(g.corpus.drawExample(g.rand), t) {
				break
			}
		}
	case n < 58:
		g.graft(place{g.corpus.grafts, g.rand.IntN(len(g.corpus.grafts.Statements))}, t)
		g.read(t)
	case n < 66 && !g.session.InTxn():
		g.transact(t)
	case n < 71 && !g.session.InTxn():
		g.spread(t)
	case n < 83 && !g.session.InTxn():
		g.followRow(t)
		g.read(t)
	case n >= 93:
		g.correlate(t)
	default:
		g.varyRows(t)
	}
}

func (g *Generator) varyRows(t *table) {
	s := Parse(g.rowStatement(t))
	if s != nil && g.chance(10) {
		s = g.mutate(s)
	}
	if g.run(s) != nil && !s.IsQuery() && g.chance(35) {
		g.read(t)
	}
}

// transact runs variations in a transaction, and undoes some of them.
func (g *Generator) transact(t *table) {
	g.exec("BEGIN")
	if g.chance(40) {
		g.exec("SET CONSTRAINTS ALL DEFERRED")
	}
	for range 2 + g.rand.IntN(4) {
		switch n := g.rand.IntN(10); {
		case n == 0:
			g.exec("SAVEPOINT undone")
			g.vary(t)
			g.exec("ROLLBACK TO undone")
		case n == 1:
			g.vary(t)
		default:
			g.varyRows(t)
		}
	}
	g.endTxn()
	g.read(t)
}

func (g *Generator) endTxn() {
	if g.session.InTxn() {
		g.exec(pick(g.rand, []string{"COMMIT", "COMMIT", "COMMIT", "COMMIT", "ROLLBACK"}))
	}
}

// spread splits a table and moves its leases, or collects its statistics.
func (g *Generator) spread(t *table) {
	if g.chance(25) {
		g.exec("ANALYZE " + t.String())
	} else {
		g.exec(fmt.Sprintf("ALTER TABLE %s SPLIT AT VALUES (%s)", t, g.value(t, 0)))
		g.exec(fmt.Sprintf("ALTER TABLE %s SCATTER", t))
	}
	g.drawPlans()
}

// drawPlans sets variables that change plans, but no result.
func (g *Generator) drawPlans() {
	g.exec("SET distsql = " + pick(g.rand, []string{"off", "on", "always", "always"}))
	if g.chance(40) {
		g.exec(fmt.Sprint("SET optimizer_cost_seed = ", g.rand.IntN(1000)))
	}
}
