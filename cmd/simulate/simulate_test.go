package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"simulacrum/simtest/cli"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// fake is a runner whose runs end by seed: in scenario "mixed" the last digit
// decides, in "calm" all is well.
type fake struct {
	mu   sync.Mutex
	runs map[string]int // by scenario and seed
	made int
	full bool   // the disk: no run can write its files
	idle bool   // no ranges are merged in "calm", which requires merges
	slow string // the scenario whose runs take ten times as long
	wild bool   // each run of a seed has another trace

	before func(run.Request) // called before each run; nil: nothing is
}

func (f *fake) Scenarios() []string { return []string{"calm", "mixed"} }

func (f *fake) Catalog() []run.Section {
	return []run.Section{
		{Title: "scenarios", Entries: []run.Entry{{Name: "calm", Doc: "nothing happens"}, {Name: "mixed", Doc: "ends by the seed's last digit"}}},
		{Title: "faults", Doc: "Each has a time.", Entries: []run.Entry{{Name: "crash", Doc: "a process dies, unsynced data with it"}}},
	}
}

func (f *fake) Recorded(scenario string) (name string, seed uint64) {
	if scenario == "calm" {
		return scenario, 0
	}
	return run.Stem(scenario), 8
}

func (f *fake) Check(q run.Request) error {
	switch {
	case strings.HasSuffix(q.Scenario, ".toml"):
		return &run.UsageError{File: q.Scenario, Line: 7, What: `unknown fault "crush"`, Remedy: "simulate -list names the faults"}
	case q.Scenario != "calm" && q.Scenario != "mixed":
		return &run.UsageError{What: "no scenario " + q.Scenario, Remedy: "simulate -list names them; a file ends in .toml"}
	case q.Plan != "":
		return &run.UsageError{File: q.Plan, Line: 2, What: "a plan needs a time first", Remedy: `write "12.5s crash n3"`}
	}
	return nil
}

// Shrink tries a run that fails otherwise, and then one that fails alike.
func (f *fake) Shrink(q run.Request, goesOn func() bool, same func(*run.Result) bool) (run.Shrunk, error) {
	for _, seed := range []uint64{8, 1, 2, 11} {
		q.Seed = seed
		r, err := f.Run(q)
		if err != nil {
			return run.Shrunk{}, err
		}
		if r.Judge(); goesOn() && same(r) {
			return run.Shrunk{Text: "name = \"less\"\n", Story: fmt.Sprintf("seed %d is left", seed)}, nil
		}
	}
	return run.Shrunk{}, errors.New("nothing fails alike")
}

func (f *fake) Run(q run.Request) (*run.Result, error) {
	if f.before != nil {
		f.before(q)
	}
	f.mu.Lock()
	key := fmt.Sprint(q.Scenario, q.Seed)
	f.runs[key]++
	f.made++
	again := f.runs[key]
	f.mu.Unlock()
	r := &run.Result{
		Topology:   "3 nodes in one region",
		Events:     9000 + q.Seed,
		Virtual:    int64(60 * time.Second),
		Wall:       int64(500 * time.Millisecond),
		Trace:      fmt.Sprintf("%016x", 0xabc000+q.Seed),
		Operations: []run.OpCount{{Kind: "read", OK: 120, Failed: 3}, {Kind: "write", OK: 80, Failed: 1, Info: 7}},
		Verdicts:   []run.Verdict{{Check: "linearizable", Verdict: run.WordOK, Summary: "16 keys"}, {Check: "progress", Verdict: run.WordOK, Liveness: true}},
		Unreached:  []string{"lease expired under a request"}, Probes: 9,
		Spacing: 4096, Checkpoints: []uint64{1, 2},
	}
	if q.Scenario == f.slow {
		r.Wall *= 10
	}
	if f.wild {
		r.Trace = fmt.Sprintf("%016x", again)
	}
	if f.full && q.Out != "" {
		r.Unwritten = "no space left"
	}
	if q.Why > 0 && q.Why < r.Events {
		r.Why = []string{"T+1s event 3 (by 0) n1: boot", fmt.Sprintf("T+2s event %d (by 3) n1: tick", q.Why)}
	}
	if f.idle && q.Scenario == "calm" {
		r.Ranges = []run.EventCount{{Kind: "splits"}, {Kind: "merges", Wanted: true}}
	}
	if q.Scenario != "mixed" && !strings.HasSuffix(q.Scenario, "-shrunk.toml") {
		r.Verdicts = append(r.Verdicts, run.Verdict{Check: "recovery", Verdict: run.WordOK, Unjudged: true, Summary: "nothing was lost"})
		return r, nil
	}
	r.Faults = []run.FaultCount{{Kind: "crash", Fault: "12.5s crash n3", Effects: 1, Unit: "processes"}, {Kind: "partition", Fault: "20s partition n1 | n2 n3", Effects: 240, Unit: "messages dropped"}, {Kind: "clock-step", Fault: "30s clock n2 +1ms", Nothing: "n2 was not there"}}
	if q.Seed%2 == 0 { // some of the partitions find nobody to part
		r.Faults[1].Effects = 0
	}
	r.Ranges = []run.EventCount{{Kind: "splits", Count: int64(q.Seed)}, {Kind: "merges"}}
	return f.spoil(r, q, again)
}

