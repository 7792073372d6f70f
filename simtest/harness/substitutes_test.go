package harness

import (
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/simtest/run"
)

func TestPortableCodeExcusesOnlyThePanicsOfPrograms(t *testing.T) {
	limits := checker.Verdict{Check: LimitsCheck, Valid: checker.OK, Counts: []checker.Count{{Name: SuspectPackages, N: 1}}}
	for inGuest, want := range map[bool]checker.Valid{true: checker.Unknown, false: checker.Violation} {
		o := &Outcome{Findings: []sim.Finding{{Guest: inGuest}}, Verdicts: []checker.Verdict{{Check: "panics", Valid: checker.Violation}}}
		o.DoubtViolations([]checker.Verdict{limits})
		if got := o.Verdicts[0].Valid; got != want {
			t.Errorf("in a guest %t: the panic is %v, want %v", inGuest, got, want)
		}
	}
}

func TestPassRemarksOnPortableCode(t *testing.T) {
	packages := []string{"example.com/log has portable code"}
	o := &Outcome{Verdicts: []checker.Verdict{{Check: LimitsCheck, Valid: checker.OK, Details: packages}}}
	var out run.Result
	o.addLimits(&out)
	if !slices.Equal(out.Remarks, packages) {
		t.Errorf("the remarks are %q", out.Remarks)
	}
}
