package interleave

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/race"
)

// Kind is what an interleaving has caused. The gravest comes first.
type Kind uint8

// The kinds.
const (
	BrokenInvariant Kind = iota
	Deadlock
	// NotSerial means that both requests commit, with results or rows that no serial order has.
	NotSerial
	ConstraintError
)

// Race is an outcome that only an interleaving has.
type Race struct {
	Kind Kind
	// Name has the kind and the statements, without values.
	Name string
	// Write is the fingerprint of the first write of the request that was overtaken.
	Write string
	// Invariant is the query of a BrokenInvariant.
	Invariant string
	// Doubt is why the race is unlikely to matter, or "".
	Doubt string
	// Example has the interleaving and the resulting rows.
	Example string

	separate bool // the read and the write are in different transactions
}

func compareRaces(a, b *Race) int {
	rank := func(r *Race) int {
		n := 2 * int(r.Kind)
		if r.separate {
			n++
		}
		return n
	}
	return cmp.Or(min(len(a.Doubt), 1)-min(len(b.Doubt), 1), rank(a)-rank(b))
}

// longSelectList matches the lists of columns with which ORMs would hide the rest of a name.
var longSelectList = regexp.MustCompile(`(?i)^(select) [^();=]{60,}? (from )`)

// pair is two requests in the state before the first.
type pair struct {
	*search
	a, b   *request
	serial []*trial // B before A, and A before B unless they are the same
}

func (p *pair) runSerially(ctx context.Context) error {
	pauses := []int{0, len(p.a.steps)}
	if p.a == p.b {
		pauses = pauses[:1]
	}
	for _, pause := range pauses[len(p.serial):] {
		t, err := p.tryOnCopy(ctx, order{p.a, p.b, pause})
		if err != nil {
			return err
		}
		p.serial = append(p.serial, t)
	}
	return nil
}

// judge records the race of an interleaving, if it has one, and any reason to doubt it.
func (p *pair) judge(ctx context.Context, t *trial, pause int) (err error) {
	d := t.deviation
	if d != nil && d.code == string(sqlstate.DeadlockDetected) {
		p.addDeadlock(t)
		return nil
	}
	if p.b.borrowed || d != nil && !strings.HasPrefix(d.code, "23") {
		return nil // the application would have reacted, in a way that the recording does not show
	}
	if err := p.runSerially(ctx); err != nil {
		return err
	}
	inSerial := func(f func(*trial) bool) bool { return slices.ContainsFunc(p.serial, f) }
	broken := slices.DeleteFunc(t.broken, func(query string) bool {
		return inSerial(func(s *trial) bool { return slices.Contains(s.broken, query) })
	})
	read, why := p.staleRead(pause)
	r := &Race{Kind: NotSerial, Write: p.a.writeFrom(read).fingerprint(), separate: read < p.a.separate}
	statements := strings.Join(slices.Compact([]string{p.a.steps[read].fingerprint(), r.Write}), "; ")
	statements = longSelectList.ReplaceAllString(statements, "$1 ... $2")
	headline := "both requests commit, with a result that no serial order has"
	switch {
	case d != nil && inSerial(func(s *trial) bool { return s.deviation != nil && s.deviation.code == d.code }):
		return nil
	case d != nil:
		r.Kind, r.Name, headline = ConstraintError, "possible error "+d.code+": "+statements, "a request fails with an error that no serial order has"
	case len(broken) > 0:
		r.Invariant = broken[0]
		r.Kind, r.Name, headline = BrokenInvariant, "a race breaks an invariant: "+statements, "both requests commit, and break "+broken[0]
	case inSerial(func(s *trial) bool { return s.deviation == nil && t.sameUpdates(s) }):
		return nil
	default:
		r.Name = "possible race: " + statements
	}
	if r.Kind != BrokenInvariant {
		r.Doubt, err = suspect{pair: p, interleaved: t, pause: pause, read: read}.doubt(ctx)
		if err != nil {
			return err
		}
	}
	r.Example = p.describe(t, headline) + why
	p.add(r)
	return nil
}

// staleRead returns the step of A that B makes outdated, and a sentence on it.
func (p *pair) staleRead(pause int) (index int, why string) {
	if t := p.serial[0]; t.deviation != nil && t.deviation.side == t.a {
		d := t.deviation
		return d.index, fmt.Sprintf("After all of B, A would get %s from %s\n", race.Abbreviate(d.String()), race.Abbreviate(d.step().fingerprint()))
	}
	return max(0, slices.IndexFunc(p.a.steps[:pause], (*step).IsData)), ""
}

// writeFrom returns the first write at or after a step, or else the first of all.
func (r *request) writeFrom(index int) *step {
	steps := slices.Concat(r.steps[index:], r.steps)
	return steps[slices.IndexFunc(steps, (*step).writesRows)]
}

// addDeadlock records the deadlock of a trial, and any reason to doubt it.
func (p *pair) addDeadlock(t *trial) {
	other := t.otherThan(t.deviation.side)
	waiting := cmp.Or(other.waited, other.steps[min(other.next, len(other.steps)-1)])
	r := &Race{
		Kind: Deadlock, Name: "possible " + race.DeadlockName(t.deviation.step().Text, waiting.Text),
		Write: p.a.writeFrom(0).fingerprint(), Example: p.describe(t, "A waits for B, and B waits for A"),
	}
	if p.hasCleanup() {
		r.Doubt = mayBeCleanup
	}
	p.add(r)
}

// describe returns the statements of a trial, and the resulting rows if both requests have committed.
func (p *pair) describe(t *trial, headline string) string {
	if p.a == p.b {
		headline += " (B repeats A)"
	} else if p.b.borrowed {
		headline += " (B is from another part of the suite, with the keys of A)"
	}
	text := headline + ":\n  " + strings.Join(t.lines, "\n  ") + "\n"
	if changes := t.changes(); t.deviation == nil && len(changes) > 0 {
		text += "resulting rows:\n  " + strings.Join(changes, "\n  ") + "\n"
	}
	return text
}

// add keeps the gravest race between the same statements.
func (s *search) add(r *Race) {
	statements := func(r *Race) string { return r.Name[strings.Index(r.Name, ": "):] }
	i := slices.IndexFunc(s.Races, func(other *Race) bool { return statements(other) == statements(r) })
	if i < 0 {
		s.Races = append(s.Races, r)
	} else if compareRaces(r, s.Races[i]) < 0 {
		s.Races[i] = r
	}
}
