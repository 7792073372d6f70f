package main

import (
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// made is how much of a sweep is new, which its results do not depend on.
var made = regexp.MustCompile(`\n[0-9]+ results were reused from an earlier sweep with the same build and inputs|goroutine [^#]*?\n\n`)

// Shards, however many, and a last command give what the sweep gives on one machine; the last
// makes only the failures again that it prints, for their reports. A sweep of many runs keeps
// them by blocks, which changes nothing about that.
func TestShardsMakeOneSweep(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		flags  string
		runs   int
		shards []int
	}{
		{"-scenario all -seeds 8-33", 52, []int{1, 3, 60}},
		{"-scenario all -seeds 8-5200", 10386, []int{1, 7}},
	} {
		whole := t.TempDir()
		a, f, out, _ := newApp(t)
		code := a.run(append(strings.Fields(c.flags), "-out", whole))
		if f.made < c.runs || f.made > c.runs+20 {
			t.Errorf("%s: %d runs were made", c.flags, f.made)
		}
		want := made.ReplaceAllString(strings.ReplaceAll(out.String(), whole, "DIR"), "")
		for _, n := range c.shards {
			dir := t.TempDir()
			a, f, out, errs := newApp(t)
			for i := range n {
				if code := a.run(append(strings.Fields(c.flags), "-out", dir, "-shard", fmt.Sprintf("%d/%d", i+1, n))); code == run.ExitUsage {
					t.Fatal(errs)
				}
			}
			if f.made != c.runs {
				t.Errorf("%s in %d shards: %d runs were made, want %d", c.flags, n, f.made, c.runs)
			}
			if folders, _ := filepath.Glob(filepath.Join(dir, "mixed-*")); len(folders) > 0 {
				t.Errorf("shards wrote reports: %v", folders)
			}
			f.made = 0
			out.Reset()
			last := a.run(append(strings.Fields(c.flags), "-out", dir))
			got := made.ReplaceAllString(strings.ReplaceAll(out.String(), dir, "DIR"), "")
			if last != code || f.made > 20 || got != want {
				t.Errorf("%s in %d shards: exit code %d after %d more runs, want %d\n%s\nwant\n%s", c.flags, n, last, f.made, code, got, want)
			}
			f.made = 0
			if a.run(append(strings.Fields(c.flags), "-out", dir)); f.made > 0 {
				t.Errorf("%s in %d shards: once all is judged, %d runs are made again", c.flags, n, f.made)
			}
		}
	}
}

// sweepFolder runs the command with -out, and returns its exit code and all that it printed.
func sweepFolder(t *testing.T, a *app, dir, flags string) (int, string) {
	t.Helper()
	out, errs := &strings.Builder{}, &strings.Builder{}
	a.Console.Out, a.Console.Err = out, errs
	code := a.run(append(strings.Fields(flags), "-out", dir))
	return code, out.String() + errs.String()
}

