package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee/guaranteetest"
)

// guaranteeMutants has a mutant for each guarantee whose check needs the database.
var guaranteeMutants = []struct{ id, scenario, checks, violates string }{
	{"I12", "mixed-levels", "programs", "Requested isolation"},
	{"I03", "mixed-levels", "always", "Application invariants"},
	{"Q30", "serial-replay-distributed", "serial-replay", "Correct SQL results"},
	{"L01", "advisory-locks", "mutual-exclusion", "Mutual exclusion"},
	{"P01", "hidden-data", "hidden-data", "Access control"},
	{"P06", "domiciling", "domiciling", "Data domiciling"},
	{"U02", "upgrade", "versions", "Compatible upgrades"},
	{"D03", "mvcc", "mvcc", "Correct components"},
	{"own-write-vanishes", "coordinator-crashes", "well-formed, attempt-reads", "Consistent attempts, Valid responses"},
	{"retry-starts-at-closed-timestamp", "coordinator-crashes", "needless-restarts", "No needless restarts"},
	{"M83", "schema-changes", "indexes", "Schema integrity"},
	{"M60", "global-reads", "invariants", "Internal assertions"},
	{"C05", "topology", "convergence", "Replica convergence"},
	{"P07", "lose-node-forever", "placement", "Replica placement"},
	{"orphans-expire-in-turn", "waits", "waits", "Bounded waits"},
}

func TestMutantViolatesWhatItsAnomalyRefutes(t *testing.T) {
	soak.Only(t)
	var ids []string
	for _, c := range guaranteeMutants {
		ids = append(ids, c.id)
	}
	var mutants []Mutant
	for _, dir := range []string{"patches", "bugs"} {
		all, err := ReadMutants(dir)
		if err != nil {
			t.Fatal(err)
		}
		mutants = append(mutants, slices.DeleteFunc(all, func(m Mutant) bool { return !slices.Contains(ids, m.ID) })...)
	}
	l := &Lab{Config: Config{Root: "../../..", Package: "./cmd/simulate"}, scratch: t.TempDir()}
	if err := l.buildShared(mutants); err != nil {
		t.Fatal(err)
	}
	for _, c := range guaranteeMutants {
		t.Run(c.id, func(t *testing.T) {
			runs, err := OpenRuns(l.switched[c.id], l.scratch, l.scratch, 5*time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			defer runs.Close()
			// A mutant can show in several ways, so this takes the first run in which no other check fails.
			showsAlone := func(o Outcome) (bool, error) { return strings.Join(o.Checks, ", ") == c.checks, nil }
			b, err := SweepBlock(runs, []string{c.scenario}, nil, 1, 200, 1, 3*time.Minute, showsAlone)
			if err != nil || b.First == nil {
				t.Fatalf("no run of %d fails only %s; error: %v; other failures: %+v", b.Tried, c.checks, err, b.Doubts)
			}
			guaranteetest.WantViolated(t, b.First.guarantees, c.violates)
		})
	}
}
