package builtins

import (
	"cmp"
	"iter"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
)

// Go's \b matches at both ends of a word, and there is no lookaround to distinguish them. Until
// resolveWordEdges replaces them, PostgreSQL's \m and \M are empty groups with these names.
const (
	wordStart = `(?P<start>)`
	wordEnd   = `(?P<end>)`
)

// neighbors is a set of the kinds of text that can be on one side of a position.
type neighbors uint8

const (
	wordNeighbor neighbors = 1 << iota
	otherNeighbor
	anyNeighbor = wordNeighbor | otherNeighbor
)

// resolveWordEdges replaces each \m and \M by \b, or by an atom that never matches. The atoms around it
// must decide which end of a word it can be at; otherwise the pattern is refused.
func (t *regexpTranslator) resolveWordEdges() {
	isEdge := func(atom string) bool { return atom == wordStart || atom == wordEnd }
	if t.err != nil || !slices.ContainsFunc(t.atoms, isEdge) {
		return
	}
	re, err := syntax.Parse("(?s)"+strings.Join(t.atoms, ""), syntax.Perl)
	if err != nil {
		return // compileGoRegexp reports it
	}
	before, after := map[int]neighbors{}, map[int]neighbors{}
	scanNeighbors(re, anyNeighbor, slices.All, before)
	scanNeighbors(re, anyNeighbor, slices.Backward, after)
	groups, names := 0, re.CapNames()
	for i, atom := range t.atoms {
		if !isEdge(atom) {
			continue
		}
		for groups++; names[groups] == ""; {
			groups++
		}
		inside, outside := after[groups], before[groups]
		if atom == wordEnd {
			inside, outside = outside, inside
		}
		switch {
		case inside == otherNeighbor || outside == wordNeighbor:
			t.atoms[i] = `\b\B`
		case inside == wordNeighbor || outside == otherNeighbor:
			t.atoms[i] = `\b`
		default:
			t.err = sqlstate.New(sqlstate.FeatureNotSupported, `\m and \M are supported only where the pattern says on which side the word is`).
				WithHint(`Use \y, or put \w next to them.`)
		}
	}
}

// scanNeighbors walks over re in the direction of each. last is what can have been read last before re,
// and the result is the same after re. seen records that set at each group, by its number.
func scanNeighbors(re *syntax.Regexp, last neighbors, each func([]*syntax.Regexp) iter.Seq2[int, *syntax.Regexp], seen map[int]neighbors) neighbors {
	switch re.Op {
	case syntax.OpLiteral:
		letters := []*syntax.Regexp{{Rune: slices.Repeat(re.Rune[:1], 2)}, {Rune: slices.Repeat(re.Rune[len(re.Rune)-1:], 2)}}
		for _, letter := range each(letters) {
			last = classNeighbors(letter.Rune)
		}
	case syntax.OpCharClass:
		return classNeighbors(re.Rune)
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return anyNeighbor
	case syntax.OpBeginText, syntax.OpBeginLine, syntax.OpEndText, syntax.OpEndLine:
		// The anchor is a neighbor only if the walk comes from its side.
		for i := range each([]*syntax.Regexp{nil, nil}) {
			if (i == 0) == (re.Op == syntax.OpBeginText || re.Op == syntax.OpBeginLine) {
				return otherNeighbor
			}
			break
		}
	case syntax.OpAlternate:
		var all neighbors
		for _, sub := range re.Sub {
			all |= scanNeighbors(sub, last, each, seen)
		}
		return all
	case syntax.OpStar, syntax.OpPlus, syntax.OpQuest, syntax.OpRepeat:
		// A repetition can begin after anything, as far as the edges inside it are concerned.
		end := scanNeighbors(re.Sub[0], anyNeighbor, each, seen)
		if re.Op == syntax.OpPlus || re.Min > 0 {
			return end
		}
		return last | end
	case syntax.OpCapture, syntax.OpConcat:
		seen[re.Cap] |= last
		for _, sub := range each(re.Sub) {
			last = scanNeighbors(sub, last, each, seen)
		}
	}
	return last
}

// classNeighbors returns the kinds of the characters in pairs of inclusive bounds. Beyond ASCII only
// single characters count: checkWordBoundaries refuses a text with a letter there.
func classNeighbors(ranges []rune) (all neighbors) {
	for bounds := range slices.Chunk(ranges, 2) {
		for r := bounds[0]; r <= min(bounds[1], utf8.RuneSelf-1); r++ {
			if syntax.IsWordChar(r) {
				all |= wordNeighbor
			} else {
				all |= otherNeighbor
			}
		}
		if r := bounds[1]; r >= utf8.RuneSelf && !unicode.In(r, unicode.L, unicode.Nl) {
			all |= otherNeighbor
		}
	}
	return cmp.Or(all, wordNeighbor)
}

// checkWordBoundaries refuses a search in which Go's \b, which knows only ASCII, could differ from PostgreSQL's.
func checkWordBoundaries(c *scalar.Context, re *regexp.Regexp, s string) error {
	if !postgresDialect(c) || !strings.Contains(re.String(), `\b`) && !strings.Contains(re.String(), `\B`) {
		return nil
	}
	if strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf && unicode.In(r, unicode.L, unicode.Nl) }) {
		return sqlstate.New(sqlstate.FeatureNotSupported, "word boundaries in regular expressions are not supported for text with letters beyond ASCII")
	}
	return nil
}
