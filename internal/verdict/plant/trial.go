package plant

import (
	"iter"
	"slices"

	"simulacrum/checker"
)

// Trial runs a check on an input with one planted anomaly.
type Trial struct {
	// Anomaly is a noun phrase, such as "a lost write".
	Anomaly string
	// Planted returns the check's verdicts on the input with the anomaly.
	Planted func() []checker.Verdict
	// Control returns those on the same input without it. It is nil if that input is known to pass.
	Control func() []checker.Verdict
	// Writes and Covered are copied to the Sensitivity of the first check that rejects the input.
	Writes, Covered int
	// Survivals are copied to that check's verdict.
	Survivals []checker.Window
}

// Passed reports whether all verdicts are ok, and at least one has judged something.
func Passed(verdicts []checker.Verdict) bool {
	return checker.Worst(verdicts...) == checker.OK && slices.ContainsFunc(verdicts, func(v checker.Verdict) bool { return !v.Unjudged })
}

// Conclude runs trials until the check rejects one, and records that in the verdicts. Otherwise it
// makes the first verdict vacuous. The remedy says what a history needs for a trial to succeed.
func Conclude(verdicts []checker.Verdict, trials iter.Seq[Trial], remedy string) {
	noticed, missed := run(verdicts, trials)
	if !noticed {
		makeVacuous(&verdicts[0], missed, remedy)
	}
}

// Withdraw replaces a pass, together with its evidence, by another outcome.
func Withdraw(v *checker.Verdict, outcome checker.Valid, summary string) {
	v.Valid, v.Unjudged, v.Summary = outcome, false, summary
	v.Confirmed, v.Certificate = "", nil
}

func makeVacuous(v *checker.Verdict, missed []string, remedy string) {
	Withdraw(v, checker.Vacuous, "nothing to check: "+remedy)
	if len(missed) > 0 {
		v.Summary = "the check also passes with " + missed[0] + " planted in the history: " + remedy
	}
}

// run runs trials until the check rejects one, and sets the Sensitivity of the verdicts that did.
// It returns the names of the anomalies that were accepted.
func run(verdicts []checker.Verdict, trials iter.Seq[Trial]) (noticed bool, missed []string) {
	for t := range trials {
		rejected := t.rejections()
		if len(rejected) == 0 {
			missed = append(missed, t.Anomaly)
			continue
		}
		// A check may report a violation under a name that it does not use for a pass.
		first := max(0, slices.IndexFunc(verdicts, func(v checker.Verdict) bool { return slices.Contains(rejected, v.Check) }))
		for i := range verdicts {
			if slices.Contains(rejected, verdicts[i].Check) {
				verdicts[i].Sensitivity = &checker.Sensitivity{Noticed: t.Anomaly}
			}
		}
		verdicts[first].Sensitivity = &checker.Sensitivity{Noticed: t.Anomaly, Writes: t.Writes, Covered: t.Covered}
		verdicts[first].Survivals = t.Survivals
		return true, nil
	}
	return false, slices.Compact(missed)
}

// rejections returns the names of the checks that fail because of the anomaly. Unknown counts as a
// failure: some models answer so where an operation of unknown outcome may explain an anomaly.
func (t Trial) rejections() []string {
	planted := t.Planted()
	worst := checker.Worst(planted...)
	if worst == checker.OK || worst == checker.Vacuous {
		return nil
	}
	if t.Control != nil {
		if control := checker.Worst(t.Control()...); control == worst || control == checker.Violation {
			return nil
		}
	}
	var names []string
	for _, v := range planted {
		if v.Valid == worst {
			names = append(names, v.Check)
		}
	}
	return names
}
