package main

import (
	"bytes"
	"cmp"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/internal/soak"
	"simulacrum/simtest/run"
)

var updateManual = flag.Bool("update-manual", false, "write the current numbers into the sample output of the manual")

// manualToolchain compiled the guests of the samples. Another standard library gives other runs.
const manualToolchain = "go1.26.8"

// TestMain lets the test binary act as the command if it is started under the name simulate. A demo
// starts its nodes under the binary's real name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "simulate" || len(os.Args) > 1 && os.Args[1] == "node" {
		main()
	}
	os.Exit(m.Run())
}

// TestManual runs the commands of the two pages that newcomers follow, each page in a new folder, and
// compares their output with the samples. Commands without a sample, and the many runs of compare,
// survive and the example store, are left to a soak run and to .ci/run.
func TestManual(t *testing.T) {
	for _, page := range []string{"README.md", "docs/debugging.md"} {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			file := filepath.Join("../..", page)
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			lines := strings.Split(string(text), "\n")
			examples, dir := parseExamples(lines), newcomerFolder(t)
			if !slices.ContainsFunc(examples, func(e example) bool { return len(e.shown) > 0 }) {
				t.Fatal("the page has no sample output")
			}
			for _, e := range examples {
				isSample := e.session || len(e.shown) > 0
				if soak.Enabled() || *updateManual || isSample && !manyRuns.MatchString(e.command) {
					t.Run(e.command, func(t *testing.T) { e.check(t, dir, lines) })
				}
			}
			if *updateManual {
				if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o666); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

var (
	// buggyExample matches the commands that run an example with a planted bug.
	buggyExample = regexp.MustCompile(`examples/(store|booking|payments)/|simulate-out/store-`)
	guestExample = regexp.MustCompile(`examples/(store|payments)/|simulate-out/store-`)
	manyRuns     = regexp.MustCompile(`^simulate (compare|survive) |examples/store/|simulate-out/store-`)
	// longSweep matches a hundred seeds or more.
	longSweep = regexp.MustCompile(`-seeds 1-\d{3}`)
)

// check runs the command in dir. With -update-manual it corrects the numbers in lines.
func (e example) check(t *testing.T, dir string, lines []string) {
	if guestExample.MatchString(e.command) && runtime.Version() != manualToolchain {
		t.Skipf("%s, which compiled the sample's program, is not installed", manualToolchain)
	}
	script := strings.ReplaceAll(e.command, " /sweep", " sweep")
	if longSweep.MatchString(script) {
		script += " -budget 1s"
	}
	switch {
	case strings.HasPrefix(script, "simulate view"):
		e.compare(t, viewAndFork(t, dir, script), lines)
		return
	case strings.HasPrefix(script, "simulate serve"):
		needPrograms(t, "psql")
		script += serveScript
	case strings.HasPrefix(script, "simulate node -demo"):
		needPrograms(t, "psql")
		script += demoScript
	case strings.Contains(script, "live-1"):
		needPrograms(t, "psql")
	case strings.HasSuffix(script, "npm test"):
		needPrograms(t, "psql", "npm")
	}
	cmd := shellIn(dir, script)
	cmd.Stdin = strings.NewReader(e.input)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	want := run.ExitOK
	switch {
	case buggyExample.MatchString(e.command):
		want = run.ExitSafety
	case strings.HasPrefix(e.command, "simulate survive"):
		want = run.ExitLiveness // one layout does not survive its home region
	case strings.Contains(e.command, " -each-race "):
		want = run.ExitVacuous // the suite has one connection
	case strings.Contains(e.command, " -until "):
		want = run.ExitVacuous // a run that is cut short is not judged
	}
	if code := cmd.ProcessState.ExitCode(); code != want {
		t.Fatalf("exit code %d, want %d:\n%s", code, want, out)
	}
	if reduces := strings.Contains(e.command, " -shrink") || strings.Contains(e.command, " -explain"); reduces && want == run.ExitOK {
		t.Error("the run passes, so there is nothing to shrink or explain")
	}
	if bytes.Contains(out, []byte("no such event")) {
		t.Errorf("-why names no event:\n%s", out)
	}
	e.compare(t, string(out), lines)
}

// viewAndFork starts the viewer, forks the run without its power losses if it has any, as
// debugging.md describes, and returns the viewer's output.
func viewAndFork(t *testing.T, dir, command string) string {
	v := startViewer(t, dir, command)
	var remove []string
	for i, f := range askViewer[struct{ Faults []struct{ Kind string } }](t, v, "0/overview", "{}").Faults {
		if f.Kind == "power-loss" {
			remove = append(remove, strconv.Itoa(i))
		}
	}
	if len(remove) > 0 {
		askViewer[struct{}](t, v, "0/fork", `{"remove": [%s]}`, strings.Join(remove, ","))
	}
	return v.stop()
}

// compare checks that the output contains the sample's lines in order.
func (e example) compare(t *testing.T, out string, lines []string) {
	printed := strings.Split(out, "\n")
	for _, n := range e.shown {
		current, rest, ok := findSample(lines[n], printed)
		switch printed = rest; {
		case !ok:
			t.Fatalf("line %d shows\n%s\nwhich is not in the output, or not in this order:\n%s", n+1, lines[n], out)
		case *updateManual:
			lines[n] = current
		case current != strings.TrimRight(lines[n], " "):
			t.Errorf("line %d shows\n%s\nbut the command prints\n%s\ngo test ./cmd/simulate -run TestManual -update-manual corrects it", n+1, lines[n], current)
		}
	}
}

func needPrograms(t *testing.T, names ...string) {
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("%s is not installed", name)
		}
	}
}

