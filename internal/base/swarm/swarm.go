package swarm

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// maxLines limits the pinned choices, which each round searches.
const maxLines = 100

// draw is a number below a limit, or a word if the limit is 0.
type draw struct {
	value, limit int
	word         string
}

func (d draw) String() string {
	if d.limit == 0 {
		return d.word
	}
	return fmt.Sprintf("%d/%d", d.value, d.limit)
}

// line has the draws of one name.
type line struct {
	name  string
	draws []draw
	// Of a pinned line: whether a run need not reach it, and whether it has a word that the test lacks.
	isOptional, hasUnknownWord bool
}

type round struct {
	start time.Duration
	lines []*line
}

// Choices are those of one run. The zero value pins nothing. Tests may also use a nil pointer, which
// records nothing either.
type Choices struct {
	pinned []*line
	now    func() time.Duration
	rounds []round
}

// Pin sets the choices of all rounds from a text, which may be empty, and starts to record rounds with
// the times that now returns.
func (c *Choices) Pin(text string, now func() time.Duration) error {
	*c = Choices{now: now}
	for row := range strings.Lines(strings.TrimSpace(text)) {
		name, list, hasName := strings.Cut(strings.TrimSpace(row), ": ")
		if !hasName || find(c.pinned, name) != nil || len(c.pinned) == maxLines {
			return fmt.Errorf(`%.60q: write up to %d lines such as "calls: 4/5, 0/5", each with another name`, strings.TrimSpace(row), maxLines)
		}
		l := &line{name: name}
		for word := range strings.SplitSeq(list, ",") {
			d, err := parseDraw(strings.TrimSpace(word))
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			l.draws = append(l.draws, d)
		}
		c.pinned = append(c.pinned, l)
	}
	return nil
}

func parseDraw(word string) (draw, error) {
	before, after, isNumber := strings.Cut(word, "/")
	if !isNumber {
		return draw{word: word}, nil
	}
	value, valueErr := strconv.Atoi(before)
	limit, limitErr := strconv.Atoi(after)
	if valueErr != nil || limitErr != nil || value < 0 || value >= limit {
		return draw{}, fmt.Errorf("%.60q: write a number from 0 and a larger limit, such as 4/5", word)
	}
	return draw{value: value, limit: limit}, nil
}

func find(lines []*line, name string) *line {
	if i := slices.IndexFunc(lines, func(l *line) bool { return l.name == name }); i >= 0 {
		return lines[i]
	}
	return nil
}

func (c *Choices) isRecording() bool { return c != nil && c.now != nil }

// BeginRound starts a round. optional are the names that it uses only by chance.
func (c *Choices) BeginRound(optional ...string) {
	if !c.isRecording() {
		return
	}
	c.rounds = append(c.rounds, round{start: c.now()})
	for _, l := range c.pinned {
		l.isOptional = slices.Contains(optional, l.name)
	}
}

// currentLine returns the line of a name in the current round.
func (c *Choices) currentLine(name string) *line {
	r := &c.rounds[len(c.rounds)-1]
	l := find(r.lines, name)
	if l == nil {
		l = &line{name: name}
		r.lines = append(r.lines, l)
	}
	return l
}

// Source returns a replacement for intN that yields the pinned numbers of a name, if there are any.
func (c *Choices) Source(name string, intN func(n int) int) func(n int) int {
	if !c.isRecording() {
		return intN
	}
	l, pinned := c.currentLine(name), find(c.pinned, name)
	return func(n int) int {
		d := draw{value: intN(n), limit: n}
		if i := len(l.draws); pinned != nil && i < len(pinned.draws) && pinned.draws[i].limit == n {
			d = pinned.draws[i]
		}
		l.draws = append(l.draws, d)
		return d.value
	}
}

