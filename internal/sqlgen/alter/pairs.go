package alter

import (
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
)

// Pair is a short trial in which schema changes overlap on one column of a new table. The first
// runs as a job, and its rivals run between two of its steps.
//
// There are hundreds of such combinations, so a Pair must be cheap. Its table has only what the job
// needs, and no write during the job takes effect.
type Pair struct {
	*Trial
	visits *space.Counter
	first  pairKind
	rivals []pairKind // that have not run yet, in random order
	// redundant is set if the table must have two indexes that enforce the same rule.
	redundant bool
	// Accepts is the number of rivals that should succeed.
	Accepts int
}

// pairKind is a kind of change of the trial's column.
type pairKind struct {
	name string
	// generate returns nil if the table offers no opportunity.
	generate func(r *rewrite) *Change
	// isJob reports whether the change is likely to run as a job on the table. It is nil if it never does.
	isJob func(r *rewrite) bool
}

// pairRows makes a backfill take two chunks, if the first has one row.
const pairRows = 2

func onAnyTable(*rewrite) bool { return true }

func (r *rewrite) isNullable() bool { return !r.column.NotNull }
func (r *rewrite) isIndexed() bool  { return len(r.table.Indexes) > 0 }
func (r *rewrite) isUnique() bool   { return r.inUniqueKey(r.column, false) }

// hasRedundantKeys reports whether two indexes make the column unique, of which only one stores
// another column. Each of indexRemovals can then remove one of them.
func (r *rewrite) hasRedundantKeys() bool {
	unique := lists.Filter(r.table.Indexes, func(x *smith.Index) bool { return x.Unique })
	return len(unique) == 2 && len(unique[0].Storing) != len(unique[1].Storing)
}

// removals returns the changes that drop the column, or something that uses it.
func removals() []pairKind {
	return []pairKind{
		{"drop column", onColumn((*Generator).dropColumn), func(r *rewrite) bool { return r.isNullable() || !r.isUnique() }},
		{"drop index", (*rewrite).dropIndex, (*rewrite).isIndexed},
		{"drop a stored column", (*rewrite).dropStoredColumn, nil},
		{"remove a referenced key", (*rewrite).removeReferencedKey, nil},
	}
}

// indexRemovals returns changes that together remove all indexes of a table with redundant keys.
func indexRemovals() []pairKind {
	return []pairKind{
		{"drop index", (*rewrite).dropIndexWithoutValues, nil},
		{"drop a stored column", (*rewrite).dropStoredColumn, nil},
	}
}

// alterations returns the changes that keep the column, but replace the indexes that store it.
func alterations() []pairKind {
	convert := func(to, using string) func(*rewrite) *Change {
		return func(r *rewrite) *Change { return r.convert(conversion{smith.Type{Name: to}, using}) }
	}
	return []pairKind{
		{"type of the same family", convert("int4", ""), onAnyTable},
		{"comparable type", convert("numeric", ""), onAnyTable},
		{"incomparable type", convert("text", "%s::TEXT"), (*rewrite).isNullable},
		{"alter primary key", (*rewrite).makePrimaryKey, func(r *rewrite) bool { return r.column.NotNull }},
		{"locality", (*rewrite).changeLocality, onAnyTable},
		{"truncate", (*rewrite).truncate, nil},
	}
}

// descriptorEdits returns the changes of the column that touch no row, and that most jobs survive.
func descriptorEdits() []pairKind {
	return []pairKind{
		{"column nullability", onColumn((*Generator).alterNullability), nil},
		{"rename", onColumn((*Generator).rename), nil},
	}
}

// additions returns the changes that add a dependent of an integer column.
func additions() []pairKind {
	all := []pairKind{
		{"unique without index", (*rewrite).addUniqueWithoutIndex, onAnyTable},
		{"unvalidated check", (*rewrite).addUnvalidatedCheck, nil},
	}
	for _, d := range dependents() {
		if d.accepts != nil {
			continue
		}
		k := pairKind{name: "add " + d.name, generate: func(r *rewrite) *Change { return d.create(r.Trial) }}
		if !slices.Contains(withoutJob(), d.name) && !d.needsTable {
			k.isJob = onAnyTable
		}
		all = append(all, k)
	}
	return all
}

// objectAdditions returns the additions whose object is neither an index, a constraint nor a column.
func objectAdditions() []pairKind {
	return lists.Filter(additions(), func(k pairKind) bool { return slices.Contains(withoutJob(), strings.TrimPrefix(k.name, "add ")) })
}

// foreignKeyJobs returns the foreign keys of rewrite trials. Unlike those of additions, they have both
// tables in the model, so that rivals can change either.
func foreignKeyJobs() []pairKind {
	return []pairKind{
		{"reference to a parent", func(r *rewrite) *Change { return r.referenceParent(false) }, onAnyTable},
		{"reference from a child", func(r *rewrite) *Change { return r.referenceFromChild(false) }, (*rewrite).isUnique},
	}
}

