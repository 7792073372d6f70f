package nemesis

import (
	"slices"
	"testing"
	"time"
)

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// A line is refused with a message that names its mistake. The others print as they were written.
func TestLinesAreValidated(t *testing.T) {
	for line, want := range map[string]string{
		`at probe "p"n1 #1 crash`:                      "put a space after",
		`at probe "p" n1,n2 #1 crash`:                  "not an endpoint",
		`at log ready crash`:                           "not a pattern",
		`at T+1s as leader crash n1`:                   "as takes the name of a role",
		`at T+1s crash n1 for -1s`:                     "use a duration above 0",
		`at T+1s crash n1 stagger=-1s`:                 "use a duration above 0",
		`at T+1s crash n1 stagger=1001h`:               "use at most",
		`at T+1s crash n1 mode=drop`:                   "crash takes no mode",
		`at T+1s reset n1 times=1`:                     "from 2 to 10000",
		`at T+1s reset n1 every=1s`:                    "every without times",
		`at T+1s reset n1|n2|n3`:                       "takes 1 to 2 groups",
		`at T+1s bit-rot n1 fast`:                      "takes sectors, disk, spare, times",
		`at T+1s bit-rot n1 spare=all`:                 "use quorum",
		`at T+1s operate n1 name=a,b`:                  "name an operation",
		`at T+1s buggify n1 path=a,b`:                  "use a name such as",
		`at T+1s store-damage n1 damage=burnt`:         "or for file-damage one of",
		`at T+1s store-damage n1 damage=flipped`:       "use one of",
		`at T+1s store-damage n1 damage=older file=*`:  "a part of a file's name",
		`at T+1s file-damage n1 damage=older files=*`:  "use one of",
		`at T+1s file-damage n1 damage=older files=a,`: "use a shell pattern",
		raceAtP + "event=a+":                           "use a name such as crash",
		raceAtP + "event=a+crash":                      "a race of its own",
		`at T+1.000s bit-rot n1 spare=quorum`:          "",
		`at T+1.000s degrade n1 bandwidth=3MB/s`:       "",
		`at T+1.000s crash program:api`:                "",
		`at probe "a # b" n1 #1 crash`:                 "",
	} {
		p, err := ParsePlan(line)
		if !containsOrEmpty(errorText(err), want) || err == nil && p.String() != line+"\n" {
			t.Errorf("%s: got %v and %v, want %q", line, p, err, want)
		}
	}
}

