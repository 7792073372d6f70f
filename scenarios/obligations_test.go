package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	runs "simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const smallCluster = `name = "small"
duration = "6s"
checks.liveness = "6s"
topology = { ranges = 1, replicas = 1, region = [{ name = "here", nodes = 2, clients = 1 }] }
`

const smallApplication = smallCluster + `workload.name = "pgbench"
workload.pgbench.schema-text = "CREATE TABLE t (n int); CREATE TABLE fixed (n int); INSERT INTO fixed VALUES (1);"
workload.pgbench.script = [{ file = "add.sql", text = "INSERT INTO t VALUES (1);" }, { file = "off.sql", text = "SELECT 1;", weight = 0 }]
`

const smallMigration = smallCluster + `workload.name = "pgbench"
workload.pgbench.schema-text = "CREATE TABLE t (n int);"
workload.pgbench.script = [{ file = "rename.sql", text = """
ALTER TABLE t RENAME n TO m;
INSERT INTO t VALUES (1);
ALTER TABLE t RENAME m TO n;
INSERT INTO t VALUES (1);
""" }]
`

// resolveEdited parses a scenario, applies edit if it is not nil, and resolves the result.
func resolveEdited(t *testing.T, text string, edit func(*Scenario)) (*Resolved, error) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if edit != nil {
		edit(s)
	}
	return s.Resolve(1, server.Knobs(), server.Probes())
}

func TestObligations(t *testing.T) {
	soak.Slow(t)
	const met, unmet, chance, unknown = runs.StatusMet, runs.StatusUnmet, runs.StatusNotThisRun, runs.StatusUnknown
	for name, c := range map[string]struct {
		text  string
		valid checker.Valid
		want  []runs.Status
	}{
		"one replica on two nodes":       {smallCluster, checker.OK, nil},
		"invariants without SQL":         {smallCluster + `always = ["SELECT false", "SELECT true FROM t"]`, checker.Violation, []runs.Status{met, unknown}},
		"checks without work":            {smallCluster + "checks.programs = true\nchecks.events = ['merges']", checker.Vacuous, []runs.Status{unmet, chance}},
		"recording that is not replayed": {smallCluster + `outside = "outside.log"`, checker.Unknown, []runs.Status{unknown}},
		"too few nodes to decommission":  {smallCluster + `faults.plan = ["at T+1s decommission all"]`, checker.Vacuous, []runs.Status{unmet}},
		"invariant during a migration":   {smallMigration + `always = ["SELECT n = 1 FROM t"]`, checker.OK, []runs.Status{runs.StatusPartlyMet, met, met}},
		"invariants, schema and script": {
			smallApplication + `always = ["SELECT n = 1 FROM t", "SELECT true", "SELECT n = 1 FROM fixed", "SELECT n < 9 FROM t WHERE n > 1"]`,
			checker.Vacuous, []runs.Status{met, unmet, unmet, chance, met, met}},
	} {
		r, err := resolveEdited(t, c.text, nil)
		if err != nil {
			t.Fatal(err)
		}
		result, err := Run(r, Options{})
		if err != nil {
			t.Fatal(err)
		}
		var got []runs.Status
		for _, ob := range result.Outcome().Obligations() {
			got = append(got, ob.Status)
		}
		if !slices.Equal(got, c.want) || checker.Worst(result.Verdicts...) != c.valid {
			t.Errorf("%s: got %q, want %q and %v; verdicts: %v", name, got, c.want, c.valid, result.Verdicts)
		}
	}
}

func TestRealNodesRefuseWhatTheyCannotDo(t *testing.T) {
	type unusedHosts struct{ cluster.HostFactory }
	for key, want := range map[string]string{
		`faults.plan = ["at T+1s power-loss n1 for 1s"]`:       "cannot carry out",
		`faults.plan = ["at T+1s power-loss n1 for 1s drawn"]`: "<nil>",
		`require.splits = 1`:                         "[require]",
		`checks.programs = true`:                     "checks.programs",
		`races.strict = true`:                        "[races]",
		`hardware.cores = 2`:                         "[hardware]",
		`hardware = { shared = true, sync = "1ms" }`: "<nil>",
	} {
		s, err := Parse(smallApplication + key)
		if err != nil {
			t.Fatal(err)
		}
		_, err = Database{Hosts: unusedHosts{}}.Prepare(s.Spec(), runs.Request{Scenario: "small.toml", Seed: 1, Real: true})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", key, err, want)
		}
	}
}

func TestEditedPlanResolvesLikeAFile(t *testing.T) {
	for _, fault := range []string{"at T+1s crash n1 for 1s", "at T+3s crash n1 for 2s", "at T+9s crash all for 5s"} {
		edited, err := resolveEdited(t, smallCluster, func(s *Scenario) { s.Faults.Plan = []string{fault} })
		written, fileErr := resolveEdited(t, fmt.Sprintf("%sfaults.plan = [%q]", smallCluster, fault), nil)
		if err != nil || fileErr != nil {
			t.Fatal(err, fileErr)
		}
		if a, b := edited.Scenario, written.Scenario; a.String() != b.String() || !slices.Equal(a.Warnings, b.Warnings) {
			t.Errorf("got\n%s%q\nwant\n%s%q", a, a.Warnings, b, b.Warnings)
		}
	}
}

func TestInvalidEditsAreErrors(t *testing.T) {
	soak.Slow(t)
	for want, edit := range map[string]func(*Scenario){
		"crsh": func(s *Scenario) { s.Faults.Plan = []string{"at T+1s crsh n1"} },
		"n7":   func(s *Scenario) { s.Faults.Plan = []string{"at T+1s crash n7"} },
		"after the fault window": func(s *Scenario) {
			s.Faults.To, s.Faults.Plan = spec.Duration(time.Second), []string{"at T+2s crash n1"}
		},
		"planet":    func(s *Scenario) { s.Topology.Constraints = []string{"planet=mars"} },
		"no region": func(s *Scenario) { s.Topology.Regions = nil },
		`= "`:       func(s *Scenario) { *s = Scenario{} },
	} {
		if _, err := resolveEdited(t, smallCluster, edit); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Resolve: got %v, want %q", err, want)
		}
		r, err := resolveEdited(t, smallCluster, nil)
		if err != nil {
			t.Fatal(err)
		}
		edit(r.Scenario)
		if _, err := Run(r, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Run: got %v, want %q", err, want)
		}
	}
}

func TestObjectivesPreventAnEarlyStop(t *testing.T) {
	r, err := resolveEdited(t, smallCluster+"slo.longest-outage = '2s'\npace.stop-early = true", nil)
	if err != nil {
		t.Fatal(err)
	}
	if s := r.Scenario; s.Pace.StopEarly || len(s.Warnings) != 1 {
		t.Errorf("stop-early is %t, with the warnings %q", s.Pace.StopEarly, s.Warnings)
	}
}

// simulate sql -nodes resolves such a scenario, so nothing in it may name the old topology.
func TestOneRegionStaysValid(t *testing.T) {
	for _, name := range slices.Concat(List(), Found()) {
		s, err := Load(name)
		if err == nil {
			_, err = s.OneRegion(1).Resolve(1, server.Knobs(), server.Probes())
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