func allRivals() []pairKind {
	return slices.Concat(removals(), alterations(), descriptorEdits(), additions())
}

// pairPlans returns one round of pairs without their tables. Each kind of job meets each class of rivals.
//
// A rival that makes the job fail hides the effects of the others. So the classes are kept apart, and
// the more rivals of a class a job survives, the more it gets.
func (g *Generator) pairPlans() (plans []Pair) {
	add := func(jobs, rivals []pairKind, accepts int) {
		for _, k := range jobs {
			if k.isJob != nil && (k.name != "locality" || g.regional()) {
				plans = append(plans, Pair{first: k, rivals: rivals, Accepts: accepts})
			}
		}
	}
	// Two additions seldom conflict, so they are left to the rewrite trials.
	addingJobs := slices.Concat(additions(), foreignKeyJobs())
	add(addingJobs, removals(), 2)
	add(alterations(), descriptorEdits(), 2)
	add(alterations(), alterations(), 1)
	add(removals(), allRivals(), 8)
	for range 2 { // these have more rivals than one pair can try
		add(addingJobs, slices.Concat(alterations(), descriptorEdits()), 5)
		add(alterations(), removals(), 1)
	}
	for range 3 { // an alteration survives almost no addition
		add(alterations(), additions(), 1)
	}
	add(alterations(), objectAdditions(), 1)
	// An alteration copies the indexes. The copies must enforce a rule until its last index is gone.
	first := len(plans)
	for range 2 {
		add(alterations(), indexRemovals(), 2)
	}
	for i := first; i < len(plans); i++ {
		plans[i].redundant = true
	}
	return plans
}

// PairNumber returns the nth pair of an endless sequence that visits all plans in each of its rounds.
// Its table replaces all others in the model.
func (g *Generator) PairNumber(n uint64, spaces *space.Set) *Pair {
	plans := g.pairPlans()
	perRound := uint64(len(plans))
	order := rand.New(rand.NewPCG(n/perRound, 0)).Perm(len(plans))
	p := &plans[order[n%perRound]]
	p.draw(g, spaces, func(r *rewrite) bool { return p.first.isJob(r) && (!p.redundant || r.hasRedundantKeys()) })
	return p
}

// draw completes a plan with an order of its rivals, and with a table that fits.
func (p *Pair) draw(g *Generator, spaces *space.Set, fits func(*rewrite) bool) {
	p.Trial = g.newTrial(spaces)
	p.visits = pairSpace(spaces)
	p.g.Smith.Rand.Shuffle(len(p.rivals), func(i, j int) { p.rivals[i], p.rivals[j] = p.rivals[j], p.rivals[i] })
	p.drawTable(fits)
}

// drawTable draws a table that fits. It has four integer columns, and up to two indexes on the trial's column.
func (p *Pair) drawTable(fits func(*rewrite) bool) {
	g := p.g
	r := &rewrite{Trial: p.Trial}
	p.rewrite = r
	p.nextKey = candidateValues
	for r.table == nil || !fits(r) {
		counter, spare := g.integerColumn(true), g.integerColumn(false)
		counter.Counter = true
		r.column = g.integerColumn(g.chance(60))
		r.group = g.integerColumn(g.chance(60))
		r.candidates = []*smith.Column{counter, r.column, spare}
		r.table = &smith.Table{Name: g.Smith.Name("t"), Columns: []*smith.Column{counter, r.column, spare, r.group},
			PrimaryKey: g.keyOfColumns(counter), Rows: pairRows}
		for range pick(g, []int{0, 1, 1, 2}) {
			x := &smith.Index{Name: g.Smith.Name("i"), Unique: g.chance(70), Columns: g.keyOfColumns(r.column)}
			if g.chance(40) {
				x.Storing = []*smith.Column{spare}
			}
			r.table.Indexes = append(r.table.Indexes, x)
		}
	}
}

// Create returns the step that creates and fills the table. With regions, half of the tables are
// REGIONAL BY ROW.
func (p *Pair) Create() *Step {
	p.g.Smith.Schema.Tables = []*smith.Table{p.table}
	create := lists.Map(p.g.Smith.CreateTable(p.table), fromSmithDDL)
	if p.g.regional() && p.g.chance(50) {
		create = append(create, modeled(p.rewrite.changeLocality()).Statements...)
	}
	return &Step{Change: &Change{Statements: append(create, p.rewrite.load())}}
}

// Job returns the first change, or nil.
func (p *Pair) Job() *Step {
	r := p.rewrite
	r.job = p.first.generate(r)
	if r.job == nil {
		return nil
	}
	r.job.Kind = p.first.name
	if r.parent != nil {
		r.column = r.group
	}
	return &Step{Change: r.job}
}