// serveScript follows simulate serve, does what the README describes, and stops the server. It
// takes the address from the server's own output, so it connects to no other.
const serveScript = ` >serve.txt 2>&1 & server=$!
until grep -q 'a fault' serve.txt; do kill -0 $server || { cat serve.txt; exit 1; }; sleep 0.1; done
grep -q postgres://root@127.0.0.1:15430/defaultdb serve.txt &&
  psql -X postgres://root@127.0.0.1:15430/defaultdb -c 'CREATE TABLE t (k INT PRIMARY KEY)' -c 'INSERT INTO t VALUES (1)' &&
  simulate fault 'crash region:us-east for 20s'
used=$?
kill $server; wait $server && exit $used`

// demoScript follows simulate node -demo. It uses the psql command that the demo prints.
const demoScript = ` -listen 127.0.0.1:0 >demo.txt 2>&1 & demo=$!
until grep -q '^psql ' demo.txt; do kill -0 $demo || { cat demo.txt; exit 1; }; sleep 0.1; done
eval "$(grep '^psql ' demo.txt) -X -c 'CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t VALUES (1)'"
used=$?
kill $demo; wait $demo && exit $used`

// newcomerFolder returns a folder with the examples, the command, and the user's own files that the
// pages mention.
func newcomerFolder(t *testing.T) string {
	dir := t.TempDir()
	self, err := os.Executable()
	root, err2 := filepath.Abs("../..")
	if err := cmp.Or(err, err2); err != nil {
		t.Fatal(err)
	}
	create := func(name string, write func(path string) error) {
		path := filepath.Join(dir, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o777), write(path)); err != nil {
			t.Fatal(err)
		}
	}
	for name, target := range map[string]string{
		"bin/simulate":             self,
		"examples":                 filepath.Join(root, "examples"),
		"mine.toml":                filepath.Join(root, "scenarios/files/calm.toml"),
		"store/latest/history.edn": filepath.Join(root, "cmd/simulate/testdata/jepsen-append.edn"),
	} {
		create(name, func(path string) error { return os.Symlink(target, path) })
	}
	for name, text := range map[string]string{
		"go.mod":       "module example.test/mine\n\ngo 1.26\n",
		"mine_test.go": "package mine\n\nimport \"testing\"\n\nfunc TestEmpty(*testing.T) {}\n",
		"package.json": `{"scripts": {"test": "until psql -X $DATABASE_URL -c 'CREATE TABLE IF NOT EXISTS t (k INT PRIMARY KEY)' -c 'UPSERT INTO t VALUES (1)'; do :; done"}}`,
	} {
		create(name, func(path string) error { return os.WriteFile(path, []byte(text), 0o666) })
	}
	return dir
}
