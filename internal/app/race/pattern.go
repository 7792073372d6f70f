package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
)

// Scope is what joins the statements of each side of a race.
type Scope uint8

const (
	// Transaction means that each side is one transaction. SERIALIZABLE prevents such a race.
	Transaction Scope = iota
	// Script means that a side has several transactions, of one script run.
	Script
	// Consecutive means that a side has several transactions that only follow each other on a connection.
	Consecutive
)

// Pattern is the races of one kind between the same statements.
type Pattern struct {
	Kind  Kind
	Scope Scope
	// Name has the kind and the fingerprints of both sides, on one line.
	Name  string
	races []*race // by the victim's commit
}

// group returns the patterns of the races, the most specific first.
func group(races []*race) (patterns []*Pattern) {
	type key struct {
		name  string
		scope Scope
	}
	byKey := map[key]*Pattern{}
	for _, r := range races {
		k := key{r.name(), r.scope()}
		p := byKey[k]
		if p == nil {
			p = &Pattern{Kind: r.kind, Scope: k.scope, Name: k.name}
			byKey[k], patterns = p, append(patterns, p)
		}
		if n := len(p.races); n == 0 || p.races[n-1].victim != r.victim {
			p.races = append(p.races, r)
		}
	}
	slices.SortStableFunc(patterns, func(a, b *Pattern) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Scope, b.Scope)) })
	return patterns
}

func (r *race) name() string {
	side := func(read, write *step) string {
		if read == write {
			return read.shape.fingerprint
		}
		return read.shape.fingerprint + "; " + write.shape.fingerprint
	}
	first, second := side(r.missed.read, r.write), r.missed.write.shape.fingerprint
	if r.kind == WriteSkew { // it is symmetric
		second = side(r.reverse[0].read, r.missed.write)
		first, second = min(first, second), max(first, second)
	}
	return fmt.Sprintf("%s: %s | %s", r.kind, first, second)
}

func (r *race) scope() Scope {
	switch {
	case r.missed.read.txn == r.victim && (r.kind != WriteSkew || r.reverse[0].read.txn == r.missed.write.txn):
		return Transaction
	case r.write.request != 0:
		return Script
	}
	return Consecutive
}

// Expression returns a regular expression for the names with this pattern's kind and write.
func (p *Pattern) Expression() string {
	write := []rune(p.races[0].write.shape.fingerprint)
	return p.Kind.String() + ".*" + regexp.QuoteMeta(string(write[:min(len(write), 120)]))
}

// WhyUnjudged returns the reason for the kind Unjudged, and a remedy.
func (p *Pattern) WhyUnjudged() string {
	if p.MayBeLostUpdate() {
		return string(p.races[0].doubt) + ", or add an invariant"
	}
	return "a statement could not be evaluated again, so only your own checks judge it; add an invariant"
}

// MayBeLostUpdate reports whether the pattern is an overwrite whose values do not show their origin.
func (p *Pattern) MayBeLostUpdate() bool { return p.races[0].doubt != "" }

// MayBeComputed reports whether some overwrite of the pattern has a value that may derive from its outdated read.
func (p *Pattern) MayBeComputed() bool {
	return slices.ContainsFunc(p.races, func(r *race) bool { return r.doubt != "" && r.doubt != textDoubt })
}

// Count returns the number of transactions that committed after an outdated read.
func (p *Pattern) Count() int { return len(p.races) }

// Held reports whether the victim of some race was held.
func (p *Pattern) Held() bool {
	return slices.ContainsFunc(p.races, func(r *race) bool {
		return slices.ContainsFunc(r.victim.request(), func(s *step) bool { return s.held })
	})
}

// First returns when the first of them committed.
func (p *Pattern) First() time.Duration { return p.races[0].victim.ended }

// Example returns the first race, with the statements of both sides.
func (p *Pattern) Example() string { return p.describe(p.races[0]) }

// ExampleAt returns the race that a commit completed, or "" if the pattern has none.
func (p *Pattern) ExampleAt(commit history.Timestamp) string {
	for _, r := range p.races {
		if r.victim.TS == commit {
			return p.describe(r)
		}
	}
	return ""
}

// Sketch returns the race that a commit completed, or else the first one, for a report.
func (p *Pattern) Sketch(commit history.Timestamp) *report.Sketch {
	completed := slices.IndexFunc(p.races, func(r *race) bool { return r.victim.TS == commit })
	what, lines := p.races[max(completed, 0)].sides()
	sketch := &report.Sketch{Caption: fmt.Sprintf("%s: %s", p.Kind, what)}
	for _, l := range inOrder(lines) {
		sketch.Race = append(sketch.Race, report.Statement{At: int64(l.at), Client: l.client, Text: Abbreviate(l.text)})
	}
	return sketch
}

// sides returns a sentence on what the two clients did, and their statements.
func (r *race) sides() (what string, lines []line) {
	victim, other := r.write.client, r.missed.write.client
	otherSteps, otherEssential := r.missed.write.txn.request(), []*step{r.missed.write}
	switch {
	case r.kind == LostUpdate:
		what = fmt.Sprintf("%s read the column %s, %s changed it, and %[1]s overwrote that change", victim, r.column, other)
	case r.kind == WriteSkew:
		what = fmt.Sprintf("%s and %s each changed what the other had read", victim, other)
		otherEssential = append(otherEssential, r.reverse[0].read)
	case r.missed.question.Answered:
		what = fmt.Sprintf("%s committed after %s had changed the result of its query", victim, other)
	default:
		what = fmt.Sprintf("%s committed after %s had changed rows that it had scanned", victim, other)
	}
	for _, s := range slices.Backward(otherSteps) { // usually both sides run the same code
		if s.shape == r.missed.read.shape {
			otherEssential = append(otherEssential, s)
			break
		}
	}
	return what, slices.Concat(linesOf(r.victim.request(), r.missed.read, r.write), linesOf(otherSteps, otherEssential...))
}

func (p *Pattern) describe(r *race) string {
	what, lines := r.sides()
	text := fmt.Sprintf("%s (%s): %s\n%s", p.Kind, checker.Plural(p.Count(), "time"), what, formatLines(lines))
	if p.Scope != Transaction {
		text += "The read and the write are in separate transactions, so the race remains under SERIALIZABLE.\n"
	}
	return text
}

// inOrder sorts lines by time, and returns them without the implicit commits that directly follow
// their statements.
func inOrder(lines []line) (shown []line) {
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	for i, l := range lines {
		followsOwn := i > 0 && lines[i-1].client == l.client
		if l.text != autocommit || !followsOwn {
			shown = append(shown, l)
		}
	}
	return shown
}
