package gotest

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

// testHost checks the verdicts of tests that depend on the host's programs and files.
func (b binary) testHost(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"fixtures/a": {}, "m/old": {}, "m/go.mod": {Data: []byte("module m")}}); err != nil {
		t.Fatal(err)
	}
	b.dir = filepath.Join(dir, "m")
	if err := os.Chtimes(filepath.Join(b.dir, "old"), time.Time{}, time.Unix(1e9, 0)); err != nil {
		t.Fatal(err)
	}
	b.expect(t, "-run HostCommand|HostSelf|HostGlob", run.ExitUnknown, `Command: it passed without a subprocess.*Self: it passed.*Glob: it passed without a file`)
	b.expect(t, "-env PROBE=1 -run HostSkips|HostAbsent|HostExecutable", run.ExitOK, `ok`)
	b.expect(t, "-run HostOutside|HostTimes", run.ExitUnknown, `Outside needs a file outside.*Times needs the modification times`)
	b.expect(t, "-run HostBug", run.ExitSafety, `--- FAIL: TestHostBug`)
}

// testDoubts checks that recheck learns of a late panic and of a small leak.
func (b binary) testDoubts(t *testing.T) {
	tests, err := program.LoadTests(program.Program{Module: b.module, Args: []string{"-test.run=FifteenLeaks|ForgetsWatchdog"}}, b.dir, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	r, err := tests.Run(1)
	if err != nil {
		t.Fatal(err)
	}
	result, _ := judgeTests(r)
	for _, check := range []string{"exit", "goroutines"} {
		isListed := slices.ContainsFunc(result.Verdicts, func(v run.Verdict) bool { return v.Check == check })
		if !isListed || !slices.ContainsFunc(result.Doubts, func(d run.Doubt) bool { return d.Check == check && d.Symptom }) {
			t.Errorf("no symptom for the check %s: %+v", check, result.Doubts)
		}
	}
}
