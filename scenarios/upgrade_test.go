package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/availability"
	"simulacrum/nemesis"
	"simulacrum/sim/space"
	runs "simulacrum/simtest/run"
)

// smallUpgrade returns a short scenario with further keys and a plan.
func smallUpgrade(keys, plan string) string {
	return "name = 'small'\nduration = '26s'\n" + keys + "\n[workload]\nname = 'register'\nthink = '300ms'\n[faults]\nfrom = '1s'\nto = '6s'\nplan = [" + plan +
		"]\n[topology]\nranges = 1\n[[topology.region]]\nname = 'us-east'\nzones = ['a']\nnodes = 3\nclients = 3\n"
}

func TestUpgradeMistakes(t *testing.T) {
	for _, c := range []struct{ keys, plan, from, want string }{
		{"", "'at T+2s finalize n1'", "", "add the table [upgrade]"},
		{"", "'at T+2s upgrade n1 for 1s'", "", "add [upgrade]"},
		{"[upgrade]", "'at T+2s upgrade n1 for 1s version=3'", "", "3 versions"},
		{"[upgrade]\nonly = 'both'", "", "", `use "old" or "new"`},
		{"[upgrade]\n[knobs.set]\n'cluster.version' = 2", "", "", "remove the knob"},
		{"[upgrade]\n[checks]\ninvariants = false", "", "", "set checks.invariants"},
		{"", "", "HEAD", "use -scenario upgrade"},
		{"[upgrade]\n[checks]\nprograms = true", "", "HEAD", "drop -from"},
		{"[upgrade]\nfrom = 'HEAD'", "", "", "cannot run the code of commit HEAD"},
	} {
		s, err := Parse(smallUpgrade(c.keys, c.plan))
		if err == nil {
			_, err = Database{}.Prepare(s.Spec(), runs.Request{Seed: 1, From: c.from})
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestUpgradeVerdicts(t *testing.T) {
	soak.Slow(t)
	const rolling = "'at T+2s upgrade all for 100ms stagger=1s', 'at T+5s finalize n1'"
	for _, c := range []struct {
		plan, check string
		want        checker.Valid
	}{
		{"", "versions", checker.Vacuous},
		{rolling, "finalization", checker.OK},
		{rolling + ", 'at T+4.9s lose-disk n3'", "finalization", checker.Violation}, // no node can take its replicas
	} {
		s, err := Parse(smallUpgrade("settle = '10s'\n[upgrade]", c.plan))
		if err != nil {
			t.Fatal(err)
		}
		r, err := rerun(s, 1)
		if err != nil {
			t.Fatal(err)
		}
		verdicts := map[string]checker.Verdict{}
		for _, v := range r.Verdicts {
			verdicts[v.Check] = v
		}
		if v := verdicts[c.check]; v.Check == "" || v.Valid != c.want || v.Unjudged {
			t.Errorf("%s: got %+v", c.plan, v)
		}
		r.attributeToBuilds(r.outcome)
		if strings.Contains(r.attribution, "the old build alone has no violation, and the new build alone") != (c.want == checker.Violation) {
			t.Errorf("%s: got the note %q", c.plan, r.attribution)
		}
	}
}

func TestUpgradeDrawsEveryStep(t *testing.T) {
	s, err := Load("upgrade")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for seed := range uint64(40) {
		r, err := s.Resolve(seed+1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		upgraded, finalized := map[string]bool{}, false
		for _, f := range r.Plan.Faults {
			switch {
			case slices.Contains(server.UpgradeProbes(), f.At.Probe) && f.Kind == nemesis.Crash && f.Who[0][0] != nemesis.Any:
				seen["absent member"] = true
			case f.At.Probe == server.ProbeVersionActivated:
				seen["fault during the finalization"] = true
			case f.At.Probe != "":
			case f.Kind == nemesis.Finalize:
				finalized = len(upgraded) == len(r.Topology.Nodes)
				if finalized && f.At.T < time.Duration(s.Faults.From+(s.Faults.To-s.Faults.From)/4) {
					seen["early finalization"] = true
				}
				seen[map[bool]string{true: "finalization", false: "premature finalization"}[finalized]] = true
			case f.Kind == nemesis.Upgrade && f.Version == int64(cluster.BuildNew):
				upgraded[f.Who[0][0]] = true
			case f.Kind == nemesis.Upgrade:
				delete(upgraded, f.Who[0][0])
				seen[map[bool]string{true: "late rollback", false: "rollback"}[finalized]] = true
			}
		}
	}
	if len(seen) != 7 {
		t.Errorf("only these were drawn: %v", seen)
	}
}

// The steps of the scenario "upgrade" follow each other too closely for their failovers to be judged.
func TestRollingUpgradeJudgesItsSteps(t *testing.T) {
	soak.Slow(t)
	s, err := Load("rolling-upgrade")
	if err != nil {
		t.Fatal(err)
	}
	resolved, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	r, err := Run(resolved, Options{})
	if err != nil {
		t.Fatal(err)
	}
	spaces := r.outcome.Spaces
	i := slices.IndexFunc(spaces, func(c space.Counts) bool { return c.Name == availability.SpaceName })
	if i < 0 || spaces[i].Visits["upgrade"] == 0 || spaces[i].Visits["finalize"] == 0 || checker.Worst(r.Verdicts...) != checker.OK {
		t.Errorf("got the spaces %v and the verdicts %v, want a pass with judged upgrades and a judged finalization", spaces, r.Verdicts)
	}
}