// spoil makes the run end as its seed's last digit says.
func (f *fake) spoil(r *run.Result, q run.Request, again int) (*run.Result, error) {
	switch q.Seed % 10 {
	case 1:
		r.Verdicts[0] = run.Verdict{Check: "linearizable", Verdict: run.WordViolation, Summary: "key x: a read missed an acknowledged write", Details: []string{"w(x,1) returned at 1s\nr(x)=0 was called at 2s"}}
	case 2:
		r.Verdicts[1].Verdict = run.WordViolation
	case 3:
		r.Verdicts[0].Verdict = run.WordUnknown
	case 4:
		r.Verdicts[0].Verdict, r.Verdicts[0].Summary = run.WordVacuous, "no write succeeded"
	case 5:
		return nil, errors.New("the cluster would not start")
	case 6:
		panic("index out of range")
	case 7: // not deterministic from its second checkpoint on
		r.Trace = fmt.Sprintf("%016x", again)
		r.Checkpoints[1] = uint64(again)
		if q.Record != nil {
			r.Recorded = []run.Event{{Number: q.Record.From, Hash: 5, Text: "T+9s event 4096 n1: tick"}, {Number: q.Record.From + 1, Hash: uint64(again), Text: fmt.Sprintf("T+9s event 4097 n%d: send", again%2+1)}}
		}
	}
	return r, nil
}

// app is the command with a fake runner.
type app struct{ *cli.Runs }

func (a *app) run(args []string) int { return dispatch(a.Console, args, a.Runs) }

// newApp has a clock that stands still.
func newApp(t *testing.T) (*app, *fake, *bytes.Buffer, *bytes.Buffer) {
	f := &fake{runs: map[string]int{}}
	var out, errs bytes.Buffer
	c := &output.Console{Out: &out, Err: &errs, Now: func() time.Time { return time.Unix(0, 0) }}
	return &app{&cli.Runs{Console: c, Runner: f, Build: func() (string, error) { return "0123456789ab", nil }, Help: helpOfRuns}}, f, &out, &errs
}

func TestBareCommandPointsToHelp(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, args := range [][]string{nil, {"-seed", "1"}} {
		a, _, out, _ := newApp(t)
		a.run(args)
		text := out.String()
		if strings.Contains(text, "simulate help\n") != (args == nil) || !strings.HasSuffix(text, "\nsimulate -scenario calm -seed 1\n") {
			t.Errorf("simulate %q prints:\n%s", args, text)
		}
	}
}

var failedRows = regexp.MustCompile(`(?m)^(anomalies|violated|undecided) .*`)

