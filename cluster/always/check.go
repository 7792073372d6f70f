package always

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// Limit is the processor time that all invariants of a run may take together, as the simulator charges it to a gateway: enough
// for ten thousand commits and a query of 3 ms. A check that reaches it says how far it came.
const Limit = 30 * time.Second

// Invariant is a query that must hold at every commit.
type Invariant struct {
	Query string
	// Since leaves out the commits up to this time.
	Since hlc.Timestamp
	// Settings are session variables by name, such as the database.
	Settings [][2]string
	// SetupEnd is when the set-up ended, or 0. Earlier commits are checked, but add nothing to Coverage.Changed.
	SetupEnd sim.Time
	// SkipsSetup exempts those earlier commits from the check.
	SkipsSetup bool
	// WorkloadEnd is when the workload ended, or 0. The same holds for later commits.
	WorkloadEnd sim.Time
}

// Result is what became of one invariant.
type Result struct {
	Invariant
	Commits   int      // of the run, up to the last that was looked at
	Evaluated int      // at how many of them the query was
	Broken    *Commit  // the first at which it did not hold; nil: there is none
	Gave      string   // what the query gave there
	Changes   []string // what that commit wrote, in words
	Err       error    // why the check ended before the last commit, or could not begin
	// Dropped is the first commit at which a table of the query is missing, or nil.
	Dropped *Commit
	// Skipped is the number of commits that changed its tables while a schema change kept it from
	// being evaluated, and WhySkipped is the query's error at the first of them.
	Skipped    int
	WhySkipped error
	Coverage
	Values Values
}

var (
	lockingClause = regexp.MustCompile(`(?i)\bFOR\s+(UPDATE|SHARE|KEY|NO)\b`)
	usesGateway   = regexp.MustCompile(`(?i)\bgateway_region\s*\(`)
	showRanges    = regexp.MustCompile(`(?i)\[\s*SHOW\s+RANGES?\b`)
)

// Validate returns an error unless the text is one query of SQL data.
func Validate(query string) error {
	stmts, err := parser.Parse(query)
	if err != nil {
		return err
	}
	if len(stmts) == 1 {
		if usesGateway.MatchString(query) {
			return errors.New("an invariant has no gateway: replace gateway_region() by the name of a region")
		}
		if len(stmts[0].Refs) > 0 && showRanges.MatchString(query) {
			return errors.New("an invariant sees the rows of each commit, but not the ranges: remove SHOW RANGES")
		}
		if _, ok := stmts[0].Tree.(*tree.Select); ok {
			return nil
		}
	}
	return errors.New("an invariant is one query, such as SELECT count(*) = 3 FROM inventory")
}

// Check evaluates invariants at every commit of the record.
func (r *Record) Check(all []Invariant) []*Result {
	return r.CheckWithin(Limit, all)
}

// CheckWithin is Check with another limit.
func (r *Record) CheckWithin(limit time.Duration, all []Invariant) []*Result {
	c := &check{store: newStore(r), clock: r.ClientClock, commits: r.commits(), limit: limit}
	c.catalog = descriptors{tables: map[uint64]*catalog.Table{}, replaced: map[uint64]bool{}}
	// Without a commit no query would be evaluated, and a false one would pass.
	if len(c.commits) == 0 {
		c.commits = []*Commit{{Timestamp: emptyDatabase}}
	}
	definitions := r.Definitions()
	for _, q := range all {
		values := Values{listed: map[*catalog.Table]bool{}, updates: map[string]int{}}
		c.queries = append(c.queries, &query{Result: Result{Invariant: q, Err: r.err, Values: values}, readsClock: readsClock(q.Query, definitions)})
	}
	if r.err == nil {
		c.run()
	}
	var out []*Result
	for _, q := range c.queries {
		out = append(out, &q.Result)
	}
	return out
}

// emptyDatabase is the timestamp of the state that is checked if a run has no commit.
var emptyDatabase = hlc.Timestamp{Logical: 1}

