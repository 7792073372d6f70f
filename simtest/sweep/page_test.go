package sweep

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/tools/browser"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

const markup = `<img src=x onerror="document.title='executed'">`

// twoBugs loses an update with every tenth seed, and panics with seed 7. Every run loses a node, and
// those with odd seeds a region too.
type twoBugs struct{ run.Runner }

func (twoBugs) Recorded(name string) (string, uint64) { return name, 0 }

func (twoBugs) Catalog() []run.Section { return nil }

func (twoBugs) Shrink(run.Request, func() bool, func(*run.Result) bool) (run.Shrunk, error) {
	return run.Shrunk{}, nil
}

func (twoBugs) Run(q run.Request) (*run.Result, error) {
	r := &run.Result{Scenario: q.Scenario, Seed: q.Seed, Events: 100, Trace: "1", Probes: 2, Unreached: []string{"rare path"}, Wall: time.Now().UnixNano() % 1e9}
	r.Design = &run.Design{Doc: markup, Regions: []run.Region{{Name: markup, Zones: []run.Zone{{Name: "a", Nodes: 3}}, Clients: int(q.Seed % 5)}}}
	r.Faults = []run.FaultCount{{Kind: "crash", Fault: "crash n1", Effects: 1}, {Kind: "pause", Fault: "pause n2", Effects: 1}}
	r.Exposures = []run.Exposure{{Failure: run.NodeLoss, AtRisk: true, Impact: figures.Impact{Requests: 10, Answered: int(q.Seed % 11)}}}
	if q.Seed%2 == 1 {
		r.Exposures = append(r.Exposures, run.Exposure{Failure: run.RegionLoss, AtRisk: true})
	}
	r.Verdicts = []run.Verdict{{Check: "register", Verdict: run.WordOK, Consistency: &checker.Consistency{Checked: "linearizable", Tested: "linearizable"}}}
	switch {
	case q.Seed == 7:
		r.Verdicts = []run.Verdict{{Check: "panics", Verdict: run.WordViolation, Summary: markup, Details: []string{markup}}}
	case q.Seed%10 == 0:
		r.Verdicts[0].Verdict, r.Verdicts[0].Summary = run.WordViolation, fmt.Sprintf("lost update of key k%d", q.Seed)
		r.Sketch = &report.Sketch{Caption: markup, Bars: []report.Bar{{Who: markup, Text: markup, End: 1, Class: "wrong"}}}
	}
	if q.Seed == 30 || strings.HasSuffix(q.Scenario, "-shrunk.toml") {
		r.Faults[1].Effects = 0
	}
	if r.Judge(); r.Exit == run.ExitOK || q.Out == "" {
		return r, nil
	}
	if err := os.MkdirAll(q.Out, 0o777); err != nil {
		return nil, err
	}
	return r, os.WriteFile(filepath.Join(q.Out, "index.html"), fmt.Appendf(nil, `<p id="report">seed %d`, q.Seed), 0o666)
}

func quietConsole() *output.Console {
	return &output.Console{Out: io.Discard, Err: io.Discard, Now: time.Now}
}

// sweepTwoBugs sweeps the seeds in shards and then whole, and returns the options of the last sweep.
func sweepTwoBugs(t *testing.T, seeds uint64, shards int) *flags.Options {
	t.Helper()
	o := &flags.Options{Scenarios: []string{"a #b"}, First: 1, Last: seeds, Jobs: 1, Shards: shards}
	o.Out = t.TempDir()
	for o.Shard = 0; o.Shard <= shards; o.Shard++ {
		if _, err := os.Stat(filepath.Join(o.Out, pageName)); err == nil {
			t.Fatal("a shard wrote the page")
		}
		if o.Shard == shards {
			o.Shard, o.Shards, shards = 0, 0, -1
		}
		if _, err := Run(quietConsole(), twoBugs{}, o, "build"); err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// readDocument returns a file of the analysis, without the name of its folder.
func readDocument(t *testing.T, o *flags.Options, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(o.Out, name))
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), o.Out, "OUT")
}

func requireParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("the document lacks %q", part)
		}
	}
}