// brief leaves out the paragraphs that a golden file is not about. Of the summary, it keeps what has failed.
func brief(text string) string {
	var kept []string
	for _, p := range strings.Split(text, "\n\n") {
		switch head, _, _ := strings.Cut(strings.TrimSpace(p), "\n"); {
		case strings.HasPrefix(head, "system "), strings.HasPrefix(head, "operations"):
			if rows := failedRows.FindAllString(p, -1); rows != nil {
				kept = append(kept, strings.Join(rows, "\n"))
			}
		case head == "topology", head == "faults", head == "faults without effect", strings.HasPrefix(head, "probes never reached: "):
		default:
			kept = append(kept, p)
		}
	}
	return strings.Join(kept, "\n\n")
}

// Goldens of what the command prints. Each file opens with its claim; each case
// runs the command with a fake runner in a folder of its own.
func TestOutput(t *testing.T) {
	datadriven.Walk(t, "testdata/dialogues", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			a, _, out, errs := newApp(t)
			args, dir := strings.Fields(d.Input), t.TempDir()
			code := a.run(append(args, "-out", dir))
			text := strings.ReplaceAll(strings.TrimRight(out.String(), "\n"), dir, "DIR")
			if i := strings.Index(text, "goroutine "); i >= 0 { // a stack names addresses
				j := strings.Index(text[i:], "\n\n")
				text = text[:i] + "(stack)" + text[i+j:]
			}
			if d.Cmd == "brief" {
				text = brief(text)
			}
			if text != "" {
				text += "\n"
			}
			if errs.Len() > 0 {
				text += "stderr: " + errs.String()
			}
			return strings.ReplaceAll(fmt.Sprintf("%sexit code %d\n", text, code), "\n\n", "\n \n")
		})
	})
}

// A sweep gives the same summary whatever the order and the number of workers.
func TestSweepOrderDoesNotMatter(t *testing.T) {
	var first string
	for _, flags := range []string{"-jobs 1", "-jobs 4", "-shuffle 3", "-shuffle 4 -jobs 7"} {
		a, _, out, _ := newApp(t)
		dir := t.TempDir()
		code := a.run(append(strings.Fields("-scenario all -seeds 20-39 "+flags), "-out", dir))
		if code != run.ExitInternal {
			t.Errorf("%s: exit code %d", flags, code)
		}
		// The stacks of panics differ in their addresses.
		got := out.String()[:strings.Index(out.String(), "mixed, seed")]
		got += strings.ReplaceAll(out.String()[strings.Index(out.String(), "\ntraces "):], dir, "DIR")
		if first == "" {
			first = got
		} else if got != first {
			t.Errorf("%s:\n%s\nwant\n%s", flags, got, first)
		}
	}
}

// A sweep in which nothing of what a scenario is there for ever happened is vacuous, though each
// run is ok: unless it was too short to say so, or something graver is wrong.
func TestMissingEvents(t *testing.T) {
	for _, c := range []struct {
		flags string
		code  int
		says  bool
	}{
		{"-scenario calm -seeds 1-20", run.ExitVacuous, true},
		{"-scenario calm -seeds 1-19", run.ExitOK, false},
		{"-scenario all -seeds 1-20", run.ExitInternal, true},
	} {
		a, f, out, _ := newApp(t)
		f.idle = true
		code := a.run(append(strings.Fields(c.flags), "-out", t.TempDir()))
		if says := strings.Contains(out.String(), "NEVER in 20 runs: merges"); code != c.code || says != c.says {
			t.Errorf("%s: exit code %d\n%s", c.flags, code, out)
		}
	}
}

