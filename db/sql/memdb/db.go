// Package memdb runs SQL statements over tables in memory, through the same optimizer and the same
// operators as a cluster: for checks that need many queries and no storage.
//
// Before a plan runs, its nodes that reach stored rows are replaced by computed tables: scans that
// honour spans, order and limit, joins by hash in the place of lookups, and mutations that change the
// tables when the statement has ended.
package memdb

import (
	"maps"
	"strings"

	"simulacrum/db/sql/build/testcat"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// DB holds tables in memory. It is for one task.
type DB struct {
	Cat *testcat.Catalog
	// Config is used for all statements.
	Config search.Config
	// Sizes are the thresholds of the operators. Zero fields mean the defaults.
	Sizes  exec.Sizes
	rows   map[catalog.ID][]row
	saved  map[catalog.ID][]row // at BEGIN, which ROLLBACK takes back to
	keys   map[catalog.ID]map[catalog.IndexID]map[string]int
	nextID int64 // the last value of unique_rowid
}

// row is a row with the values of all columns of its table, in the order of the descriptor.
type row []types.Datum

// New returns an empty database.
func New() *DB {
	return &DB{Cat: testcat.New(), rows: map[catalog.ID][]row{}, keys: map[catalog.ID]map[catalog.IndexID]map[string]int{}, Config: search.Config{Settings: scalar.DefaultSettings()}}
}

// Result is what a statement gives.
type Result struct {
	Names []string
	Types []*types.Type
	Rows  [][]types.Datum
	Count int64 // rows written, or given
}

// Exec runs the statements of a text and returns the result of the last one.
func (db *DB) Exec(sql string) (*Result, error) {
	stmts, err := parser.Parse(sql)
	if err != nil {
		return nil, err
	}
	var r *Result
	for _, s := range stmts {
		if r, err = db.Run(s.Tree, &db.Config); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// Run runs one statement under a configuration of its own.
func (db *DB) Run(s tree.Statement, cfg *search.Config) (*Result, error) {
	switch s := s.(type) {
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete:
	case *tree.Begin:
		db.saved = maps.Clone(db.rows)
		return &Result{}, nil
	case *tree.Rollback:
		db.rows, db.keys = db.saved, map[catalog.ID]map[catalog.IndexID]map[string]int{}
		return &Result{}, nil
	case *tree.Explain:
		return db.explain(s, cfg)
	case *tree.CreateStats:
		return &Result{}, db.analyze(s)
	case *tree.AlterTable:
		return &Result{}, db.inject(s)
	case *tree.CreateIndex:
		if err := db.Cat.Apply(s); err != nil {
			return nil, err
		}
		return &Result{}, db.widen(s.Table)
	default:
		return &Result{}, db.Cat.Apply(s)
	}
	p, err := search.Prepare(cfg, db.Cat, s, nil)
	if err != nil {
		return nil, err
	}
	if p.Loop() != nil {
		return nil, sqlstate.New(sqlstate.Internal, "normalization rules undo each other: %s", strings.Join(p.Loop(), ", "))
	}
	pl, err := p.Plan(cfg, db.Cat, nil)
	if err != nil {
		return nil, err
	}
	r := &Result{Names: pl.Names, Types: p.Types}
	err = db.run(pl, cfg, r)
	if pl.Count {
		r.Rows = nil
	}
	return r, err
}

// explain prints the plan of a statement, with estimates.
func (db *DB) explain(s *tree.Explain, cfg *search.Config) (*Result, error) {
	p, err := search.Optimize(cfg, db.Cat, s.Statement)
	if err != nil {
		return nil, err
	}
	r := &Result{Names: []string{"info"}, Types: []*types.Type{types.StringType}}
	for _, l := range plan.Explain(p, plan.Detail{Rows: true}) {
		r.Rows = append(r.Rows, []types.Datum{types.String(l)})
	}
	return r, nil
}

// run runs a plan, then what foreign keys cause, then the checks. Without an error its changes stay.
func (db *DB) run(p *plan.Plan, cfg *search.Config, r *Result) error {
	x := &runner{db: db, kept: map[plan.BufferID][]row{}, views: map[*catalog.Table]func() ([][]types.Datum, error){}, settings: cfg.Settings}
	was := make(map[catalog.ID][]row, len(db.rows))
	for id, rows := range db.rows {
		was[id] = rows
	}
	err := x.statement(p, r)
	if err != nil {
		db.rows, db.keys = was, map[catalog.ID]map[catalog.IndexID]map[string]int{}
	}
	return err
}

func (x *runner) statement(p *plan.Plan, r *Result) error {
	n, err := x.query(p.Root, func(d []types.Datum) { r.Rows = append(r.Rows, d) })
	if err != nil {
		return err
	}
	r.Count = n
	if err := x.apply(); err != nil {
		return err
	}
	cascades, checks := p.Cascades, p.Checks
	for i := 0; len(cascades) > 0; i++ {
		c := cascades[0]
		cascades = cascades[1:]
		if len(x.kept[c.Buffer]) == 0 {
			continue
		}
		if i > 1000 {
			return sqlstate.New(sqlstate.ProgramLimitExceeded, "foreign keys cascade without an end")
		}
		next, err := c.Plan(len(x.kept[c.Buffer]))
		if err != nil {
			return err
		}
		if _, err := x.query(next.Root, nil); err != nil {
			return err
		}
		if err := x.apply(); err != nil {
			return err
		}
		cascades, checks = append(cascades, next.Cascades...), append(checks, next.Checks...)
	}
	for _, c := range checks {
		var bad []types.Datum
		if _, err := x.query(c.Input, func(d []types.Datum) { bad = d }); err != nil {
			return err
		}
		if bad != nil {
			return c.Err(bad)
		}
	}
	return nil
}

// query runs a node and hands on its rows.
func (x *runner) query(n plan.Node, out func([]types.Datum)) (int64, error) {
	c := &exec.Context{Budget: &exec.Budget{Limit: 1 << 30}, Virtual: x.virtual, Sizes: x.db.Sizes}
	c.Eval = &scalar.Context{Settings: x.settings, Session: &session{db: x.db, c: c}, TxnStart: 1e15, StatementStart: 1e15}
	x.c = c
	rows, _, err := c.Run(&plan.Plan{Root: x.local(n)}, exec.RunOptions{Out: func(b *types.Batch) error {
		if out != nil {
			for i := range b.N {
				out(rowOf(b, i))
			}
		}
		return nil
	}})
	return rows, err
}

func rowOf(b *types.Batch, i int) []types.Datum {
	d := make([]types.Datum, len(b.Cols))
	for j, v := range b.Cols {
		d[j] = v.Get(i)
	}
	return d
}

// session answers what expressions ask of a connection.
type session struct {
	db     *DB
	c      *exec.Context
	random uint64
}

func (s *session) Random() uint64      { s.random += 0x9e3779b97f4a7c15; return s.random }
func (s *session) ClockMicros() int64  { return 1e15 }
func (s *session) Sleep(float64) error { return nil }
func (s *session) Subquery(c *scalar.Context, q *scalar.Subquery) (types.Datum, error) {
	return s.c.Subquery(c, q)
}

func unsupported(what string) error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported in memory", what)
}

func (s *session) Sequence(f string, _ []types.Datum) (types.Datum, error) {
	if f != "unique_rowid" {
		return nil, unsupported(f)
	}
	s.db.nextID++
	return types.Int(s.db.nextID), nil
}
func (s *session) Catalog(f string, _ []types.Datum) (types.Datum, error) { return nil, unsupported(f) }
func (s *session) Setting(name string, _ *string, _ bool) (string, error) {
	return "", unsupported(name)
}
