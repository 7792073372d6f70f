package dbtest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/simtest/dbtest/internal/stepper"
	"simulacrum/simtest/fault"
	"simulacrum/simtest/run"
)

const (
	// minAttempts is the number of cases from which a kind of fault without any effect is not put down
	// to chance. A drawn fault may well be the last step of its case.
	minAttempts = 20
	// minIdenticalAttempts is that number for one fault which every case injects.
	minIdenticalAttempts = 5
	maxCaveats           = 10
)

// coverage sums up what the cases of a test have exercised, so that a vacuous test does not pass.
type coverage struct {
	single bool // there is one case, and all its faults must have an effect

	cases, vacuousCases int
	whyVacuous          string
	statements, commits int64
	faults              map[fault.Kind]faultCounts
	caveats             []string
	obligations         run.Tally
	// alwaysMissed are the faults that every case has injected, each time without an effect.
	alwaysMissed []fault.Fault
}

type faultCounts struct {
	cases, injected, effective int
	missed                     fault.Fault // the last without an effect
}

func (c *coverage) add(o *stepper.Outcome, injections []*injection) {
	c.cases++
	c.statements += o.Statements
	c.commits += o.Commits
	// Obligations are tallied one by one, since each may be met in another case. addFaults covers faults.
	isFault := func(ob run.Obligation) bool { return ob.Kind == "fault" || ob.Kind == "injection" }
	c.obligations.Add(slices.DeleteFunc(slices.Clone(o.Obligations), isFault))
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
	c.addFaults(injections)
}

func (c *coverage) addFaults(injections []*injection) {
	var missed []fault.Fault
	if c.faults == nil {
		c.faults = map[fault.Kind]faultCounts{}
	}
	seen := map[fault.Kind]bool{}
	for _, in := range injections {
		kind := in.fault.Kind
		n := c.faults[kind]
		n.injected++
		if !seen[kind] {
			n.cases++
		}
		if in.effective {
			n.effective++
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
		return !slices.Contains(missed, f) || slices.ContainsFunc(injections, func(in *injection) bool { return in.fault == f && in.effective })
	})
}

// check returns an error if the test is vacuous.
func (c *coverage) check() error {
	if c.statements+c.commits == 0 {
		return errors.New("the test is vacuous: no case ran a statement. Connect the application with Cluster.DB, Pool or Dial")
	}
	for _, kind := range slices.Sorted(maps.Keys(c.faults)) {
		n := c.faults[kind]
		if c.single && n.effective < n.injected || n.effective == 0 && n.cases >= minAttempts {
			return noEffectError(n.missed)
		}
	}
	if len(c.alwaysMissed) > 0 && c.cases >= minIdenticalAttempts {
		return noEffectError(c.alwaysMissed[0])
	}
	for _, ob := range c.obligations.NeverMet() {
		if ob.Runs == c.cases { // otherwise it was drawn
			return fmt.Errorf("the test is vacuous: %s", ob)
		}
	}
	if c.vacuousCases == c.cases {
		return fmt.Errorf("the test is vacuous in every case: %s", c.whyVacuous)
	}
	return nil
}

func noEffectError(f fault.Fault) error {
	remedy := "Let the case continue after the fault starts, and aim it at running nodes"
	if f.Kind.AtCommit() {
		remedy = "A transaction must write after it. If none does, pass other kinds to Cluster.Faults"
	}
	return fmt.Errorf("the test is vacuous: %#v never had an effect. %s", f, remedy)
}

// String returns the counts and the caveats.
func (c *coverage) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s, %s, %s", checker.Plural(c.cases, "case"), checker.Plural(int(c.statements), "statement"), checker.Plural(int(c.commits), "commit"))
	if c.vacuousCases > 0 {
		fmt.Fprintf(&b, "; %s", checker.Plural(c.vacuousCases, "vacuous case"))
	}
	separator := "; faults with an effect: "
	for _, kind := range slices.Sorted(maps.Keys(c.faults)) {
		fmt.Fprintf(&b, "%s%d of %d %s", separator, c.faults[kind].effective, c.faults[kind].injected, kind)
		separator = ", "
	}
	for _, caveat := range c.caveats {
		if fact, _, found := strings.Cut(caveat, "use -isolation"); found {
			caveat = fact + "set Config.Isolation"
		}
		b.WriteString("\n" + caveat)
	}
	return b.String()
}
