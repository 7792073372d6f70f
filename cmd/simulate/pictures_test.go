package main

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"simulacrum/internal/tools/browser"
)

// These commands make the pictures in docs. The second takes about 25 processor minutes, unless it
// names one experiment, as in -run TestCharts/rebalancing.
//
//	go test ./cmd/simulate -run TestManual -update-pictures -timeout 1h
//	go test ./cmd/simulate -run TestCharts -update-pictures -timeout 1h
var updatePictures = flag.Bool("update-pictures", false, "make the pictures of the manual again")

// picture is a screenshot of the result of a command whose outcome TestManual checks.
type picture struct {
	name     string // in docs
	page     string
	command  string
	result   string // below simulate-out: an HTML file, or a run for the viewer
	selector string // the element to show; "" is the top of the page
	height   int64
}

var pictures = []picture{
	{"showcase.png", "README.md", "simulate -scenario showcase -seed 1", "showcase-1/index.html", "#rate", 900},
	{"view.png", "README.md", "simulate -scenario examples/booking/booking.toml -seed 1", "booking-1", "", 800},
	{"sweep.png", "docs/tutorial.md", "simulate -scenario examples/store/store.toml -seeds 1-6", "index.html", "#finding-1", 620},
	{"analysis.png", "docs/verdicts.md", "simulate -scenario all -seeds 1-2", "index.html", "section#matrix", 900},
	{"report.png", "docs/verdicts.md", "simulate -seed 1", "default-1/index.html", "", 900},
	{"spacetime.png", "docs/verdicts.md", "simulate -seed 1", "default-1/index.html", "#space-time", 900},
	{"compare.png", "docs/database.md", "simulate compare examples/survival/zone.toml examples/survival/region.toml", "compare-zone-region/index.html", "", 900},
}

// take writes the picture. Its command has run in dir.
func (p picture) take(t *testing.T, dir string) {
	tab := viewPage{browser.Start(t), t}
	tab.do(chromedp.EmulateViewport(1200, p.height))
	if filepath.Ext(p.result) == ".html" {
		tab.do(chromedp.Navigate("file://" + filepath.Join(dir, "simulate-out", p.result)))
	} else {
		tab.do(chromedp.Navigate(startViewer(t, dir, "simulate view simulate-out/"+p.result).url))
		tab.await(`$("verdict").innerText.includes("violation")`)
		tab.await(`moment?.event == run.violations[0].event && $("chain").querySelectorAll(".item").length > 2 && exact?.key == stateKey()`)
	}
	capture := chromedp.CaptureScreenshot()
	if p.selector != "" {
		capture = chromedp.Screenshot(p.selector)
	}
	image, err := chromedp.Run(tab.ctx, capture)
	if err != nil {
		t.Fatal(err)
	}
	saveIn(t, filepath.Join(repositoryRoot, "docs"), p.name, string(image))
}

// TestPictures checks that each screenshot is on a page, and comes from a command that the page runs.
func TestPictures(t *testing.T) {
	var made []string
	for _, page := range manualPages(t) {
		var commands []string
		for _, b := range page.blocks {
			for _, e := range b.unadapted().examples() {
				commands = append(commands, e.command)
			}
		}
		text := strings.Join(page.lines, "\n")
		for _, p := range pictures {
			if p.page == page.name && slices.Contains(commands, p.command) && strings.Contains(text, p.name) {
				made = append(made, filepath.Join(repositoryRoot, "docs", p.name))
			}
		}
	}
	slices.Sort(made)
	stored, err := filepath.Glob(filepath.Join(repositoryRoot, "docs/*.png"))
	if err != nil || !slices.Equal(stored, made) {
		t.Errorf("docs has %v, but the pages show and make %v (%v)", stored, made, err)
	}
}

// TestCharts checks that each chart belongs to a built-in experiment, or to one of the examples: the
// chart a-b.svg to examples/a/b.toml. With -update-pictures it runs the experiment, whose expectations
// must hold, and copies its chart.
func TestCharts(t *testing.T) {
	folder := filepath.Join(repositoryRoot, "docs/charts")
	charts, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	for _, chart := range charts {
		name := strings.TrimSuffix(chart.Name(), ".svg")
		t.Run(name, func(t *testing.T) {
			experiment := name
			_, err := os.Stat(filepath.Join(repositoryRoot, "cmd/simulate/internal/experiments", name+".toml"))
			if err != nil {
				experiment = "examples/" + strings.Replace(name, "-", "/", 1) + ".toml"
				_, err = os.Stat(filepath.Join(repositoryRoot, experiment))
			}
			if err != nil {
				t.Fatalf("no experiment makes this chart: %v", err)
			}
			if !*updatePictures {
				return
			}
			dir := newcomerFolder(t)
			example{command: "simulate experiment " + experiment}.run(t, dir, 0)
			image, err := os.ReadFile(filepath.Join(dir, "simulate-out", "experiment-"+name, "chart.svg"))
			if err != nil {
				t.Fatal(err)
			}
			saveIn(t, folder, chart.Name(), string(image))
		})
	}
}
