package recheck

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// Parts of the file of a stored run.
const (
	seeded     = "seed = 1\n"
	failedRun  = "[origin]\noutcome = 'safety violation'\ncheck = 'a'\nsignatures = ['safety violation: a: ']\ntrace = 'stored'\n"
	keptRate   = "[origin.rate]\nruns = 9\nreached = 9\nfailed = 9\n"
	withScript = "script = [{name = 'a.sql', text = 'bug'}, {name = 'b.sql', text = 'same'}]\n"
)

func from(scenario string) string { return "[origin.original]\nscenario = '" + scenario + "'\n" }

// chdirToFiles changes to a new folder with the files. $PWD in their texts stands for that folder.
func chdirToFiles(t *testing.T, files map[string]string) {
	dir, tree := t.TempDir(), fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "$PWD", dir))}
	}
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
}

// loaded describes the cases and the errors of a source.
func loaded(source, scripts string) string {
	tests := func(string) (*Case, error) { return &Case{Subject: &scripted{}}, nil }
	cases, errs := Loader{Runner: harness.Runner{Library: &toy{}}, Tests: tests, Scripts: scripts}.loadAll(source)
	text := fmt.Sprintf("cases %d, errors %d: %v\n", len(cases), len(errs), errs)
	for _, c := range cases {
		text += fmt.Sprintf("%s, siblings %d: %s\n", c.Source, len(c.siblings), strings.Join(c.notes, " "))
		if s, ok := c.Subject.(*scenario); ok {
			text += fmt.Sprintf("runs until %v with %v\n", s.until, spec.SectionOf[*workload](s.spec).Script)
		}
		if o, ok := c.Original.(*original); ok {
			text += fmt.Sprintf("sweeps %s with %v, pinned %v\n", c.originalName(), spec.SectionOf[*workload](o.written).Script, c.Pinned)
		} else {
			text += c.whyNoOriginal()
		}
		if r := c.originalRate(); r != nil {
			text += fmt.Sprintf("rate %d of %d, some run needs %q\n", r.Failed, r.Runs, r.SomeRun)
		}
	}
	return text
}

func TestStoredRunIsLoadedWithItsFlagsAndItsOriginal(t *testing.T) {
	for _, c := range []struct {
		name, file string
		want       []string
	}{
		{"plain", seeded + failedRun + from("toy"), []string{"run, siblings 0: \n", "sweeps toy ", "!rate"}},
		{"kept", seeded + failedRun + from("../toy.toml") + strings.Replace(keptRate, ".", ".original.", 1), []string{"sweeps toy.toml", "rate 9 of 9"}},
		{"no seed", "", []string{"records no seed"}},
		{"no origin", seeded, []string{"cases 1, errors 0", "the file names none"}},
		{"flags", seeded + failedRun + "flags = ['-duration=1m', '-until=5s', '-fork=1:2']", []string{"until 5s", "had -fork=1:2, which these runs lack"}},
		{"bad flag", seeded + failedRun + "flags = ['-until=0s']", []string{"-until=0s is not after the start"}},
		{"session", seeded + "session = true", []string{harness.SessionCaveat}},
		{"missing original", seeded + failedRun + from("moved.toml"), []string{"errors 0", "was not swept: the file is missing"}},
		{"original on real nodes", seeded + failedRun + from("toy") + "flags = ['-real']", []string{"was not swept: it needs -real"}},
		{"original is a run", seeded + failedRun + from(run.PinnedFile), []string{"was not swept: it is a stored run"}},
		{"Go tests", "[test]", []string{"cases 1, errors 0", "!runs until"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			chdirToFiles(t, map[string]string{"toy.toml": "", "run/scenario.toml": c.file})
			expectParts(t, loaded("run", ""), c.want...)
		})
	}
}

func TestPresentScriptsReplaceTheStoredCopies(t *testing.T) {
	stored := seeded + withScript + failedRun
	chdirToFiles(t, map[string]string{
		"shop/toy.toml": strings.Replace(withScript, "bug", "own", 1), "toy.toml": "", "plain.toml": seeded,
		"shop/run.toml": stored + from("toy.toml"), "shop/a.sql": "fixed", "shop/b.sql": "same",
		"shop/edited.toml": stored + "scripts-hash = 'former'\n" + from("toy.toml"),
		"same/run.toml":    stored, "same/a.sql": "bug",
		"moved/toy.toml": withScript, "moved/a.sql": "moved", "other/a.sql": "other",
		"lost/run.toml": stored, "lost/absolute.toml": strings.Replace(stored, "a.sql", "$PWD/other/a.sql", 1),
	})
	for _, c := range []struct {
		source, scripts string
		want            []string
	}{
		{"shop/run.toml", "", []string{"was stored: shop/a.sql", "0s with [{a.sql fixed} {b.sql same}]", "sweeps shop/toy.toml with [{a.sql own}", "pinned [script]", "!stored copies"}},
		{"shop/edited.toml", "", []string{"have been edited", "0s with [{a.sql bug}", "sweeps shop/toy.toml with [{a.sql own}", "pinned []"}},
		{"same/run.toml", "", []string{"The stored copies of b.sql are used", "!Changed since"}},
		{"lost/run.toml", "", []string{"The stored copies of a.sql, b.sql are used"}},
		{"lost/absolute.toml", "", []string{"a.sql other}"}},
		{"shop/run.toml", "moved", []string{"0s with [{a.sql moved}", "sweeps moved/toy.toml", "!no effect"}},
		{"shop/run.toml", "other", []string{"sweeps shop/toy.toml with [{a.sql other} {b.sql same}]"}},
		{"shop/run.toml", "lost", []string{"lost has none of a.sql, b.sql"}},
		{"plain.toml", "other", []string{"-scripts has no effect"}},
	} {
		t.Run(c.source+" "+c.scripts, func(t *testing.T) { expectParts(t, loaded(c.source, c.scripts), c.want...) })
	}
}

