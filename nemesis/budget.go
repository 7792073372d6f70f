package nemesis

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"
)

// Model is what a Budget is reckoned against.
type Model struct {
	Topology Topology
	// Groups are the sets of nodes that hold a copy of some range: those in force,
	// or Spread's, when placement may change.
	Groups [][]string
	// Copies are what the system restores when nodes come and go, for each kind of range.
	// None: copies stay where they are.
	Copies []Copies
	// Repair is how long that takes once a node is lost for good. 0: to the end.
	Repair time.Duration
	// MaxOffset is how far apart two wall clocks may be.
	MaxOffset time.Duration
	// Offsets are the nodes' clocks at the beginning, in the topology's order, less
	// true time. Missing ones are 0.
	Offsets []time.Duration
	// RoundTrip is the longest between two regions while no fault is in force. Nil: they are near.
	RoundTrip func(a, b string) time.Duration
	// End is when all faults heal.
	End time.Duration
	// Grace is what the system is given to recover after a fault that took a quorum.
	Grace time.Duration
	// Election is the system's shortest election time-out, or 0 if that is not known.
	Election time.Duration
	// PingTimeout is the silence after which the system closes a connection, or 0 if that is not known.
	PingTimeout time.Duration

	spreads map[string][][]string // by who is there: see groups; looked up only
}

// Copies are those of a range.
type Copies struct {
	N int
	// Against says how much speaks against a set of nodes for them, beside that they are near
	// each other: see Spread. It may be nil.
	Against func(set []Place) int
}

// Budget says what a plan leaves a right to expect. Safety is expected always.
type Budget struct {
	// Spans tile the time from 0 to End, and Grace after it.
	Spans []Span
	// MaxSkew is how far apart any two nodes' wall clocks can come.
	MaxSkew time.Duration
	// ClocksWithin reports that they never come further apart than MaxOffset.
	ClocksWithin bool
}

// Span is a time during which the same is expected.
type Span struct {
	From, To time.Duration
	// Available says that each range has a majority of its copies up, healthy and
	// in touch with one of them. It may still be choosing a leader or waiting for a
	// lease to run out, and a client may be cut off from it.
	Available bool
	Why       string // what is missing, if not
}

// String is the budget for a person, one line a span.
func (b Budget) String() string {
	var s strings.Builder
	for _, p := range b.Spans {
		word := "available"
		if !p.Available {
			word = "safe only: " + p.Why
		}
		fmt.Fprintf(&s, "%s to %s %s\n", formatTime(p.From), formatTime(p.To), word)
	}
	word := "within"
	if !b.ClocksWithin {
		word = "beyond"
	}
	fmt.Fprintf(&s, "clocks up to %v apart, %s max_offset\n", b.MaxSkew, word)
	return s.String()
}

// Available reports what is expected at a time.
func (b Budget) Available(at time.Duration) bool {
	for _, p := range b.Spans {
		if p.From <= at && at < p.To {
			return p.Available
		}
	}
	return true
}

// Share is the part of [from, to) that is expected available, in millionths.
func (b Budget) Share(from, to time.Duration) int64 {
	if to <= from {
		return 1_000_000
	}
	lost := time.Duration(0)
	for _, p := range b.Spans {
		if !p.Available {
			lost += max(0, min(p.To, to)-max(p.From, from))
		}
	}
	hi, lo := bits.Mul64(uint64(to-from-lost), 1_000_000)
	share, _ := bits.Div64(hi, lo, uint64(to-from))
	return int64(share)
}

// These bounds say from when on a fault that only hinders counts as one that
// prevents: generous, since a system is not asked to shine under them.
const (
	hopelessLoss      = 100_000 // ppm of frames
	hopelessCorrupt   = 10_000  // ppm of frames; each ends a connection
	hopelessDelay     = 500 * time.Millisecond
	hopelessBandwidth = 100_000 // bytes a second
	hopelessCPU       = 20      // times slower
	hopelessDisk      = 50      // times slower
	// A lease or a leader that moves as often as this serves nobody in between: what
	// follows the move takes a tick or two, and a renewal an undisturbed moment. One
	// that moves once costs no more than a lease that runs out, which any election may.
	hopelessMoves = 2 * time.Second
)

// Budget reckons what the plan allows to expect. A fault that waits for a probe
// may be in force at any time until End.
func (p *Plan) Budget(m Model) Budget {
	if m.spreads == nil {
		m.spreads = map[string][][]string{}
	}
	return m.budget(p.forces(m))
}

// forces are those of all faults, in the plan's order.
func (p *Plan) forces(m Model) []force {
	var all []force
	for _, f := range p.Faults {
		all = append(all, m.forces(f)...)
	}
	return all
}

// budget reckons what these forces allow to expect.
func (m Model) budget(forces []force) Budget {
	b := Budget{}
	m.spans(forces, func(from, to time.Duration, in []*force) {
		why := m.missing(in)
		b.add(Span{From: from, To: to, Available: why == "", Why: why})
		b.MaxSkew = max(b.MaxSkew, m.skew(in))
	})
	b.grace(m)
	b.ClocksWithin = b.MaxSkew <= m.MaxOffset
	return b
}