// Two machines that made the same runs, of which another thing came, are told from one result
// that was counted twice.
func TestCopiesOfAShard(t *testing.T) {
	soak.Slow(t)
	for _, flags := range []string{"-scenario mixed -seeds 7-10", "-scenario mixed -seeds 1-10000"} {
		a, _, _, _ := newApp(t)
		dirs := []string{t.TempDir(), t.TempDir()}
		for _, dir := range dirs {
			sweepFolder(t, a, dir, flags+" -shard 0/1")
		}
		files, _ := filepath.Glob(filepath.Join(dirs[1], "*.jsonl"))
		copyTo := func(dir string) {
			for i, name := range files {
				text, err := os.ReadFile(name)
				if err == nil {
					err = os.WriteFile(filepath.Join(dir, fmt.Sprintf("sweep-0123456789ab.0-1.copy%d.jsonl", i)), text, 0o666)
				}
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		_, once := sweepFolder(t, a, dirs[1], flags)
		copyTo(dirs[1])
		if _, text := sweepFolder(t, a, dirs[1], flags); text != once || strings.Contains(text, "made twice") {
			t.Errorf("%s: with equal copies it prints\n%s\nwant\n%s", flags, text, once)
		}
		copyTo(dirs[0])
		code, text := sweepFolder(t, a, dirs[0], flags)
		if !strings.Contains(text, "not deterministic: mixed, seed") || !strings.Contains(text, ": ran twice, with traces ") || code != run.ExitNotDeterministic && code != run.ExitInternal {
			t.Errorf("%s: exit code %d of copies that differ:\n%s", flags, code, text)
		}
	}
}

// A failure that is made again for its report and takes another way is told as such.
func TestRepeatedFailureDiffers(t *testing.T) {
	soak.Slow(t)
	for _, flags := range []string{"-scenario mixed -seeds 1-2", "-scenario mixed -seeds 11-10010"} {
		a, f, _, _ := newApp(t)
		dir := t.TempDir()
		f.wild = true
		sweepFolder(t, a, dir, flags+" -shard 0/1")
		for range 2 { // what was found out stays
			code, text := sweepFolder(t, a, dir, flags)
			if !strings.Contains(text, "the sweep stored trace 0000000000000001, but the repeated run has trace 0000000000000002") || code != run.ExitNotDeterministic && code != run.ExitInternal {
				t.Errorf("%s: exit code %d\n%s", flags, code, text)
			}
		}
	}
}

// Results of two builds are never mixed: whatever finds shards of another is refused.
func TestShardsOfAnotherBuild(t *testing.T) {
	a, f, _, _ := newApp(t)
	dir := t.TempDir()
	sweepFolder(t, a, dir, "-seeds 1-9 -shard 1/3")
	a.Build = func() (string, error) { return "ba9876543210", nil }
	f.made = 0
	for _, flags := range []string{"-seeds 1-9 -shard 2/3", "-seeds 1-9", "-seeds 1-9 -jobs 0", "-seeds 1-9 -shrink"} {
		code, text := sweepFolder(t, a, dir, flags)
		if code != run.ExitUsage || f.made > 0 || !strings.Contains(text, "holds shards of build 0123456789ab, and this is build ba9876543210") {
			t.Errorf("%s: exit code %d after %d runs: %s", flags, code, f.made, text)
		}
	}
}

// A shard for which no run is left is complete.
func TestMoreShardsThanRuns(t *testing.T) {
	a, _, _, _ := newApp(t)
	dir := t.TempDir()
	for shard := range 5 {
		if code, text := sweepFolder(t, a, dir, fmt.Sprintf("-scenario calm -seeds 1-3 -shard %d/5", shard)); code != run.ExitOK {
			t.Errorf("shard %d: exit code %d\n%s", shard, code, text)
		}
	}
}

// What never happened is judged over all runs, by the last command.
func TestShardsDoNotJudgeWhatIsMissing(t *testing.T) {
	a, f, _, _ := newApp(t)
	f.idle = true
	dir := t.TempDir()
	for _, c := range []struct {
		flags string
		code  int
	}{{" -shard 1/2", run.ExitOK}, {" -shard 2/2", run.ExitOK}, {"", run.ExitVacuous}} {
		code, text := sweepFolder(t, a, dir, "-scenario calm -seeds 1-60"+c.flags)
		if code != c.code || strings.Contains(text, "this is one shard") != (c.flags != "") {
			t.Errorf("%q: exit code %d, want %d\n%s", c.flags, code, c.code, text)
		}
	}
}

// -jobs 0 makes no run, lists the missing seeds or blocks, and exits with the verdict so far.
func TestProgress(t *testing.T) {
	for _, c := range []struct {
		flags, shard string
		exit         int
		want         string
	}{
		{"-scenario all -seeds 1-12", "1/3", run.ExitInternal, "8 of 24 runs are done, 2 not ok\n\nmissing\n  calm, seeds 1-4\n  calm, seeds 9-12\n  mixed, seeds 1-4\n  mixed, seeds 9-12\n\nsimulate -scenario all -seeds 1-12 -out DIR\n"},
		{"-scenario calm -seeds 51-10050", "1/3", run.ExitVacuous, "3400 of 10000 runs are done, 0 not ok\n\nmissing, by blocks of 100 seeds\n  calm, seeds 51-3300\n  calm, seeds 6701-10050\n\n"},
		{"-scenario calm -seeds 1-3", "1/1", run.ExitOK, "3 of 3 runs are done, 0 not ok\n\nsimulate "},
	} {
		a, f, _, _ := newApp(t)
		dir := t.TempDir()
		sweepFolder(t, a, dir, c.flags+" -shard "+c.shard)
		f.made = 0
		code, text := sweepFolder(t, a, dir, c.flags+" -jobs 0")
		if text = strings.ReplaceAll(text, dir, "DIR"); code != c.exit || f.made > 0 || !strings.HasPrefix(text, c.want) {
			t.Errorf("%s: exit code %d after %d runs\n%s\nwant\n%s", c.flags, code, f.made, text, c.want)
		}
	}
	a, _, _, _ := newApp(t)
	dir := filepath.Join(t.TempDir(), "none")
	if code, text := sweepFolder(t, a, dir, "-seeds 1-3 -jobs 0"); code != run.ExitVacuous || !strings.HasPrefix(text, "0 of 3 runs are done") {
		t.Errorf("without a folder: exit code %d: %s", code, text)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("-jobs 0 makes a folder")
	}
}

// A large sweep on one machine that ends in the middle of its blocks goes on with the next run,
// and what it kept of single runs is gone once their blocks are complete.
func TestLargeSweepResumes(t *testing.T) {
	soak.Slow(t)
	a, f, _, _ := newApp(t)
	dir := t.TempDir()
	clock := a.Console.Now()
	const flags = "-scenario all -seeds 1-5000 -jobs 2"
	a.Console.Now = func() time.Time { clock = clock.Add(time.Second); return clock }
	var calmRuns atomic.Int64
	f.before = func(q run.Request) {
		if q.Scenario == "calm" {
			calmRuns.Add(1)
		}
	}
	sweepFolder(t, a, dir, flags+" -budget 5000s")
	before, calm := f.made, int(calmRuns.Load())
	if before < 1000 || before > 5000 {
		t.Fatalf("%d runs within the budget", before)
	}
	runs := func() int {
		files, _ := filepath.Glob(filepath.Join(dir, "sweep-*.runs.*"))
		return len(files)
	}
	if runs() == 0 {
		t.Error("single runs are not kept")
	}
	// Another sweep completes some of those blocks, and leaves the runs of the others alone.
	sweepFolder(t, a, dir, "-scenario calm -seeds 1-10000")
	if n := f.made - before; n < 10_000-calm-5 || n > 10_000-calm+5 {
		t.Errorf("%d runs were made by a sweep that shares %d stored ones", n, calm)
	}
	f.made = 0
	code, text := sweepFolder(t, a, dir, flags)
	if want := 5000 - (before - calm); f.made < want-5 || f.made > want+20+5 || !strings.HasPrefix(text, "10000 runs: ") || runs() > 0 {
		t.Errorf("exit code %d after %d runs, want %d and those that are made for reports, with %d files of single runs\n%.300s", code, f.made, want, runs(), text)
	}
}

// released is what the second release kept of a sweep.
const released = `{"trial":{"scenario":"calm","seed":1},"result":{"scenario":"calm","seed":1,"exit":0,"outcome":"ok","topology":"3 nodes in one region","operations":[{"kind":"read","ok":120,"failed":3,"info":0},{"kind":"write","ok":80,"failed":1,"info":7}],"verdicts":[{"check":"linearizable","verdict":"ok","summary":"16 keys"},{"check":"progress","verdict":"ok","liveness":true},{"check":"recovery","verdict":"ok","unjudged":true,"summary":"nothing was lost"}],"probes_never_reached":["lease expired under a request"],"probes":9,"events":9001,"virtual_ns":60000000000,"wall_ns":500000000,"trace":"0000000000abc001"}}
{"trial":{"scenario":"mixed","seed":1},"result":{"scenario":"mixed","seed":1,"exit":3,"outcome":"safety violation","topology":"3 nodes in one region","faults":[{"kind":"crash","fault":"12.5s crash n3","effects":1,"unit":"processes"},{"kind":"partition","fault":"20s partition n1 | n2 n3","effects":240,"unit":"messages dropped"},{"kind":"clock-step","fault":"30s clock n2 +1ms","effects":0,"nothing":"n2 was not there"}],"operations":[{"kind":"read","ok":120,"failed":3,"info":0},{"kind":"write","ok":80,"failed":1,"info":7}],"range_events":[{"kind":"splits","count":1},{"kind":"merges","count":0}],"verdicts":[{"check":"linearizable","verdict":"violation","summary":"key x: a read missed an acknowledged write","details":["w(x,1) returned at 1s\nr(x)=0 was called at 2s"]},{"check":"progress","verdict":"ok","liveness":true}],"probes_never_reached":["lease expired under a request"],"probes":9,"events":9001,"virtual_ns":60000000000,"wall_ns":500000000,"trace":"0000000000abc001"}}
{"trial":{"scenario":"calm","seed":2},"result":{"scenario":"calm","seed":2,"exit":0,"outcome":"ok","topology":"3 nodes in one region","operations":[{"kind":"read","ok":120,"failed":3,"info":0},{"kind":"write","ok":80,"failed":1,"info":7}],"verdicts":[{"check":"linearizable","verdict":"ok","summary":"16 keys"},{"check":"progress","verdict":"ok","liveness":true},{"check":"recovery","verdict":"ok","unjudged":true,"summary":"nothing was lost"}],"probes_never_reached":["lease expired under a request"],"probes":9,"events":9002,"virtual_ns":60000000000,"wall_ns":500000000,"trace":"0000000000abc002"}}
{"trial":{"scenario":"mixed","seed":2},"result":{"scenario":"mixed","seed":2,"exit":4,"outcome":"liveness violation","topology":"3 nodes in one region","faults":[{"kind":"crash","fault":"12.5s crash n3","effects":1,"unit":"processes"},{"kind":"partition","fault":"20s partition n1 | n2 n3","effects":0,"unit":"messages dropped"},{"kind":"clock-step","fault":"30s clock n2 +1ms","effects":0,"nothing":"n2 was not there"}],"operations":[{"kind":"read","ok":120,"failed":3,"info":0},{"kind":"write","ok":80,"failed":1,"info":7}],"range_events":[{"kind":"splits","count":2},{"kind":"merges","count":0}],"verdicts":[{"check":"linearizable","verdict":"ok","summary":"16 keys"},{"check":"progress","verdict":"violation","liveness":true}],"probes_never_reached":["lease expired under a request"],"probes":9,"events":9002,"virtual_ns":60000000000,"wall_ns":500000000,"trace":"0000000000abc002"}}
`

// Folders that earlier releases wrote, a line a run, are read and gone on with.
func TestReleasedSweepResumes(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "sweep-0123456789ab.jsonl"), []byte(released), 0o666); err != nil {
		t.Fatal(err)
	}
	a, f, _, _ := newApp(t)
	code, text := sweepFolder(t, a, dir, "-scenario all -seeds 1-3")
	if code != run.ExitSafety || f.made != 2 || !strings.Contains(text, "4 results were reused") {
		t.Errorf("exit code %d after %d runs\n%s", code, f.made, text)
	}
}