// sweepOf returns the results of a sweep of the toy whose runs follow a script.
func sweepOf(script string, lineage *run.Lineage) (lines string) {
	for i := range script {
		r := trialOfLetter(script[i]).Result
		r.Scenario, r.Seed, r.Unreached, r.Lineage, r.Obligations = "toy", uint64(i+1), []string{"idle"}, lineage, nil
		r.Origin = &spec.Origin{}
		line, _ := json.Marshal(map[string]any{"trial": map[string]any{"scenario": r.Scenario, "seed": r.Seed}, "result": r})
		lines += string(line) + "\n"
	}
	return lines
}

func TestFolderYieldsEachFailureOnceWithTheRateOfItsSweep(t *testing.T) {
	const results = "/sweep-build.jsonl"
	failed, sweep := seeded+failedRun, sweepOf("F.FVF", nil)
	chdirToFiles(t, map[string]string{
		"sweep" + results: sweep, "sweep/1/scenario.toml": failed + from("toy"), "sweep/3/scenario.toml": failed + from("toy"),
		"old" + results: sweep, "old/1/scenario.toml": failed,
		"search" + results: sweepOf("F.F", &run.Lineage{}), "search/1/scenario.toml": failed + from("toy"),
		"derived" + results: sweep, "derived/1/scenario.toml": failed + from("../../passed/toy.toml"),
		"kept" + results: sweep, "kept/a.toml": failed + keptRate + from("toy"), "kept/below/b.toml": failed + keptRate,
		"shard" + results: sweepOf("F.FOVU", nil),
		"damaged/a.toml":  failed + "flags = 1", "damaged/b.toml": seeded,
		"passed/toy.toml": "", "passed/1/scenario.toml": seeded + "origin.outcome = 'ok'", "passed/2/scenario.toml": seeded + "origin.outcome = 'vacuous'",
		"passed/3/scenario.toml": seeded + "clocks.offsets = ['0s']", "passed/3/results.json": `{"Verdicts": [{"Valid": "ok"}]}`,
	})
	for source, want := range map[string][]string{
		"sweep":   {"cases 1, errors 0", "siblings 1", `rate 2 of 4, some run needs ["probe: writes"]`},
		"sweep/3": {"siblings 0", "rate 2 of 4"},
		"old":     {"sweeps toy ", "rate 2 of 4"},
		"search":  {"cases 1, errors 0", "!rate"},
		"derived": {"sweeps passed/toy.toml", "!rate"},
		"kept":    {"cases 2, errors 0", "!rate"},
		"shard":   {"errors 3", "seed 1 (safety violation) has no folder", "seed 4 (safety violation)", "seed 6 (unknown)"},
		"damaged": {"cases 1, errors 1", "a.toml"},
		"passed":  {"cases 0, errors 1", "has no stored failure"},
	} {
		t.Run(source, func(t *testing.T) { expectParts(t, loaded(source, ""), want...) })
	}
}

func TestReducedFormFollowsOnlyEditsThatCouldFixTheBug(t *testing.T) {
	y := &toy{}
	parse := func(text string) *original {
		s, err := spec.Parse(text, y.defaults())
		if err != nil {
			t.Fatal(err)
		}
		return &original{written: s, system: y}
	}
	// Keep has pinned "case" and the bound of liveness, whose check has failed.
	const before = "case = 'all'\nchecks.liveness = '9s'\n"
	for _, c := range []struct {
		name, original string
		isKept         bool
		want           []string
	}{
		{"no edit", before + "doc = 'a label'\ntuning = []", true, []string{"notes [], pinned [checks.liveness case], tolerances []"}},
		{"a setting", before + "isolation = 'high'", true, []string{"all runs use its values: isolation.", `isolation = "high"`, "!ignores"}},
		{"a refused setting", before + "isolation = 'wrong'", true, []string{"ignores these edits of toy: isolation.", `isolation = ""`}},
		{"the load", before + "duration = '1m'", true, []string{"ignores these edits of toy: duration.", `duration = "20s"`}},
		{"a pinned tolerance", strings.Replace(before, "9s", "1m", 1), true, []string{"edits of toy: checks.liveness.", "tolerances [checks.liveness]"}},
		{"the folder of a run", before + "isolation = 'high'", false, []string{"notes [], pinned [checks.liveness isolation case], tolerances []"}},
	} {
		stored := y.scenario(t, "")
		k := &Case{Subject: stored, Origin: &spec.Origin{Check: "liveness", Original: &spec.Original{Scenario: "toy"}}}
		if c.isKept {
			k.Origin.Original.Pinned = parse(before).pinsOf(stored)
		}
		k.followEdits(parse(c.original))
		text := fmt.Sprintf("notes %v, pinned %v, tolerances %v\n%s", k.notes, k.Pinned, k.tolerances, textOf(k.Subject))
		t.Run(c.name, func(t *testing.T) { expectParts(t, text, c.want...) })
	}
}
