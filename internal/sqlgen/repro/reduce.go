package repro

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/base/reduce"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
)

// Reducer reduces cases on the database under test.
type Reducer struct {
	// Open starts a cluster and connects to it. Equal statements on equal clusters must return
	// equal results.
	Open func(Cluster) (Session, error)
	// Rules are the names that optimizer_rules_off accepts.
	Rules []string
	// HasTime is called before each trial. Once it returns false, the reduction ends.
	HasTime func() bool
}

// Reduction is a script that was seen to fail, with its plans and the rules that matter.
type Reduction struct {
	Script *Script
	// Why describes the failure in one line, and Output is what the failed assertion prints.
	Why, Output string
	// Original is the number of statements in the setup before the reduction.
	Original int
	// Complete is false if the time ran out.
	Complete bool
	// Rules are the optimizer rules without any one of which the script passes.
	Rules []string
	// Together is set if there is no such rule, but the script passes without all of Rules.
	Together bool
	Plans    []Plan
}

// candidate is one way to run a case.
type candidate struct {
	cluster Cluster
	setup   []string
	probe   Probe
}

// reduction is the state of Reducer.Reduce.
type reduction struct {
	Reducer
	kind    string
	best    candidate
	failure *Failure // of best
	// required are the statements of the setup that the assertion depends on.
	required []string
	expired  bool
	err      error
}

// Reduce returns a verified script for a case that occurred on the given cluster. It returns nil if
// the failure does not occur when the statements run one at a time on a healthy cluster.
func (rd Reducer) Reduce(c Case, cluster Cluster) (*Reduction, error) {
	r := &reduction{Reducer: rd, kind: c.Kind}
	if c.Cluster != nil {
		cluster = *c.Cluster
	} else {
		cluster.Gateway, _, _ = strings.Cut(c.Gateway, "/")
	}
	if n, _ := strconv.Atoi(strings.TrimPrefix(cluster.Gateway, "n")); n < 1 || n > cluster.Nodes() { // such as a spare
		cluster.Gateway = ""
	}
	if !r.reproduce(c, cluster) {
		if r.err == nil && r.expired {
			r.err = errors.New("the time ran out before the first reproduction")
		}
		return nil, r.err
	}
	out := &Reduction{Original: len(r.best.setup)}
	r.required = requiredStatements(r.best.setup, r.failure)
	r.removeKnobs()
	r.removeStatements()
	r.simplifyProbe()
	for size := 0; size != r.size() && !r.stopped(); {
		size = r.size()
		r.removeStatements()
		r.removeColumns()
		r.simplifyStatements()
		r.shortenSeries()
		r.removeKnobs()
		r.removeNodes()
		r.simplifyProbe()
	}
	// The script is small now, and useless without the following steps, so they ignore the time.
	out.Why, out.Complete = r.failure.Why, !r.expired
	if out.Script, out.Output = r.verifiedScript(); out.Script == nil {
		return nil, r.err
	}
	r.explain(out)
	return out, r.err
}

func (r *reduction) stopped() bool { return r.expired || r.err != nil }

// size returns a number that each accepted simplification lowers.
func (r *reduction) size() int {
	return len(r.best.cluster.String()) + r.best.cluster.Nodes() + len(strings.Join(r.best.setup, "")) + len(fmt.Sprint(r.failure.Steps))
}

// reproduce finds a first candidate that fails. It tries cheap clusters first, because all later
// trials start one.
func (r *reduction) reproduce(c Case, whole Cluster) bool {
	sqlKnobs := lists.Filter(whole.Knobs, func(k Knob) bool { return strings.HasPrefix(k.Name, "sql.") })
	clusters := []Cluster{{Regions: []Region{{whole.Regions[0].Name, 1}}, Knobs: sqlKnobs}, {whole.Regions, whole.Gateway, sqlKnobs}}
	// Leases land on other nodes than in the run, so another gateway may be the remote one.
	first := 1
	for _, region := range whole.Regions {
		for zone := range min(region.Zones, max(1, 3/len(whole.Regions))) {
			clusters = append(clusters, Cluster{whole.Regions, fmt.Sprint("n", first+zone), sqlKnobs})
		}
		first += region.Zones
	}
	var tried []string
	for _, cluster := range append(clusters, whole) {
		if cluster.Gateway == "n1" {
			cluster.Gateway = ""
		}
		if slices.Contains(tried, cluster.String()) {
			continue
		}
		tried = append(tried, cluster.String())
		if slices.ContainsFunc(c.Setups, func(setup []string) bool { return r.try(candidate{cluster, setup, c.Probe}) }) {
			return true
		}
	}
	return false
}

// try runs a candidate, and makes it the best one if it fails like the case. Statements of the
// setup that fail are left out, so that removing a table also removes what uses it.
func (r *reduction) try(c candidate) bool {
	if r.expired = r.expired || !r.HasTime(); r.stopped() || !lists.ContainsAll(c.setup, r.required) {
		return false
	}
	var succeeded []string
	var failure *Failure
	r.withSession(c.cluster, func(s Session) {
		for _, sql := range c.setup {
			if s.Exec(sql).Code == "" {
				succeeded = append(succeeded, sql)
			}
		}
		failure = c.probe.Run(s, succeeded)
	})
	if failure == nil || failure.Kind != r.kind {
		return false
	}
	if len(succeeded) < len(c.setup) { // a statement that fails can have effects, such as on sequences
		return r.try(candidate{c.cluster, succeeded, c.probe})
	}
	if r.failure != nil && !slices.Equal(r.required, requiredStatements(c.setup, failure)) && failure.Depends != OnNothing {
		return false // another assertion fails, whose constraints may have been removed
	}
	r.best, r.failure = c, failure
	return true
}

