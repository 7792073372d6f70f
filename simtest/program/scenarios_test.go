package program

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

// TestPublicScenarios checks that each scenario of a public program loads, and that the manual
// names it. The programs take too long to build here.
func TestPublicScenarios(t *testing.T) {
	page, err := os.ReadFile("../../docs/findings.md")
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob("../../scenarios/guests/*.toml")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		if _, err := Load(file); err != nil {
			t.Error(err)
		}
		if name := filepath.Base(file); !regexp.MustCompile("[` ]" + name).Match(page) {
			t.Errorf("docs/findings.md does not name %s", name)
		}
	}
}

// TestPublicPlans checks that each plan that the manual names can be parsed.
func TestPublicPlans(t *testing.T) {
	page, err := os.ReadFile("../../docs/findings.md")
	names := regexp.MustCompile(`plans/\S+`).FindAllString(string(page), -1)
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		text, err := nemesis.ReadText("../../scenarios/guests/" + name)
		if err == nil {
			_, err = nemesis.ParsePlan(text)
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestDocumentedEvents feeds the manual's sample of a client program's output into a history.
func TestDocumentedEvents(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/go-programs.md")
	if err != nil {
		t.Fatal(err)
	}
	_, sample, _ := strings.Cut(string(page), "```json by=simtest/program/scenarios_test.go\n")
	sample, _, _ = strings.Cut(sample, "```")
	var accepted int
	system := &simtest.System{
		Name: "sample",
		Node: func(env.Task, env.Env) error { return nil },
		Client: func(_ env.Task, c *simtest.Client) error {
			e := events{client: c, open: map[int64]*history.Op{}}
			for line := range strings.Lines(sample) {
				if err := e.event(line); err != nil {
					t.Errorf("%s: %v", line, err)
					return nil
				}
				accepted++
			}
			return nil
		},
	}
	if _, err := (simtest.Systems{system}).Run(run.Request{Scenario: system.Name, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	if accepted == 0 {
		t.Error("the page has no sample")
	}
}
