// Package memdb runs SQL statements over tables in memory, for checks that need many queries and no
// cluster. It uses the optimizer, the operators and the encoding of rows and index entries of a
// cluster. Only the key-value store below them is replaced, by a sorted list.
package memdb

import (
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/internal/build/testcat"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// DB holds tables in memory. It is not safe for concurrent use.
type DB struct {
	Cat *testcat.Catalog
	// Config is used for all statements.
	Config search.Config
	// Sizes are the thresholds of the operators. Zero fields mean the defaults.
	Sizes exec.Sizes
	// Distribute runs queries as a cluster of three nodes does with distsql = always.
	Distribute bool
	// FailTempFiles first runs a statement that spills with failing operations on its temporary files.
	FailTempFiles bool

	store    *store
	txn      *kv.TxnHandle
	begin    int32 // the sequence number at BEGIN
	prepared map[string]tree.Statement
	nextID   int64 // the last value of unique_rowid
	// searched is the last statement that ran with Config.Alternative. Running its other
	// alternatives needs no further search.
	searched *query
	// built has what PREPARE has built with all rules. The first EXECUTE takes it, unless the
	// catalog may have changed.
	built map[tree.Statement]*search.Prepared
}

// query is a statement that is ready to be planned.
type query struct {
	text string
	*search.Prepared
	args         []types.Datum
	alternatives *search.Alternatives
}

// New returns an empty database.
func New() *DB {
	db := &DB{Cat: testcat.New(), store: &store{}, prepared: map[string]tree.Statement{}, Config: search.Config{Settings: scalar.DefaultSettings()}}
	db.built = map[tree.Statement]*search.Prepared{}
	db.txn, _ = kv.NewDB(db.store, 0).WithTxns(db.store).Begin(nil, kv.TxnOptions{}) // store.Begin cannot fail
	return db
}

// Result is the result of a statement.
type Result struct {
	Names []string
	Types []*types.Type
	Rows  [][]types.Datum
	Count int64 // rows written or returned
	// Accesses is set if Config.Alternative has selected the plan. See search.Alternatives.Plan.
	Accesses []search.Access
	// FailedAttempts counts the executions that DB.FailTempFiles has made fail.
	FailedAttempts int
}

// Exec runs the statements of a text and returns the result of the last one.
func (db *DB) Exec(sql string) (*Result, error) {
	if q := db.searched; q != nil && q.text == sql && db.Config.Alternative > 0 {
		return db.runQuery(q, &db.Config)
	}
	stmts, err := parser.Parse(sql)
	if err != nil {
		return nil, err
	}
	var r *Result
	for _, s := range stmts {
		if r, err = db.run(s.Tree, s.Text, &db.Config); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// Run runs one statement with the given configuration.
func (db *DB) Run(s tree.Statement, cfg *search.Config) (*Result, error) { return db.run(s, "", cfg) }

// run runs a statement whose text, if known, is text.
func (db *DB) run(s tree.Statement, text string, cfg *search.Config) (*Result, error) {
	switch s.(type) {
	case *tree.Begin:
		db.begin = db.store.sequence()
		return &Result{}, nil
	case *tree.Rollback:
		db.store.undo(db.begin)
		return &Result{}, nil
	}
	db.searched = nil // the statement may change what its plans depend on
	switch s := s.(type) {
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete, *tree.Execute:
		q, err := db.prepare(s, cfg)
		if err != nil {
			return nil, err
		}
		q.text = text
		return db.runQuery(q, cfg)
	case *tree.Prepare:
		return &Result{}, db.define(s, cfg)
	case *tree.Deallocate:
		if delete(db.prepared, s.Name); s.Name == "" {
			clear(db.prepared)
		}
		return &Result{}, nil
	case *tree.Explain:
		return db.explain(s, cfg)
	}
	clear(db.built)
	switch s := s.(type) {
	case *tree.CreateStats:
		return &Result{}, db.analyze(s)
	case *tree.AlterTable:
		return &Result{}, db.inject(s)
	case *tree.CreateIndex:
		return &Result{}, db.createIndex(s)
	}
	return &Result{}, db.Cat.Apply(s)
}

// define runs PREPARE.
func (db *DB) define(s *tree.Prepare, cfg *search.Config) error {
	if len(s.Types) > 0 {
		return unsupported("PREPARE with a list of types")
	}
	built, err := search.Prepare(cfg, db.Cat, s.Statement, nil)
	if err != nil {
		return err
	}
	if len(cfg.Off) == 0 {
		db.built[s.Statement] = built
	}
	db.prepared[s.Name] = s.Statement
	return nil
}

// prepare resolves the names and types of a statement, and evaluates the arguments of EXECUTE.
func (db *DB) prepare(s tree.Statement, cfg *search.Config) (q *query, err error) {
	var args []tree.Expr
	if execute, ok := s.(*tree.Execute); ok {
		if s, args = db.prepared[execute.Name], execute.Args; s == nil {
			return nil, sqlstate.New(sqlstate.InvalidSQLStatementName, "prepared statement %q does not exist", execute.Name)
		}
	}
	q = &query{Prepared: db.built[s]}
	delete(db.built, s)
	if q.Prepared == nil || len(cfg.Off) > 0 {
		if q.Prepared, err = search.Prepare(cfg, db.Cat, s, nil); err != nil {
			return nil, err
		}
	}
	if q.Loop() != nil {
		return nil, sqlstate.New(sqlstate.Internal, "normalization rules undo each other: %s", strings.Join(q.Loop(), ", "))
	}
	if len(args) == 0 {
		return q, nil
	}
	values, err := db.evaluate(args...)
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(values.Types, q.Params, func(a, b *types.Type) bool { return a.Family == b.Family }) {
		return nil, unsupported("EXECUTE with arguments that do not match the placeholders")
	}
	q.args = values.Rows[0]
	return q, nil
}

// internalConfig returns the configuration for the queries that other statements need.
func (db *DB) internalConfig() *search.Config {
	cfg := db.Config
	cfg.Alternative = 0
	return &cfg
}

// evaluate returns one row with the values of constant expressions.
func (db *DB) evaluate(list ...tree.Expr) (*Result, error) {
	core := &tree.SelectCore{}
	for _, x := range list {
		core.Items = append(core.Items, tree.SelectItem{X: x})
	}
	return db.Run(&tree.Select{Body: core}, db.internalConfig())
}

// runQuery plans and runs a query or a write. A write that fails has no effect.
func (db *DB) runQuery(q *query, cfg *search.Config) (r *Result, err error) {
	r = &Result{Types: q.Types}
	var p *plan.Plan
	if cfg.Alternative > 0 {
		if q.alternatives == nil {
			if q.alternatives, err = q.Alternatives(cfg, db.Cat, q.args); err != nil {
				return nil, err
			}
		}
		db.searched = q
		p, r.Accesses, err = q.alternatives.Plan(cfg.Alternative)
	} else {
		p, err = q.Plan(cfg, db.Cat, q.args)
	}
	if err != nil {
		return nil, err
	}
	r.Names = p.Names
	return r, execution{db, p, cfg.Settings, q.args}.run(r)
}

func appendRows(rows [][]types.Datum, b *types.Batch) [][]types.Datum {
	width := len(b.Cols)
	values := make([]types.Datum, b.N*width)
	for i := range b.N {
		row := values[i*width : (i+1)*width : (i+1)*width]
		for j, v := range b.Cols {
			row[j] = v.Get(i)
		}
		rows = append(rows, row)
	}
	return rows
}

// explain prints the plan of a statement, with estimates.
func (db *DB) explain(s *tree.Explain, cfg *search.Config) (*Result, error) {
	q, err := db.prepare(s.Statement, cfg)
	if err != nil {
		return nil, err
	}
	p, err := q.Plan(cfg, db.Cat, q.args)
	if err != nil {
		return nil, err
	}
	r := &Result{Names: []string{"info"}, Types: []*types.Type{types.StringType}}
	for _, l := range plan.Explain(p, plan.Detail{Rows: true}) {
		r.Rows = append(r.Rows, []types.Datum{types.String(l)})
	}
	return r, nil
}

// selectRows reads columns of a table from its primary index. where may be nil.
func (db *DB) selectRows(t *catalog.Table, columns []catalog.Column, where tree.Expr) ([][]types.Datum, error) {
	core := &tree.SelectCore{Where: where, From: []tree.TableExpr{&tree.TableRef{Name: tree.TableName{ID: uint64(t.ID)}, Index: "primary"}}}
	for _, c := range columns {
		x, err := parser.ParseExpr(tree.Quote(c.Name))
		if err != nil {
			return nil, err
		}
		core.Items = append(core.Items, tree.SelectItem{X: x})
	}
	r, err := db.Run(&tree.Select{Body: core}, db.internalConfig())
	if err != nil {
		return nil, err
	}
	return r.Rows, nil
}

// createIndex adds an index with entries for the existing rows. If that fails it removes the index.
func (db *DB) createIndex(s *tree.CreateIndex) error {
	if err := db.Cat.Apply(s); err != nil {
		return err
	}
	t, err := db.Cat.Table(s.Table)
	if err != nil {
		return err
	}
	last := len(t.Indexes) - 1
	if err = db.backfill(t, t.Indexes[last].ID, s.Predicate); err != nil {
		t.Indexes = t.Indexes[:last]
	}
	return err
}

func (db *DB) backfill(t *catalog.Table, index catalog.IndexID, predicate tree.Expr) error {
	rows, err := db.selectRows(t, t.Columns, predicate)
	if err != nil {
		return err
	}
	spec := fetch.WriteSpec{Table: t, Only: index}
	for _, c := range t.Columns {
		spec.Columns = append(spec.Columns, c.ID)
	}
	w, err := fetch.NewWriter(db.txn, spec)
	if err != nil {
		return err
	}
	for _, row := range rows {
		if err := w.Write(nil, &fetch.Change{New: row}); err != nil {
			return err
		}
	}
	return w.Finish(nil, false)
}
