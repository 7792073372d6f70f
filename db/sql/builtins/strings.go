package builtins

import (
	"math"
	"strings"
	"unicode"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func text(d types.Datum) string   { return string(d.(types.String)) }
func integer(d types.Datum) int64 { return int64(d.(types.Int)) }

// ofText makes a function of one text to another.
func ofText(f func(string) string) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return types.String(f(text(a[0]))), nil }
}

//house:flat declarations
func addStrings(b *tables) {
	b.registerOperators([]def{
		{"||(text, text) text", concatTwo},
		{"||(text, astext) text", concatTwo},
		{"||(astext, text) text", concatTwo},
		{"^@(text, text) bool", startsWith},
		{"||(bytea, bytea) bytea", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			d, err := joinTexts("", a)
			return types.Bytes(types.TextOf(d)), err
		}},
	})
	length := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(utf8.RuneCountInString(text(a[0]))), nil
	}
	b.register(scalar.Immutable, []def{
		{"length(text) int", length}, {"char_length(text) int", length}, {"character_length(text) int", length},
		{"length(bytea) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(len(a[0].(types.Bytes))), nil
		}},
		{"octet_length(text) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return types.Int(len(text(a[0]))), nil }},
		{"octet_length(bytea) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(len(a[0].(types.Bytes))), nil
		}},
		{"bit_length(text) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(8 * len(text(a[0]))), nil
		}},
		{"bit_length(bytea) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Int(8 * len(a[0].(types.Bytes))), nil
		}},
		{"lower(text) text", ofText(strings.ToLower)},
		{"upper(text) text", ofText(strings.ToUpper)},
		{"initcap(text) text", ofText(initcap)},
		{"reverse(text) text", ofText(func(s string) string {
			reversed := make([]byte, 0, len(s))
			for s != "" {
				_, n := utf8.DecodeLastRuneInString(s)
				reversed, s = append(reversed, s[len(s)-n:]...), s[:len(s)-n]
			}
			return string(reversed)
		})},
		{"?concat(astext...) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return joinTexts("", a) }},
		{"?concat_ws(text, astext...) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if a[0] == nil {
				return nil, nil
			}
			return joinTexts(text(a[0]), a[1:])
		}},
		{"replace(text, text, text) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if text(a[1]) == "" {
				return a[0], nil
			}
			s, from, to := text(a[0]), text(a[1]), text(a[2])
			if err := types.CheckLength(int64(len(s)) + int64(strings.Count(s, from))*int64(len(to)-len(from))); err != nil {
				return nil, err
			}
			return types.String(strings.ReplaceAll(s, from, to)), nil
		}},
		{"translate(text, text, text) text", translate},
		{"strpos(text, text) int", strpos}, {"position(text, text) int", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			if postgresDialect(c) { // the function takes the text first, unlike POSITION(part IN text)
				return strpos(c, a)
			}
			return strpos(c, []types.Datum{a[1], a[0]})
		}},
		{"starts_with(text, text) bool", startsWith},
		{"split_part(text, text, int) text", splitPart},
		{"ascii(text) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			if text(a[0]) == "" {
				return types.Int(0), nil
			}
			r, _ := utf8.DecodeRuneInString(text(a[0]))
			return types.Int(r), nil
		}},
		{"chr(int) text", chr},
		{"repeat(text, int) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, n := text(a[0]), integer(a[1])
			if n <= 0 || s == "" {
				return types.String(""), nil
			}
			if n > types.MaxValueSize/int64(len(s)) {
				return nil, types.ErrValueTooLarge()
			}
			return types.String(strings.Repeat(s, int(n))), nil
		}},
		{"levenshtein(text, text) int", levenshtein}, {"levenshtein(text, text, int, int, int) int", levenshtein},
	})
	b.addTrims()
	b.addCuts()
}

func startsWith(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	return types.Bool(strings.HasPrefix(text(a[0]), text(a[1]))), nil
}

