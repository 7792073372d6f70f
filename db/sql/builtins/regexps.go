package builtins

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"simulacrum/db/sql/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addRegexps(b *tables) {
	for _, op := range []struct {
		name, flags string
		negate      bool
	}{{"~", "", false}, {"~*", "i", false}, {"!~", "", true}, {"!~*", "i", true}} {
		b.registerOperators([]def{{op.name + "(text, text) bool", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			re, err := compileRegexp(c, text(a[1]), op.flags)
			if err != nil {
				return nil, err
			}
			return types.Bool(re.MatchString(text(a[0])) != op.negate), nil
		}}})
	}
	similar := func(negate bool) evalFunc {
		return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			escape := `\`
			if len(a) == 3 {
				escape = text(a[2])
			}
			if utf8.RuneCountInString(escape) > 1 {
				return nil, sqlstate.New(sqlstate.InvalidEscapeSequence, "invalid escape string").WithHint("Escape string must be empty or one character.")
			}
			re, err := compileSimilar(c, text(a[1]), escape)
			if err != nil {
				return nil, err
			}
			return types.Bool(re.MatchString(text(a[0])) != negate), nil
		}
	}
	b.registerOperators([]def{{"SIMILAR TO(text, text) bool", similar(false)}, {"NOT SIMILAR TO(text, text) bool", similar(true)}})
	replace := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		flags := ""
		if len(a) == 4 {
			flags = text(a[3])
		}
		return regexpReplace(c, text(a[0]), text(a[1]), text(a[2]), flags)
	}
	extract := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		re, err := compileRegexp(c, text(a[1]), "")
		if err != nil {
			return nil, err
		}
		m := re.FindStringSubmatchIndex(text(a[0]))
		if m == nil {
			return nil, nil
		}
		if len(m) > 2 {
			m = m[2:]
		}
		return group(text(a[0]), m), nil
	}
	b.register(scalar.Immutable, []def{
		{"similar_to_escape(text, text, text) bool", similar(false)}, {"not_similar_to_escape(text, text, text) bool", similar(true)},
		{"regexp_replace(text, text, text) text", replace}, {"regexp_replace(text, text, text, text) text", replace},
		{"regexp_extract(text, text) text", extract}, {"substring(text, text) text", extract}, {"substr(text, text) text", extract},
		{"substring(text, text, text) text", similarPart}, {"substr(text, text, text) text", similarPart},
		{"regexp_match(text, text) text[]", regexpMatch}, {"regexp_match(text, text, text) text[]", regexpMatch},
		{"regexp_split_to_array(text, text) text[]", regexpSplit}, {"regexp_split_to_array(text, text, text) text[]", regexpSplit},
		{"regexp_like(text, text) bool", regexpLike}, {"regexp_like(text, text, text) bool", regexpLike},
		{"regexp_count(text, text) int", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			re, err := compileRegexp(c, text(a[1]), "")
			if err != nil {
				return nil, err
			}
			return types.Int(len(re.FindAllStringIndex(text(a[0]), -1))), nil
		}},
	})
}

func group(s string, m []int) types.Datum {
	if m[0] < 0 {
		return nil
	}
	return types.String(s[m[0]:m[1]])
}

func flagsAt(a []types.Datum, i int) string {
	if len(a) > i {
		return text(a[i])
	}
	return ""
}

func regexpLike(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	re, err := compileRegexp(c, text(a[1]), flagsAt(a, 2))
	if err != nil {
		return nil, err
	}
	return types.Bool(re.MatchString(text(a[0]))), nil
}

func regexpMatch(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	re, err := compileRegexp(c, text(a[1]), flagsAt(a, 2))
	if err != nil {
		return nil, err
	}
	m := re.FindStringSubmatchIndex(text(a[0]))
	if m == nil {
		return nil, nil
	}
	return groups(text(a[0]), m), nil
}

// groups is the array of what the groups of a pattern matched; of the whole match if it has none.
func groups(s string, m []int) types.Datum {
	if len(m) > 2 {
		m = m[2:]
	}
	var items []types.Datum
	for ; len(m) > 0; m = m[2:] {
		items = append(items, group(s, m))
	}
	return types.NewArray(types.StringType, items)
}

func regexpSplit(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	parts, err := splitByRegexp(c, text(a[0]), text(a[1]), flagsAt(a, 2))
	if err != nil {
		return nil, err
	}
	return types.NewArray(types.StringType, parts), nil
}

// splitByRegexp ignores empty matches at the ends and right after another match, as PostgreSQL does.
func splitByRegexp(c *scalar.Context, s, pattern, flags string) ([]types.Datum, error) {
	re, err := compileRegexp(c, pattern, flags)
	if err != nil {
		return nil, err
	}
	var out []types.Datum
	at := 0
	for _, m := range re.FindAllStringIndex(s, -1) {
		if m[0] == m[1] && (m[0] == at || m[0] == len(s)) {
			continue
		}
		out = append(out, types.String(s[at:m[0]]))
		at = m[1]
	}
	return append(out, types.String(s[at:])), nil
}

// regexpReplace replaces the first match, or all with the flag g. In the replacement \1 is a group and \& the match.
func regexpReplace(c *scalar.Context, s, pattern, with, flags string) (types.Datum, error) {
	n := 1
	if strings.Contains(flags, "g") {
		n, flags = -1, strings.ReplaceAll(flags, "g", "")
	}
	re, err := compileRegexp(c, pattern, flags)
	if err != nil {
		return nil, err
	}
	var b strings.Builder
	at := 0
	for _, m := range re.FindAllStringSubmatchIndex(s, n) {
		b.WriteString(s[at:m[0]])
		for i := 0; i < len(with); i++ {
			if with[i] != '\\' || i+1 == len(with) {
				b.WriteByte(with[i])
				continue
			}
			i++
			k := int(with[i]) - '0'
			switch {
			case with[i] == '&':
				k = 0
				b.WriteString(s[m[0]:m[1]])
			case k >= 1 && k <= 9:
				if 2*k < len(m) && m[2*k] >= 0 {
					b.WriteString(s[m[2*k]:m[2*k+1]])
				}
			case with[i] == '\\':
				b.WriteByte('\\')
			default:
				b.WriteString(with[i-1 : i+1])
			}
		}
		at = m[1]
		if b.Len() > maxText {
			return nil, tooLong()
		}
	}
	b.WriteString(s[at:])
	return types.String(b.String()), nil
}

// compileRegexp reads a regular expression of PostgreSQL's kind. Its escapes for borders of words become \b; references
// back and looking ahead are refused, because matching must not take longer than the text is long.
func compileRegexp(c *scalar.Context, pattern, flags string) (*regexp.Regexp, error) {
	v, err := c.Memo("regexp "+flags+" "+pattern, func() (any, error) {
		goFlags := "s"
		literal := false
		for _, f := range flags {
			switch f {
			case 'i':
				goFlags += "i"
			case 'c', 'e', 't', 'b':
			case 'n', 'm':
				goFlags = strings.Replace(goFlags, "s", "", 1) + "m"
			case 's':
			case 'w':
				goFlags += "m"
			case 'p':
				goFlags = strings.Replace(goFlags, "s", "", 1)
			case 'x':
				pattern = strings.Join(strings.Fields(pattern), "")
			case 'q':
				literal = true
			default:
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid regular expression option: \"%c\"", f)
			}
		}
		if literal {
			pattern = regexp.QuoteMeta(pattern)
		} else {
			pattern = strings.NewReplacer(`\\`, `\\`, `\y`, `\b`, `\m`, `\b`, `\M`, `\b`, `\Y`, `\B`, `\Z`, `\z`, `[[:<:]]`, `\b`, `[[:>:]]`, `\b`).Replace(pattern)
		}
		re, err := regexp.Compile("(?" + goFlags + ")" + pattern)
		if err != nil {
			return nil, sqlstate.New(sqlstate.InvalidRegularExpression, "invalid regular expression: %s", strings.TrimPrefix(err.Error(), "error parsing regexp: "))
		}
		if !strings.Contains(pattern, "*?") && !strings.Contains(pattern, "+?") && !strings.Contains(pattern, "??") && !strings.Contains(pattern, "}?") {
			re.Longest()
		}
		return re, nil
	})
	if err != nil {
		return nil, err
	}
	return v.(*regexp.Regexp), nil
}

// compileSimilar turns a pattern of SIMILAR TO into a regular expression for the whole text.
func compileSimilar(c *scalar.Context, pattern, escape string) (*regexp.Regexp, error) {
	var b strings.Builder
	b.WriteString("^(?:")
	for i := 0; i < len(pattern); {
		r, n := utf8.DecodeRuneInString(pattern[i:])
		switch {
		case escape != "" && strings.HasPrefix(pattern[i:], escape):
			i += len(escape)
			if i == len(pattern) {
				continue // PostgreSQL ignores an escape character at the end, where LIKE refuses it
			}
			r, n = utf8.DecodeRuneInString(pattern[i:])
			if r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
				b.WriteString(`\` + string(r)) // an escape of regular expressions, such as \d and \A
			} else {
				b.WriteString(regexp.QuoteMeta(string(r)))
			}
		case r == '%':
			b.WriteString(".*")
		case r == '_':
			b.WriteByte('.')
		case r == '.' || r == '^' || r == '$' || r == '\\':
			b.WriteString(`\` + string(r))
		default:
			b.WriteRune(r)
		}
		i += n
	}
	b.WriteString(")$")
	return compileRegexp(c, b.String(), "")
}

// similarPart is substring(s FROM pattern FOR escape): if the whole text is similar to the pattern, the part between the two places where
// the escape stands before a double quote. What comes before that part is as short as it can be.
func similarPart(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	escape := text(a[2])
	if utf8.RuneCountInString(escape) > 1 {
		return nil, sqlstate.New(sqlstate.InvalidEscapeSequence, "invalid escape string").WithHint("Escape string must be empty or one character.")
	}
	parts := []string{"", text(a[1]), ""}
	if cut := strings.Split(text(a[1]), escape+`"`); escape != "" && len(cut) > 3 {
		return nil, sqlstate.New("2200C", "SQL regular expression may not contain more than two escape-double-quote separators")
	} else if escape != "" && len(cut) > 1 {
		parts = append(cut, "")[:3]
	}
	for i, p := range parts {
		re, err := compileSimilar(c, p, escape)
		if err != nil {
			return nil, err
		}
		_, whole, _ := strings.Cut(re.String(), "^")
		parts[i] = strings.TrimSuffix(whole, "$")
	}
	re, err := regexp.Compile("(?s)^(?U:" + parts[0] + ")(?P<part>" + parts[1] + ")" + parts[2] + "$")
	if err != nil {
		return nil, sqlstate.New(sqlstate.InvalidRegularExpression, "invalid regular expression: %s", err)
	}
	if m := re.FindStringSubmatch(text(a[0])); m != nil {
		return types.String(m[re.SubexpIndex("part")]), nil
	}
	return nil, nil
}