func (r *reduction) withSession(c Cluster, use func(Session)) {
	s, err := r.Open(c)
	if err != nil {
		r.err = err
		return
	}
	defer s.Close()
	use(s)
}

func (r *reduction) trySetup(setup []string) bool {
	return r.try(candidate{r.best.cluster, setup, r.best.probe})
}

func (r *reduction) tryCluster(c Cluster) bool {
	return r.try(candidate{c, r.best.setup, r.best.probe})
}

const qualifiedName = sqlname.Pattern + `(?:\.` + sqlname.Pattern + `)*`

var (
	// constraintStatement matches the statements that can define a constraint, and their table.
	constraintStatement = regexp.MustCompile(`^(?:CREATE TABLE (?:IF NOT EXISTS )?(` + qualifiedName + `)|CREATE UNIQUE INDEX .*?ON (` + qualifiedName +
		`)|ALTER TABLE (` + qualifiedName + `) (?:ADD|ALTER|VALIDATE) )`)
	identifier = regexp.MustCompile(`'[^']*'|` + qualifiedName) // skips string constants, which may contain quotes
)

// requiredStatements returns the statements of a setup that a failure's assertion depends on.
func requiredStatements(setup []string, f *Failure) []string {
	var names []string
	for _, step := range f.Steps {
		if mentions(f.Assertion, step.Name) {
			names = append(names, identifier.FindAllString(step.SQL, -1)...)
		}
	}
	return slices.DeleteFunc(slices.Clone(setup), func(sql string) bool {
		if f.Depends == OnConstraints {
			m := constraintStatement.FindStringSubmatch(sql)
			return m == nil || !slices.Contains(names, m[1]+m[2]+m[3])
		}
		return f.Depends == OnNothing || !hasAnyPrefix(sql, "CREATE ", "INSERT ", "UPDATE ")
	})
}

func (r *reduction) simplifyProbe() {
	r.best.probe.Simplify(func(p Probe) (accepted, more bool) {
		return r.try(candidate{r.best.cluster, r.best.setup, p}), !r.stopped()
	})
}

func (r *reduction) removeStatements() {
	reduce.Current(func() []string { return r.best.setup }, func(setup []string) { r.trySetup(setup) })
}

func (r *reduction) removeKnobs() {
	reduce.List(r.best.cluster.Knobs, func(knobs []Knob) bool {
		return r.tryCluster(Cluster{r.best.cluster.Regions, r.best.cluster.Gateway, knobs})
	})
}

// removeNodes tries one node, and then one node in each region.
func (r *reduction) removeNodes() {
	c := r.best.cluster
	regions := lists.Map(c.Regions, func(region Region) Region { return Region{region.Name, 1} })
	if c.Nodes() > 1 && !r.tryCluster(Cluster{Regions: regions[:1], Knobs: c.Knobs}) && len(regions) > 1 && c.Nodes() > len(regions) {
		r.tryCluster(Cluster{Regions: regions, Knobs: c.Knobs})
	}
}

func (r *reduction) removeColumns() {
	for _, column := range smith.DefinedColumns(r.best.setup) {
		if setup := column.Remove(r.best.setup); !slices.Equal(setup, r.best.setup) && primaryKeys(setup) == primaryKeys(r.best.setup) {
			r.trySetup(setup)
		}
	}
}

// primaryKeys counts the primary keys of a setup. Generated queries may rely on them for a total
// order, so they are only removed with their tables.
func primaryKeys(setup []string) int { return strings.Count(strings.Join(setup, ""), "PRIMARY KEY") }

func (r *reduction) simplifyStatements() {
	for i := len(r.best.setup) - 1; i >= 0 && !r.stopped(); i = min(i, len(r.best.setup)) - 1 {
		length := len(r.best.setup)
		smith.ReduceText(r.best.setup[i], func(sql string) (accepted, more bool) {
			setup := lists.With(r.best.setup, i, sql)
			accepted = primaryKeys(setup) == primaryKeys(r.best.setup) && r.trySetup(setup)
			return accepted, !r.stopped() && len(r.best.setup) == length // otherwise i is another statement
		})
	}
}

// series matches a call that generates rows, and its last number.
var series = regexp.MustCompile(`generate_series\(\d+, (\d+)\)`)

// shortenSeries lowers the number of rows that statements generate, by bisection.
func (r *reduction) shortenSeries() {
	for i := 0; i < len(r.best.setup); i++ {
		sql, length := r.best.setup[i], len(r.best.setup)
		at := series.FindStringSubmatchIndex(sql)
		if at == nil {
			continue
		}
		high, _ := strconv.Atoi(sql[at[2]:at[3]]) // 0 if it is out of range
		sort.Search(high, func(n int) bool {      // trySetup keeps the smallest setup that fails
			shorter := sql[:at[2]] + strconv.Itoa(n) + sql[at[3]:]
			return len(r.best.setup) == length && r.trySetup(lists.With(r.best.setup, i, shorter))
		})
	}
}

// verifiedScript returns the script of the best candidate and the output of its failure. It returns
// nil if the script passes.
func (r *reduction) verifiedScript() (*Script, string) {
	s := newScript(r.best.cluster, r.best.setup, r.failure, true)
	if r.runScript(s).Failure == "" { // the steps that were left out matter, by a cache or by their time
		s = newScript(r.best.cluster, r.best.setup, r.failure, false)
	}
	r.shortenRuleLists(s)
	if output := r.runScript(s).Failure; output != "" {
		return s, output
	}
	return nil, ""
}

func (r *reduction) runScript(s *Script) (o Outcome) {
	r.withSession(s.Cluster, func(session Session) { o = s.run(session) })
	return o
}