// spans calls visit with each period of the fault window in which the same forces are active.
func (m Model) spans(forces []force, visit func(from, to time.Duration, in []*force)) {
	edges := []time.Duration{0, m.End}
	for _, x := range forces {
		edges = append(edges, min(x.from, m.End), min(x.to, m.End))
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	in := make([]*force, 0, len(forces))
	for i := range len(edges) - 1 {
		from, to := edges[i], edges[i+1]
		in = in[:0]
		for j := range forces {
			if x := &forces[j]; x.from < to && from < x.to {
				in = append(in, x)
			}
		}
		visit(from, to, in)
	}
}

// force is one fault during one stretch of time.
type force struct {
	Fault
	from, to time.Duration
	anyTime  bool     // it may, or may not, be in force in the stretch
	one      bool     // it hits some of who, and it is not known which
	who      []string // the endpoints of its first group, as its kind reads it
	dead     []cut    // directions in which it lets nothing useful through
	gone     []string // nodes that have left for good
	came     []string // nodes that have joined
}

// forces returns the periods in which f affects availability.
func (m Model) forces(f Fault) []force {
	whole := force{Fault: f, to: m.End, anyTime: f.At.Probe != "", one: f.hitsAny() || f.hasRoles()}
	whole.who = m.Topology.group(f.Who[0], f.Kind.Family() == Network)
	cost := f.Kind.cost()
	if cost.deadLinks != nil && !whole.one {
		whole.dead = cost.deadLinks(m, whole)
	}
	if cost.forces != nil {
		return cost.forces(m, whole)
	}
	return m.whileActive(whole)
}

// whileActive returns a force for each repetition of a fault, or the whole window if it waits for a probe.
func (m Model) whileActive(whole force) []force {
	if whole.anyTime {
		return []force{whole}
	}
	var all []force
	for _, s := range whole.spans(whole.At.T, m.End) {
		if whole.Stagger > 0 {
			all = append(all, m.staggered(whole, s[0])...)
			continue
		}
		x := whole
		x.from, x.to = s[0], s[1]
		all = append(all, x)
	}
	return all
}

// staggered is a force for each endpoint of a repetition that begins at start: each
// goes down a while after the one before it, and is down for a time of its own.
func (m Model) staggered(whole force, start time.Duration) []force {
	var all []force
	for i, n := range whole.who {
		x := whole
		x.who, x.from, x.to = []string{n}, start+time.Duration(i)*whole.Stagger, m.End
		if x.For > 0 {
			x.to = min(m.End, x.from+x.For)
		}
		if x.from < m.End {
			all = append(all, x)
		}
	}
	return all
}

// add appends a span, joined with the last where they expect the same.
func (b *Budget) add(s Span) {
	if s.From >= s.To {
		return
	}
	if n := len(b.Spans); n > 0 && b.Spans[n-1].Available == s.Available && b.Spans[n-1].Why == s.Why {
		b.Spans[n-1].To = s.To
		return
	}
	b.Spans = append(b.Spans, s)
}

// grace turns the time after each span that is not available into one that is
// not either.
func (b *Budget) grace(m Model) {
	old := append(b.Spans, Span{From: m.End, To: m.End + m.Grace, Available: true})
	b.Spans = nil
	until := time.Duration(0)
	for _, s := range old {
		if !s.Available {
			b.add(s)
			until = s.To + m.Grace
			continue
		}
		const why = "recovering"
		b.add(Span{From: s.From, To: min(s.To, until), Why: why})
		b.add(Span{From: max(s.From, until), To: s.To, Available: true})
	}
}

// missing says which range lacks a quorum under these faults, or "".
func (m Model) missing(in []*force) string {
	out, some := m.out(in)
	for _, x := range in {
		if kinds[x.Kind].asks {
			return fmt.Sprintf("%s every %v", x.Kind, x.Every)
		}
		if x.stalls() {
			return x.Kind.String()
		}
	}
	dead := deadOf(in)
	if len(out) == 0 && some == 0 && len(dead) == 0 {
		return ""
	}
	for _, g := range m.groups(in) {
		if !m.survives(g, out, some, dead) {
			return fmt.Sprintf("no quorum of %s", strings.Join(g, ","))
		}
	}
	return ""
}

// out returns the nodes that these faults disable, and the number of further victims that are not
// known before the run.
func (m Model) out(in []*force) (names []string, some int) {
	for _, x := range in {
		if disables := x.Kind.cost().disables; disables == nil || !disables(x) {
			continue
		}
		if x.one {
			some += x.unknownVictims(m.Topology)
			continue
		}
		for _, n := range x.who {
			if !slices.Contains(names, n) {
				names = append(names, n)
			}
		}
	}
	return names, some
}

// survives reports whether the group has a quorum whichever so many more of its members are
// out.
func (m Model) survives(group, out []string, more int, dead []cut) bool {
	if !quorum(group, out, dead) {
		return false
	}
	for _, n := range group {
		if more > 0 && !slices.Contains(out, n) && !m.survives(group, append(slices.Clone(out), n), more-1, dead) {
			return false
		}
	}
	return true
}

// quorum reports whether some member of the group is in touch with a majority.
func quorum(group, out []string, dead []cut) bool {
	return slices.ContainsFunc(group, func(n string) bool { return leads(n, group, out, dead) })
}

// leads reports whether a member of the group is up and in touch with a majority.
func leads(leader string, group, out []string, dead []cut) bool {
	if slices.Contains(out, leader) {
		return false
	}
	votes := 0
	for _, voter := range group {
		if !slices.Contains(out, voter) && inTouch(dead, leader, voter) {
			votes++
		}
	}
	return votes > len(group)/2
}

// deadOf are the directions in which these faults let nothing useful through.
func deadOf(in []*force) []cut {
	var dead []cut
	for _, x := range in {
		dead = append(dead, x.dead...)
	}
	return dead
}

// inTouch reports whether two hear each other.
func inTouch(dead []cut, a, b string) bool {
	return a == b || !isDead(dead, a, b) && !isDead(dead, b, a)
}

func isDead(dead []cut, from, to string) bool {
	for _, c := range dead {
		if slices.Contains(c.from, from) && slices.Contains(c.to, to) {
			return true
		}
	}
	return false
}
