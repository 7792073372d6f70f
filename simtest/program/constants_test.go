package program

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// constantsScenario writes a scenario of testdata/constants, and returns its file.
func constantsScenario(t *testing.T, rest string) string {
	t.Helper()
	dir, err := filepath.Abs("testdata/constants")
	if err != nil {
		t.Fatal(err)
	}
	return writeProgramTable(t, "package = "+strconv.Quote(dir)+"\n"+rest)
}

// writeProgramTable writes a short scenario without faults that has this [program], and returns its file.
func writeProgramTable(t *testing.T, table string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "constants.toml")
	if err := os.WriteFile(file, []byte("duration = '10s'\n[faults]\nfamilies = []\n[program]\n"+table), 0o666); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestConstantsAreDrawnReportedAndReplayed(t *testing.T) {
	soak.Slow(t)
	file := constantsScenario(t, `[program.constants]
"limits.Gap" = ["default", 7]
"example.test/constants/limits.Timeout" = ["50 * time.Millisecond", 9]
"main.second" = [8, 9]
"main.slots" = [2, 3]
"main.odd" = [7, 7]
"main.label" = '"new"'
"main.retries" = [10, 20]
"main.verbose" = true
"main.queue.batch.size" = [11, 12]
[vary.choices]
flag = ['program.args = ["-a"]', 'program.args = ["-b"]']`)
	runner, builds := With(simtest.Systems{}), len(loaded.all)
	var logs string
	for seed := uint64(1); seed <= 10; seed++ {
		r, err := runner.Run(run.Request{Scenario: file, Seed: seed, Out: t.TempDir()})
		if err != nil {
			t.Fatal(err)
		}
		log := logOf(t, r, "n1")
		logs += log
		const change = "the program is changed: limits.Gap = 7 instead of 5000"
		page, _ := os.ReadFile(fileOf(t, r, "index.html"))
		if changed := strings.Contains(log, "gap 8 "); changed != slices.Contains(r.Remarks, change) || changed != strings.Contains(string(page), change) {
			t.Errorf("seed %d reports %q for:\n%s", seed, r.Remarks, log)
		}
		// Another seed would draw other values if the stored run did not pin them.
		replay, err := runner.Run(run.Request{Scenario: fileOf(t, r, run.PinnedFile), Seed: seed + 1})
		if err != nil || !slices.Equal(replay.Remarks, r.Remarks) {
			t.Fatalf("seed %d had %q, and its replay: %+v, %v", seed, r.Remarks, replay, err)
		}
	}
	for _, want := range []string{
		"gap 5001", "gap 8", "timeout 50ms", "timeout 9ns", "enumeration 0 8 2", "enumeration 0 9 2", "slots 2 half 3.5", "slots 3 half 3.5",
		"derived 20 true new", "derived 40 true new", "batch 11", "batch 12", "args [-a]", "args [-b]",
	} {
		if !strings.Contains(logs, want) {
			t.Errorf("no seed printed %q", want)
		}
	}
	if n := len(loaded.all) - builds; n > 2 {
		t.Errorf("%d builds, but only the two array sizes need their own", n)
	}
}

func TestWrongConstantsAndVersionsAreRefused(t *testing.T) {
	soak.Slow(t)
	for _, c := range [][2]string{
		{`constants = {"main.retrys" = 1}`, "closest names are example.test/constants.retries"},
		{`constants = {"bounds.Gap" = 1}`, "no such package: the closest names are example.test/constants/limits.Gap"},
		{`constants = {"main.retries" = [1, 300]}`, `"main.retries" = 1, 300 does not compile`},
		{`constants = {"limits.Gap" = 1, "constants/limits.Gap" = 2}`, "are the same"},
		{`constants = {"limits.Timeout" = "50ms"}`, "50 * time.Millisecond"},
		{`constants = {"retries" = 1}`, "write its package"},
		{`constants = {"main.retries" = []}`, "at least one"},
		{`drawn = {"main.retries" = 1}`, "do not list"},
		{`versions = [{since = "v1"}]`, "no exact version"},
		{`library = "example.test/lib@latest"`, "exact version"},
		{"library = 'example.test/lib@v1.0.0'\nversions = [{since = '1.0'}]", "not a version"},
		{"library = 'example.test/lib@v1.0.0'\nversions = [{since = 'v2', before = 'v1'}]", "the lower one"},
	} {
		err := With(simtest.Systems{}).Check(run.Request{Scenario: constantsScenario(t, c[0]), Seed: 1})
		if err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want %q", c[0], err, c[1])
		}
	}
}

func TestVersionSelectsSettings(t *testing.T) {
	file := writeProgramTable(t, `package = "example.test/server@v1.7.0"
upgrades = ["example.test/server@v1.10.0"]
args = ["-all"]
versions = [{before = "v1.6", args = ["-old"], constants = {"main.old" = 1}}, {since = "v1.6", args = ["-new"]}]`)
	for version, want := range map[string]string{"": "-new", "v1.5.12": "-old", "v1.6.0-rc.1": "-new"} {
		s, err := loadVersion(file, version)
		if err != nil {
			t.Fatal(err)
		}
		all := programsOf(s.Scenario())[0].withUpgrades()
		first, upgrade := all[0].withVersionSettings(), all[1].withVersionSettings()
		if !slices.Equal(first.Args, []string{"-all", want}) || (len(first.Constants) == 1) != (want == "-old") {
			t.Errorf("-from %s: %v, %v", version, first.Args, first.Constants)
		}
		if !slices.Equal(upgrade.Args, []string{"-all", "-new"}) {
			t.Errorf("-from %s: the upgrade has %v", version, upgrade.Args)
		}
	}
}

func TestShrinkRestoresConstants(t *testing.T) {
	s, err := Load(constantsScenario(t, `constants = {"main.odd" = [1, 3]}`))
	if err != nil {
		t.Fatal(err)
	}
	sc := s.Scenario().AsWritten()
	spec.SectionOf[*section[Program]](sc).Shrink(func(change func(*spec.Scenario)) bool {
		change(sc)
		return true
	})
	if !strings.Contains(sc.String(), `"main.odd" = "default"`) {
		t.Error(sc)
	}
}

func TestVersionBounds(t *testing.T) {
	for _, c := range []struct{ since, before, includes, excludes string }{
		{"", "v0.0.0", "v0.0.0-20260101000000-0123456789ab", "v0.0.0"},
		{"v3.6", "v3.6.0-rc.10", "v3.6.0-rc.2", "v3.6.0-rc.10"},
		{"v3.6.0-rc.1", "v3.6.0", "v3.6.0-rc.1", "v3.6.0-alpha.3"},
		// These are refused.
		{since: "v3.06"}, {since: "v3.6.0-rc.01"}, {since: "v3.6-rc.1"}, {before: "v0"}, {since: "v3.6.0-rc.1", before: "v3.6"},
	} {
		v := VersionSettings{Since: c.since, Before: c.before}
		err := (&Program{Package: "example.test/server@v1.0.0", Versions: []VersionSettings{v}}).checkVersions()
		if (err == nil) != (c.includes != "") {
			t.Errorf("%+v: got the error %v", c, err)
		} else if err == nil && (!v.includes(c.includes) || v.includes(c.excludes)) {
			t.Errorf("%+v: matches the wrong versions", c)
		}
	}
}
