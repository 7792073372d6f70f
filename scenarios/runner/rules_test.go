package runner

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"simulacrum/db/rules"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// TestDocumentedRules checks that each row of db/rules/README.md names a probe that exists or says
// why it has none, and that package rules has the same rows.
func TestDocumentedRules(t *testing.T) {
	text, err := os.ReadFile("../../db/rules/README.md")
	if err != nil {
		t.Fatal(err)
	}
	known := append(server.Probes(), server.CoverageProbes()...)
	var documented []rules.Rule
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| rule |") {
			continue
		}
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		rule, last := strings.ReplaceAll(cells[0], "`", ""), cells[len(cells)-1]
		probe, err := strconv.Unquote(last)
		switch {
		case len(cells) == 4 && strings.HasPrefix(last, "none: "):
		case len(cells) != 4 || err != nil:
			t.Errorf(`%q: the fourth cell must be a quoted probe, or "none: " and the reason`, rule)
		case !slices.Contains(known, env.Probe(probe)):
			t.Errorf("%q: there is no probe %q", rule, probe)
		default:
			documented = append(documented, rules.Rule{Text: rule, Probe: env.Probe(probe)})
		}
	}
	declared := rules.All()
	for _, r := range documented {
		if !slices.Contains(declared, r) {
			t.Errorf("db/rules/table.go lacks %q", r)
		}
	}
	for _, r := range declared {
		if !slices.Contains(documented, r) {
			t.Errorf("db/rules/README.md lacks %q", r)
		}
	}
}

// TestRuleProbesAreUsed checks that each probe of package rules is in its table and has a call
// site. Without one, sweeps would report its rule as unused forever.
func TestRuleProbesAreUsed(t *testing.T) {
	soak.Slow(t)
	var code strings.Builder
	for _, dir := range []string{"../../db", "../../cluster"} {
		err := filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := os.ReadFile(name)
			code.Write(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	declarations, err := os.ReadFile("../../db/rules/probes.go")
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`(\w+) +env.Probe =`).FindAllSubmatch(declarations, -1)
	if inTable := len(rules.Probes()); len(names) != inTable {
		t.Errorf("package rules declares %d probes, and its table has %d", len(names), inTable)
	}
	for _, name := range names {
		if !strings.Contains(code.String(), "robe(rules."+string(name[1])+")") {
			t.Errorf("no code fires rules.%s", name[1])
		}
	}
}
