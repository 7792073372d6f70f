package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

var updateManual = flag.Bool("update-manual", false, "write the current numbers into the sample output of the manual")

// manualToolchain compiled the guests of the samples. Another standard library gives other runs.
const manualToolchain = "go1.27.5"

// TestMain lets the test binary act as the command if it is started under the name simulate. A demo
// starts its nodes under the binary's real name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "simulate" || len(os.Args) > 1 && os.Args[1] == "node" {
		main()
	}
	os.Exit(m.Run())
}

// TestManual checks every block of the README and the manual, as the type block describes. Each page
// gets a new folder, in which its blocks run in order.
func TestManual(t *testing.T) {
	soak.Slow(t)
	for _, page := range manualPages(t) {
		t.Run(strings.ReplaceAll(page.name, "/", "-"), func(t *testing.T) {
			t.Parallel()
			r := pageRun{manualPage: page, dir: newcomerFolder(t)}
			for i, b := range page.blocks {
				t.Run(fmt.Sprintf("line %d", b.first), func(t *testing.T) { r.check(t, b, page.blocks[i+1:]) })
			}
			if *updateManual {
				saveIn(t, repositoryRoot, page.name, strings.Join(page.lines, "\n"))
			}
		})
	}
}

// pageRun is the state of a reader who follows one page.
type pageRun struct {
	manualPage
	dir    string
	output string // of the last command
}

// check checks one block by its kind. later are the blocks after it.
func (r *pageRun) check(t *testing.T, b block, later []block) {
	file := b.options["file"]
	if file != "" {
		saveIn(t, r.dir, file, b.text())
	}
	switch b.kind() {
	case "from":
		if part := missingFromSource(b.text(), repositoryFile(t, b.options["from"])); part != "" {
			t.Errorf("%s lacks this part, or has it in another order:\n%s", b.options["from"], part)
		}
	case "by":
		if !strings.Contains(repositoryFile(t, b.options["by"]), r.name) {
			t.Errorf("%s does not read %s", b.options["by"], r.name)
		}
	case "file":
		uses := func(l block) bool { return len(l.examples()) > 0 && strings.Contains(l.text(), file) }
		if !slices.ContainsFunc(later, uses) {
			t.Errorf("no later command uses %s", file)
		}
	case "toml":
		b.checkScenario(t, r.dir)
	case "plan":
		b.checkPlan(t)
	case "adapt":
		// TestAdaptedSamples runs it, but a picture shows the result of the unchanged command.
		if *updatePictures && slices.ContainsFunc(pictures, func(p picture) bool { return p.command == strings.TrimSpace(b.text()) }) {
			r.runCommands(t, b.unadapted())
		}
	default:
		slow := b.has("slow") || b.language == "sh"
		if !slow || soak.Enabled() || *updateManual || *updatePictures {
			r.runCommands(t, b)
		}
	}
}

// runCommands runs a block's commands, and compares their output with it. A guest from another
// toolchain has another run, so only its exit codes are checked.
func (r *pageRun) runCommands(t *testing.T, b block) {
	sameRun := !b.has("guest") || runtime.Version() == manualToolchain
	if b.has("needs") {
		needPrograms(t, b.options["needs"])
	}
	exit, _ := strconv.Atoi(b.options["exit"]) // 0 without the option
	for _, e := range withinSession(b.examples()) {
		if e.command != "" {
			r.output = e.run(t, r.dir, exit)
		}
		if !sameRun {
			t.Logf("the output is not compared, since the sample was made with %s", manualToolchain)
			continue
		}
		e.compare(t, r.output, r.lines)
		for _, p := range pictures {
			if *updatePictures && p.page == r.name && p.command == e.command {
				p.take(t, r.dir)
			}
		}
	}
}

// withinSession rewrites commands that begin with simulate serve: all others but the last run while
// the server is up, as if in another terminal.
func withinSession(examples []example) []example {
	if len(examples) < 3 || !strings.HasPrefix(examples[0].command, "simulate serve") {
		return examples
	}
	last := len(examples) - 1
	var clients []string
	for _, e := range examples[1:last] {
		clients = append(clients, e.command)
	}
	session := example{
		command: examples[0].command + fmt.Sprintf(serveScript, strings.Join(clients, " && ")),
		input:   "\\set ON_ERROR_STOP on\nCREATE TABLE t (k INT PRIMARY KEY);\nINSERT INTO t VALUES (1);\n",
	}
	return []example{session, examples[last]}
}

// run runs the command in dir, checks its exit code, and returns its output.
func (e example) run(t *testing.T, dir string, exit int) string {
	script := e.command
	switch {
	case strings.HasPrefix(script, "simulate view"):
		return viewAndFork(t, dir, script)
	case strings.HasPrefix(script, "simulate node -demo"):
		script += demoScript
	}
	cmd := shellIn(dir, script)
	cmd.Stdin = strings.NewReader(e.input)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	if code := cmd.ProcessState.ExitCode(); code != exit {
		t.Fatalf("%s: exit code %d, want %d:\n%s", e.command, code, exit, out)
	}
	return string(out)
}

// viewAndFork starts the viewer, forks the run without its power losses if it has any, as
// the tutorial describes, and returns the viewer's output.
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
		if _, err := postgres.LookPath(name); err != nil {
			t.Skipf("%s is not installed", name)
		}
	}
}

// serveScript follows simulate serve, runs the clients' commands, and stops the server. They run only
// if this server has printed the documented address, so they connect to no other.
const serveScript = ` >serve.txt 2>&1 & server=$!
until grep -q 'a fault' serve.txt; do kill -0 $server || { cat serve.txt; exit 1; }; sleep 0.1; done
grep -q postgres://root@127.0.0.1:15430/defaultdb serve.txt && %s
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
		"store/latest/history.edn": filepath.Join(root, "cmd/simulate/testdata/jepsen-append.edn"),
	} {
		create(name, func(path string) error { return os.Symlink(target, path) })
	}
	for name, text := range map[string]string{
		"go.mod":       "module example.test/mine\n\ngo 1.27\n",
		"mine_test.go": "package mine\n\nimport \"testing\"\n\nfunc TestEmpty(*testing.T) {}\n",
	} {
		create(name, func(path string) error { return os.WriteFile(path, []byte(text), 0o666) })
	}
	return dir
}
