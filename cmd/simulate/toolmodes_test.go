package main

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"simulacrum/simtest/cli/output"
)

// This file generates command lines for the properties in tool_test.go, from the table of subcommands
// and from their help.

// mode is a way to run the scenario small.toml.
type mode struct {
	command []string // before any further flags
	tail    []string // after them
	flags   []helpFlag
}

// helpFlag is a flag as the help describes it.
type helpFlag struct {
	name, placeholder, doc string
}

var helpFlagPattern = regexp.MustCompile(`(?m)^  (-[\w-]+) ?([^\s]*)\s+(.*)`)

func flagsOf(subcommand ...string) (all []helpFlag) {
	var help bytes.Buffer
	c := &output.Console{Out: &help, Err: &help}
	dispatch(c, append(subcommand, "-help"), newRuns(c))
	for _, m := range helpFlagPattern.FindAllStringSubmatch(help.String(), -1) {
		all = append(all, helpFlag{m[1], m[2], m[3]})
	}
	return all
}

func (m mode) has(flag string) bool {
	return slices.ContainsFunc(m.flags, func(f helpFlag) bool { return f.name == flag })
}

// servesClients reports whether the mode's clients come from outside.
func (m mode) servesClients() bool { return m.has("-pace") }

// allModes returns a single run, a sweep, and each subcommand that takes a scenario. It fails for a
// subcommand whose arguments it cannot fill in.
func allModes(t *testing.T) []mode {
	arguments := map[string][]string{
		"SCENARIO...": {"small.toml"}, "A B...": {"small.toml", "copy.toml"}, "NAME|FILE": {"experiment.toml"},
		"[flags] -- COMMAND": {"--", "psql", "-X", "-f", "script.sql"}, "[FILE]": {"script.sql"},
	}
	takesNoScenario := regexp.MustCompile(`^$|PACKAGE|RUN|FAULT|-model|-store`)
	single := []string{"-scenario", "small.toml"}
	modes := []mode{{command: single, flags: flagsOf()}, {command: append(single, "-seeds", "1-2"), flags: flagsOf()}}
	for _, cmd := range commands {
		m := mode{command: []string{cmd.name}, tail: arguments[cmd.args], flags: flagsOf(cmd.name)}
		switch {
		case m.has("-scenario"):
			m.command = append(m.command, single...)
		case takesNoScenario.MatchString(cmd.args):
			continue
		case m.tail == nil:
			t.Fatalf("simulate %s takes %q: add an example of that", cmd.name, cmd.args)
		}
		if m.has("-seeds") {
			m.command = append(m.command, "-seeds", "1-1")
		}
		if m.has("-listen") {
			m.command = append(m.command, "-listen", "127.0.0.1:0")
		}
		modes = append(modes, m)
	}
	return modes
}

// drawMode prefers single runs and sweeps, which have most flags and cost least.
func drawMode(t *rapid.T, modes []mode) mode {
	return pick(t, "mode", slices.Concat(slices.Repeat(modes[:1], 24), slices.Repeat(modes[1:2], 6), modes))
}

// drawFlag returns a flag that the mode does not set yet.
func (m mode) drawFlag(t *rapid.T) helpFlag {
	return pick(t, "flag", slices.DeleteFunc(slices.Clone(m.flags), func(f helpFlag) bool { return slices.Contains(m.command, f.name) }))
}

// words returns the flag with a value that suits its placeholder.
func (f helpFlag) words() []string {
	if f.placeholder == "" {
		return []string{f.name}
	}
	value, ok := map[string]string{
		"time": "7s", "A-B": "2-3", "I/N": "1/1", "EVENT:SEED": "900:2", "node": "n1", "NODE[:PATH]": "n1", "file": "plan.txt",
		"SQL": "SELECT 1", "query": "SELECT true", "command": "true", "dialect": "postgresql", "level": "read-committed",
		"kinds": "cut", "fault": "cut after commit 1", "URL": "postgres:///none?host=/nonexistent",
	}[f.placeholder]
	if !ok {
		value = "2"
	}
	return []string{f.name, value}
}

// toolProcess runs this executable as the command simulate.
type toolProcess struct{ program, dir string }

func newToolProcess(t *testing.T) toolProcess {
	p := toolProcess{filepath.Join(t.TempDir(), "simulate"), filepath.Join(t.TempDir(), "work")}
	self, err := os.Executable()
	if err == nil {
		err = os.Symlink(self, p.program)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// prepare empties the folder, and writes the files that modes and flags name.
func (p toolProcess) prepare(file tomlTable) error {
	plan := "at T+3s pause n1 for 1ms\n"
	written, _ := valueAt(file, []string{"faults", "plan"}).([]any)
	for _, line := range written {
		plan += fmt.Sprintln(line)
	}
	if err := os.RemoveAll(p.dir); err != nil {
		return err
	}
	return os.CopyFS(p.dir, fstest.MapFS{
		"small.toml": {Data: []byte(encodeTable(file))},
		"copy.toml":  {Data: []byte(encodeTable(withKey(file, []string{"name"}, "copy")))},
		"plan.txt":   {Data: []byte(plan)},
		"script.sql": {Data: []byte("CREATE TABLE acct (id int PRIMARY KEY, bal int);\nINSERT INTO acct VALUES (1, -1);\nSELECT 1 / 2, now(), current_setting('transaction_isolation');\n")},
		"experiment.toml": {Data: []byte(`name = "e"
doc = "Two disks."
seeds = 1
base = "small.toml"
vary = [{ name = "disk", key = "disk.profile", values = ["ssd", "nvme"] }]
measure = [{ metric = "p50" }]`)},
	})
}

// run returns the exit code of a mode, and its output followed by the names of the files that it has
// left. A server is interrupted as soon as it is ready.
func (p toolProcess) run(t rapid.TB, m mode, file tomlTable, flags []string) (exit int, text string) {
	if err := p.prepare(file); err != nil {
		t.Fatal(err)
	}
	if slices.Contains(flags, "-shrink") || slices.Contains(flags, "-explain") {
		flags = append(slices.Clip(flags), "-budget", "1ms")
	}
	var out, errOut bytes.Buffer
	cmd := exec.Command(p.program, slices.Concat(m.command, flags, m.tail)...)
	cmd.Dir, cmd.Stderr = p.dir, &errOut
	t.Logf("simulate %q with\n%s", cmd.Args[1:], encodeTable(file))
	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(io.TeeReader(pipe, &out)); m.has("-listen") && lines.Scan(); {
		if strings.Contains(lines.Text(), "psql") {
			_ = cmd.Process.Signal(os.Interrupt) // it may have ended already
			break
		}
	}
	_, _ = io.Copy(&out, pipe)
	_ = cmd.Wait() // the exit code is the result
	_ = fs.WalkDir(os.DirFS(p.dir), ".", func(path string, d fs.DirEntry, _ error) error {
		fmt.Fprintln(&out, "file", path)
		return nil
	})
	plan, _ := os.ReadFile(filepath.Join(p.dir, "plan.txt")) // a flag may name it as its output
	return cmd.ProcessState.ExitCode(), errOut.String() + out.String() + string(plan)
}
