package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/process"
)

// figureData returns a figure without a value, whose command must print "value N".
func figureData(name, command, cost string) string {
	return fmt.Sprintf("\n[[section.figure]]\nname = %q\ntext = \"It is {n}.\"\ncommand = %q\npatterns.n = 'value (\\S+)'\ncode = [\"src\"]\ncost = %q\n", name, command, cost)
}

func measuredAt(commit string) string {
	return fmt.Sprintf("measured = { values = { n = [1] }, commit = %q, machine = \"old\" }\n", commit)
}

// project is a git repository in a temporary folder.
type project struct {
	t    *testing.T
	root string
	days int // between the first commit and the next
}

func newProject(t *testing.T) *project {
	if err := process.RequireUnix("speed"); err != nil {
		t.Skip(err)
	}
	p := &project{t: t, root: t.TempDir()}
	p.git("init")
	p.write("src/a", "")
	p.write(pageFile, "")
	return p
}

func (p *project) git(args ...string) string {
	p.t.Helper()
	identity := []string{"-c", "user.name=test", "-c", "user.email=test@example.test", "-c", "commit.gpgsign=false"}
	out, err := newCheckout(p.root).output("git", append(identity, args...)...)
	if err != nil {
		p.t.Fatal(err)
	}
	return out
}

// commit commits all files, a day after the last commit, and returns the hash.
func (p *project) commit() string {
	p.t.Setenv("GIT_COMMITTER_DATE", time.Date(2020, 1, 1+p.days, 0, 0, 0, 0, time.UTC).Format(time.RFC3339))
	p.days++
	p.git("add", ".")
	p.git("commit", "-m", "change")
	return p.git("rev-parse", "--short=8", "HEAD")
}

func (p *project) write(name, text string) {
	p.t.Helper()
	name = filepath.Join(p.root, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o777); err != nil {
		p.t.Fatal(err)
	}
}

func (p *project) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(p.root, name))
	return string(text)
}

func (p *project) setFigures(figures ...string) {
	p.write(dataFile, "# A comment.\n[[section]]\ntitle = \"Title\"\n"+strings.Join(figures, ""))
}

// run returns the command's output, followed by its error or by "<nil>".
func (p *project) run(o options) string {
	var out strings.Builder
	err := run(p.root, o, &out)
	return fmt.Sprint(out.String(), err)
}

func requireText(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}

func TestFailuresLoseNoOtherFigure(t *testing.T) {
	p := newProject(t)
	commit := p.commit()
	const old = "0123abcd"
	p.setFigures(
		figureData("first", "echo value 7", "1h"), measuredAt(old),
		figureData("fails", "(echo value 8; exit 3) | cat", "1s"), measuredAt(old),
		figureData("silent", "echo other", "1s"),
		figureData("last", "echo value 9; exit 3", "1s"), "exit = [3]\n")
	requireText(t, p.run(options{only: "first,fails,silent,last"}),
		"fails: its command failed: exit status 3", "silent: the output does not match", "correct the command or patterns.n")
	requireText(t, p.read(pageFile), "It is 7. | `echo value 7` | "+commit, "cat` | "+old, "`echo other` | not measured yet", "It is 9.")
	requireText(t, p.read(dataFile), "# A comment.")
	if strings.Contains(p.read(dataFile), `"1h"`) {
		t.Error("the cost was not updated")
	}
	requireText(t, p.run(options{only: "first,typo"}), `no figure has the name "typo"`)
}

func TestValuesNeedTheirCommit(t *testing.T) {
	p := newProject(t)
	p.setFigures(
		figureData("plain", "echo value 1", "1s"),
		figureData("edits", "echo value 2 | tee src/a", "1s"),
		figureData("commits", "echo value 3; git -c user.name=a -c user.email=a@example.test commit --no-gpg-sign --allow-empty -m new", "1s"))
	p.commit()
	before := p.read(dataFile)
	requireText(t, p.run(options{only: "commits"}), "commits is not recorded")
	requireText(t, p.run(options{only: "edits"}), "edits is not recorded")
	requireText(t, p.run(options{only: "plain"}), "commit or stash", "M src/a")
	p.commit()
	p.write("src/new", "")
	requireText(t, p.run(options{only: "plain"}), "commit or stash", "?? src/new")
	if after := p.read(dataFile); after != before {
		t.Errorf("a value was recorded:\n%s", after)
	}
}