func TestPageInBrowser(t *testing.T) {
	soak.Slow(t)
	ctx := browser.Start(t)
	page := "file://" + filepath.Join(sweepTwoBugs(t, 50, 0).Out, pageName)
	if err := chromedp.Do(ctx, chromedp.EmulateViewport(380, 700), chromedp.Navigate(page), chromedp.WaitVisible(chromedp.CSS("#verdict"))); err != nil {
		t.Fatal(err)
	}
	requireParts(t, browser.Eval[string](ctx, t, `document.body.innerText`), "44 of 50 runs passed", "5.1 No linearization", "The example violates linearizability.", "5 × safety violation",
		"10 % of 50 runs", "seed 30, with 1 fault", "4,950 passing runs", "with 99 % confidence", markup, "1 of 2 probes")
	if !browser.Eval[bool](ctx, t, `getComputedStyle(document.body).margin == "0px" && document.images.length == 0 && document.documentElement.scrollWidth <= innerWidth`) {
		t.Error("the page has no style, has interpreted a run's text, or is too wide for a phone")
	}
	const followAll = `[...document.querySelectorAll('a[href^="#"]')].filter(a => { a.click(); return !document.querySelector(":target")?.checkVisibility() }).map(a => a.hash)`
	if broken := browser.Eval[[]string](ctx, t, followAll); len(broken) > 0 {
		t.Errorf("these links show nothing: %v", broken)
	}
	example := browser.Eval[string](ctx, t, `document.querySelector(".matrix .violated a").click(), document.querySelector(":target").innerText`)
	requireParts(t, example, "-scenario 'a #b' -seed 10")
	links := browser.Eval[[]string](ctx, t, `[...document.querySelectorAll("#failures a")].map(a => a.href)`)
	var reports []string
	for _, link := range links {
		if err := chromedp.Do(ctx, chromedp.Navigate(link), chromedp.WaitVisible(chromedp.CSS("#report"))); err != nil {
			t.Fatal(err)
		}
		reports = append(reports, browser.Eval[string](ctx, t, `document.body.innerText`))
	}
	if !slices.Equal(reports, []string{"seed 30", "seed 7"}) {
		t.Errorf("the findings link to the reports of %v", reports)
	}
}

func TestDocumentDoesNotDependOnShards(t *testing.T) {
	// There are more failures than a divided sweep writes reports for.
	whole := sweepTwoBugs(t, 250, 0)
	for _, shards := range []int{1, 7} {
		divided := sweepTwoBugs(t, 250, shards)
		for _, name := range []string{pageName, markdownName} {
			if readDocument(t, whole, name) != readDocument(t, divided, name) {
				t.Errorf("%s differs with %d shards", name, shards)
			}
		}
	}
}

func TestAllFormsHaveTheMatrix(t *testing.T) {
	o := sweepTwoBugs(t, 50, 0)
	markdown := readDocument(t, o, markdownName)
	requireParts(t, markdown, "| Linearizability | ✕ 5 of 49 | ✕ 5 of 49 | untested | ✓ 24 | untested |")
	if strings.Contains(markdown, "<img") {
		t.Error("a run's text is markup in the short form")
	}
	var lines strings.Builder
	console := quietConsole()
	console.Out, o.JSON = &lines, true
	if _, err := Run(console, twoBugs{}, o, "build"); err != nil {
		t.Fatal(err)
	}
	requireParts(t, lines.String(), `{"failure":"zone loss","status":"untested"},{"failure":"region loss","status":"held","held":24,"example":{"scenario":"a #b","seed":1}}`)
}

func TestShrinkingShowsTheNeededFaults(t *testing.T) {
	o := sweepTwoBugs(t, 50, 0)
	requireParts(t, readDocument(t, o, pageName), "Each failed run had crash (also in 45 of the 45 others).", "-seeds 1-50 -shrink")
	if _, err := Shrink(quietConsole(), twoBugs{}, o, "build"); err != nil {
		t.Fatal(err)
	}
	requireParts(t, readDocument(t, o, pageName), "seed 10, shrunk, with 1 fault", "The example needs those that remain.", `-10-shrunk/index.html"`)
}

func TestPageOfLargeShardedSweep(t *testing.T) {
	soak.Slow(t)
	text := readDocument(t, sweepTwoBugs(t, manyRuns, 3), pageName)
	requireParts(t, text, "1,000 × safety violation", "seed 30, with 1 fault", `-30/index.html"`, `-7/index.html"`, "✓ 4,999", "bar bar-wrong")
	if small := readDocument(t, sweepTwoBugs(t, 50, 0), pageName); len(text) > len(small)+1000 {
		t.Errorf("the page has %d bytes, and that of 50 runs %d", len(text), len(small))
	}
}

func TestGeneralize(t *testing.T) {
	one := run.Signature(run.ExitSafety, "register", `not linearizable: 1 problem on 1 key (of 3 keys), "a" at T+1.5s`)
	if many := run.Signature(run.ExitSafety, "register", `not linearizable: 12 problems on 2 keys (of 9 keys), "b c" at T+20s`); one != many {
		t.Errorf("%q and %q differ", one, many)
	}
	if other := run.Signature(run.ExitSafety, "register", "not serializable: 1 problem on 1 key"); one == other {
		t.Errorf("different messages are both %q", one)
	}
}
