package nemesis

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// overheater is the implementation of a new kind in a target.
type overheater struct{ *fakeTarget }

func (t overheater) overheat(name string) Effect { return t.effect("overheat "+name, nil) }

// defineOverheat registers a new kind for one test. No other file knows of it.
func defineOverheat(t *testing.T) Kind {
	overheat := Kind(len(kinds))
	t.Cleanup(func() { kinds = kinds[:overheat] })
	define(overheat, definition{
		name: "overheat", family: Power, params: "factor", needs: "factor", lasting: true, nodes: true,
		doc: "machines throttle",
		validate: func(f Fault) error {
			if f.Factor > 100 {
				return errors.New("too hot")
			}
			return nil
		},
		draw: drawFactor(7), weight: 1,
		apply:    func(r *Runner, x *running, o *occurrence) { r.install(x, o, r.t.(overheater).overheat) },
		evidence: eachEndpoint,
		cost:     slowdown(10),
	})
	return overheat
}

func planOf(t *testing.T, text string) *Plan {
	t.Helper()
	p, err := ParsePlan(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestNewKindNeedsOneDefinition(t *testing.T) {
	overheat := defineOverheat(t)
	const line = "at T+5.000s overheat n1,n4 for 2s factor=50\n"
	p := planOf(t, line)
	if p.String() != line || !slices.Contains(AllKinds(), overheat) {
		t.Errorf("parsed as %s, among %v", p, AllKinds())
	}
	for _, bad := range []string{"n1", "n1 factor=101", "n1 factor=2 rate=1%", "n1|n2 factor=2"} {
		if _, err := Parse("at T+5s overheat " + bad); err == nil {
			t.Errorf("overheat %s is valid", bad)
		}
	}
	if _, err := planOf(t, "at T+5s overheat c1 factor=2").Check(nine()); err == nil {
		t.Error("a client can overheat")
	}

	b := bounds(nine())
	b.Kinds, b.Model.End = []Kind{overheat}, b.To
	if drawn := Swarm(stream(1), b); !strings.Contains(drawn.String(), "factor=7") {
		t.Errorf("drew\n%s", drawn)
	}
	if budget := p.Budget(b.Model); !budget.Available(4*time.Second) || budget.Available(6*time.Second) {
		t.Errorf("the budget is\n%s", budget)
	}

	w := &world{}
	target := overheater{newTarget(w, nine())}
	r := Run(w, target, p, Options{End: b.To})
	w.runUntil(b.To)
	want := []string{"T+5.000s overheat n1", "T+5.000s overheat n4", "T+7.000s heal overheat n1", "T+7.000s heal overheat n4"}
	if !slices.Equal(target.lines, want) || r.Reports()[0].Shortfall(nine(), b.To) != (Shortfall{}) {
		t.Errorf("the target saw %q; %s", target.lines, r.Reports()[0])
	}
}

func TestDefinitionsAreComplete(t *testing.T) {
	seen := map[string]bool{}
	for k, d := range kinds {
		switch {
		case d == nil:
			t.Fatalf("kind %d has no definition", k)
		case !isName(d.name) || seen[d.name] || d.doc == "":
			t.Errorf("kind %d needs a unique name and a description", k)
		case d.apply == nil || d.cost == nil || d.evidence == 0:
			t.Errorf("%s needs an effect, evidence and a cost", d.name)
		case d.draw == nil && (!d.onRequest || d.family == Disk), d.onRequest && d.weight > 0:
			t.Errorf("%s must say how it is drawn", d.name)
		case (d.family == Clock) != (d.cost.skews != nil):
			t.Errorf("%s: exactly the faults of clocks bound their skew", d.name)
		case d.cost.corrupts && (!d.named || d.cost.changes == nil):
			t.Errorf("%s destroys data, so the swarm must know whose", d.name)
		}
		seen[d.name] = true
		for name := range strings.FieldsSeq(d.params + " " + d.needs) {
			if !Kind(k).allows(name) || !slices.ContainsFunc(params, func(p param) bool { return p.name == name }) {
				t.Errorf("%s has the unknown parameter %s", d.name, name)
			}
		}
	}
}