func TestChartAndResources(t *testing.T) {
	p := newProject(t)
	p.commit()
	withChart := func(name, command string) string {
		return strings.Replace(figureData(name, command, "1s"), "{n}", "{n} {cpu} {memory}", 1) + "chart = \"a.svg\"\n"
	}
	p.setFigures(
		withChart("draws", `d=$(mktemp -d)/experiment; mkdir $d; echo picture >$d/chart.svg; echo value 1`),
		withChart("forgets", "echo value 1"))
	requireText(t, p.run(options{only: "draws,forgets"}), "forgets: its command wrote 0 charts")
	requireText(t, p.read(docsFolder+"/a.svg"), "picture")
	requireText(t, p.read(dataFile), "cpu = [", "memory = [")
	requireText(t, p.read(pageFile), "[Chart](a.svg)")
}

func TestBudgetTakesOldestStaleFigures(t *testing.T) {
	p := newProject(t)
	var commits []string
	for _, text := range []string{"1", "2", "3"} {
		p.write("src/a", text)
		commits = append(commits, p.commit())
	}
	p.setFigures(
		figureData("current", "echo value 2", "1s"), measuredAt(commits[2]),
		figureData("newer", "echo value 2", "1s"), measuredAt(commits[1]),
		figureData("exact", "echo value 2", "1m"), measuredAt(commits[1]),
		figureData("costly", "echo value 2", "1h"), measuredAt(commits[0]),
		figureData("older", "echo value 2", "1s"), measuredAt(commits[0]),
		figureData("lost", "echo value 2", "1h"), measuredAt("0123abcd"),
		figureData("new", "echo value 2", "1s"))
	requireText(t, p.run(options{}), "6 of 7 figures are stale", "lacks its commit", "2020-01-02", "such as src/a")
	requireText(t, p.read(pageFile), "| current |")
	// The figure "exact" costs more than the earlier figures leave of the budget.
	want := "measuring new (about 1s)\n  It is 2.\nmeasuring older (about 1s)\n  It is 2.\nmeasuring newer (about 1s)\n  It is 2.\n" +
		"beyond the budget: lost, costly, exact\n"
	requireText(t, p.run(options{budget: time.Minute}), want)
}

func TestMeasuredFiles(t *testing.T) {
	p := newProject(t)
	p.write("go.mod", "module m\ngo 1.27\n")
	p.write("top/a.go", `package top; import _ "m/low"`)
	p.write("top/a_test.go", `package top; import _ "m/helper"`)
	p.write("helper/a.go", "package helper")
	p.write("low/a.go", "package low\nimport _ \"embed\"\n//go:embed files/a.txt\nvar s string")
	p.write("low/files/a.txt", "")
	const always, tests, never = "go.mod top/a.go low/deleted.go low/files/a.txt src/deep/b",
		"top/a_test.go top/testdata/a helper/a.go",
		"low/a_test.go low/README.md top/sub/a.go src2/a " + dataFile
	repo := newCheckout(p.root)
	for command, want := range map[string]string{"go run ./top": always, "go test ./top": always + " " + tests} {
		isMeasured, err := repo.measuredFiles(figure{Command: command, Code: []string{"./top", "src"}})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for file := range strings.FieldsSeq(always + " " + tests + " " + never) {
			if isMeasured(file) {
				got = append(got, file)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s measures %v, want %s", command, got, want)
		}
	}
	_, err := repo.measuredFiles(figure{Code: []string{"gone"}})
	requireText(t, fmt.Sprint(err), "gone, which does not exist")
}

func TestBenchmarksRunOnce(t *testing.T) {
	p := newProject(t)
	// This go command prints a value only if it gets the flags of a single run.
	p.write("bin/go", `#!/bin/sh
case "$*" in
*Fails*) echo value 1; exit 1 ;;
*Skips*) echo value 1; echo "    --- SKIP: BenchmarkSkips/part" ;;
*Gone*) echo PASS ;;
*"-benchtime 9s -benchtime 1x -v"* | *"-speed -short") echo value 1 ;;
esac`)
	t.Setenv("PATH", filepath.Join(p.root, "bin")+":"+os.Getenv("PATH"))
	other := figureData("other", "exit 1", "1s")
	p.setFigures(other,
		figureData("fails", "go test . -bench Fails", "1s"),
		figureData("skips", "go test . -bench Skips", "1s"),
		figureData("gone", "go test . -bench Gone", "1s"),
		figureData("works", "go test . -bench Works -benchtime 9s", "1s"),
		figureData("test", "go test . -speed", "1s"), "once = \"-short\"\n")
	before := p.read(dataFile)
	out := p.run(options{benchmarks: true})
	requireText(t, out, "ok   works", "ok   test", "fails: its command failed", "skips: its command skipped", "gone: the output does not match")
	if strings.Contains(out, "other") || p.read(dataFile) != before {
		t.Errorf("it ran a figure that is no benchmark, or recorded a value:\n%s", out)
	}
	p.setFigures(other)
	requireText(t, p.run(options{benchmarks: true}), "no figure in")
}
