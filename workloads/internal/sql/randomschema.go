package sql

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

const (
	// comparisonsBeforeNext is the number of comparisons on a schema after which a client starts
	// to create the next one.
	comparisonsBeforeNext = 40
	// buildClaim is how long other clients wait for a step of the client that creates a schema.
	buildClaim = 15 * time.Second
)

// language is what the generator needs to know about the database.
type language struct {
	catalog *smith.Catalog
	rules   []string // of the optimizer
}

func loadLanguage(t env.Task, c *driver.Client) (*language, error) {
	db, ok := c.KV.(driver.SQL)
	if !ok {
		return nil, errors.New("the workload needs clients that speak SQL")
	}
	res, err := db.Exec(t, "SHOW optimizer_rules")
	if err != nil {
		return nil, err
	}
	catalog, err := smith.LoadCatalog(func(sql string) ([][]string, error) {
		res, err := db.Exec(t, sql)
		return res.Rows, err
	})
	if err != nil {
		return nil, err
	}
	return &language{catalog, strings.Split(res.Rows[0][0], ",")}, nil
}

// generatedSchema is a suite and the progress of creating its tables.
type generatedSchema struct {
	*queries.Suite
	// pending holds the transactions that have yet to commit.
	pending [][]string
	// failures counts the attempts of pending[0] that faults or the time-out ended.
	failures int
	// uncertain is set once an attempt may have committed without the client knowing.
	uncertain bool
	ready     driver.Timestamp // the last commit of the set-up

	// script and changes are the statements of the set-up and the later ones, for reports.
	script      []string
	changes     []change
	comparisons int
}

// change is a committed statement that changed rows, ranges or statistics.
type change struct {
	sql string
	op  *history.Op
}

// stateBefore returns the statements that lead to the state that an operation saw, or to the final
// state if it is nil. Statements whose outcome the client never learned are missing.
func (s *generatedSchema) stateBefore(op *history.Op) []string {
	changes := slices.DeleteFunc(slices.Clone(s.changes), func(c change) bool {
		if op == nil || c.op == op {
			return op != nil
		}
		if op.TS.IsZero() || c.op.TS.IsZero() {
			return c.op.Return > op.Return
		}
		return c.op.TS.Compare(op.TS) > 0
	})
	// Splits and statistics may have no timestamp. They go last, where they see all rows.
	slices.SortStableFunc(changes, func(a, b change) int {
		if a.op.TS.IsZero() != b.op.TS.IsZero() {
			return b.op.TS.Compare(a.op.TS)
		}
		return a.op.TS.Compare(b.op.TS)
	})
	script := slices.Clone(s.script)
	for _, c := range changes {
		script = append(script, c.sql)
	}
	return script
}

// Setup creates the first schema. It resumes where an earlier attempt failed.
func (w *random) Setup(t env.Task, c *driver.Client) error {
	err := w.prepareDatabase(t, c)
	for err == nil && w.needsFirstSchema() {
		err = w.buildStep(t, c)
	}
	return err
}

func (w *random) needsFirstSchema() bool { return len(w.schemas) == 0 && !w.failed }

// prepareDatabase reads the catalog and adds the regions, unless an earlier attempt has.
func (w *random) prepareDatabase(t env.Task, c *driver.Client) error {
	if w.language == nil {
		if err := w.chooseLanguage(t, c); err != nil {
			return err
		}
	}
	if err := w.ExecSetup(t, c, w.regionSetup); err != nil {
		return err
	}
	w.regionSetup = nil
	return nil
}

// chooseLanguage reads the catalog and decides whether the database has regions.
func (w *random) chooseLanguage(t env.Task, c *driver.Client) error {
	if err := driver.AwaitNodes(t, c); err != nil {
		return err
	}
	l, err := loadLanguage(t, c)
	if err != nil {
		return err
	}
	if c.Regions > 1 && c.Rand.IntN(100) < w.regionalPercent {
		if w.regions, err = driver.ClusterRegions(t, c, ""); err != nil {
			return err
		}
		w.regionSetup = driver.AddRegionsSQL(w.regions)
	}
	w.language = l
	return nil
}