// -shrink with -seeds makes the first kept failure of each check smaller, shards share them, and
// nothing is done twice.
func TestShrunkSweep(t *testing.T) {
	a, f, _, _ := newApp(t)
	dir := t.TempDir()
	const flags = "-scenario mixed -seeds 1-12"
	if code, text := sweepFolder(t, a, dir, flags+" -shrink"); code != run.ExitUsage || !strings.Contains(text, "sweep them first") {
		t.Errorf("without a sweep: exit code %d: %s", code, text)
	}
	sweepFolder(t, a, dir, flags+" -shard 0/1")
	unshrunk, before := sweepFolder(t, a, dir, flags+" -shrink -jobs 0")
	if unshrunk == run.ExitOK || !strings.Contains(before, "\n0 of 4 failures are shrunk\n") {
		t.Errorf("before:\n%s", before)
	}
	for shard, want := range map[string]string{"2/2": "\n2 of 2 failures are shrunk\n", "1/2": "\n0 of 2 failures are shrunk\n"} {
		if code, text := sweepFolder(t, a, dir, flags+" -shrink -shard "+shard); !strings.Contains(text, want) {
			t.Errorf("shard %s: exit code %d\n%s", shard, code, text)
		}
	}
	f.made = 0 // the other two are each made and tried four times
	code, text := sweepFolder(t, a, dir, flags+" -shrink")
	if code != run.ExitInternal || f.made != 10 || !strings.Contains(text, "\n2 of 4 failures are shrunk\n") || !strings.Contains(text, "mixed-1-shrunk.toml -seed 1 -out ") || !strings.Contains(text, "\n  cannot be shrunk: nothing fails alike\n") {
		t.Errorf("exit code %d after %d runs\n%s", code, f.made, text)
	}
}

