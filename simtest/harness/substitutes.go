package harness

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/simtest/run"
)

// SuspectPackages names a count of the verdict LimitsCheck: the packages that have run without code
// with which they handle data on Linux.
const SuspectPackages = "packages without their code for Linux"

// DoubtViolations returns the verdicts on some programs. If those had SuspectPackages, it makes their
// violations and panics unknown, since the deployed programs may not have them.
func (o *Outcome) DoubtViolations(verdicts []checker.Verdict) []checker.Verdict {
	limits := slices.IndexFunc(verdicts, func(v checker.Verdict) bool {
		return v.Check == LimitsCheck && slices.ContainsFunc(v.Counts, func(c checker.Count) bool { return c.Name == SuspectPackages })
	})
	if limits < 0 {
		return verdicts
	}
	doubt := func(v *checker.Verdict) {
		if v.Valid == checker.Violation && v.InputError == nil && !isAboutSimulator(v.Check) {
			v.Valid = checker.Unknown
			v.Summary += " (the portable code that the check limits names may be the cause)"
			verdicts[limits].Valid = checker.Unknown
		}
	}
	for i := range verdicts {
		doubt(&verdicts[i])
	}
	// A backend's panics share that verdict with those of the programs.
	onlyPrograms := !slices.ContainsFunc(o.Findings, func(f sim.Finding) bool { return !f.Guest })
	for i := range o.Verdicts {
		if o.Verdicts[i].Check == "panics" && onlyPrograms {
			doubt(&o.Verdicts[i])
		}
	}
	return verdicts
}

// addLimits shows a passing LimitsCheck, which a summary would omit. Its details name the portable code
// that may behave differently.
func (o *Outcome) addLimits(out *run.Result) {
	for _, v := range o.Verdicts {
		if v.Check == LimitsCheck && v.Valid == checker.OK {
			out.Notes = append(out.Notes, v.Summary)
			out.Remarks = slices.Concat(out.Remarks, v.Details)
		}
	}
}