// check is one walk along the commits.
type check struct {
	clock conn.ClientClock // may be nil
	*store
	catalog descriptors
	commits []*Commit
	queries []*query
	limit   time.Duration
	// advancedTo is the wall time that queries see instead of the commit's timestamp, or 0.
	advancedTo int64
}

// query is an invariant on that walk.
type query struct {
	Result
	conn    *conn.Conn
	read    map[uint64]bool // tables that its last evaluation has read; nil: there was none
	missing error           // why the last evaluation failed, if something did not exist yet

	readsClock bool            // its result can change without a write to its tables
	onCatalog  bool            // see catalogView
	judged     map[uint64]bool // tables that its last successful evaluation has read
	unchecked  bool            // one of them has changed since then
}

// machine is what the SQL server runs on.
type machine struct {
	*sim.Proc
	*network.Endpoint
	fs vfs.FS
}

// FS implements env.Env.
func (m *machine) FS() vfs.FS { return m.fs }

// withServer calls fn with a SQL server on the store, in a simulation of its own.
func (c *check) withServer(fn func(env.Task, *conn.Server) error) error {
	epoch := int64(0)
	if n := len(c.commits); n > 0 {
		epoch = c.commits[n-1].Timestamp.Wall
	}
	s := sim.New(sim.Config{Seed: 1, Epoch: epoch})
	defer s.Close()
	proc := s.Machine("always", sim.MachineConfig{}).Start("always")
	m := &machine{proc, network.New(s, network.Config{}).Attach(proc, network.Location{}), disk.New(s, "always", disk.Config{}).Mount(proc)}
	cfg := conn.Config{Env: m, DB: kv.NewDB(c.store, 1).WithTxns(c.store), Node: 1, Name: "always", Clock: hlc.NewClock(m, 0)}
	cfg.ClientClock = pastClock{c}
	server := conn.NewServer(cfg)
	var err error
	task := m.Go("always", func(t env.Task) {
		t.SetDeadline(m.Mono() + c.limit)
		err = fn(t, server)
	})
	for !task.Done() && len(s.Findings()) == 0 && s.Step() {
	}
	if f := s.Findings(); len(f) > 0 {
		err = errors.New(f[0].String())
	}
	return err
}

// run evaluates the queries at every commit.
func (c *check) run() {
	err := c.withServer(c.walk)
	for _, q := range c.queries {
		switch {
		case q.Broken != nil || q.Err != nil:
		case err != nil:
			q.Err = err
		case q.Dropped == nil || q.unchecked: // a test suite may drop its tables at the end
			q.Err = q.missing
		}
	}
}

// walk applies the commits in order, and evaluates the queries that each may affect.
func (c *check) walk(t env.Task, server *conn.Server) error {
	for _, q := range c.queries {
		q.Err = q.connect(t, server)
	}
	for i, commit := range c.commits {
		c.apply(commit)
		if err := c.catalog.apply(commit); err != nil {
			return fmt.Errorf("at the commit %s: %w", commit.Timestamp, err)
		}
		tables, newCatalog := commit.tables(), commit.changesCatalog()
		for _, q := range c.queries {
			if q.Broken != nil || q.Err != nil {
				continue
			}
			if commit.Timestamp.LessEq(q.Since) {
				continue
			}
			q.Commits = i + 1
			if newCatalog || q.read == nil {
				// A new session gets the defaults that ALTER DATABASE and ALTER ROLE have stored, such as
				// search_path. If its database is gone, the old session reports that.
				_ = q.connect(t, server)
			}
			mayAffect := func(id uint64) bool { return q.read[id] || q.readsClock && isUserTable(id) }
			if q.read == nil || slices.ContainsFunc(tables, mayAffect) {
				c.evaluate(t, q, commit)
				if t.Err() != nil {
					q.Err = nil
					return fmt.Errorf("the limit of %v of processor time was reached after %d of %d commits", c.limit, i, len(c.commits))
				}
			}
			if q.missing != nil && slices.ContainsFunc(tables, func(id uint64) bool { return isUserTable(id) && q.judged[id] }) {
				q.unchecked = true // a table or column was renamed, or the query has other tables
				q.Skipped++
				q.WhySkipped = cmp.Or(q.WhySkipped, q.missing)
			}
		}
	}
	return nil
}

