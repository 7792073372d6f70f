package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Kind is what a fault does. Each kind is declared and defined in the file of its family. The values
// are consecutive, and never change.
type Kind uint8

// definition is all that the package knows about a kind. The parser, the swarm, the runner and the
// budget consult it. Functions may be nil unless their comment says otherwise.
type definition struct {
	// Grammar.
	name      string
	doc       string // what happens, in a few words
	family    Family
	maxGroups int    // of targets; 0: one
	params    string // names of the parameters that it takes, space-separated
	needs     string // those of params that are required
	lasting   bool   // it may have a duration
	shaped    bool   // a Shape follows its name
	until     bool   // a probe may end it
	overlaps  bool   // its duration is only a limit, and may exceed the interval of its repetitions
	asks      bool   // it is a request to ranges, which its groups may name
	nodes     bool   // it does not apply to clients
	spares    bool   // it applies only to spare nodes
	versions  bool   // it applies only to programs with several versions
	stores    bool   // it applies only to the stores of a database
	named     bool   // its targets must be known before the run: neither any nor a role
	holdsTask bool   // its target is the task that reaches its trigger
	operation bool   // a system may declare it as an Operation
	example   string // the targets in Kind.Example, or all its text if holdsTask; "": derived

	// Validation, beyond the grammar.
	validate func(Fault) error
	check    func(Fault, Topology) error
	// feasible is like check, but only for written faults. A drawn one may have no effect.
	feasible  func(Fault, Topology) error
	supported func(Target) bool
	// extraNodes returns how many nodes the fault needs beyond those that hold a range's replicas.
	extraNodes func(Fault, Topology) int

	// Drawing.
	draw      func(*catalogue, *Fault) // draws targets and parameters; required if weight > 0
	aim       func(*catalogue, *Fault) // replaces the draw of a single victim in a reaction
	drawable  func(Model) bool         // reports whether the system has what draw needs
	weight    int                      // relative frequency in its family; 0: only a special strategy draws it
	onRequest bool                     // enabling its family is not enough to have it drawn
	atProbes  bool                     // its family may draw it at a probe
	clients   bool                     // the family Clients draws it too

	// Effect.
	apply       applyFunc // required
	real        bool      // it works on real processes
	destroys    bool      // it destroys disks
	ioErrors    bool      // it makes disk operations fail with EIO
	losesWrites bool      // recovery may not find a write that was synced

	// Evidence.
	evidence scope                       // required
	exempts  func(Topology, string) bool // reports whether a place or "all" leaves a node out
	// absolute is set if it blocks everything, so that it has happened even if its targets were idle.
	absolute bool

	cost *cost // required
}

// applyFunc starts one repetition of a fault, sets how the occurrence heals and counts, and records
// its evidence.
type applyFunc func(*Runner, *running, *occurrence)

// cost is what a kind takes from the system's availability. The zero cost excuses nothing.
type cost struct {
	// forces returns the periods in which a fault counts. The default is Model.whileActive.
	forces func(Model, force) []force
	// disables reports whether the targets cannot vote.
	disables func(*force) bool
	// deadLinks returns the directions in which nothing useful gets through.
	deadLinks func(Model, force) []cut
	// stalls reports whether requests may wait although every node is healthy.
	stalls func(Fault) bool
	// skews returns bounds on what is added to the targets' clocks.
	skews func(force) (lo, hi time.Duration)
	// changes records a permanent change of the membership.
	changes func(*census, *Fault)

	down     bool // its targets count towards Bounds.MaxDown
	deposes  bool // it is a request that replaces Raft leaders
	corrupts bool // it can damage acknowledged data on a disk that stays in use
}

func always[T any](T) bool { return true }

// kinds has the definitions, by Kind. It does not change after initialization.
var kinds []*definition

// define registers a kind.
func define(k Kind, d definition) {
	for len(kinds) <= int(k) {
		kinds = append(kinds, nil) //determinism:ok only init functions call define
	}
	if kinds[k] != nil {
		panic(fmt.Sprintf("nemesis: %s and %s are both kind %d", kinds[k].name, d.name, k))
	}
	d.maxGroups = max(d.maxGroups, 1)
	kinds[k] = &d //determinism:ok only init functions call define
}

func (k Kind) cost() *cost { return kinds[k].cost }

// Family groups kinds by what they break.
type Family uint8

// The families. Clients is the process family, done to clients; Ranges are the
// parts into which the system cuts its data, and who serves them; Membership, called
// topology, is which nodes there are, and where copies of the data stand.
const (
	Process Family = iota
	Power
	Network
	Clock
	Disk
	Clients
	Ranges
	Membership
	NumFamilies
)

// Operations is the family of the operations that a system declares. It follows NumFamilies, which
// counts the families of the database.
const Operations = NumFamilies

