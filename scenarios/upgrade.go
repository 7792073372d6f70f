package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/version"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/upgradecheck"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
)

// Upgrade is the table [upgrade]. With it the nodes start on an old build, and the faults upgrade and
// finalize apply to them.
type Upgrade struct {
	// From is the commit of the old build, as with -from. If it is empty, this build stands in, without
	// its newest version.
	From string `toml:"from,omitempty"`
	// Only is "old" or "new" to run all nodes on one build.
	Only string `toml:"only,omitempty"`
}

// buildNames are the values of Upgrade.Only, by cluster.Build.
var buildNames = [...]string{cluster.BuildOld: "old", cluster.BuildNew: "new"}

// Linker provides the code of other commits.
type Linker interface {
	// Link returns the hash of a commit once cluster.LinkedBuild returns its database. It may replace
	// the process for that.
	Link(commit string) (hash string, err error)
}

// AssignNodes implements spec.Section.
func (c *section) AssignNodes(t *nemesis.Topology) {
	if c.Upgrade == nil {
		return
	}
	for _, nodes := range [][]nemesis.Place{t.Nodes, t.Spares} {
		for i := range nodes {
			nodes[i].Versions, nodes[i].Finalizes = int(cluster.BuildNew), true
		}
	}
}

func (s *Scenario) validateUpgrade() (toml.Key, error) {
	_, setsVersion := s.Knobs.Set[version.KnobName]
	key := toml.Key{"upgrade"}
	switch u := s.Upgrade; {
	case u == nil:
	case !slices.Contains(buildNames[:], u.Only):
		return append(key, "only"), fmt.Errorf(`only = %q: use "old" or "new"`, u.Only)
	case !s.Checks.Invariants:
		return key, errors.New("[upgrade] observes the replicas: set checks.invariants = true")
	case s.Workload.Fixture:
		return key, errors.New("a fixture has the formats of the new build: set fixture = false")
	case setsVersion:
		return key, fmt.Errorf("with [upgrade] the cluster starts at the old build's version: remove the knob %s", version.KnobName)
	case s.Application != nil || s.testsLayer():
		return key, errors.New("[upgrade] is not supported with [program] or with the tests of one layer: remove it")
	case u.From != "" && (s.judgesPrograms() || s.Outside != "" || s.Workload.Replay.Steps || s.Faults.Races > 0):
		return key, errors.New("checks.programs, pgbench scripts, mixed levels, recorded sessions, steps and races need to look into " +
			"every node, which is not possible in the code of another commit: drop -from")
	}
	return nil, nil
}

// linkOldBuild applies -from to a scenario, and replaces the name of its commit by the hash.
func (d Database) linkOldBuild(s *Scenario, from string) error {
	if s.Upgrade == nil && from != "" {
		return &runs.UsageError{What: "-from needs a scenario with upgrades", Remedy: "use -scenario upgrade, or add the table [upgrade] to " + s.Name}
	}
	if s.Upgrade == nil || s.Upgrade.From+from == "" {
		return nil
	}
	u := *s.Upgrade
	if s.Upgrade = &u; from != "" {
		u.From = from
	}
	_, err := s.validateUpgrade()
	switch {
	case err != nil, u.isLinked():
	case d.Linker == nil:
		err = u.errNotLinked()
	default:
		u.From, err = d.Linker.Link(u.From)
	}
	return err
}

func (u *Upgrade) isLinked() bool {
	old := cluster.LinkedBuild()
	return old != nil && old.Commit == u.From
}

func (u *Upgrade) errNotLinked() error {
	return &runs.UsageError{What: "this command cannot run the code of commit " + u.From, Remedy: "use simulate -scenario or simulate view"}
}

// config returns the cluster's part of the table, or nil without one.
func (u *Upgrade) config() *cluster.Upgrade {
	if u == nil {
		return nil
	}
	cfg := &cluster.Upgrade{Only: cluster.Build(slices.Index(buildNames[:], u.Only))}
	if u.From != "" {
		cfg.Old = cluster.LinkedBuild()
	}
	return cfg
}

// attributeToBuilds repeats a failed run with each build alone, and notes the results.
func (r *Result) attributeToBuilds(o *harness.Outcome) {
	if r.Scenario.Upgrade == nil || r.Scenario.Upgrade.Only != "" || r.Scenario.Outside != "" || checker.Worst(o.Verdicts...) != checker.Violation {
		return
	}
	r.attribution = fmt.Sprintf("with the same faults, the old build alone %s, and the new build alone %s (one run each, with only = \"old\" and \"new\" in [upgrade])",
		r.rerunOn(cluster.BuildOld), r.rerunOn(cluster.BuildNew))
}

func (r *Result) rerunOn(build cluster.Build) string {
	s := r.Pin()
	s.Upgrade = &Upgrade{From: s.Upgrade.From, Only: buildNames[build]}
	again, err := rerun(s, r.Seed)
	if err != nil {
		return fmt.Sprintf("could not be run (%v)", err)
	}
	var failed []string
	for _, v := range again.Verdicts {
		if v.Valid == checker.Violation {
			failed = append(failed, v.Check)
		}
	}
	if len(failed) == 0 {
		return "has no violation"
	}
	return "fails too (" + strings.Join(failed, ", ") + ")"
}

// awaitFinalization lets a finalization end within the bound for settling, and returns how long that took.
func (x *run) awaitFinalization() sim.Time {
	began := x.sim.Now()
	if x.Scenario.Upgrade != nil {
		x.life.While(began.Add(x.Settle), func() bool { return x.cluster.UpgradeLog().Pending != nil })
	}
	return x.sim.Now() - began
}

// upgradeVerdicts returns the verdicts of a scenario with [upgrade].
func (x *run) upgradeVerdicts(r *Result) []checker.Verdict {
	if x.upgrade == nil {
		return nil
	}
	log := x.cluster.UpgradeLog()
	all := []checker.Verdict{x.upgrade.Versions(log, x.record, r.Faults)}
	if !r.Cut {
		all = append(all, upgradecheck.Finalization(log, x.Settle))
	}
	return all
}
