package alter

import (
	"math/rand/v2"
	"slices"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
)

// Trial makes features meet on one column of a new table. The column gets objects that depend on
// it, and then one schema change aims at it. Independent random changes rarely form such a chain.
type Trial struct {
	g      *Generator
	spaces trialSpaces
	timing string
	change kind
	// planned are the dependents to create, and created the names of those that exist.
	planned []dependent
	created []string

	table      *smith.Table
	column     *smith.Column
	columnKind string
	// addsColumn is set if ADD COLUMN creates the column, and not CREATE TABLE.
	addsColumn bool
	// rewrite is set in rewrite trials and pairs, which have no plan.
	rewrite *rewrite
	// nextKey is above the counter of every row.
	nextKey int
	// queries read the dependents, and drops remove those that outlive the table.
	queries, drops []serial.Statement
}

// Step is one schema change of a trial.
type Step struct {
	*Change
	// Checks are queries to run right after the change has succeeded.
	Checks []serial.Statement

	count func(interrupts bool) // may be nil
}

// Answered records that the database has executed or refused the change. interrupts is set if it
// ran between two steps of another change's job.
func (s *Step) Answered(interrupts bool) {
	if s.count != nil {
		s.count(interrupts)
	}
}

// Stage is a part of a trial. Each function returns a step for the present model, or nil.
type Stage struct {
	// Steps belong in one transaction. A single one may run as a job.
	Steps []func() *Step
	// During belongs between two steps of that job. It may be nil. A rewrite trial can call it any number
	// of times. Other trials call it once, after the stage if that has no job.
	During func() *Step
}

// When the dependents are created.
const (
	separately   = "separately"
	withColumn   = "in the transaction of the column"
	withChange   = "in the transaction of the change"
	duringChange = "by a job that the change interrupts"
	// tooLate is not in the space, because it concerns only changes that remove or replace the column.
	tooLate = "during the job of the change"
)

func timings() []string { return []string{separately, withColumn, withChange, duringChange} }

// maxDraws limits how often a generator is called to get a result of a particular kind.
const maxDraws = 200

// drawUntil returns the first result of draw that is not nil and that fits, or nil.
func drawUntil[T any](draw func() *T, fits func(*T) bool) *T {
	for range maxDraws {
		if x := draw(); x != nil && fits(x) {
			return x
		}
	}
	return nil
}

// leastVisited returns the elements in random order, but those with fewer visits first.
func leastVisited[T any](g *Generator, list []T, visits func(T) int64) []T {
	list = slices.Clone(list)
	g.Smith.Rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	slices.SortStableFunc(list, func(a, b T) int { return int(visits(a) - visits(b)) })
	return list
}

// trialPlan is a part of the space "schema changes" that one trial can fill.
type trialPlan struct {
	change     kind
	timing     string
	dependents []dependent
	columnKind string // empty: any
}

// trialPlans divides the space into plans. Each round groups the dependents differently, and all
// rounds have the same number of plans.
func trialPlans(round uint64) (plans []trialPlan) {
	rng, all := rand.New(rand.NewPCG(round, 0)), dependents()
	for _, change := range tableKinds() {
		for _, timing := range timings() {
			rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
			rest, sizes := slices.Clone(all), []int{1, 2, 3, 4, 4} // with few dependents, fewer changes are refused
			if timing == duringChange {                            // a change interrupts only one job
				rest = lists.Filter(rest, func(d dependent) bool { return !slices.Contains(withoutJob(), d.name) })
				sizes = []int{1}
			}
			for i := 0; len(rest) > 0; i++ {
				n := min(sizes[i%len(sizes)], len(rest))
				plans, rest = append(plans, trialPlan{change: change, timing: timing, dependents: rest[:n]}), rest[n:]
			}
		}
		// These changes remove or rebuild the dependents. Many kinds prevent their jobs, so each
		// dependent must also meet them by itself.
		if change.name == "drop column" || change.name == "alter type" {
			for _, d := range slices.Repeat(all, 4) {
				plans = append(plans, trialPlan{change: change, timing: separately, dependents: []dependent{d}})
			}
			for _, d := range all {
				plans = append(plans, trialPlan{change: change, timing: tooLate, dependents: []dependent{d}})
			}
		}
	}
	// A dependent that is created with its column meets the column's backfill, which differs for each kind.
	changes := tableKinds()
	for _, kind := range columnKinds() {
		for _, d := range all {
			// Dependents that fit every column can share the trial, at little cost.
			others := lists.Filter(all, func(o dependent) bool {
				return o.name != d.name && o.accepts == nil && !o.readsValues && rng.IntN(3) == 0
			})
			plans = append(plans, trialPlan{change: changes[rng.IntN(len(changes))], timing: withColumn, columnKind: kind,
				dependents: append([]dependent{d}, others[:min(len(others), 3)]...)})
		}
	}
	rng.Shuffle(len(plans), func(i, j int) { plans[i], plans[j] = plans[j], plans[i] })
	return plans
}

