package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

const repositoryRoot = "../.."

// block is a fenced block of a page. Its opening fence has a language and options, as in
// "```console slow exit=3". Renderers ignore the options. The language says how it is checked:
//
//	console   commands after "$ " are run, and the other lines must be in their output
//	sh        commands without output; they are run in a soak run
//	sql       a script that must succeed in simulate sql
//	toml      a scenario that must load
//	plan      faults that a scenario must accept
//
// The options are:
//
//	exit=N       the exit code of the commands; default 0
//	slow         run only in a soak run
//	adapt=NAME   the commands run with this entry of adaptations, in a soak run
//	needs=NAME   skip the commands unless this program is installed
//	guest        the output depends on the toolchain; for a plan, only parse it
//	base=NAME    the scenario to which these tables or faults are added
//	file=NAME    write the block to this file, which a later block must use
//	from=PATH    the block is an excerpt of this file of the repository
//	by=PATH      this test or script reads the page, and checks the block
//
// In output and in excerpts, "..." stands for any text.
type block struct {
	language string
	options  map[string]string
	first    int // index of lines[0] in the page
	lines    []string
}

var blockOptions = []string{"exit", "slow", "adapt", "needs", "guest", "base", "file", "from", "by"}

func (b block) has(option string) bool {
	_, ok := b.options[option]
	return ok
}

func (b block) text() string { return strings.Join(b.lines, "\n") + "\n" }

// kind returns the option or language that decides how the block is checked, or "" if none does.
func (b block) kind() string {
	switch {
	case b.has("from"):
		return "from"
	case b.has("by"):
		return "by"
	case b.language == "toml", b.language == "plan":
		return b.language
	case b.has("file"):
		return "file"
	case b.language == "sh" && b.has("adapt"):
		return "adapt"
	case b.language == "sh", b.language == "console", b.language == "sql":
		return b.language
	}
	return ""
}

// validate returns an error if nothing would check the block, or if an option is wrong.
func (b block) validate() error {
	for name := range b.options {
		if !slices.Contains(blockOptions, name) {
			return fmt.Errorf("unknown option %q: use one of %v", name, blockOptions)
		}
	}
	if _, err := strconv.Atoi(b.options["exit"]); b.has("exit") && err != nil {
		return err
	}
	if b.kind() == "" {
		return fmt.Errorf("nothing checks a block of language %q: cmd/simulate/blocks_test.go lists the kinds", b.language)
	}
	return nil
}

// parseBlocks returns the fenced blocks among the lines of a page.
func parseBlocks(lines []string) ([]block, error) {
	var blocks []block
	for i := 0; i < len(lines); i++ {
		info, fenced := strings.CutPrefix(lines[i], "```")
		if !fenced {
			trimmed := strings.TrimSpace(lines[i])
			if strings.HasPrefix(lines[i], "    ") || strings.HasPrefix(trimmed, "```") || strings.HasPrefix(trimmed, "~~~") {
				return nil, fmt.Errorf("line %d: code needs a fence of backticks at the start of a line", i+1)
			}
			continue
		}
		length := slices.Index(lines[i+1:], "```")
		if length < 0 {
			return nil, fmt.Errorf("line %d: the block does not end", i+1)
		}
		language, options, _ := strings.Cut(info, " ")
		b := block{language: language, options: map[string]string{}, first: i + 1, lines: lines[i+1 : i+1+length]}
		for _, option := range strings.Fields(options) {
			name, value, _ := strings.Cut(option, "=")
			b.options[name] = value
		}
		if err := b.validate(); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		blocks = append(blocks, b)
		i += length + 1
	}
	return blocks, nil
}

// manualPage is the README or a page of the manual.
type manualPage struct {
	name   string // relative to the repository
	lines  []string
	blocks []block
}

