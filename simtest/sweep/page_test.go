package sweep

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"simulacrum/internal/soak"
	"simulacrum/internal/tools/browser"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

const markup = `<img src=x onerror="document.title='executed'">`

// twoBugs loses an update with every tenth seed, and panics with seed 7.
type twoBugs struct{ run.Runner }

func (twoBugs) Recorded(name string) (string, uint64) { return name, 0 }

func (twoBugs) Catalog() []run.Section { return nil }

func (twoBugs) Run(q run.Request) (*run.Result, error) {
	r := &run.Result{Scenario: q.Scenario, Seed: q.Seed, Events: 100, Trace: "1", Probes: 2, Unreached: []string{"rare path"}}
	r.Faults = []run.FaultCount{{Kind: "crash", Effects: 1}, {Kind: "pause", Effects: 1}}
	switch {
	case q.Seed == 7:
		r.Verdicts = []run.Verdict{{Check: "panics", Verdict: run.WordViolation, Summary: markup}}
	case q.Seed%10 == 0:
		r.Verdicts = []run.Verdict{{Check: "register", Verdict: run.WordViolation, Summary: fmt.Sprintf("lost update of key k%d", q.Seed)}}
	}
	if q.Seed == 30 {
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

// sweepPage sweeps the seeds in shards and then whole, and returns the path of the page.
func sweepPage(t *testing.T, seeds uint64, shards int) string {
	t.Helper()
	o := flags.Options{Scenarios: []string{"a #b"}, First: 1, Last: seeds, Jobs: 1, Shards: shards}
	o.Out = t.TempDir()
	name := filepath.Join(o.Out, "index.html")
	for o.Shard = 0; o.Shard <= shards; o.Shard++ {
		if _, err := os.Stat(name); err == nil {
			t.Fatal("a shard wrote the page")
		}
		if o.Shard == shards {
			o.Shard, o.Shards, shards = 0, 0, -1
		}
		if _, err := Run(&output.Console{Out: io.Discard, Err: io.Discard, Now: time.Now}, twoBugs{}, &o, "build"); err != nil {
			t.Fatal(err)
		}
	}
	return name
}

func TestPageInBrowser(t *testing.T) {
	soak.Slow(t)
	ctx := browser.Start(t)
	if err := chromedp.Do(ctx, chromedp.Navigate("file://"+sweepPage(t, 50, 0)), chromedp.WaitVisible(chromedp.CSS("#verdict"))); err != nil {
		t.Fatal(err)
	}
	text := browser.Eval[string](ctx, t, `document.body.innerText`)
	for _, want := range []string{"44 of 50 runs passed; the others have 2 signatures", "5 × safety violation", "10 % of 50 runs", "seed 30 (faults: 1", "4950 passing runs", "with 99 % confidence", markup, "1 of 2 probes"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q:\n%s", want, text)
		}
	}
	if !browser.Eval[bool](ctx, t, `getComputedStyle(document.body).margin == "0px" && document.images.length == 0 && document.documentElement.scrollWidth <= innerWidth`) {
		t.Error("the page has no style, has interpreted a run's text, or is too wide")
	}
	link := browser.Eval[string](ctx, t, `document.querySelector("#failures a").href`)
	if err := chromedp.Do(ctx, chromedp.Navigate(link), chromedp.WaitVisible(chromedp.CSS("#report"))); err != nil {
		t.Fatal(err)
	}
	if got := browser.Eval[string](ctx, t, `document.body.innerText`); got != "seed 30" {
		t.Errorf("the first group links to the report of %s", got)
	}
}

func TestPageOfLargeShardedSweep(t *testing.T) {
	soak.Slow(t)
	text, err := os.ReadFile(sweepPage(t, manyRuns, 3))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{fmt.Sprint(manyRuns/10, " × safety violation"), "seed 30 (faults: 1", `-30/index.html"`, `-7/index.html"`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if len(text) > 30_000 {
		t.Errorf("the page has %d bytes", len(text))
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
