package plant

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// needsNoAnomaly returns the functions from a history to a verdict that code may call directly.
func needsNoAnomaly() []string {
	return []string{
		// These measure progress, and do not look at results.
		"checker.Vacuity", "checker.Liveness", "checker.LivenessByKind", "checker.Availability",
		// This only counts, and never fails.
		"txn.CausalReverse",
	}
}

// Outside of the checker packages, a check of a history is called only through this package. The
// checks are found by their signatures, so a new one is included.
func TestEveryCheckIsPlanted(t *testing.T) {
	signature := regexp.MustCompile(`(?m)^func ([A-Z]\w*)\(\w+ \*history\.History.*\) .*(Verdict|Result)\b`)
	var checks []string
	for _, dir := range []string{"checker", "internal/verdict/observed", "internal/verdict/recorded", "internal/verdict/weak"} {
		forEachSource(t, dir, func(file, text string) {
			for _, m := range signature.FindAllStringSubmatch(text, -1) {
				if name := path.Base(path.Dir(file)) + "." + m[1]; !slices.Contains(needsNoAnomaly(), name) {
					checks = append(checks, name)
				}
			}
		})
	}
	if !slices.Contains(checks, "checker.Registers") || !slices.Contains(checks, "txn.Sequential") {
		t.Fatalf("found only the checks %v", checks)
	}
	for _, dir := range []string{"cluster", "cmd", "internal/sqlgen", "scenarios", "simtest", "workloads"} {
		forEachSource(t, dir, func(file, text string) {
			for line := range strings.Lines(text) {
				for _, check := range checks {
					// Result.Registers repeats a check for the report's picture, and gives no verdict.
					if strings.Contains(line, check+"(") && !strings.Contains(line, "r.registers, true") {
						t.Errorf("%s calls %s directly; give the check an anomaly in internal/verdict/plant/builtin.go, and call that", file, check)
					}
				}
			}
		})
	}
}

func forEachSource(t *testing.T, dir string, visit func(file, text string)) {
	root := os.DirFS("../../..")
	err := fs.WalkDir(root, dir, func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/") {
			return err
		}
		text, err := fs.ReadFile(root, file)
		visit(file, string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