// manualPageNames returns the paths of the README, the task pages and the reference pages.
func manualPageNames(t *testing.T) []string {
	names := []string{"README.md"}
	for _, pattern := range []string{"docs/*.md", "docs/reference/*.md"} {
		files, err := fs.Glob(os.DirFS(repositoryRoot), pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		names = append(names, files...)
	}
	return names
}

// manualPages reads the pages of manualPageNames, and parses their blocks.
func manualPages(t *testing.T) []manualPage {
	var pages []manualPage
	for _, name := range manualPageNames(t) {
		lines := strings.Split(repositoryFile(t, name), "\n")
		blocks, err := parseBlocks(lines)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		pages = append(pages, manualPage{name: name, lines: lines, blocks: blocks})
	}
	return pages
}

func repositoryFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repositoryRoot, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// saveIn writes a file into dir, and returns its path.
func saveIn(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

// missingFromSource returns the first part of an excerpt that the source lacks, or "" if it has all
// parts in order. Parts are separated by "...". White space and comment markers do not count.
func missingFromSource(excerpt, source string) string {
	normalize := func(s string) string { return strings.Join(strings.Fields(strings.ReplaceAll(s, "//", "")), " ") }
	rest := normalize(source)
	for part := range strings.SplitSeq(excerpt, "...") {
		_, after, found := strings.Cut(rest, normalize(part))
		if !found {
			return part
		}
		rest = after
	}
	return ""
}

// checkScenario loads a block as a scenario. Its tables replace those of its base, a file in dir.
func (b block) checkScenario(t *testing.T, dir string) {
	var tables map[string]any
	if _, err := toml.Decode(b.text(), &tables); err != nil {
		t.Fatal(err)
	}
	scenario, folder := map[string]any{}, t.TempDir()
	if base := b.options["base"]; base != "" {
		if _, err := toml.DecodeFile(filepath.Join(dir, base), &scenario); err != nil {
			t.Fatal(err)
		}
		// An example's scenario names the scripts beside it.
		if example := filepath.Dir(base); example != "." {
			if err := os.CopyFS(folder, os.DirFS(filepath.Join(dir, example))); err != nil {
				t.Fatal(err)
			}
		}
	}
	maps.Copy(scenario, tables)
	text, err := toml.Marshal(scenario)
	if err != nil {
		t.Fatal(err)
	}
	file := saveIn(t, folder, "sample.toml", string(text))
	if scenario["program"] != nil {
		_, err = program.Load(file) // does not compile the program, which need not exist
	} else {
		err = runner.Scenarios{}.Check(run.Request{Scenario: file, Seed: 1})
	}
	if err != nil {
		t.Error(err)
	}
}

// checkPlan parses a block as a plan. The base scenario must have its nodes and probes.
func (b block) checkPlan(t *testing.T) {
	if _, err := nemesis.ParsePlan(b.text()); err != nil {
		t.Fatal(err)
	}
	if b.has("guest") {
		return
	}
	q := run.Request{Scenario: "default", Seed: 1, Plan: saveIn(t, t.TempDir(), "plan.txt", b.text())}
	if b.has("base") {
		q.Scenario = b.options["base"]
	}
	if err := (runner.Scenarios{}).Check(q); err != nil {
		t.Error(err)
	}
}

func TestUncheckedBlocksAreRefused(t *testing.T) {
	for page, want := range map[string]string{
		"```\nx\n```":             "nothing checks",
		"```go\nx\n```":           "nothing checks",
		"```text adapt=x\nx\n```": "nothing checks",
		"```sh slwo\nx\n```":      "unknown option",
		"```sh exit=no\nx\n```":   "invalid syntax",
		"```sh\nx":                "does not end",
		"text\n\n    simulate -x": "line 3: code needs a fence",
		"  ```sh\nx\n  ```":       "line 1: code needs a fence",
	} {
		if _, err := parseBlocks(strings.Split(page, "\n")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", page, err, want)
		}
	}
}

func TestMissingFromSource(t *testing.T) {
	const source = "a := 1\n\tb := 2\n\tc := 3\n"
	for excerpt, want := range map[string]string{
		"a := 1\nb := 2":      "",
		"a := 1\n...\nc := 3": "",
		"a := 1\nc := 3":      "a := 1\nc := 3",
		"c := 3...a := 1":     "a := 1",
	} {
		if got := missingFromSource(excerpt, source); got != want {
			t.Errorf("%q: got %q, want %q", excerpt, got, want)
		}
	}
}
