package builtins

import (
	"regexp"
	"regexp/syntax"
	"strings"

	"simulacrum/db/sql/internal/scalar"
)

// A search takes time for each character and each instruction of the pattern. A long one reads its
// text through a pacedReader, which is the only way to interrupt package regexp.
const (
	instructionWork = 8
	maxDirectSearch = 16 * scalar.WorkSlice
	// maxRepeats is how often package regexp lets counted repetitions copy an instruction.
	maxRepeats = 1000
)

// pacedReader spends work for each character, and ends the text if the statement is interrupted.
type pacedReader struct {
	text *strings.Reader
	c    *scalar.Context
	work int64
	err  error
}

func (r *pacedReader) ReadRune() (rune, int, error) {
	if r.err == nil {
		r.err = r.c.Spend(r.work)
	}
	if r.err != nil {
		return 0, 0, r.err
	}
	return r.text.ReadRune()
}

// longSearch returns a reader for s if searching it may take long, and otherwise nil.
func longSearch(c *scalar.Context, re *regexp.Regexp, s string) *pacedReader {
	pattern := re.String()
	work := instructionWork * int64(len(pattern))
	if work*int64(len(s)) > maxDirectSearch/maxRepeats && strings.Contains(pattern, "{") {
		n, _ := c.Memo("instructions "+pattern, func() (any, error) { return countInstructions(pattern), nil })
		work = instructionWork * n.(int64)
	}
	if work*int64(len(s)) <= maxDirectSearch {
		return nil
	}
	// Only the search of a string skips to a literal prefix, which decides these cases quickly.
	if prefix, complete := re.LiteralPrefix(); complete && len(prefix) < 64 || !strings.Contains(s, prefix) {
		return nil
	}
	return &pacedReader{text: strings.NewReader(s), c: c, work: work}
}

// countInstructions returns the size of the program for a pattern that has been compiled before.
func countInstructions(pattern string) int64 {
	parsed, _ := syntax.Parse(pattern, syntax.Perl)
	program, _ := syntax.Compile(parsed.Simplify())
	return int64(len(program.Inst))
}

// matchRegexp reports whether s contains a match.
func matchRegexp(c *scalar.Context, re *regexp.Regexp, s string) (bool, error) {
	if err := checkWordBoundaries(c, re, s); err != nil {
		return false, err
	}
	r := longSearch(c, re, s)
	if r == nil {
		return re.MatchString(s), nil
	}
	matched := re.MatchReader(r)
	return matched, r.err
}

// findRegexp returns the byte offsets of the first match and its groups, or nil.
func findRegexp(c *scalar.Context, re *regexp.Regexp, s string) ([]int, error) {
	if err := checkWordBoundaries(c, re, s); err != nil {
		return nil, err
	}
	r := longSearch(c, re, s)
	if r == nil {
		return re.FindStringSubmatchIndex(s), nil
	}
	if found := re.FindReaderSubmatchIndex(r); r.err == nil {
		return found, nil
	}
	return nil, r.err
}
