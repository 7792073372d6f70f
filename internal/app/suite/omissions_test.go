package suite

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"simulacrum/checker"
)

func TestCrashIsNoKnownFailure(t *testing.T) {
	known := failures{status: "exit status 1", tests: []string{"TestOld"}}
	crashed := known
	crashed.crashes = runtimeCrash.FindAllString("panic: corrupt state", -1)
	if got := crashed.difference(known); got != "it crashed: panic: corrupt state" {
		t.Errorf("got %q", got)
	}
	if got := crashed.difference(crashed); got != "" {
		t.Errorf("a crash that also occurs without faults: got %q", got)
	}
}

func TestOmissions(t *testing.T) {
	r := new(suiteRunner)
	r.Config = &Config{EachCommit: true}
	s := &session{exit: errors.New("exit status 1")}
	s.Verdicts = []checker.Verdict{{Valid: checker.OK}}
	if r.remarkOnOmissions(s, evidence{}); s.Remarks != nil {
		t.Errorf("got %v", s.Remarks)
	}
	r.counts.SkippedForDDL = 1
	r.remarkOnOmissions(s, evidence{shortened: true})
	got := fmt.Sprint(s.Remarks.Warnings(nil), checker.Settle(nil, s.Remarks, nil))
	if !strings.Contains(got, "add -ddl") || !strings.Contains(got, "run to its end") {
		t.Errorf("got %q", got)
	}
}
