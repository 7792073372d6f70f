package apptest

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/db/server"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
	"simulacrum/simtest/spec"
)

var regions = []string{"us-east", "us-west", "europe-west"}

// singleNode returns a scenario without faults and without a workload.
func singleNode() *scenarios.Scenario {
	s := scenarios.Default().OneRegion(1)
	s.Name, s.Workload.Name = "generated", "idle"
	s.Faults.From, s.Faults.To = 0, 0
	s.Topology.Ranges = 1
	s.Clocks.MaxOffset = spec.Duration(50 * time.Millisecond) // schema changes wait for it
	s.Duration = s.Checks.Liveness
	s.Waive = checker.Waivers{"upgraded-isolation"} // statements may switch to the dialect of PostgreSQL
	return s
}

// drawCluster is like singleNode, with any dialect and isolation level, and sometimes with regions.
func drawCluster(t *rapid.T) *scenarios.Scenario {
	s := singleNode()
	s.Seed = rapid.Uint64Range(1, 1<<32).Draw(t, "seed")
	s.Dialect = rapid.SampledFrom([]string{scenarios.DialectPostgres, scenarios.DialectCockroach}).Draw(t, "dialect")
	s.Isolation = rapid.SampledFrom([]string{"", scenarios.ReadCommitted, scenarios.RepeatableRead, scenarios.Serializable}).Draw(t, "isolation")
	// Localities need regions, which cost several times as much as one node.
	if s.Dialect == scenarios.DialectCockroach && s.Seed%8 == 0 {
		s.Topology.Replicas = len(regions)
		for _, name := range regions[1:] {
			s.Topology.Regions = append(s.Topology.Regions, spec.Region{Name: name, Zones: []string{"a"}, Nodes: 1})
		}
	}
	return s
}

// verdictsOf runs a scenario with the invariants of the observations.
func verdictsOf(t *rapid.T, s *scenarios.Scenario, observations []observation) []checker.Verdict {
	s.Always = nil
	for _, o := range observations {
		s.Always = append(s.Always, o.invariant())
	}
	return run(t, s)
}

func run(t rapid.TB, s *scenarios.Scenario) []checker.Verdict {
	resolved, err := s.Resolve(s.Seed, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatalf("%v\n%s", err, s)
	}
	result, err := scenarios.Run(resolved, scenarios.Options{})
	if err != nil {
		t.Fatalf("%v\n%s", err, s)
	}
	return result.Verdicts
}

var changesDialect = regexp.MustCompile(`(?i)\bSET (LOCAL |SESSION )?(dialect|integer_division)\b`)

func checkApplication(t *rapid.T, from source) {
	s := drawCluster(t)
	r := startRehearsal(t, s)
	observations := r.finish(from(t, r))
	for _, v := range verdictsOf(t, s, observations) {
		// Rows that were written in two dialects can truly break a check or an index: see docs/sql.md.
		misused := v.Valid == checker.Violation && (v.Check == "indexes" || v.Check == "constraints") && changesDialect.MatchString(s.String())
		if v.Valid != checker.OK && !misused {
			t.Errorf("a correct application got %s", v)
		}
	}
	if t.Failed() {
		t.Fatalf("its scenario:\n%s", s)
	}

	// The twin's invariant is false after one step, and true before and after it.
	planted := observations[rapid.IntRange(0, len(observations)-1).Draw(t, "invariant")]
	planted.values[rapid.IntRange(0, len(planted.values)-1).Draw(t, "step")] += " + 1"
	s.Checks.Invariants = false // the first run has checked the replicas
	verdicts := verdictsOf(t, s, []observation{planted})
	if !slices.ContainsFunc(verdicts, func(v checker.Verdict) bool { return v.Check == "always" && v.Valid == checker.Violation }) {
		t.Fatalf("a false invariant got %v\n%s", verdicts, s)
	}
}

// A correct application is ok whatever supported SQL it uses, and its twin with a false invariant
// is a violation.
func TestGeneratedApplications(t *testing.T) {
	soak.Slow(t)
	files, err := readTestFiles()
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d SQL tests: %v", len(files), err)
	}
	// The SQL tests have the most kinds of objects, so they supply more than half of the cases.
	tests := fromTests(files)
	sources := []source{tests, tests, tests, fromSmith, fromProcedural}
	soak.QuickChecks(t, 4)
	rapid.Check(t, func(t *rapid.T) {
		checkApplication(t, sources[rapid.IntRange(0, len(sources)-1).Draw(t, "source")])
	})
}
