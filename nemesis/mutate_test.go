package nemesis

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func TestMutatorRemove(t *testing.T) {
	const (
		given = `at probe "p" any #1 after T+9s crash for 1s`
		disk  = `at T+9s disk-slow na for 1s factor=3`
		timed = `at T+9s crash na for 1s`
		early = `at probe "p" any #1 after T+7s pause for 1s`
		late  = `at probe "p" any #1 after T+9s pause for 1s`
	)
	parse := func(lines ...string) *Plan {
		plan, err := ParsePlan(strings.Join(lines, "\n"))
		if err != nil {
			t.Fatal(err)
		}
		return plan
	}
	all := parse(given, disk, timed, early, late)
	for _, c := range []struct {
		hooks bool
		from  time.Duration
		want  *Plan
	}{
		{true, 0, parse(given, disk)},
		{true, 8 * time.Second, parse(given, disk, timed, early)},
		{false, 0, all},
	} {
		b := hookBounds()
		b.Hooks, b.Given = c.hooks, parse(given)
		x := NewMutator(b, all)
		if x.Remove(rand.New(rand.NewPCG(1, 0)), 1, c.from); x.Plan().String() != c.want.String() {
			t.Errorf("hooks %v, from %v: got\n%swant\n%s", c.hooks, c.from, x.Plan(), c.want)
		}
	}
}

func TestMutatorKeepsMaxDownAndReusesRoom(t *testing.T) {
	b, rng := hookBounds(), rand.New(rand.NewPCG(1, 0))
	b.MaxDown, b.Kinds = 1, []Kind{Crash}
	x := NewMutator(b, &Plan{})
	for range 20 {
		x.Add(rng, Moment{})
		x.Add(rng, Moment{})
		if down := newSwarm(rng, Bounds{Model: b.Model, To: b.To, MaxDown: 1, Given: x.Plan()}).load.down; down != 1 {
			t.Fatalf("%d nodes may be down, want 1:\n%s", down, x.Plan())
		}
		x.Remove(rng, 1, 0)
	}
}

func TestReactionsSpanTimeScales(t *testing.T) {
	b, rng := hookBounds(), rand.New(rand.NewPCG(1, 0))
	counts := map[string]int{}
	for range 400 {
		plan := Mutate(rng, b, &Plan{}, Moment{})
		if back, err := ParsePlan(plan.String()); err != nil || back.String() != plan.String() {
			t.Fatalf("%s does not parse back: %v", plan, err)
		}
		for _, f := range plan.Faults {
			for name, holds := range map[string]bool{
				"brief":     f.For < b.Election/8,
				"long":      f.For > 4*b.Election,
				"delayed":   f.At.Delay > 0,
				"immediate": f.At.Delay == 0,
				"frequent":  f.Times == maxRepeats && f.Every < b.Election,
				"single":    f.Times == 1,
			} {
				if holds && f.Kind == Partition {
					counts[name]++
				}
			}
		}
	}
	if len(counts) != 6 {
		t.Errorf("partitions by property: %v, want all six properties", counts)
	}
}
