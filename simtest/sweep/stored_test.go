package sweep

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/internal/host/process"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
	"simulacrum/internal/verdict/figures"
	"simulacrum/simtest/run"
)

// simulate builds the command, and tells the hash that it will know itself by.
func simulate(t *testing.T) (program, hash string) {
	t.Helper()
	soak.Slow(t)
	t.Setenv("GITHUB_ACTIONS", "") // its sweeps are none of the job that runs the tests
	program = filepath.Join(t.TempDir(), "simulate")
	if err := source.BuildCommand(".", "simulacrum/cmd/simulate", program); err != nil {
		t.Fatal(err)
	}
	hash, err := buildinfo.HashExecutable(program)
	if err != nil {
		t.Fatal(err)
	}
	return program, hash
}

// storedRun is the result of a run as long as that of the default scenario.
func storedRun(scenario string, seed uint64) *run.Result {
	r := &run.Result{Scenario: scenario, Seed: seed, Outcome: "ok", Events: 280_000 + seed, Virtual: int64(time.Minute), Wall: int64(time.Second / 2), Trace: fmt.Sprintf("%016x", seed*0x9e3779b97f4a7c15), Probes: 214}
	for _, check := range []string{"panics", "well-formed", "register", "witness", "set", "invariants", "unserved", "liveness"} {
		r.Verdicts = append(r.Verdicts, run.Verdict{Check: check, Verdict: run.WordOK})
	}
	for _, failure := range []run.Failure{run.NodeLoss, run.ZoneLoss, run.RegionLoss, run.Partition, run.ClockFault, run.DiskFault, run.LinkFault, run.Pause} {
		r.Exposures = append(r.Exposures, run.Exposure{Failure: failure, Impact: figures.Impact{Requests: 100, Answered: int(seed % 100), LongestOutage: int64(seed) * 1e8}})
	}
	for i := range 25 {
		r.Faults = append(r.Faults, run.FaultCount{Kind: fmt.Sprintf("kind-of-fault-%d", i), Fault: "crash", Effects: int64(i)})
	}
	for i := range 15 {
		r.Ranges = append(r.Ranges, run.EventCount{Kind: fmt.Sprintf("kind of event of ranges %d", i), Count: int64(i) + 1})
	}
	for i := range 60 {
		r.Unreached = append(r.Unreached, fmt.Sprintf("replica: a point in the code that is rarely reached %d", i))
	}
	return r
}

// A million stored runs are summed up in 5 s of processor time and 300 MB. A quick test has a tenth.
func TestMillionRuns(t *testing.T) {
	soak.Slow(t)
	// Linux starts a child's peak memory at that of its parent, which other tests have raised.
	const alone = "SWEEP_TEST_ALONE"
	if os.Getenv(alone) == "" {
		t.Setenv(alone, "1")
		out, err := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v").CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		t.Logf("%s", out)
		return
	}
	program, hash := simulate(t)
	const limitTime, limitMemory = 5 * time.Second, 300 << 20
	seeds := soak.Size[uint64](25_000, 250_000)
	scenarios := []string{"default", "bank", "disks", "sql"}
	dir := t.TempDir()
	f := &folder{dir: dir, build: hash}
	out, err := f.create("all")
	if err != nil {
		t.Fatal(err)
	}
	for _, scenario := range scenarios {
		var runs []*run.Result
		for seed := range uint64(blockSeeds) {
			runs = append(runs, storedRun(scenario, seed+1))
		}
		sum := summarize(runs, scenarios)
		for first := uint64(1); first < seeds; first += blockSeeds {
			if err := out.write(&line{Block: &span{Scenario: scenario, First: first, Last: first + blockSeeds - 1}, Summary: sum}); err != nil {
				t.Fatal(err)
			}
		}
	}
	st, err := out.Stat()
	if err != nil {
		t.Fatal(err)
	}
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "-scenario", strings.Join(scenarios, ","), "-seeds", fmt.Sprintf("1-%d", seeds), "-out", dir)
	text, err := cmd.Output()
	if err != nil || !strings.HasPrefix(string(text), fmt.Sprint(4*seeds, " runs: ok\n")) {
		t.Fatalf("%v\n%s", err, text)
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil || len(page) > 5<<20 {
		t.Errorf("the analysis has %d bytes, want at most 5 MB (%v)", len(page), err)
	}
	t.Logf("the analysis has %d kB", len(page)>>10)
	used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	if err := process.RequireUnix("measuring peak memory"); err != nil {
		t.Skip(err)
	}
	memory := process.PeakMemory(cmd.ProcessState)
	t.Logf("%d MB in %v of processor time and %d MB of memory", st.Size()>>20, used.Round(time.Millisecond), memory>>20)
	if used > limitTime || memory > limitMemory {
		t.Errorf("%d runs take %v of processor time and %d MB, want at most %v and %d MB", 4*seeds, used, memory>>20, limitTime, limitMemory>>20)
	}
}