func concatTwo(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	if err := types.CheckLength(int64(len(text(a[0])) + len(text(a[1])))); err != nil {
		return nil, err
	}
	return a[0].(types.String) + a[1].(types.String), nil
}

func initcap(s string) string {
	inside := false
	return strings.Map(func(r rune) rune {
		first := !inside
		inside = unicode.IsLetter(r) || unicode.IsDigit(r)
		if first {
			return unicode.ToUpper(r)
		}
		return unicode.ToLower(r)
	}, s)
}

func translate(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	replacements := map[rune]string{}
	to := text(a[2])
	for _, r := range text(a[1]) {
		next := firstRunes(to, 1)
		if _, seen := replacements[r]; !seen {
			replacements[r] = next
		}
		to = to[len(next):]
	}
	var b textBuilder
	for s := text(a[0]); s != "" && b.err == nil; {
		r, n := utf8.DecodeRuneInString(s)
		replacement, ok := replacements[r]
		if !ok {
			replacement = s[:n]
		}
		b.write(replacement)
		s = s[n:]
	}
	return b.result()
}

func strpos(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	s := text(a[0])
	i := strings.Index(s, text(a[1]))
	if i < 0 {
		return types.Int(0), nil
	}
	return types.Int(utf8.RuneCountInString(s[:i]) + 1), nil
}

func splitPart(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	s, sep, n := text(a[0]), text(a[1]), integer(a[2])
	if n == 0 {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "field position must not be zero")
	}
	if sep == "" {
		if n == 1 || n == -1 {
			return a[0], nil
		}
		return types.String(""), nil
	}
	if n < 0 {
		n += int64(strings.Count(s, sep)) + 2
	}
	for part := range strings.SplitSeq(s, sep) {
		if n--; n == 0 {
			return types.String(part), nil
		}
	}
	return types.String(""), nil
}

func chr(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	n := integer(a[0])
	switch {
	case n == 0:
		return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "null character not permitted")
	case n < 0:
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "character number must be positive")
	case n > utf8.MaxRune || !utf8.ValidRune(rune(n)):
		return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "requested character too large for encoding: %d", n)
	}
	return types.String(rune(n)), nil
}

func (b *tables) addTrims() {
	for _, t := range []struct {
		name   string
		f      func(s, set string) string
		byFunc func(string, func(rune) bool) string
	}{
		{"btrim", strings.Trim, strings.TrimFunc}, {"trim", strings.Trim, strings.TrimFunc},
		{"ltrim", strings.TrimLeft, strings.TrimLeftFunc}, {"rtrim", strings.TrimRight, strings.TrimRightFunc},
	} {
		b.register(scalar.Immutable, []def{
			{t.name + "(text) text", ofText(func(s string) string { return t.f(s, " ") })},
			{t.name + "(text, text) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
				if len(text(a[1])) <= 256 { // package strings may scan the set for each character
					return types.String(t.f(text(a[0]), text(a[1]))), nil
				}
				set := map[rune]bool{}
				for _, r := range text(a[1]) {
					set[r] = true
				}
				return types.String(t.byFunc(text(a[0]), func(r rune) bool { return set[r] })), nil
			}},
		})
	}
	pad := func(left bool) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			fill := " "
			if len(a) == 3 {
				fill = text(a[2])
			}
			return padText(text(a[0]), integer(a[1]), fill, left)
		}
	}
	b.register(scalar.Immutable, []def{
		{"lpad(text, int) text", pad(true)}, {"lpad(text, int, text) text", pad(true)},
		{"rpad(text, int) text", pad(false)}, {"rpad(text, int, text) text", pad(false)},
	})
}

func padText(s string, n int64, fill string, left bool) (types.Datum, error) {
	have := int64(utf8.RuneCountInString(s))
	if n <= have || fill == "" {
		return types.String(firstRunes(s, n)), nil
	}
	width := int64(utf8.RuneCountInString(fill))
	copies, partial := (n-have)/width, firstRunes(fill, (n-have)%width)
	if err := types.CheckLength(min(copies, types.MaxValueSize+1)*int64(len(fill)) + int64(len(partial)+len(s))); err != nil {
		return nil, err
	}
	if left {
		return types.String(strings.Repeat(fill, int(copies)) + partial + s), nil
	}
	return types.String(s + strings.Repeat(fill, int(copies)) + partial), nil
}