// Rival returns a change of a kind that has not run yet, or nil if none is left.
func (p *Pair) Rival() *Step {
	r := p.rewrite
	for len(p.rivals) > 0 && r.has(r.column) {
		k := p.rivals[0]
		p.rivals = p.rivals[1:]
		if c := k.generate(r); c != nil {
			c.Kind = k.name
			r.sometimesAtOnce(c)
			p.visits.AddValue(0, p.first.name)
			return &Step{Change: c, count: func(bool) { p.visits.Fill(p.first.name, k.name) }}
		}
	}
	return nil
}

// insert returns a statement that inserts a new row, which evaluates all expressions of the table.
func (p *Pair) insert() serial.Statement {
	w := p.rewrite.newCollider(nil)
	return w.insert("INSERT", w.newRow()).statement()
}

// DuplicateInsert returns an insert of two rows that agree in the column, or nil if the pair has no
// redundant keys. It shows whether the column is still unique. The caller must roll it back.
func (p *Pair) DuplicateInsert() *serial.Statement {
	if !p.redundant {
		return nil
	}
	w := p.rewrite.newCollider([]*Change{p.rewrite.job})
	shared := assign(p.column, untyped(candidateValues))
	s := w.insert("INSERT", w.newRow().with(shared), w.newRow().with(shared)).statement()
	return &s
}

// Audit writes and reads the table, and compares its definition with that on the reference.
func (p *Pair) Audit(run QueryFunc) {
	run(p.insert())
	run(throughIndex(p.table, `"primary"`, selectList(p.table), "true"))
	for _, s := range definitionChecks(p.table) {
		run(s)
	}
}

// ConflictPair returns a pair that begins with two writes instead of a job. They insert the same unique
// value, so the second waits for the transaction of the first, which can then run the rivals.
func (g *Generator) ConflictPair(spaces *space.Set) (p *Pair, first, second serial.Statement) {
	p = &Pair{first: pairKind{name: "waiting write"}, rivals: slices.Concat(removals(), alterations(), descriptorEdits()), Accepts: 4}
	p.draw(g, spaces, (*rewrite).isUnique)
	w := p.rewrite.newCollider(nil)
	shared := assign(p.column, untyped(candidateValues))
	first = w.insert("INSERT", w.newRow().with(shared)).statement()
	second = w.anyWriteOf(shared)
	return p, first, second
}

// anyWriteOf returns an insert of a row with the values of edit, in a form that writes blindly or in
// one that reads first.
func (w *collider) anyWriteOf(edit storedRow) serial.Statement {
	row := w.newRow().with(edit)
	insert := w.insert("INSERT", row)
	onConflict := w.set(insert.add(" ON CONFLICT (%s) DO UPDATE", w.table.Counter().Name), edit)
	return pick(w.g, statements(insert, w.insert("UPSERT", row), onConflict))
}

// convert changes the type of the trial's column. It returns nil if an expression in the model was
// generated for the old type, or if the change could undo an earlier one. conv must keep different
// values apart, so the job is no excuse for a duplicate key.
func (r *rewrite) convert(conv conversion) *Change {
	if usedInExpression(r.table, r.column) || r.column.Type.Name != "int8" {
		return nil
	}
	c := convertColumn(r.table, r.column, conv)
	c.Statements[0].Change.Transient = []string{classData}
	return c
}

// addUnvalidatedCheck adds a NOT VALID constraint, for which the database runs no query on the column.
func (r *rewrite) addUnvalidatedCheck() *Change {
	return drawUntil(r.addCheck, func(c *Change) bool { return strings.HasSuffix(c.command, notValidClause) })
}

// makePrimaryKey returns the change to a primary key that has the trial's column.
func (r *rewrite) makePrimaryKey() *Change {
	return r.g.setPrimaryKey(r.table, r.uniqueKey(r.column, true))
}

// dropStoredColumn drops a column that an index stores, which removes that index too.
func (r *rewrite) dropStoredColumn() *Change {
	x := pick(r.g, lists.Filter(r.table.Indexes, func(x *smith.Index) bool { return len(x.Storing) > 0 }))
	if x == nil {
		return nil
	}
	return r.g.focused(pick(r.g, x.Storing), func() *Change { return r.g.dropColumn(r.table) })
}

// dropIndexWithoutValues drops an index that stores no column, or returns nil if there is none.
func (r *rewrite) dropIndexWithoutValues() *Change {
	x := pick(r.g, lists.Filter(r.table.Indexes, func(x *smith.Index) bool { return len(x.Storing) == 0 }))
	if x == nil {
		return nil
	}
	return r.g.dropIndexOf(r.table, x)
}

// sometimesAtOnce puts some changes into an explicit transaction, where other code than that of jobs runs them.
func (r *rewrite) sometimesAtOnce(c *Change) {
	c.NeedsTxn = c.NeedsTxn || r.g.chance(30)
}
