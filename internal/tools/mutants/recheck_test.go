package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

func TestRecheckInputsExist(t *testing.T) {
	unrelated, err := ParseMutant("unrelated.patch", unrelatedPatch)
	if err == nil {
		_, _, err = unrelated.Overlay("../../..", t.TempDir())
	}
	if err != nil {
		t.Error(err)
	}
	if !switchable("../../..", unrelated) {
		t.Error("unrelated.patch changes more than the bodies of functions")
	}
	both := recheckFirstHalf + "," + recheckSecondHalf
	all, err := ReadMutants("patches")
	if err == nil {
		_, err = selectMutants(all, both, "patches")
	}
	if n := len(slices.Compact(slices.Sorted(slices.Values(fields(both))))); err != nil || n != 30 {
		t.Errorf("the halves have %d distinct mutants: %v", n, err)
	}
}

func TestSweepLeavesOutScenariosWithEarlyCatches(t *testing.T) {
	needs := map[string]int{"quick": 3, "slow": rareFrom}
	sweep := func(scenarios []string) (Block, error) {
		return Block{First: &Outcome{Trial: Trial{Scenario: scenarios[0]}}, Tried: needs[scenarios[0]]}, nil
	}
	if b, err := sweepUntilRare([]string{"quick", "slow"}, sweep); err != nil || b.First.Scenario != "slow" {
		t.Errorf("the mutant is %v (%v)", b, err)
	}
	if b, err := sweepUntilRare([]string{"quick"}, sweep); err != nil || b.First != nil {
		t.Errorf("the mutant is %v (%v)", b, err)
	}
}

// TestBisectFindsAMutant runs the manual's command on 16 commits of tinyraft, which all change its traces.
func TestBisectFindsAMutant(t *testing.T) {
	soak.Only(t)
	manual, err := os.ReadFile("../../../docs/debugging.md")
	if err != nil {
		t.Fatal(err)
	}
	bisect := strings.Replace(string(regexp.MustCompile(`(?m)^git bisect run .*`).Find(manual)), "./cmd/simulate", "./internal/tools/mutants/tinyraft", 1)
	clone := filepath.Join(t.TempDir(), "clone")
	root, _ := filepath.Abs("../../..")
	if err := copyModule(root, clone); err != nil {
		t.Fatal(err)
	}
	// In a linked worktree .git is a file, whose copy would direct git to the original repository.
	if err := os.RemoveAll(filepath.Join(clone, ".git")); err != nil {
		t.Fatal(err)
	}
	environ := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GIT_") })
	sh := func(script string) string {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir, cmd.Env = clone, environ
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	sh("git init -q; git config user.name test; git config user.email test@example.com; git add internal/tools/mutants/tinyraft; git commit -qm start")
	const culprit = 11
	for i := 1; i <= 16; i++ {
		if i == culprit {
			sh("git apply '" + root + "/internal/tools/mutants/tinyraft/bugs/T04.patch'")
		}
		// Other names give the nodes and the clients other random streams.
		sh(fmt.Sprintf(`sed -i.old 's/Rand("/Rand("x/' internal/tools/mutants/tinyraft/*.go; git commit -qam 'change %d'`, i))
	}
	t.Log(sh(`go build -o ../simulate ./internal/tools/mutants/tinyraft
		for last in $(seq 800 800 16000); do # each sweep resumes the previous one
			../simulate -scenario lan -seeds 1-$last -search -jobs 1 -out ../sweep >/dev/null || [ $? != 3 ] || break
		done
		../simulate keep -jobs 1 -budget 1m -o ../kept.toml "$(grep -l 'safety violation' ../sweep/*/scenario.toml | head -n 1)"`))
	t.Log(sh("git bisect start HEAD HEAD~16; " + bisect))
	if got := sh("git log -1 --format=%s refs/bisect/bad"); got != fmt.Sprintln("change", culprit) {
		t.Errorf("the bisection ends at %s", got)
	}
}