// A sweep that was stopped resumes: what was run is not run again, not even when
// the file's last line was cut short; other options and other builds start afresh.
func TestSweepResumes(t *testing.T) {
	dir := t.TempDir()
	a, f, out, errs := newApp(t)
	sweep := func(build, flags string) int {
		before := f.made
		out.Reset()
		a.Build = func() (string, error) { return build, nil }
		if code := a.run(append(strings.Fields("-scenario mixed -jobs 2 "+flags), "-out", dir)); code == run.ExitUsage {
			t.Fatal(errs)
		}
		return f.made - before
	}
	name := filepath.Join(dir, "sweep-one.jsonl")
	for _, step := range []struct {
		build, flags string
		cut          int // bytes to cut off the file before
		want         int // runs made
	}{
		{"one", "-seeds 1-6", 0, 6},
		{"one", "-seeds 1-12", 0, 6},
		{"one", "-seeds 1-12", 9, 1},
		{"one", "-seeds 1-12", 0, 0},
		{"one", "-seeds 1-12 -duration 5s", 0, 12},
		{"two", "-seeds 1-3", 0, 3},
	} {
		if step.cut > 0 {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(name, text[:len(text)-step.cut], 0o666); err != nil {
				t.Fatal(err)
			}
		}
		if made := sweep(step.build, step.flags); made != step.want {
			t.Errorf("%s %s: %d runs made, want %d", step.build, step.flags, made, step.want)
		}
	}
}

// A run whose files cannot be written keeps its verdicts and is compared all the same.
// It is made again once the cause is gone.
func TestFilesCannotBeWritten(t *testing.T) {
	a, f, out, _ := newApp(t)
	f.full = true
	args := append(strings.Fields("-scenario mixed -seeds 7-11 -check-determinism -out"), t.TempDir())
	if code := a.run(args); code != run.ExitInternal {
		t.Errorf("exit code %d", code)
	}
	for _, want := range []string{"no space left", "first difference", "a read missed an acknowledged write"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("nothing says %q in\n%s", want, out)
		}
	}
	f.full = false
	if code := a.run(args); code != run.ExitNotDeterministic {
		t.Errorf("with space again: exit code %d\n%s", code, out)
	}
}

// Two scenarios whose files would lie in one folder are refused before anything runs.
func TestScenariosOfOneName(t *testing.T) {
	a, f, _, errs := newApp(t)
	code := a.run([]string{"-seeds", "1-2", "-scenario", "a/calm.toml,calm", "-out", t.TempDir()})
	if code != run.ExitUsage || f.made > 0 || !strings.Contains(errs.String(), "the files of a/calm.toml and calm would lie in the same folders") {
		t.Errorf("exit code %d after %d runs: %s", code, f.made, errs)
	}
}

// A failing run is made smaller, kept as a file, and reported with the command that runs it. What
// fails otherwise is no smaller form of it.
func TestShrunkRun(t *testing.T) {
	a, f, out, errs := newApp(t)
	dir := t.TempDir()
	f.before = func(q run.Request) {
		if q.Out == dir {
			t.Error("a run's files lie beside the folders of runs")
		}
	}
	code := a.run([]string{"-scenario", "mixed", "-seed", "1", "-shrink", "-out", dir})
	file := filepath.Join(dir, "mixed-1-shrunk.toml")
	text, err := os.ReadFile(file)
	if code != run.ExitSafety || err != nil || string(text) != "name = \"less\"\n" {
		t.Fatalf("exit code %d, file %q (%v): %s", code, text, err, errs)
	}
	for _, want := range []string{"shrunk from mixed, seed 1, by 2 runs: seed 1 is left", "-scenario " + file + " -seed 1 -out " + dir + "\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("nothing says %q in\n%s", want, out)
		}
	}
	if code := a.run([]string{"-scenario", "calm", "-shrink", "-out", dir}); code != run.ExitOK || !strings.Contains(errs.String(), "nothing to shrink") {
		t.Errorf("exit code %d of a run that is ok: %s", code, errs)
	}
}