// firstRunes returns the first n characters; none if n is negative.
func firstRunes(s string, n int64) string {
	for i := range s {
		if n <= 0 {
			return s[:i]
		}
		n--
	}
	if n < 0 {
		return ""
	}
	return s
}

func (b *tables) addCuts() {
	substr := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		n := int64(math.MaxInt64)
		if len(a) == 3 {
			n = integer(a[2])
		}
		return substring(text(a[0]), integer(a[1]), n)
	}
	substrBytes := func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		s := string(a[0].(types.Bytes))
		n := int64(math.MaxInt64)
		if len(a) == 3 {
			n = integer(a[2])
		}
		from, to, err := cutBounds(integer(a[1]), n, int64(len(s)))
		if err != nil {
			return nil, err
		}
		return types.Bytes(s[from:to]), nil
	}
	for _, name := range []string{"substr", "substring"} {
		b.register(scalar.Immutable, []def{
			{name + "(text, int) text", substr}, {name + "(text, int, int) text", substr},
			{name + "(bytea, int) bytea", substrBytes}, {name + "(bytea, int, int) bytea", substrBytes},
		})
	}
	overlay := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		s, with := text(a[0]), text(a[1])
		from, to, err := overlayBounds(c, a, len(s), utf8.RuneCountInString(with))
		if err != nil {
			return nil, err
		}
		return joinTexts("", []types.Datum{types.String(firstRunes(s, from)), a[1], types.String(s[len(firstRunes(s, to)):])})
	}
	b.register(scalar.Immutable, []def{
		{"overlay(text, text, int) text", overlay}, {"overlay(text, text, int, int) text", overlay},
		{"left(text, int) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, n := text(a[0]), integer(a[1])
			if n < 0 {
				n = max(n+int64(utf8.RuneCountInString(s)), 0)
			}
			return types.String(firstRunes(s, n)), nil
		}},
		{"right(text, int) text", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			s, n := text(a[0]), integer(a[1])
			have := int64(utf8.RuneCountInString(s))
			if n < 0 {
				n = max(n+have, 0)
			}
			return types.String(s[len(firstRunes(s, max(have-n, 0))):]), nil
		}},
	})
}

// overlayBounds returns the range that overlay(s, with, start[, count]) replaces, within size.
func overlayBounds(c *scalar.Context, a []types.Datum, size, withLength int) (from, to int64, err error) {
	start, n := integer(a[2]), int64(withLength)
	if len(a) == 4 {
		n = integer(a[3])
	}
	if start < 1 {
		return 0, 0, sqlstate.New(sqlstate.SubstringError, "negative substring length not allowed")
	}
	end, ok := addInt(start, n)
	if !ok {
		return 0, 0, intOutOfRange(types.IntType)
	}
	if end > math.MaxInt32 && postgresDialect(c) {
		return 0, 0, intOutOfRange(types.Int4Type)
	}
	return min(start-1, int64(size)), min(max(end, 1)-1, int64(size)), nil
}

// cutBounds turns a start that counts from 1 and a length into offsets; what lies before the start of the text counts, too.
func cutBounds(start, n, size int64) (from, to int64, err error) {
	end := start + n
	if n == math.MaxInt64 || end < start && n > 0 {
		end = math.MaxInt64
	}
	if n < 0 {
		return 0, 0, sqlstate.New(sqlstate.SubstringError, "negative substring length not allowed")
	}
	from = min(max(start, 1)-1, size)
	return from, max(min(max(end, 1)-1, size), from), nil
}

func substring(s string, start, n int64) (types.Datum, error) {
	from, to, err := cutBounds(start, n, int64(len(s)))
	if err != nil {
		return nil, err
	}
	s = s[len(firstRunes(s, from)):]
	return types.String(firstRunes(s, to-from)), nil
}
