package patch

import (
	"slices"
	"strings"
)

// A comment beside a removed rule may be reworded, and then takes more or fewer
// lines. The patch is still the same change, so a run of whole-line comments in a
// hunk's context stands for any such run in the file, whose words are kept. At the
// hunk's ends, where the patch may show a part of the comment alone, one line of it
// is enough. Code, blank lines and whatever the patch removes must match exactly.

// reworded lists the places, from the given line on, where the hunk stands but for
// the words of comments. Without a line of code there is none: any comment would do.
func (h Hunk) reworded(lines []string, from int) []place {
	if !slices.ContainsFunc(h.Old, func(s string) bool { return strings.TrimSpace(s) != "" && !isComment(s) }) {
		return nil
	}
	var places []place
	for at := from; at < len(lines); at++ {
		if p, ok := h.fitsReworded(lines, at); ok {
			places = append(places, p)
		}
	}
	return places
}

// comment reports whether the line of Old is a whole-line comment of the context.
func (h Hunk) comment(i int) bool {
	return isComment(h.Old[i]) && slices.ContainsFunc(h.Context, func(p Pair) bool { return p.Old == i })
}

func (h Hunk) fitsReworded(lines []string, at int) (place, bool) {
	// Of the comment that the hunk begins with, one line stands here.
	p := place{at: at, end: at, moved: at - h.expected() - max(h.comments(0)-1, 0), reworded: true}
	added := 0 // lines of New that are in p.changed, or stand for comments that are
	for i := 0; i < len(h.Old); {
		run := h.comments(i)
		if run == 0 {
			if p.end == len(lines) || lines[p.end] != h.Old[i] {
				return p, false
			}
			i++
			p.end++
			continue
		}
		taken := 0
		for p.end+taken < len(lines) && sameKind(lines[p.end+taken], h.Old[i]) {
			taken++
			if i == 0 || i+run == len(h.Old) {
				break
			}
		}
		if taken == 0 {
			return p, false
		}
		first := h.inNew(i)
		p.changed = append(append(p.changed, h.New[added:first]...), lines[p.end:p.end+taken]...)
		added = first + run
		i += run
		p.end += taken
	}
	p.changed = append(p.changed, h.New[added:]...)
	return p, true
}

// comments counts the comments of the context from the line of Old on, up to code
// or a change.
func (h Hunk) comments(i int) int {
	n := 0
	for i+n < len(h.Old) && h.comment(i+n) && (n == 0 || h.inNew(i+n) == h.inNew(i)+n) {
		n++
	}
	return n
}

// inNew is where a context line of Old stands in New.
func (h Hunk) inNew(old int) int {
	at, _ := slices.BinarySearchFunc(h.Context, old, func(p Pair, old int) int { return p.Old - old })
	return h.Context[at].New
}

func isComment(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "//") }

// sameKind reports whether both lines are comments, indented alike.
func sameKind(a, b string) bool {
	indent := func(s string) int { return strings.Index(s, "//") }
	return isComment(a) && isComment(b) && a[:indent(a)] == b[:indent(b)]
}
