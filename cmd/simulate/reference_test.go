package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/experiment"
	"simulacrum/simtest/run"
)

// generatedMarker divides a reference page into a written introduction and a generated rest.
const generatedMarker = "<!-- The rest is generated: go test ./cmd/simulate -run TestManualReference -update-manual -->\n"

// commandsPage has the exit codes, and the help of every command.
const commandsPage = "docs/reference/commands.md"

// TestManualReference checks that the generated reference pages agree with the command.
func TestManualReference(t *testing.T) {
	for page, generated := range map[string]string{
		commandsPage:                 exitCodeTable(t) + commandHelp(t),
		"docs/reference/faults.md":   catalogTable(t, "faults", "fault"),
		"docs/reference/verdicts.md": catalogTable(t, "checks", "check"),
	} {
		stored := repositoryFile(t, page)
		introduction, _, found := strings.Cut(stored, generatedMarker)
		current := introduction + generatedMarker + generated
		switch {
		case !found:
			t.Errorf("%s lacks the line %s", page, generatedMarker)
		case *updateManual:
			saveIn(t, repositoryRoot, page, current)
		case stored != current:
			t.Errorf("%s is out of date: run go test ./cmd/simulate -run TestManualReference -update-manual", page)
		}
	}
}

// printedBy returns the output of simulate with the given arguments, which must succeed.
func printedBy(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	c := &output.Console{Out: &out, Err: &out}
	if code := dispatch(c, args, newRuns(c)); code != run.ExitOK {
		t.Fatalf("simulate %v: exit code %d:\n%s", args, code, &out)
	}
	return out.String()
}

// jobsDefault matches the default of -jobs, which depends on the machine's processors.
var jobsDefault = regexp.MustCompile(`(?m)^(  -jobs .*\n.*) \(default \d+\)$`)

// commandHelp returns a section with the help of each command.
func commandHelp(t *testing.T) string {
	var page strings.Builder
	section := func(title, help string) {
		help = jobsDefault.ReplaceAllString(help, "$1 (default: the number of processors)")
		help = strings.ReplaceAll(help, "\t", "    ")
		fmt.Fprintf(&page, "\n## %s\n\n```text by=cmd/simulate/reference_test.go\n%s\n```\n", title, strings.TrimSpace(help))
	}
	section("simulate help", printedBy(t, "help"))
	section("simulate", printedBy(t, "help", "run"))
	for _, cmd := range commands {
		if cmd.doc != "" && cmd.name != "version" { // it has no help
			section("simulate "+cmd.name, printedBy(t, "help", cmd.name))
		}
	}
	return page.String()
}

// markdownCell escapes the characters that would end a table's cell or begin an HTML tag.
var markdownCell = strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ")

// catalogTable returns the entries of simulate -list TOPIC as a table.
func catalogTable(t *testing.T, topic, column string) string {
	var sections []run.Section
	if err := json.Unmarshal([]byte(printedBy(t, "-list", topic, "-json")), &sections); err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	for _, s := range sections {
		fmt.Fprintf(&page, "\n| %s | meaning |\n|---|---|\n", column)
		for _, e := range s.Entries {
			fmt.Fprintf(&page, "| `%s` | %s |\n", strings.ReplaceAll(e.Name, "|", `\|`), markdownCell.Replace(e.Doc))
		}
	}
	return page.String()
}

// exitMeanings explain the outcomes of run.Outcomes.
var exitMeanings = map[int]string{
	run.ExitOK:               "All checks passed. A warning names anything that the scenario asked for and this run did not do.",
	run.ExitInternal:         "The simulator or a checker has a bug.",
	run.ExitUsage:            "A flag or an input file is wrong.",
	run.ExitSafety:           "Something wrong happened, such as a lost write, a stale read or a panic.",
	run.ExitLiveness:         "The system hung, recovered too slowly, or missed an objective.",
	run.ExitNotDeterministic: "Two runs of one seed differed.",
	run.ExitUnknown:          "A check could not decide. This is not a pass.",
	run.ExitVacuous:          "Too little happened to test anything. This is not a pass.",
}

// exitCodeTable returns a table of all exit codes.
func exitCodeTable(t *testing.T) string {
	var page strings.Builder
	page.WriteString("\n| exit code | outcome | meaning |\n|---|---|---|\n")
	row := func(code int, outcome, meaning string) {
		fmt.Fprintf(&page, "| %d | %s | %s |\n", code, outcome, meaning)
	}
	for code, outcome := range run.Outcomes {
		if exitMeanings[code] == "" {
			t.Errorf("add the exit code %d to exitMeanings", code)
		}
		row(code, outcome, exitMeanings[code])
	}
	row(experiment.ExitExpectation, "missed expectation", "The result of an experiment is not the one that its file expects.")
	row(run.ExitStopped, "stopped", "A signal ended a shard of a sweep before it was complete.")
	return page.String()
}
