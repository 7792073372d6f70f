package dbtest

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/outside"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// artifactsFlag is the name that go test -artifacts has in a test binary.
const artifactsFlag = "test.artifacts"

// explainFailure logs the place and the possible causes of the failed case, and stores its run.
func (s *suite) explainFailure() {
	t := s.t
	t.Helper()
	if s.unrepeatable != "" {
		t.Logf("dbtest: the case does not repeat, so shrinking and -rapid.seed are unreliable. %s", s.unrepeatable)
	}
	x := s.failed
	if x == nil || x.driver.outcome == nil || x.driver.outcome.Err != nil {
		return
	}
	// rapid reports from another goroutine, and so cannot attribute its message to the test's line.
	if summary, _, _ := strings.Cut(s.failure, "\n"); s.err == nil && s.failure != seeTestOutput {
		t.Logf("dbtest: the case failed: %s\n%s", summary, x.stack)
	}
	if f := flag.Lookup("rapid.shrinktime"); f != nil && s.cache != nil {
		if limit, err := time.ParseDuration(f.Value.String()); err == nil && time.Since(s.shrinkStart) >= limit {
			t.Logf("dbtest: shrinking ran out of time, so the case may have needless steps and faults. Raise -rapid.shrinktime, which is %v", limit)
		}
	}
	if s.readOnly && len(x.driver.faults.all) > 0 {
		t.Log("dbtest: earlier cases made no commit, so this one drew no faults at commits. Repeat it with the fail file, since -rapid.seed may draw others")
	}
	if suspects := x.driver.outcome.Suspects; suspects != "" {
		t.Logf("dbtest: possible causes:\n%s", strings.TrimSpace(suspects))
	}
	parent := "" // without -artifacts, go test would remove its folder at once
	if f := flag.Lookup(artifactsFlag); f != nil && f.Value.String() == "true" {
		parent = t.ArtifactDir()
	}
	dir, err := os.MkdirTemp(parent, "dbtest-")
	q := run.Request{Scenario: filepath.Join(dir, "scenario.toml"), Seed: x.resolved.Seed, Out: dir}
	if err == nil {
		err = x.writeRecording(q)
	}
	if err == nil {
		err = x.writeReport(q, s.failure)
	}
	if err != nil {
		t.Errorf("dbtest: cannot store the run: %v", err)
		return
	}
	t.Logf("dbtest: the run is stored, with the trace %016x\nreport: %s\nwatch:  %s\nreplay: simulate -scenario %s",
		x.driver.outcome.Hash, filepath.Join(dir, "index.html"), q.View(), run.Quote(q.Scenario))
}

// writeRecording writes the files from which the case replays without the application.
func (x *testCase) writeRecording(q run.Request) error {
	pinned := x.resolved.Pin()
	pinned.Outside, pinned.Snapshot = "outside.log", scenarios.SnapshotFile
	snapshot, err := x.snapshot.Encode()
	if err != nil {
		return err
	}
	log, err := outside.Create(filepath.Join(q.Out, pinned.Outside))
	if err != nil {
		return err
	}
	return errors.Join(
		log.Add(x.driver.outcome.Inputs),
		log.Close(),
		os.WriteFile(filepath.Join(q.Out, pinned.Snapshot), snapshot, 0o600),
		os.WriteFile(q.Scenario, []byte(pinned.String()), 0o644),
	)
}

// writeReport replays the recording, and writes its report. A failure that is not empty becomes a verdict.
func (x *testCase) writeReport(q run.Request, failure string) error {
	setup, _, err := runner.Scenarios{}.Prepare(q)
	if err != nil {
		return err
	}
	o, err := harness.Execute(setup, harness.Options{})
	if err != nil {
		return err
	}
	recorded := x.driver.outcome
	if o.Hash != recorded.Hash {
		return fmt.Errorf("%s replays with the trace %016x instead of %016x, which is a bug of the simulator", q.Scenario, o.Hash, recorded.Hash)
	}
	if summary, _, _ := strings.Cut(failure, "\n"); failure != "" {
		o.Verdicts = append(o.Verdicts, checker.Verdict{Check: "test", Valid: checker.Violation, Summary: summary, Details: []string{failure + "\n" + recorded.Suspects}})
	}
	if result := harness.Conclude(q, o, 0); result.Unwritten != "" {
		return errors.New(result.Unwritten)
	}
	return nil
}