// evaluate runs one query at one commit. The query also reads the descriptors of its tables, so a
// schema change causes another evaluation. An error ends the check of the query, unless it names an
// object that a schema change has yet to create, or has removed.
func (c *check) evaluate(t env.Task, q *query, commit *Commit) {
	clear(c.read)
	clear(c.reads.indexes)
	clear(c.reads.fresh)
	got, err := q.ask(t, q.Query)
	// A function resolves names only in the branches that it takes. If rows alone make a working query
	// fail, it has therefore met a mistake, perhaps in the branch that would report a violation.
	causedByRows := q.Evaluated > 0 && q.missing == nil && !commit.changesCatalog()
	// The set-up is evaluated nevertheless, so that the first later commit can be compared with it.
	isExempt := q.SkipsSetup && commit.began < q.SetupEnd
	readBefore := q.read
	q.read, q.missing = maps.Clone(c.read), nil
	var e *sqlstate.Error
	switch {
	case errors.As(err, &e) && slices.Contains(notYet, e.Code) && !causedByRows:
		if q.missing = err; q.Evaluated > 0 && e.Code != sqlstate.UndefinedColumn && e.Code != sqlstate.UndefinedObject {
			q.Dropped = cmp.Or(q.Dropped, commit)
		} else {
			q.Dropped = nil
		}
	case err != nil && isExempt: // such as a division by the size of an empty table
		q.missing = err
	case err != nil:
		q.Err = fmt.Errorf("at the commit %s: %w", commit.Timestamp, err)
	default:
		q.Evaluated++
		c.addCoverage(q, commit, readBefore, got)
		q.Dropped, q.judged, q.unchecked = nil, q.read, false
		if gave, ok := holds(got); !ok && !isExempt && !c.holdsLater(t, q) {
			q.Broken, q.Gave, q.Changes = commit, gave, c.changes(t, q, commit)
		}
	}
}

// notYet are the errors of a query whose tables, types or functions do not exist yet, or are gone.
var notYet = []sqlstate.Code{sqlstate.UndefinedTable, sqlstate.UndefinedColumn, sqlstate.InvalidSchemaName, sqlstate.UndefinedObject, sqlstate.InvalidCatalogName, sqlstate.UndefinedFunction}

// holds reports whether each row has only true values, and at least one. If not, it returns the first
// row that differs.
func holds(r *answer) (gave string, ok bool) {
	for i, row := range r.Values {
		if len(row) == 0 { // SELECT FROM t WHERE ... lists violations
			return "a row without columns", false
		}
		for _, v := range row {
			if v != types.Datum(types.Bool(true)) {
				return strings.Join(r.Texts()[i], ", "), false
			}
		}
	}
	return "", true
}

// connect replaces the query's session, or keeps it if no new one can be opened.
func (q *query) connect(t env.Task, server *conn.Server) error {
	// Stored defaults apply only to a named user. They must neither hide rows nor cancel the query.
	settings := append([][2]string{{"role", "none"}, {"statement_timeout", "0"}}, q.Settings...)
	// A write then fails with an ordinary SQL error. Locks are harmless here, but a read-only
	// transaction would refuse them too.
	if !lockingClause.MatchString(q.Query) {
		settings = append(settings, [2]string{"default_transaction_read_only", "on"})
	}
	session, err := server.Open(t, conn.Options{User: schema.Root, Settings: settings})
	if err != nil {
		return err
	}
	if q.conn != nil {
		q.conn.Close(t)
	}
	q.conn = session
	return nil
}

// answer is a result that has the types of its columns even without rows.
type answer struct {
	client.Result
	columns []conn.Column
}

// Columns implements conn.Sink.
func (a *answer) Columns(columns []conn.Column) error {
	a.columns = columns
	return a.Result.Columns(columns)
}

// ask runs one statement.
func (q *query) ask(t env.Task, sql string) (*answer, error) {
	var out answer
	err := q.conn.Query(t, sql, &out)
	return &out, err
}