// Select returns the members of all that are pinned under a name, or else drawn. nameOf must return
// no comma or slash.
func Select[T any](c *Choices, name string, drawn, all []T, nameOf func(T) string) []T {
	if !c.isRecording() {
		return drawn
	}
	if members := pinnedMembers(c, name, all, nameOf); members != nil {
		drawn = members
	}
	l := c.currentLine(name)
	for _, m := range drawn {
		l.draws = append(l.draws, draw{word: nameOf(m)})
	}
	return drawn
}

// OneOf draws a member of all, or of those that are pinned under an optional name. A round may call it
// any number of times.
func OneOf[T any](c *Choices, name string, intN func(n int) int, all []T, nameOf func(T) string) T {
	if !c.isRecording() {
		return all[intN(len(all))]
	}
	if members := pinnedMembers(c, name, all, nameOf); members != nil {
		all = members
	}
	chosen := all[intN(len(all))]
	c.Note(name, nameOf(chosen))
	return chosen
}

// Word returns a text in a form that can be pinned.
func Word(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == '/' || unicode.IsSpace(r) }), " ")
}

// Note records that the current round has used a Word under an optional name. The possible words need not be
// known in advance, so Unfit cannot find a wrong one. It is missing from Reached.
func (c *Choices) Note(name, word string) {
	if !c.isRecording() {
		return
	}
	if l, d := c.currentLine(name), (draw{word: word}); !slices.Contains(l.draws, d) {
		l.draws = append(l.draws, d)
	}
}

// Pinned returns the words that are pinned under a name.
func (c *Choices) Pinned(name string) (words []string) {
	if !c.isRecording() {
		return nil
	}
	if l := find(c.pinned, name); l != nil {
		for _, d := range l.draws {
			words = append(words, d.word)
		}
	}
	return words
}

// Reject makes Unfit report a name for which Pinned has returned a word that the test lacks.
func (c *Choices) Reject(name string) { find(c.pinned, name).hasUnknownWord = true }

// Reached returns the pinned words of optional names that some round has used, each after its name.
func (c *Choices) Reached() (reached []string) {
	for _, pinned := range c.pinned {
		for _, d := range pinned.draws {
			wasUsed := func(r round) bool {
				l := find(r.lines, pinned.name)
				return l != nil && slices.Contains(l.draws, d)
			}
			if pinned.isOptional && slices.ContainsFunc(c.rounds, wasUsed) {
				reached = append(reached, pinned.name+": "+d.String())
			}
		}
	}
	return reached
}

// pinnedMembers returns nil if a name is not pinned, or has a word that is no member's.
func pinnedMembers[T any](c *Choices, name string, all []T, nameOf func(T) string) (members []T) {
	pinned := find(c.pinned, name)
	if pinned == nil {
		return nil
	}
	for _, d := range pinned.draws {
		i := slices.IndexFunc(all, func(m T) bool { return nameOf(m) == d.word })
		if i < 0 {
			pinned.hasUnknownWord = true
			return nil
		}
		members = append(members, all[i])
	}
	return members
}

// Unfit returns the pinned names that the test could not use as they are written.
func (c *Choices) Unfit() (names []string) {
	for _, pinned := range c.pinned {
		wasUsed := func(r round) bool {
			l := find(r.lines, pinned.name)
			return l != nil && slices.Equal(l.draws, pinned.draws)
		}
		if pinned.hasUnknownWord || !pinned.isOptional && !slices.ContainsFunc(c.rounds, wasUsed) {
			names = append(names, pinned.name)
		}
	}
	return names
}

// At returns the choices of the last round that had begun at a time, or "" if there is none.
func (c *Choices) At(at time.Duration) string {
	for _, r := range slices.Backward(c.rounds) {
		if r.start <= at {
			return format(r.lines)
		}
	}
	return ""
}

func format(lines []*line) string {
	var b strings.Builder
	for _, l := range lines {
		var words []string
		for _, d := range l.draws {
			words = append(words, d.String())
		}
		if len(words) > 0 {
			fmt.Fprintf(&b, "%s: %s\n", l.name, strings.Join(words, ", "))
		}
	}
	return b.String()
}