// A job of GitHub Actions gets an error for each failure, escaped, and the table on its page,
// whatever a scenario is called; JUnit's XML has a test a run.
func TestSweepInCI(t *testing.T) {
	a, f, _, _ := newApp(t)
	dir := t.TempDir()
	page, junit := filepath.Join(dir, "page.md"), filepath.Join(dir, "junit.xml")
	a.Console.GitHub = &output.GitHub{Summary: page}
	f.idle = true
	code, text := sweepFolder(t, a, dir, "-scenario all -seeds 1-20 -junit "+junit)
	for _, want := range []string{
		"\n::error title=mixed%2C seed 1%3A safety violation::linearizable: violation: key x: a read missed an acknowledged write%0Aanomalies: Failed check linearizable%0Aviolated: check linearizable%0Asimulate -scenario mixed -seed 1 -out ",
		"\n::error title=calm%3A vacuous::never in 20 runs: merges\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("exit code %d: nothing says %q in\n%s", code, want, text)
		}
	}
	summary, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"\n| Failed check linearizable | safety violation: linearizable: key x: ", " | 2 of 20 | mixed, seed 1 | ", "\n| guarantee | all runs | node loss |", "so the sweep is at best vacuous: merges"} {
		if !strings.Contains(string(summary), want) {
			t.Errorf("the page lacks %q:\n%s", want, summary)
		}
	}
	raw, err := os.ReadFile(junit)
	if err != nil {
		t.Fatal(err)
	}
	var suites struct {
		Tests    int `xml:"tests,attr"`
		Failures int `xml:"failures,attr"`
		Errors   int `xml:"errors,attr"`
		Suites   []struct {
			Name  string `xml:"name,attr"`
			Cases []struct {
				Name    string `xml:"name,attr"`
				Failure string `xml:"failure"`
			} `xml:"testcase"`
		} `xml:"testsuite"`
	}
	if err := xml.Unmarshal(raw, &suites); err != nil {
		t.Fatal(err)
	}
	if suites.Tests != 41 || suites.Failures != 9 || suites.Errors != 4 || len(suites.Suites) != 2 {
		t.Errorf("JUnit counts %d tests, %d failures, %d errors in %d suites", suites.Tests, suites.Failures, suites.Errors, len(suites.Suites))
	}
	if c := suites.Suites[1].Cases[0]; c.Name != "seed 1" || !strings.Contains(c.Failure, "\nsimulate -scenario mixed -seed 1 -out ") {
		t.Errorf("the first failure is %+v", c)
	}
	if _, text := sweepFolder(t, a, dir, "-scenario mixed -seed 1"); !strings.Contains(text, "\n::error title=mixed%2C seed 1::mixed, seed 1: safety violation: linearizable: ") {
		t.Errorf("no error for one run:\n%s", text)
	}
	f.made = 0
	if code, text := sweepFolder(t, a, t.TempDir(), "-seeds 1-2 -junit /dev/null/x"); code != run.ExitUsage || f.made > 0 || !strings.Contains(text, "with -junit") {
		t.Errorf("a file that cannot be written: exit code %d after %d runs: %s", code, f.made, text)
	}
}