// plannedDraws is the number of tables after which a trial abandons its kind of column, which may not fit its dependents.
const plannedDraws = 20

// TrialNumber returns the nth trial of an endless sequence that visits all combinations of change,
// dependent and timing in each of its rounds. The trial's table is random, and replaces all others
// in the model. The generator's Smith must have all features of tables enabled.
func (g *Generator) TrialNumber(n uint64, spaces *space.Set) *Trial {
	perRound := uint64(len(trialPlans(0)))
	plan := trialPlans(n / perRound)[n%perRound]
	tr := g.newTrial(spaces)
	tr.timing = plan.timing
	tr.change = plan.change
	tr.planned = plan.dependents
	for draws := 0; tr.column == nil || draws < maxDraws && !tr.allowsChange(); draws++ {
		tr.table, tr.column = g.Smith.NewTable(), nil
		if len(tr.table.Columns) > maxColumns/2 || len(tr.table.Indexes) > 2 { // the trial needs room for its own
			continue
		}
		if tr.columnKind = plan.columnKind; tr.columnKind == "" || draws >= plannedDraws {
			tr.columnKind = pick(g, columnKinds())
		}
		tr.column = drawUntil(func() *smith.Column { return g.Smith.NewColumn(tr.table) }, func(c *smith.Column) bool {
			return columnKind(c) == tr.columnKind && !slices.ContainsFunc(tr.planned, func(d dependent) bool { return d.accepts != nil && !d.accepts(c.Type) })
		})
		if tr.addsColumn = tr.timing == withColumn || g.chance(50); !tr.addsColumn && tr.column != nil {
			tr.column.Unpredictable = false // all rows get their values from statements
		}
	}
	return tr
}

// newTrial returns a trial without a table, and removes all tables from the model.
func (g *Generator) newTrial(spaces *space.Set) *Trial {
	g.Smith.Schema.Tables = nil
	if g.regional() {
		g.regionType.Labels = g.opts.Regions // trials drop no region
	}
	return &Trial{g: g, spaces: newTrialSpaces(spaces)}
}

// allowsChange reports whether the table has what the change and the dependents need, such as a
// constraint to drop.
func (tr *Trial) allowsChange() bool {
	t := *tr.table
	t.Columns, tr.g.focus = append(slices.Clone(t.Columns), tr.column), tr.column
	defer func() { tr.g.focus = nil }()
	if tr.column.Unpredictable && slices.ContainsFunc(tr.planned, func(d dependent) bool { return d.readsValues }) {
		return false
	}
	// The database refuses to compute a column from a computed one, and rows without a key have no upserts.
	refused := !tr.column.Computed.IsZero() && slices.ContainsFunc(tr.planned, func(d dependent) bool { return d.name == "computed column" })
	if (refused || len(rowKey(&t)) == 0) && tr.g.chance(60) {
		return false
	}
	c := tr.change.generate(tr.g, &t)
	return c != nil && c.Kind == ""
}

// Stages returns the trial's schema changes, in order. The first creates the table. Call it once.
func (tr *Trial) Stages() []Stage {
	if tr.Rewrites() {
		return tr.rewrite.stages()
	}
	var dependents []func() *Step
	for _, d := range tr.planned {
		dependents = append(dependents, func() *Step { return tr.addDependent(d) })
	}
	var stages []Stage
	together := func(steps ...func() *Step) { stages = append(stages, Stage{Steps: steps}) }
	together(tr.createTable)
	switch {
	case tr.timing == withColumn:
		together(slices.Insert(dependents, 0, tr.addColumn)...)
		together(tr.applyChange)
		return stages
	case tr.addsColumn:
		together(tr.addColumn)
	default:
		tr.table.Columns = append(tr.table.Columns, tr.column)
	}
	if tr.timing == tooLate {
		return append(stages, Stage{Steps: []func() *Step{tr.applyChange}, During: dependents[0]})
	}
	if tr.timing == withChange {
		together(append(dependents, tr.applyChange)...)
		return stages
	}
	for _, d := range dependents {
		together(d)
	}
	if tr.timing == duringChange {
		stages[len(stages)-1].During = tr.applyChange
	} else {
		together(tr.applyChange)
	}
	return stages
}

