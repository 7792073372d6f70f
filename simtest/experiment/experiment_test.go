package experiment

import (
	"encoding/xml"
	"os"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

const toyExperiment = `name = "speed"
doc = "Throughput by latency."
seeds = 2
warmup = "2s"
timelines = ["throughput"]
[scenario]
duration = "5s"
faults = { families = [], from = "1s", to = "1s" }
knobs = { perturb = false }
topology.region = [{ name = "east", nodes = 1 }, { name = "west", nodes = 1 }]
[[vary]]
name = "clients"
key = "topology.region.clients"
values = [1, 2]
[[vary]]
name = "speed"
[[vary.case]]
label = "slow"
set.knobs.set.latency = 100
[[vary.case]]
label = "fast"
set.knobs.set.latency = 50
[[measure]]
metric = "throughput"
[[measure]]
name = "west"
metric = "throughput"
region = "west"
phase = "end"
[[phase]]
name = "end"
from = "4s"
to = "5s"
[quick]
only = { clients = ["1"] }
`

const expectThroughput = "[[expect]]\nmeasure = \"throughput\"\n"

func TestExperiment(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	out, _ := simulate(t, run.ExitOK, "experiment speed")
	contains(t, out, "speed: 8 runs: ok", "1 slow 20.0 ± 0.0 op/s 10.0 ± 0.0 op/s", "2 fast 80.0 ± 0.0 op/s 40.0 ± 0.0 op/s")
	contains(t, read(t, "simulate-out/experiment-speed/results.csv"), `"2, slow",2,slow,west,throughput,,west,end,op/s,2,20,0`)
	out, _ = simulate(t, run.ExitOK, "experiment -quick speed")
	contains(t, out, "speed (quick): 2 runs: ok", "with one seed")
	out, _ = simulate(t, run.ExitOK, "experiment -list")
	contains(t, out, "speed Throughput by latency.", "write-amplification")
}

func TestPicture(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	text := strings.Replace(toyExperiment, "seeds = 2", `chart = ["west", "throughput over time"]`, 1)
	write(t, "e.toml", strings.Replace(text, `label = "fast"`, `label = "<fast>"`, 1))
	simulate(t, run.ExitOK, "experiment e.toml")
	svg := read(t, "simulate-out/experiment-speed/chart.svg")
	if err := xml.Unmarshal([]byte(svg), new(struct{})); err != nil {
		t.Fatal(err)
	}
	contains(t, svg, "west, by speed", "40.0 ± 0.0 op/s", "throughput over time", "2, &lt;fast&gt;")
	if n := strings.Count(svg, `class="line"`); n != 4 {
		t.Errorf("%d lines for four variants", n)
	}
}

// Both variants stall from T+4s to T+6s, but only the shorter one is measured then.
func TestLastSeconds(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "base.toml", toyScenario+"stall = 2\n")
	write(t, "e.toml", `name = "e"
base = "base.toml"
last = "4s"
vary = [{ key = "duration", values = ["8s", "12s"] }]
measure = [{ metric = "longest-outage" }]`)
	out, _ := simulate(t, run.ExitOK, "experiment e.toml -quick")
	contains(t, out, "8s 2.00 s 12s 0 s", "over the last 4 s of each scenario")
}

func TestExpectations(t *testing.T) {
	soak.Slow(t)
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		expect, flags, verdict string
		exit                   int
	}{
		{"min = 20\nmax = 80", " -jobs 0", verdictNotJudged, run.ExitVacuous},
		{"min = 20\nmax = 80", "", verdictMet, run.ExitOK},
		{"min = 21", "", verdictFailed, ExitExpectation},
		{"max = 79.5", "", verdictFailed, ExitExpectation},
		{"min = 40\nwhere = { speed = \"fast\" }", "", verdictMet, run.ExitOK},
		{"min = 2\nmax = 2\nrelative-to = { speed = \"slow\" }", "", verdictMet, run.ExitOK},
		{"max = 1.9\nrelative-to-measure = \"west\"", "", verdictFailed, ExitExpectation},
		{`rises-along = "speed"`, "", verdictMet, run.ExitOK},
		{`falls-along = "clients"`, "", verdictFailed, ExitExpectation},
		{"rises-along = \"speed\"\nrelative-to-measure = \"west\"", "", verdictFailed, ExitExpectation}, // it is constant
		{`falls-along = "clients"`, " -quick", verdictSkipped, run.ExitOK},
		{"min = 0\nrelative-to-measure = \"errors\"\n[[measure]]\nmetric = \"errors\"", "", verdictNoData, run.ExitVacuous},
		{"min = 0\n[[measure]]\nmetric = \"p50\"\noperation = \"typo\"", "", verdictMet, run.ExitVacuous},
		{"min = 21\n[quick.scenario.knobs.set]\ncorrupt = 1", " -quick", verdictFailed, run.ExitSafety},
	} {
		write(t, "e.toml", toyExperiment+expectThroughput+c.expect)
		if f := simulateJSON(t, c.exit, "experiment e.toml"+c.flags).Expectations[0]; f.Verdict != c.verdict {
			t.Errorf("%s: %+v, want %s", c.expect, f, c.verdict)
		}
	}
}