// Validate refuses the faults that a program can build, but that would not parse back.
func TestBuiltFaultsAreValidated(t *testing.T) {
	for want, spoil := range map[string]func(*Fault){
		"is empty":                 func(f *Fault) { f.Who = [][]string{nil} },
		"use a duration above 0":   func(f *Fault) { f.For = -1 },
		"stagger=-1s":              func(f *Fault) { f.Stagger = -time.Second },
		"takes no factor":          func(f *Fault) { f.Factor = 2 },
		"times=0":                  func(f *Fault) { f.Times = 0 },
		"no other fault takes one": func(f *Fault) { f.Shape = Isolate },
		"takes no endpoint":        func(f *Fault) { f.At.Node = "n1" },
		"needs a node and a visit": func(f *Fault) { f.At.Probe = "p" },
		"a range such as r3":       func(f *Fault) { f.At = Trigger{Probe: "p", Node: Any, Nth: 1, Range: "n1"} },
	} {
		f := Fault{Kind: Crash, Who: [][]string{{"n1"}}, Times: 1}
		spoil(&f)
		if got := errorText(f.Validate()); !containsOrEmpty(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPlansAreCheckedAgainstSystem(t *testing.T) {
	plain, versions, operated := newRig().topo, newRig().topo, replicatedBounds().Model.Topology
	versions.Nodes[0].Versions, versions.Nodes[0].Finalizes = 2, true
	versions.Applications = []Place{{Name: "a1", Program: "api"}}
	onTopology := func(topo Topology) func(*Plan) error {
		return func(p *Plan) error {
			_, err := p.Check(topo)
			return err
		}
	}
	for _, c := range []struct {
		check func(*Plan) error
		want  map[string]string // by line
	}{
		{onTopology(plain), map[string]string{
			"at T+1s crash rack:us-east/a/1": "add racks", "at T+1s crash program:api": "there is no", "at T+1s finalize n1": "add the table [upgrade]",
			"at T+1s configure n1 survive=region": "three regions, and they are in us-east:",
		}},
		{onTopology(versions), map[string]string{
			"at T+1s upgrade all": "", "at T+1s upgrade n2": "with 2 versions", "at T+1s finalize n1": "", "at T+1s crash program:api": "",
			"at T+1s disk-full a1 disk=2": "a1 has no disk 2", "at T+1s disk-full a1 disk=2 drawn": "",
		}},
		{onTopology(operated), map[string]string{
			"at T+1s operate n1 name=compact times=2 every=1s": "", "at T+1s operate n1 name=other": "has no operation", "at T+1s crash n1 for 1s times=2 every=2s": "",
			"at T+1s add-node n4 times=2 every=1s": "cannot be repeated", "at T+1s leader-transfer n1": "no ranges to select", "at T+1s leader-transfer all": "",
		}},
		{func(p *Plan) error { return p.CheckTarget(&fakeTarget{}) }, map[string]string{
			"at T+1s crash n1": "", "at T+1s operate n1 name=x": "does not support", "at T+1s operate n1 name=x drawn": "", `at wait "w" crash`: "no triggers at waits",
		}},
		{func(p *Plan) error { return p.CheckRaces([]RaceEvent{{Name: "a"}}) }, map[string]string{
			raceAtP + "event=a": "", raceAtP + "event=a+b": `unknown event "b"`, "at T+1s crash n1": "",
		}},
	} {
		for line, want := range c.want {
			if got := errorText(c.check(planOf(t, line))); !containsOrEmpty(got, want) {
				t.Errorf("%s: got %q, want %q", line, got, want)
			}
		}
	}
	for line, want := range map[string]string{`at wait "w" as boss crash`: "boss", "at T+1s crash role:others": ""} {
		if got, _ := planOf(t, line).CheckProbes(nil); got != want {
			t.Errorf("%s: the unknown name is %q, want %q", line, got, want)
		}
	}
}

func TestKindsAndFamiliesDescribeThemselves(t *testing.T) {
	for family := range Operations + 1 {
		if got, err := ParseFamily(family.String()); got != family || err != nil {
			t.Errorf("%s parses as %s: %v", family, got, err)
		}
	}
	if !AddNode.DrawnIn(Operations) || Crash.DrawnIn(Operations) {
		t.Error("the family operations has the kinds that a system can declare")
	}
	if m := replicatedBounds().Model; !LeaderTransfer.Drawable(m) || SplitRange.Drawable(m) {
		t.Error("without ranges, only a declared request can be drawn")
	}
	for k, want := range map[Kind]string{Pause: "pause n2 ", Crash: "crash n2,n3 ", Reset: "reset n1|n2,n3"} {
		if got := k.Example(); !containsOrEmpty(got, want) {
			t.Errorf("the example is %q, want %q", got, want)
		}
	}
	for line, want := range map[string]string{"at T+1s crash n1": "", "at T+1s power-loss n1": "power-loss", "at T+1s crash role:leader": "aimed at"} {
		if got := planOf(t, line).Faults[0].SimulatedOnly(); !containsOrEmpty(got, want) {
			t.Errorf("%s: needs the simulator for %q, want %q", line, got, want)
		}
	}
}

func TestTargets(t *testing.T) {
	for line, want := range map[string][]string{
		"add-node region:us-east": {"n10", "n11"}, "reset n2,n1|n1,n3": {"n2", "n1", "n3"},
	} {
		if got := planOf(t, "at T+1s "+line).Faults[0].Targets(twelve()); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", line, got, want)
		}
	}
}

// A fault inherits the marks of an equal one, where a wildcard equals what it may have chosen.
func TestInheritMarks(t *testing.T) {
	from := planOf(t, `at probe "a*" any #3 crash drawn`+"\n"+`at probe "p" any #1 hold until probe "*" drawn`+"\n"+`at probe "q" any #1 hold until probe "x" drawn`)
	for line, want := range map[string]bool{
		`at probe "ab" any #7 crash`: true, `at probe "b" any #3 crash`: false, `at probe "ab" any #7 pause`: false,
		`at probe "p" any #1 hold until probe "y"`: true, `at probe "q" any #1 hold until probe "y"`: false,
	} {
		p := planOf(t, line)
		p.InheritMarks(from)
		if p.Faults[0].Drawn != want {
			t.Errorf("%s became %s", line, p)
		}
	}
}