func TestSweepNowhere(t *testing.T) {
	a, _, _, errs := newApp(t)
	if code := a.run([]string{"-seeds", "1-2", "-out", "/dev/null/x"}); code != run.ExitUsage || !strings.Contains(errs.String(), "-out") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

// Results of a file that was changed during the sweep are not kept as those of the file before.
func TestScenarioChangedDuringSweep(t *testing.T) {
	a, f, _, errs := newApp(t)
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.WriteFile("calm", []byte("1"), 0o666); err != nil {
		t.Fatal(err)
	}
	f.before = func(q run.Request) {
		if q.Seed == 2 {
			_ = os.WriteFile("calm", []byte("2"), 0o666)
		}
	}
	if code := a.run([]string{"-seeds", "1-3", "-jobs", "1", "-out", "out"}); code != run.ExitUsage || !strings.Contains(errs.String(), "changed") {
		t.Errorf("exit code %d: %s", code, errs)
	}
	kept, _ := os.ReadFile("out/sweep-0123456789ab.jsonl")
	if n := bytes.Count(kept, []byte("\n")); n != 1 {
		t.Errorf("%d results were kept:\n%s", n, kept)
	}
}

// When the budget has ended no more runs are started, and the sweep says how many
// are missing.
func TestBudget(t *testing.T) {
	a, f, out, _ := newApp(t)
	clock := time.Unix(0, 0)
	a.Console.Now = func() time.Time { clock = clock.Add(time.Second); return clock }
	code := a.run([]string{"-scenario", "calm", "-seeds", "1-100", "-jobs", "1", "-budget", "20s", "-out", t.TempDir()})
	if code != run.ExitOK || f.made == 0 || f.made > 20 {
		t.Errorf("exit code %d after %d runs", code, f.made)
	}
	if want := fmt.Sprintf("%d runs were skipped: the budget of 20s was used up", 100-f.made); !strings.Contains(out.String(), want) {
		t.Errorf("nothing says %q in\n%s", want, out)
	}
	f.made = 0
	if code := a.run([]string{"-seeds", "1-3", "-budget", "1ns", "-out", t.TempDir()}); code != run.ExitVacuous || f.made > 0 {
		t.Errorf("exit code %d after %d runs without a budget", code, f.made)
	}
}

func TestBudgetMustReachEachNamedScenario(t *testing.T) {
	a, f, out, _ := newApp(t)
	a.Console.Now = func() time.Time { return time.Unix(int64(f.made), 0) }
	code := a.run([]string{"-scenario", "mixed,calm", "-seeds", "7-8", "-jobs", "1", "-budget", "1s", "-out", t.TempDir()})
	if code != run.ExitVacuous || !strings.Contains(out.String(), "not tested: runs of `calm`: 2 of 2 were not made") {
		t.Errorf("exit code %d after %d runs\n%s", code, f.made, out)
	}
}

func TestScenariosShareTheBudget(t *testing.T) {
	a, f, _, _ := newApp(t)
	var order []string
	f.slow, f.before = "mixed", func(q run.Request) { order = append(order, q.Scenario[:1]) }
	a.run([]string{"-scenario", "calm,mixed", "-seeds", "1-12", "-jobs", "1", "-budget", "1h", "-out", t.TempDir()})
	if got := strings.Join(order, ""); !strings.HasPrefix(got, "cmcccccccccmccmm") || len(f.runs) != 24 {
		t.Errorf("%d runs in the order %s", len(f.runs), got)
	}
}

// The progress line is for terminals; colours as well.
func TestTerminal(t *testing.T) {
	a, _, out, errs := newApp(t)
	a.run([]string{"-scenario", "calm", "-seeds", "1-3", "-out", t.TempDir()})
	if errs.Len() > 0 || strings.Contains(out.String(), "\x1b") {
		t.Errorf("off a terminal: stderr %q, stdout %q", errs, out)
	}
	a, _, out, errs = newApp(t)
	a.Console.Live, a.Console.Color = true, true
	a.run([]string{"-scenario", "calm", "-seeds", "1-3", "-out", t.TempDir()})
	if !strings.HasPrefix(errs.String(), "\r1 of 3 runs, 0 not ok") || !strings.HasSuffix(errs.String(), "\r\x1b[K") || !strings.Contains(out.String(), "\x1b[32mok") {
		t.Errorf("on a terminal: stderr %q, stdout %q", errs, out)
	}
}
