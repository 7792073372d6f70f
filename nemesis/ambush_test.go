package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

func hookBounds() Bounds {
	topo := Topology{Ranges: 3}
	for _, zone := range []string{"a", "b", "c", "d"} {
		topo.Nodes = append(topo.Nodes, Place{Name: "n" + zone, Region: "r", Zone: zone})
	}
	b := bounds(topo)
	b.Hooks, b.To, b.Strength = true, 20*time.Second, 2
	b.Probes = append(b.Probes, env.BuggifyPrefix+"shortcut", env.MessagePrefix+"news", env.RolePrefix+"leader", "the shortcut is half taken")
	return b
}

func TestSwarmDrawsPreciseFaults(t *testing.T) {
	b := hookBounds()
	var all strings.Builder
	for seed := range uint64(150) {
		plan := Swarm(rand.New(rand.NewPCG(seed, 0)), b)
		back, err := ParsePlan(plan.String())
		if err == nil {
			_, err = back.Check(b.Model.Topology)
		}
		if name, _ := plan.CheckProbes(b.Probes); err != nil || name != "" || back.String() != plan.String() {
			t.Fatalf("%v %s\n%s", err, name, plan)
		}
		all.WriteString(plan.String())
	}
	for _, want := range []string{
		`wait "*"`, `probe "*, before *"`, " hold for ", `until probe "*"`, "path=shortcut", `"the shortcut is half taken" any #6`, "mode=hold messages=news", "split role:range", "merge role:range",
		"crash role:leader", "isolate role:leader", "halves role:leader|role:others", "one-way role:others|", "bridge role:leader|",
	} {
		if !strings.Contains(all.String(), want) {
			t.Errorf("no plan has %s", want)
		}
	}
}

func TestSomeSeedsForceManyPaths(t *testing.T) {
	paths := strings.Split("abcdefghijklmnopqrstuvwx", "")
	many := 0
	for seed := range uint64(200) {
		if len(newSwarm(rand.New(rand.NewPCG(seed, 0)), hookBounds()).drawPaths(paths)) > 6 {
			many++
		}
	}
	if many < 25 || many > 75 {
		t.Errorf("%d of 200 seeds force more than six paths, want about a quarter", many)
	}
}

func TestPreciseFaultsKeepToFamilies(t *testing.T) {
	b := hookBounds()
	b.Families = []Family{Network}
	for seed := range uint64(30) {
		rng := rand.New(rand.NewPCG(seed, 0))
		plan := Mutate(rng, b, Swarm(rng, b), Moment{At: 9 * time.Second, Probe: b.Probes[0], OnRange: true})
		if slices.ContainsFunc(plan.Faults, func(f Fault) bool { return f.Kind.Family() != Network }) {
			t.Fatalf("a fault of another family:\n%s", plan)
		}
	}
}

func TestWrongPreciseFaults(t *testing.T) {
	b := hookBounds()
	for line, want := range map[string]string{
		`at T+1s hold for 1s`:                                    "reaches a probe or a wait",
		`at wait "x" any #1 hold na`:                             "takes no target",
		`at wait "x" any #1 pause until probe "lease applied"`:   "only hold",
		`at wait "x" any #1 hold until "lease applied"`:          "until takes a probe",
		`at wait "x" any #1 on na hold`:                          "not a range",
		`at wait "x" any #1 after 3s hold`:                       "not a time",
		`at T+1s after T+2s crash na`:                            "for faults at a probe",
		`at T+1s split role:range`:                               "add such a trigger",
		`at wait "x" any #1 crash role:range`:                    "applies to nodes",
		`at T+1s lose-disk role:leader`:                          "needs named nodes",
		`at T+1s crash role:leader/na`:                           "not a target",
		`at T+1s buggify all`:                                    "needs a value for path",
		`at T+1s buggify all path=longcut`:                       "unknown path longcut",
		`at T+1s intercept all messages=mail`:                    "unknown kind of message mail",
		`at T+1s crash role:boss`:                                "unknown role boss",
		`at probe "*, after *" any #1 crash`:                     "unknown probe *, after *",
		`at wait "x" any #1 hold until probe "lease is applied"`: "unknown probe lease is applied",
	} {
		var got string
		if plan, err := ParsePlan(line); err != nil {
			got = err.Error()
		} else if name, what := plan.CheckProbes(b.Probes); name != "" {
			got = "unknown " + what + " " + name
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

// A hold excuses requests only for as long as it really delayed a task.
func TestHoldsExcuseWhatTheyDelayed(t *testing.T) {
	m := hookBounds().Model
	m.End = 20 * time.Second
	f, err := Parse(`at wait "x" any #1 hold for 4s times=2 every=5s`)
	if err != nil {
		t.Fatal(err)
	}
	hits := []Hit{{At: time.Second, End: 2 * time.Second, Node: "na", Count: 1}, {At: 6 * time.Second, End: 10 * time.Second, Node: "na"}}
	got := Disruptions([]Report{{Fault: f, Done: 2, Hits: hits}}, m)
	if len(got) != 1 || got[0].Impact != Holding || got[0].From != time.Second || got[0].To != 2*time.Second {
		t.Errorf("got %+v, want one hold from 1s to 2s", got)
	}
}