func TestBaseIsRelativeToTheFile(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "dir/base.toml", toyScenario)
	write(t, "dir/e.toml", `name = "e"
base = "base.toml"
vary = [{ key = 'knobs.set."latency"', values = [100, 200], labels = ["1+", "1-"] }]
measure = [{ metric = "p50" }]`)
	out, _ := simulate(t, run.ExitOK, "experiment dir/e.toml -quick")
	contains(t, out, "1+ 100 ms 1- 200 ms")
}

func TestBadExperiments(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct{ old, new, want string }{
		{`name = "speed"`, `name = "../x"`, "e.toml:1: name"},
		{"seeds = 2", "sedes = 2", "e.toml:3: unknown key sedes: use one of name, doc"},
		{"seeds = 2", `seeds = "2"`, "e.toml:3: seeds must be an integer"},
		{`["throughput"]`, `["p50"]`, `e.toml:5: "p50" has no timeline`},
		{"seeds = 2", `chart = ["east"]`, `e.toml:3: unknown chart "east": use some of ["throughput" "west" "throughput over time"]`},
		{"seeds = 2", `last = "-1s"`, "e.toml:3: "},
		{"[1, 2]", "[1, 1]", "e.toml:11: label"},
		{"[1, 2]", "[]", "e.toml:11: [[vary]] needs"},
		{"[1, 2]", "[1, -2]", `variant "-2, slow"`},
		{"region.clients", "region.client", "unknown key topology.region.client"},
		{"topology.region.clients", "duration.x", "duration is not a table"},
		{"topology.region.clients", "a b", "write a key of the scenario"},
		{`metric = "throughput"`, `metric = "speed"`, `e.toml:24: unknown metric "speed"`},
		{"\"throughput\"\nregion", "\"retries\"\nregion", "not measured by region"},
		{`phase = "end"`, `phase = "start"`, "e.toml:29: unknown phase"},
		{`to = "5s"`, `to = "6s"`, "after the duration"},
		{`["1"]`, `["3"]`, `clients has no value "3"`},
		{"[quick]", expectThroughput + "[quick]", "e.toml:34: [[expect]] needs"},
		{"[quick]", expectThroughput + "minimum = 1\n[quick]", "e.toml:36: unknown key expect.minimum"},
		{"[quick]", expectThroughput + "min = nan\n[quick]", "must be numbers"},
		{"[quick]", expectThroughput + "min = 1\nwhere = { sped = \"slow\" }\n[quick]", `unknown axis "sped"`},
		{"[quick]", expectThroughput + "min = 1\nwhere.speed = \"slow\"\nrelative-to.speed = \"slow\"\n[quick]", "compared with itself"},
		{"[quick]", expectThroughput + "rises-along = \"speed\"\nwhere.speed = \"slow\"\n[quick]", "at least two values"},
		{"[quick]", "[[published]]\nmeasure = \"west\"\nfigure = \"1\"\n[quick]", "its source"},
	} {
		write(t, "e.toml", strings.Replace(toyExperiment, c.old, c.new, 1))
		_, errs := simulate(t, run.ExitUsage, "experiment e.toml")
		contains(t, errs, c.want)
	}
}

func TestPageEscapesText(t *testing.T) {
	t.Chdir(t.TempDir())
	const markup = "<script>x</script>"
	text := strings.NewReplacer("Throughput by latency.", markup, "slow", markup, "\nname = \"west\"", "\nname = \""+markup+`"`).Replace(toyExperiment)
	write(t, "e.toml", `notes = "`+markup+"\"\n"+text+expectThroughput+"min = 1\ndoc = \""+markup+`"`)
	simulate(t, run.ExitOK, "experiment e.toml -quick")
	page := read(t, "simulate-out/experiment-speed-quick/index.html")
	contains(t, page, "&lt;script&gt;", `<rect width="100%"`, `<rect width="50%"`, `<path d="M`)
	for _, bad := range []string{"<script", "ZgotmplZ", "NaN", "http:", "https:"} {
		if strings.Contains(page, bad) {
			t.Errorf("the page contains %q", bad)
		}
	}
}

func TestDocumentedExperiment(t *testing.T) {
	_, example, _ := strings.Cut(read(t, "../../docs/reference/scenarios.md"), "```toml by=simtest/experiment/experiment_test.go\n")
	example, _, _ = strings.Cut(example, "```")
	if _, err := parseDefinition(example); err != nil {
		t.Errorf("%v in\n%s", err, example)
	}
}

func FuzzParseDefinition(f *testing.F) {
	f.Add(toyExperiment + expectThroughput + `rises-along = "speed"`)
	if text, err := os.ReadFile("../../cmd/simulate/internal/experiments/parallel-commits.toml"); err == nil {
		f.Add(string(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := parseDefinition(text)
		if err != nil {
			return
		}
		if n := len(d.combinations(true)); n == 0 || n > maxVariants {
			t.Errorf("a valid experiment has %d variants", n)
		}
	})
}
