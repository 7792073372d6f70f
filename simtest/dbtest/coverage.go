package dbtest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/pgtrack"
	"simulacrum/simtest/dbtest/internal/stepper"
	"simulacrum/simtest/fault"
	"simulacrum/simtest/run"
)

const (
	// minAttempts is the number of cases from which it is no chance that the application has met no
	// fault. A drawn fault may well be the last step of its case.
	minAttempts = 20
	// minIdenticalAttempts is that number for one fault which every case injects.
	minIdenticalAttempts = 5
	// minReadOnlyCases is the number of cases with only queries from which a test counts as read-only.
	minReadOnlyCases = 3
	maxCaveats       = 10
)

// coverage sums up what the cases of a test have exercised, so that a vacuous test does not pass.
type coverage struct {
	single bool // there is one case, and the application must meet all its faults

	cases, vacuousCases                  int
	whyVacuous                           string
	statements, commits                  int64
	rowCommits                           int64
	results                              pgtrack.Tally
	casesWithStatements, casesWithFaults int
	met                                  int // faults of all kinds
	faults                               map[fault.Kind]faultCounts
	caveats                              []string
	obligations                          run.Tally
	untouched                            run.Tally // see alwaysjudge.IsUntouched
	// alwaysMissed are the faults that every case has injected, and the application has never met.
	alwaysMissed []fault.Fault
}

type faultCounts struct {
	cases         int // in which the test has chosen this kind itself
	injected, met int
	missed        fault.Fault // the last that was not met
}

// add counts a judged case.
func (c *coverage) add(o *stepper.Outcome, faults *faultQueue) {
	c.cases++
	c.statements += o.Statements
	c.commits += o.Commits
	c.rowCommits += o.RowCommits
	if o.Statements > 0 {
		c.casesWithStatements++
	}
	// Obligations are tallied one by one, since each may be met in another case. addFaults covers faults.
	isFault := func(ob run.Obligation) bool { return ob.Kind == "fault" || ob.Kind == "injection" }
	for _, ob := range slices.DeleteFunc(slices.Clone(o.Obligations), isFault) {
		c.obligations.Add([]run.Obligation{ob})
		if alwaysjudge.IsUntouched(ob.Evidence) {
			c.untouched.Add([]run.Obligation{ob})
		}
	}
	vacuous := func(v checker.Verdict) bool { return v.Valid == checker.Vacuous && v.Check != run.ObligationsCheck }
	if i := slices.IndexFunc(o.Verdicts, vacuous); i >= 0 {
		c.vacuousCases++
		c.whyVacuous = o.Verdicts[i].Check + ": " + o.Verdicts[i].Summary
	}
	for _, caveat := range o.Caveats {
		if len(c.caveats) < maxCaveats && !slices.Contains(c.caveats, caveat) {
			c.caveats = append(c.caveats, caveat)
		}
	}
	c.addFaults(faults)
}

// readOnly reports whether the cases so far show that the application only reads.
func (c *coverage) readOnly() bool {
	return c.casesWithStatements >= minReadOnlyCases && c.commits == 0 && !c.results.HasWrites()
}

// addFaults counts the faults of a case.
func (c *coverage) addFaults(q *faultQueue) {
	injections := q.all
	if len(injections) > 0 {
		c.casesWithFaults++
	}
	var missed []fault.Fault
	if c.faults == nil {
		c.faults = map[fault.Kind]faultCounts{}
	}
	seen := map[fault.Kind]bool{}
	for _, in := range injections {
		kind := in.fault.Kind
		n := c.faults[kind]
		n.injected++
		// A generator of all kinds also draws some that cannot reach this application.
		chosen := !q.drawsAnyKind || slices.Contains(q.named, kind)
		if chosen && !seen[kind] {
			n.cases++
		}
		if in.met {
			n.met++
			c.met++
		} else {
			n.missed = in.fault
			missed = append(missed, in.fault)
		}
		seen[kind] = true
		c.faults[kind] = n
	}
	if c.cases == 1 {
		c.alwaysMissed = slices.Clone(missed)
	}
	c.alwaysMissed = slices.DeleteFunc(c.alwaysMissed, func(f fault.Fault) bool {
		return !slices.Contains(missed, f) || slices.ContainsFunc(injections, func(in *injection) bool { return in.fault == f && in.met })
	})
}

// check returns an error if the test is vacuous.
func (c *coverage) check() error {
	if c.statements+c.commits == 0 {
		return errors.New("the test is vacuous: no case ran a statement. Connect the application with Cluster.DB, Pool or Dial")
	}
	// In a few cases, faults may well have interrupted every write.
	interrupted := c.met > 0 && c.cases < minAttempts
	if c.rowCommits == 0 && c.results.HasWrites() && !interrupted {
		return errors.New("the test is vacuous: its writes never committed a row. Check their errors and conditions, and that transactions commit")
	}
	for _, kind := range slices.Sorted(maps.Keys(c.faults)) {
		n := c.faults[kind]
		if c.single && n.met < n.injected || n.met == 0 && n.cases >= minAttempts {
			return notMetError(n.missed)
		}
	}
	if c.met == 0 && c.casesWithFaults >= minAttempts {
		return errors.New("the test is vacuous: no fault reached the application. Inject faults before the requests that should meet them")
	}
	if len(c.alwaysMissed) > 0 && c.cases >= minIdenticalAttempts {
		return notMetError(c.alwaysMissed[0])
	}
	for _, ob := range c.obligations.NeverMet() {
		if ob.Runs == c.cases && !c.isUntouched(ob) { // with fewer runs, it was drawn
			return fmt.Errorf("the test is vacuous: %s", ob)
		}
	}
	if c.vacuousCases == c.cases {
		return fmt.Errorf("the test is vacuous in every case: %s", c.whyVacuous)
	}
	return nil
}

// isUntouched reports whether no case has changed what an invariant reads. That only warns, since
// tests share their Config.
func (c *coverage) isUntouched(ob run.ObligationCount) bool {
	return slices.ContainsFunc(c.untouched, func(other run.ObligationCount) bool { return other.Title == ob.Title && other.Runs == c.cases })
}

func notMetError(f fault.Fault) error {
	remedy := "Send requests while the fault lasts, and aim it at running nodes and at statements that follow"
	if f.Kind.AtCommit() {
		remedy = "A transaction must write after it. If none does, pass other kinds to Cluster.Faults"
	}
	return fmt.Errorf("the test is vacuous: %#v never had an effect on the application. %s", f, remedy)
}

// String returns the counts, the results of each statement and the caveats.
func (c *coverage) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s, %s, %s", checker.Plural(c.cases, "case"), checker.Plural(int(c.statements), "statement"), checker.Plural(int(c.commits), "commit"))
	if c.vacuousCases > 0 {
		fmt.Fprintf(&b, "; %s", checker.Plural(c.vacuousCases, "vacuous case"))
	}
	separator := "; faults that the application met: "
	for _, kind := range slices.Sorted(maps.Keys(c.faults)) {
		fmt.Fprintf(&b, "%s%d of %d %s", separator, c.faults[kind].met, c.faults[kind].injected, kind)
		separator = ", "
	}
	fmt.Fprintf(&b, "\n%s", &c.results)
	for _, ob := range c.untouched {
		if c.isUntouched(ob) {
			b.WriteString("\n" + ob.String())
		}
	}
	for _, caveat := range c.caveats {
		b.WriteString("\n" + caveat)
	}
	return b.String()
}
