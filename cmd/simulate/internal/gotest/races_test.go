package gotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
	"simulacrum/simtest"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

// Builds with the race detector need a compiler and a standard library of their own, which take
// minutes. So only a soak run has them, and other runs check that the option is validated.
func TestRaces(t *testing.T) {
	simulateTest(t, "-allow-race x", run.ExitUsage, "needs -race")
	withModule := program.File{Program: program.Program{Module: "server.wasm", Race: true}}
	if _, err := withModule.System(); err == nil || !strings.Contains(err.Error(), "simulate build -race") {
		t.Errorf("race = true with a module: %v", err)
	}
	if soak.Enabled() {
		t.Run("reports", testRaceReports)
		t.Run("cluster", testRaceAfterFault)
		t.Run("upstream", testGoRaceCases)
	}
}

func testRaceReports(t *testing.T) {
	b := compile(t, "-race -cover", "./testdata/races")
	report := b.expect(t, "-run LostUpdate", run.ExitSafety, `WARNING: DATA RACE\n`+
		`read at \w+ by goroutine \d+:\n  \S+increment races_test.go:19\n  \S+ races_test.go:25\n.*`+
		`previous write by goroutine \d+:\n  \S+increment races_test.go:19\n  \S+ races_test.go:24\n.*`+
		`created at:.*races_test.go:15\n.*created at:.*races_test.go:14\n.*--- FAIL: TestRaceLostUpdate`)
	b.expect(t, "-run LostUpdate", run.ExitSafety, "^"+regexp.QuoteMeta(report)+"$")
	b.expect(t, "-run LostUpdate -race -allow-race increment", run.ExitOK, `^ok`)
	b.expect(t, "-run AtomicAndPlain", run.ExitSafety, `write at races_test.go:32, previous atomic write at races_test.go:31\n`)
	for _, name := range []string{"Map", "UnderReadLock", "FailedSwap", "ReadBuffer", "AfterTheTest", "BehindLogs"} {
		b.expect(t, "-run "+name, run.ExitSafety, `--- FAIL: data-races: `)
	}
	b.expect(t, "-run LateLog -seeds 1-5", run.ExitSafety, `--- FAIL: data-races: `)
	b.expect(t, "-run NoRace -seeds 1-3", run.ExitOK, `^ok`)
}

func testRaceAfterFault(t *testing.T) {
	s, err := program.Load("testdata/races/races.toml")
	if err != nil {
		t.Fatal(err)
	}
	r, err := run.Once(simtest.Systems{s}, run.Request{Scenario: s.Name, Seed: 1}, true)
	if err != nil {
		t.Fatal(err)
	}
	if r.Exit != run.ExitSafety || !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool {
		return v.Check == "data-races" && strings.Contains(v.Summary, "n2: data race: read at main.go:16, previous write at main.go:13")
	}) {
		t.Errorf("exit code %d: %+v", r.Exit, r.Verdicts)
	}
	guaranteetest.WantViolated(t, r.Guarantees, "No data races")
}

// testGoRaceCases runs the tests of Go's own detector, whose names say whether they race.
func testGoRaceCases(t *testing.T) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(root)), "src/runtime/race/testdata/*_test.go"))
	if err != nil || len(files) == 0 {
		t.Skip("this installation of Go has no runtime/race/testdata")
	}
	t.Chdir(t.TempDir())
	adapt := strings.NewReplacer(
		`"internal/synctest"`, `"testing/synctest"`, "synctest.Run(func() {", "synctest.Test(t, func(*testing.T) {",
		"var _ LogImpl = NewLog()", "", // races during initialization, and so in every case
	)
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module cases\ngo 1.27\n")
	declaration := regexp.MustCompile(`(?m)^func (Test(No)?Race\w*)\(.*\n(\tt.Skip)?`)
	var cases [][]string
	for _, file := range slices.DeleteFunc(files, func(f string) bool { return filepath.Base(f) == "cgo_test.go" }) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		write(filepath.Base(file), adapt.Replace(string(text)))
		cases = append(cases, declaration.FindAllStringSubmatch(string(text), -1)...)
	}
	const inTimer = "TestRaceIssue82771" // docs/reference/go-programs.md states this limit
	cases = slices.DeleteFunc(cases, func(c []string) bool { return c[3] != "" || c[1] == inTimer })
	b := compile(t, "-race", ".")
	for _, c := range cases {
		if args := "-seeds 1-3 -jobs 1 -run ^" + c[1] + "$"; c[2] == "No" {
			b.expect(t, args, run.ExitOK, `ok  \t`)
		} else {
			b.expect(t, args, run.ExitSafety, `--- FAIL: data-races: `)
		}
	}
	t.Logf("%d cases", len(cases))
}