func (w *random) generateSchema(c *driver.Client) *generatedSchema {
	o := smith.Options{Seed: c.Rand.Uint64(), Regions: w.regions, Prefix: "s" + strconv.Itoa(len(w.schemas)+1) + "_", MaxRows: 30, Names: smith.AwkwardNames}
	s := &generatedSchema{Suite: queries.GenerateSuite(w.language.catalog, o, w.language.rules)}
	s.Excuses = c.Excuses
	// One transaction is fastest, because each commit of a schema change waits for clocks and leases.
	s.pending = [][]string{s.Schema()}
	for _, sql := range s.Spread() {
		s.pending = append(s.pending, []string{sql})
	}
	s.script = driver.AddRegionsSQL(w.regions)
	return s
}

// alreadyExists lists the SQLSTATEs for creating a database, schema, relation or type twice.
var alreadyExists = []string{"42P04", "42P06", "42P07", "42710"}

// atomicSQL returns a query that runs the statements in one transaction. CREATE INDEX alone would be a job.
// After a lost response its name would be taken while the job still runs, and later statements would not find it.
func atomicSQL(statements []string) string {
	sql := strings.Join(statements, "; ")
	if len(statements) == 1 && (strings.HasPrefix(sql, "CREATE INDEX") || strings.HasPrefix(sql, "CREATE UNIQUE INDEX")) {
		sql += "; SELECT 1"
	}
	return sql
}

// buildStep runs the next transaction of the next schema. A transaction that fails is split in two,
// so that it fits the client's time-out and an error concerns a single statement. The steps of the
// first schema count as progress, because no comparison can run without it.
func (w *random) buildStep(t env.Task, c *driver.Client) error {
	if w.next == nil {
		w.next = w.generateSchema(c)
	}
	s := w.next
	step, remaining := s.pending[0], len(s.pending)
	op := c.Invoke()
	wasUncertain := s.uncertain
	s.uncertain = true // in case this client crashes
	res, err := c.KV.(driver.SQL).Exec(t, atomicSQL(step))
	w.Complete(c, op, res.Commit, err)
	c.Tolerate(op, err)
	if w.next != s || len(s.pending) != remaining || len(s.pending[0]) != len(step) { // another client has taken over
		return err
	}
	code := statementCode(err)
	if err != nil && code == "" {
		// Between regions, many steps can rightly need more than the time-out. A client that did nothing
		// else would seem to starve.
		w.builder.handOver(c, time.Duration(c.Now()-op.Call))
	}
	s.uncertain = wasUncertain || err != nil && code == ""
	creates := strings.HasPrefix(step[0], "CREATE") && !strings.HasPrefix(step[0], "CREATE STATISTICS")
	switch {
	case err == nil:
		s.script = append(s.script, step...)
		if s.ready.Less(res.Commit) {
			s.ready = res.Commit
		}
	case s.uncertain && slices.Contains(alreadyExists, code):
		// An earlier attempt has committed, and it included all statements of this step. Its timestamp
		// may still be in the future, where only writers see it, and a failed transaction does not wait
		// for that time. A schema change that commits after it does.
		s.script = append(s.script, step...)
		barrier := fmt.Sprintf("CREATE TABLE IF NOT EXISTS barrier_%d (k INT PRIMARY KEY)", op.ID)
		s.pending = slices.Insert(s.pending, 1, []string{barrier})
	case len(step) > 1:
		s.pending = slices.Replace(s.pending, 0, 1, step[:len(step)/2], step[len(step)/2:])
		return err
	case code == "":
		// The oracles work without any given rows, statistics or splits.
		if s.failures++; creates || s.failures < 2 {
			return err
		}
	case c.Excuses.Allows(excuse.Difference{SQL: step[0], Code: code}, excuse.RejectedRows):
	default:
		w.report(s, driver.Outcome{Op: op}, queries.SchemaFinding(step[0], code, strings.ReplaceAll(err.Error(), "\n", ": ")))
		return nil
	}
	if err == nil && w.needsFirstSchema() {
		c.ReportProgress()
	}
	if s.pending, s.failures = s.pending[1:], 0; len(s.pending) == 0 {
		w.schemas, w.next = append(w.schemas, s), nil
		w.builder.release(c)
	}
	return nil
}
