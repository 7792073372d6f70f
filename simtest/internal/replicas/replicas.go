// Package replicas compares samples of the replicas of a state machine. Replicas that have applied
// the same commands must have the same state, whenever each was asked.
package replicas

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/sim"
)

// Check is the name of the verdict.
const Check = "replicas"

// State is what a node reports about one of its replicas.
type State struct {
	Group    string
	Position uint64
	Epoch    string
	Digest   string
}

// Sample is a state with its origin.
type Sample struct {
	State
	Node  string
	At    sim.Time
	Event uint64
}

// point identifies the samples whose digests must be equal.
type point struct {
	group, epoch string
	position     uint64
}

func (s State) point() point { return point{s.Group, s.Epoch, s.Position} }

func (p point) String() string {
	text := fmt.Sprint("position ", p.position)
	if p.group != "" {
		text += fmt.Sprintf(" of %q", p.group)
	}
	if p.epoch != "" {
		text += " in epoch " + p.epoch
	}
	return text
}

// Ledger holds the distinct samples of a run.
type Ledger struct {
	points  []point // in the order of their first samples
	samples map[point][]Sample
	highest map[string]Sample // by group
}

// NewLedger returns an empty ledger.
func NewLedger() *Ledger {
	return &Ledger{samples: map[point][]Sample{}, highest: map[string]Sample{}}
}

// Empty reports whether there are no samples.
func (l *Ledger) Empty() bool { return len(l.points) == 0 }

// Add records a sample, unless its node has reported that state before.
func (l *Ledger) Add(s Sample) {
	p := s.point()
	earlier := l.samples[p]
	if slices.ContainsFunc(earlier, func(e Sample) bool { return e.Node == s.Node && e.Digest == s.Digest }) {
		return
	}
	if len(earlier) == 0 {
		l.points = append(l.points, p)
	}
	l.samples[p] = append(earlier, s)
	if highest, ok := l.highest[s.Group]; !ok || s.Position > highest.Position {
		l.highest[s.Group] = s
	}
}

// Highest returns the sample with the highest position of each group, sorted by group.
func (l *Ledger) Highest() (all []Sample) {
	for _, group := range slices.Sorted(maps.Keys(l.highest)) {
		all = append(all, l.highest[group])
	}
	return all
}

// Compared reports whether all the nodes have a sample at one point that is not before from.
func (l *Ledger) Compared(nodes []string, from Sample) bool {
	return slices.ContainsFunc(l.points, func(p point) bool {
		isMissing := func(node string) bool {
			return !slices.ContainsFunc(l.samples[p], func(s Sample) bool { return s.Node == node })
		}
		return p.group == from.Group && p.position >= from.Position && !slices.ContainsFunc(nodes, isMissing)
	})
}

// Place returns the position of a state with its group, for a message.
func (s State) Place() string { return point{group: s.Group, position: s.Position}.String() }

// dissent returns the first sample of a point whose digest differs from the earliest one.
func (l *Ledger) dissent(p point) (Sample, bool) {
	for _, s := range l.samples[p] {
		if s.Digest != l.samples[p][0].Digest {
			return s, true
		}
	}
	return Sample{}, false
}

// compared returns the points that have several samples, divided by whether their digests are equal.
func (l *Ledger) compared() (equal, different []point) {
	for _, p := range l.points {
		if _, differs := l.dissent(p); differs {
			different = append(different, p)
		} else if len(l.samples[p]) > 1 {
			equal = append(equal, p)
		}
	}
	return equal, different
}

// Verdict checks that equal positions have equal digests. It is vacuous if nothing was compared.
func (l *Ledger) Verdict() checker.Verdict {
	equal, different := l.compared()
	v := checker.Verdict{Check: Check, Counts: []checker.Count{
		{Name: "positions compared", N: int64(len(equal) + len(different))}, {Name: "positions that differ", N: int64(len(different))},
	}}
	switch {
	case len(different) > 0:
		d, _ := l.Divergence()
		d.describe(&v)
	case len(equal) == 0:
		v.Valid, v.Summary = checker.Vacuous, "no two replicas were seen at the same position"
	default:
		v.Valid, v.Summary = checker.OK, "the replicas have equal digests at "+checker.Plural(len(equal), "position")
	}
	return v
}

// list returns a point and a line for each of its samples.
func (l *Ledger) list(p point) string {
	lines := []string{p.String() + ":"}
	for _, s := range l.samples[p] {
		lines = append(lines, fmt.Sprintf("  %s had %s at %s", s.Node, s.Digest, s.At))
	}
	return strings.Join(lines, "\n")
}

// Text returns all samples, by position.
func (l *Ledger) Text() (text []byte) {
	inOrder := func(a, b point) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.position, b.position))
	}
	for _, p := range slices.SortedStableFunc(slices.Values(l.points), inOrder) {
		text = fmt.Appendln(text, l.list(p))
	}
	return text
}