func (tr *Trial) createTable() *Step {
	c := tr.g.createTableOf(tr.table, 6+tr.g.intN(10))
	tr.nextKey = tr.table.Rows
	return &Step{Change: c}
}

func (tr *Trial) addColumn() *Step {
	c := tr.g.addColumnOf(tr.table, tr.column)
	c.Kind = "add " + tr.columnKind + " column"
	return &Step{Change: c, Checks: initialValueChecks(tr.table, tr.column)}
}

func (tr *Trial) addDependent(d dependent) *Step {
	if !slices.Contains(tr.table.Columns, tr.column) || d.readsValues && tr.column.Unpredictable {
		return nil
	}
	// Generators avoid computed columns in many places. Here the database decides what it accepts.
	computed, virtual := tr.column.Computed, tr.column.Virtual
	tr.column.Computed, tr.column.Virtual = smith.Expr{}, false
	c := d.create(tr)
	tr.column.Computed, tr.column.Virtual = computed, virtual
	if c == nil {
		return nil
	}
	apply := c.Apply
	c.Kind, c.Apply = "add "+d.name, func() {
		if tr.created = append(tr.created, d.name); apply != nil {
			apply()
		}
	}
	return &Step{Change: c, count: func(bool) { tr.spaces.columns.Fill(tr.columnKind, c.Kind) }}
}

func (tr *Trial) applyChange() *Step {
	g := tr.g
	g.focus = tr.column
	defer func() { g.focus = nil }()
	// A generator sets Kind if it returns a change of another kind.
	c := drawUntil(func() *Change { return tr.change.generate(g, tr.table) }, func(c *Change) bool { return c.Kind == "" })
	if c == nil || !slices.Contains(tr.table.Columns, tr.column) {
		return nil
	}
	c.Kind = tr.change.name
	return &Step{Change: c, count: tr.countChange}
}

// Drop returns the statements that remove the trial's objects.
func (tr *Trial) Drop() []serial.Statement {
	return append([]serial.Statement{dropIfExists("TABLE", tr.table.FullName())}, tr.drops...)
}

func dropIfExists(kind, name string) serial.Statement {
	return ddl(&serial.Change{}, "DROP %s IF EXISTS %s CASCADE", kind, name)
}

// LeaseDescriptor returns a query that makes a transaction use the table's present descriptor, and reads no row.
func (tr *Trial) LeaseDescriptor() serial.Statement {
	return serial.Statement{SQL: "SELECT 1 FROM " + tr.table.FullName() + " WHERE false", Physical: true}
}

// AuditRows reads the rows and the indexes that need an expression, and checks computed columns and
// constraints. The check of the stored data covers the other indexes.
func (tr *Trial) AuditRows(run QueryFunc) {
	t := tr.table
	run(throughIndex(t, `"primary"`, selectList(t), "true"))
	for _, x := range t.Indexes {
		if !isPlain(x) && !slices.Contains(tr.g.constraints, x) {
			tr.g.AuditIndex(t, x, run)
		}
	}
	for _, c := range lists.Filter(visibleColumns(t), func(c *smith.Column) bool { return !c.Computed.IsZero() }) {
		run(expressionCheck(t, c, c.Computed.String()))
	}
	for _, t := range tr.g.Tables() {
		tr.g.auditConstraints(t, run)
	}
}

// Audit reads a plain index, the table's definition and its dependents. It includes AuditRows, except in
// a rewrite trial, which needs that after each stage.
func (tr *Trial) Audit(run QueryFunc) {
	if !tr.Rewrites() {
		tr.AuditRows(run)
	}
	if x := pick(tr.g, lists.Filter(tr.table.Indexes, isPlain)); x != nil {
		tr.g.AuditIndex(tr.table, x, run)
	}
	for _, s := range slices.Concat(tr.queries, definitionChecks(tr.table)) {
		run(s)
	}
}