// String is the name that scenario files use.
func (f Family) String() string {
	return [...]string{"process", "power", "network", "clock", "disk", "clients", "ranges", "topology", "operations"}[f]
}

// ParseFamily is the inverse of Family.String.
func ParseFamily(s string) (Family, error) {
	for f := range Operations + 1 {
		if f.String() == s {
			return f, nil
		}
	}
	return 0, fmt.Errorf("unknown fault family %q: use process, power, network, clock, disk, clients, ranges, topology or operations", s)
}

const many = 1 << 20

// String is the word in a plan's line.
func (k Kind) String() string { return kinds[k].name }

// Family is what the kind breaks.
func (k Kind) Family() Family { return kinds[k].family }

// Doc says what happens, in a few words.
func (k Kind) Doc() string { return kinds[k].doc }

// Example returns a line of a plan, without its trigger, that shows the parameters of the kind.
func (k Kind) Example() string {
	info, who := kinds[k], "n2"
	switch {
	case info.holdsTask:
		return info.example
	case info.example != "":
		who = info.example
	case info.asks:
		who = "r3"
	case info.maxGroups > 1:
		who = "n1|n2,n3"
	case strings.Contains(info.params, "stagger"):
		who = "n2,n3"
	}
	line := info.name + " " + who
	if info.lasting {
		line += " for 4s"
	}
	for _, p := range params {
		if slices.Contains(strings.Fields(info.params), p.name) {
			line += " " + p.name + "=" + p.sample
		}
	}
	return line
}

// Kinds returns the kinds that their families draw, in order. See also AllKinds.
func Kinds() []Kind {
	return slices.DeleteFunc(AllKinds(), func(k Kind) bool { return kinds[k].onRequest })
}

// AllKinds returns all kinds in order, including those that are drawn only on request.
func AllKinds() []Kind {
	all := make([]Kind, len(kinds))
	for i := range all {
		all[i] = Kind(i)
	}
	return all
}

// Corrupts reports whether a fault of this kind can destroy data that a disk has acknowledged.
// The budget counts such a disk as lost.
func (k Kind) Corrupts() bool { return k.cost().corrupts }

// DrawnIn reports whether a family draws faults of the kind. Clients crash and pause, and
// Operations has the kinds that a system can declare.
func (k Kind) DrawnIn(family Family) bool {
	if family == Operations {
		return kinds[k].operation
	}
	return k.Family() == family || family == Clients && kinds[k].clients
}

// SimulatedOnly returns "" if signals, a clock offset or a proxy can do the fault to real processes.
// Otherwise it returns what needs the simulator: the fault's kind, or its aim.
func (f Fault) SimulatedOnly() string {
	switch {
	case !kinds[f.Kind].real:
		return f.Kind.String()
	case f.At.Probe != "" || f.hasRoles():
		return "aimed at a probe or role"
	}
	return ""
}

// LosesData reports whether a fault of this kind destroys or corrupts disks.
func (k Kind) LosesData() bool { return kinds[k].destroys || k.Corrupts() }

// CausesIOErrors reports whether a fault of this kind makes disk operations fail with EIO.
func (k Kind) CausesIOErrors() bool { return kinds[k].ioErrors }

// LosesWrites reports whether recovery may silently miss a synced write after a fault of this kind.
func (k Kind) LosesWrites() bool { return kinds[k].losesWrites }

// ExampleLine returns Example as a valid line of a plan, which begins at or soon after a time.
func (k Kind) ExampleLine(at time.Duration) string {
	trigger := Trigger{T: at}
	if k.holdsTask() {
		trigger = Trigger{Probe: anyWait, Node: Any, Nth: 1, After: at}
	}
	return fmt.Sprintf("at %s %s", trigger, k.Example())
}

func implements[T any](t Target) bool {
	_, ok := t.(T)
	return ok
}

// CheckTarget returns an error if the target cannot carry out a written fault of the plan.
func (p *Plan) CheckTarget(t Target) error {
	for _, f := range p.Faults {
		switch supported := kinds[f.Kind].supported; {
		case f.Drawn:
		case supported != nil && !supported(t):
			return fmt.Errorf("%s: the system under test does not support the fault %s: remove it", f, f.Kind)
		case (f.At.isWait() || f.At.Range != "") && !implements[Scheduler](t):
			return fmt.Errorf("%s: the system under test has no triggers at waits or on ranges: use a time or a plain probe", f)
		}
	}
	return nil
}

// AppliesToAnySystem reports whether the kind needs no ranges, membership, operations, stores or second version.
func (k Kind) AppliesToAnySystem() bool {
	return !slices.Contains([]Family{Ranges, Membership, Operations}, k.Family()) && !kinds[k].versions && !kinds[k].stores
}
