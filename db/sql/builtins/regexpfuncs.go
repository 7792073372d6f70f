package builtins

import (
	"iter"
	"regexp"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addRegexpSearches registers the functions that can go through all matches of a pattern.
func addRegexpSearches(b *tables) {
	for _, f := range []struct {
		required string
		optional []string
		result   string
		eval     evalFunc
	}{
		{"regexp_count(text, text", []string{"int", "text"}, "int", regexpCount},
		{"regexp_instr(text, text", []string{"int", "int", "int", "text", "int"}, "int", regexpInstr},
		{"regexp_substr(text, text", []string{"int", "int", "text", "int"}, "text", regexpSubstr},
		{"regexp_replace(text, text, text", []string{"text"}, "text", regexpReplace},
		{"regexp_replace(text, text, text, int", []string{"int", "text"}, "text", regexpReplace},
	} {
		for n := range len(f.optional) + 1 {
			params := strings.Join(append([]string{f.required}, f.optional[:n]...), ", ")
			b.register(scalar.Immutable, []def{{params + ") " + f.result, f.eval}})
		}
	}
}

// matcher finds the successive matches of a pattern in a text. Unlike regexp's FindAll it holds one
// match at a time, can start anywhere, and reports an empty match directly after another match.
type matcher struct {
	c    *scalar.Context
	err  error // why the search has ended early
	text string
	at   int
	re   *regexp.Regexp
	// resumed is re preceded by any character. Searching with it from the character before the
	// current position lets ^ and \b see what precedes the position.
	resumed *regexp.Regexp
}

// newMatcher returns a matcher that begins at a character position, counted from 1.
func newMatcher(c *scalar.Context, s, pattern, flags string, start int64) (*matcher, error) {
	re, err := compileRegexp(c, pattern, flags)
	if err != nil {
		return nil, err
	}
	resumed, err := compileGoRegexp(c, "(?s:.)("+re.String()+")")
	m := &matcher{c: c, text: s, at: len(firstRunes(s, start-1)), re: re, resumed: resumed}
	if m.at == len(s) && start-1 > int64(utf8.RuneCountInString(s)) {
		m.at++
	}
	return m, err
}

// next returns the byte offsets of the next match and its groups. After nil, the caller checks m.err.
func (m *matcher) next() []int {
	if m.at > len(m.text) {
		return nil
	}
	// Each search may read to the end of the text, so many short ones add up.
	if m.err = m.c.Spend(min(int64(len(m.text)-m.at), scalar.WorkSlice/128)); m.err != nil {
		return nil
	}
	var found []int
	if m.at == 0 {
		found, m.err = findRegexp(m.c, m.re, m.text)
	} else {
		_, width := utf8.DecodeLastRuneInString(m.text[:m.at])
		if found, m.err = findRegexp(m.c, m.resumed, m.text[m.at-width:]); found != nil {
			found = found[2:]
		}
		for i := range found {
			if found[i] >= 0 {
				found[i] += m.at - width
			}
		}
	}
	if found == nil {
		m.at = len(m.text) + 1
		return nil
	}
	if m.at = found[1]; found[0] == found[1] {
		m.at += max(len(firstRunes(m.text[m.at:], 1)), 1)
	}
	return found
}

// all yields the remaining matches with their numbers, counted from 1.
func (m *matcher) all() iter.Seq2[int64, []int] {
	return func(yield func(int64, []int) bool) {
		for n := int64(1); ; n++ {
			if found := m.next(); found == nil || !yield(n, found) {
				return
			}
		}
	}
}

// regexpArgs reads the optional arguments of a function and keeps the first error.
type regexpArgs struct {
	args []types.Datum
	err  error
}

// integer returns argument i, which must be at least low. It defaults to low.
func (r *regexpArgs) integer(i int, name string, low int64) int64 {
	if i >= len(r.args) {
		return low
	}
	n := integer(r.args[i])
	if r.err == nil && (n < low || name == "endoption" && n > 1) {
		r.err = sqlstate.New(sqlstate.InvalidParameterValue, "invalid value for parameter \"%s\": %d", name, n)
	}
	return n
}

// nthGroup returns the byte offsets of a group of the n-th match, or nil if there is none.
func (r *regexpArgs) nthGroup(c *scalar.Context, start, n int64, flags string, group int64) ([]int, error) {
	if r.err != nil {
		return nil, r.err
	}
	m, err := newMatcher(c, text(r.args[0]), text(r.args[1]), flags, start)
	if err != nil {
		return nil, err
	}
	if group == 1 && m.re.NumSubexp() == 0 {
		group = 0
	}
	for i, found := range m.all() {
		if i == n {
			if group > int64(m.re.NumSubexp()) || found[2*group] < 0 {
				break
			}
			return found[2*group:], nil
		}
	}
	return nil, m.err
}

func regexpCount(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	r := regexpArgs{args: a}
	start := r.integer(2, "start", 1)
	if r.err != nil {
		return nil, r.err
	}
	m, err := newMatcher(c, text(a[0]), text(a[1]), flagsAt(a, 3), start)
	if err != nil {
		return nil, err
	}
	var count types.Int
	for range m.all() {
		count++
	}
	return count, m.err
}

func regexpInstr(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	r := regexpArgs{args: a}
	start, n, end, subexpr := r.integer(2, "start", 1), r.integer(3, "n", 1), r.integer(4, "endoption", 0), r.integer(6, "subexpr", 0)
	found, err := r.nthGroup(c, start, n, flagsAt(a, 5), subexpr)
	if found == nil {
		return types.Int(0), err
	}
	return types.Int(utf8.RuneCountInString(text(a[0])[:found[end]]) + 1), nil
}

func regexpSubstr(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	r := regexpArgs{args: a}
	start, n, subexpr := r.integer(2, "start", 1), r.integer(3, "n", 1), r.integer(5, "subexpr", 0)
	found, err := r.nthGroup(c, start, n, flagsAt(a, 4), subexpr)
	if found == nil {
		return nil, err
	}
	return group(text(a[0]), found), nil
}

// regexpReplace replaces the first match, the n-th, or with the flag g or n = 0 all of them.
func regexpReplace(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	s, flags := text(a[0]), ""
	if last, ok := a[len(a)-1].(types.String); ok && len(a) > 3 {
		flags, a = string(last), a[:len(a)-1]
	}
	r := regexpArgs{args: a}
	start, n := r.integer(3, "start", 1), r.integer(4, "n", 0)
	if r.err != nil {
		return nil, r.err
	}
	if len(a) < 5 && !strings.Contains(flags, "g") {
		n = 1
	}
	m, err := newMatcher(c, s, text(a[1]), strings.ReplaceAll(flags, "g", ""), start)
	if err != nil {
		return nil, err
	}
	var b textBuilder
	copied := 0
	for i, found := range m.all() {
		if i < n {
			continue
		}
		b.write(s[copied:found[0]])
		writeReplacement(&b, text(a[2]), s, found)
		if copied = found[1]; i == n || b.err != nil {
			break
		}
	}
	if m.err != nil {
		return nil, m.err
	}
	b.write(s[copied:])
	return b.result()
}

// writeReplacement writes a replacement in which \1 to \9 stand for groups and \& for the match.
func writeReplacement(b *textBuilder, replacement, s string, match []int) {
	for b.err == nil {
		i := strings.IndexByte(replacement, '\\')
		if i < 0 || i == len(replacement)-1 {
			b.write(replacement)
			return
		}
		b.write(replacement[:i])
		switch c := replacement[i+1]; {
		case c == '&':
			b.write(s[match[0]:match[1]])
		case c >= '1' && c <= '9':
			if k := 2 * int(c-'0'); k < len(match) && match[k] >= 0 {
				b.write(s[match[k]:match[k+1]])
			}
		case c == '\\':
			b.write(`\`)
		default:
			b.write(replacement[i : i+2])
		}
		replacement = replacement[i+2:]
	}
}

// splitByRegexp ignores empty matches at the ends and right after another match, as PostgreSQL does.
func splitByRegexp(c *scalar.Context, s, pattern, flags string) ([]types.Datum, error) {
	m, err := newMatcher(c, s, pattern, flags, 1)
	if err != nil {
		return nil, err
	}
	var parts []types.Datum
	var size types.Sizer
	at := 0
	for _, found := range m.all() {
		if found[0] == found[1] && (found[0] == at || found[0] == len(s)) {
			continue
		}
		part := types.String(s[at:found[0]])
		if err := size.Add(part); err != nil {
			return nil, err
		}
		parts, at = append(parts, part), found[1]
	}
	return append(parts, types.String(s[at:])), m.err
}

func regexpMatches(c *scalar.Context, a []types.Datum) (rows, error) {
	s, flags := text(a[0]), flagsAt(a, 2)
	m, err := newMatcher(c, s, text(a[1]), strings.ReplaceAll(flags, "g", ""), 1)
	more := true
	return func() ([]types.Datum, error) {
		if !more {
			return nil, nil
		}
		found := m.next()
		if more = strings.Contains(flags, "g"); found == nil {
			return nil, m.err
		}
		d, err := groups(s, found)
		return []types.Datum{d}, err
	}, err
}
