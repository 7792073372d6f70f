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
		{"regexp_extract(text, text) text", extract}, {"substring(text, text) text", extract}, {"substr(text, text) text", extract},
		{"substring(text, text, text) text", similarPart}, {"substr(text, text, text) text", similarPart},
		{"regexp_match(text, text) text[]", regexpMatch}, {"regexp_match(text, text, text) text[]", regexpMatch},
		{"regexp_split_to_array(text, text) text[]", regexpSplit}, {"regexp_split_to_array(text, text, text) text[]", regexpSplit},
		{"regexp_like(text, text) bool", regexpLike}, {"regexp_like(text, text, text) bool", regexpLike},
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
	return groups(text(a[0]), m)
}

// groups is the array of what the groups of a pattern matched; of the whole match if it has none.
func groups(s string, m []int) (types.Datum, error) {
	if len(m) > 2 {
		m = m[2:]
	}
	var items []types.Datum
	for ; len(m) > 0; m = m[2:] {
		items = append(items, group(s, m))
	}
	return types.NewArray(types.StringType, items), types.CheckSize(items...)
}

func regexpSplit(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	parts, err := splitByRegexp(c, text(a[0]), text(a[1]), flagsAt(a, 2))
	if err != nil {
		return nil, err
	}
	return types.NewArray(types.StringType, parts), nil
}

// maxPattern limits the length of a regular expression, which takes far more memory when compiled.
const maxPattern = 256 << 10

// compileRegexp reads a regular expression of PostgreSQL's kind. Its escapes for borders of words become \b; references
// back and looking ahead are refused, because matching must not take longer than the text is long.
func compileRegexp(c *scalar.Context, pattern, flags string) (*regexp.Regexp, error) {
	if len(pattern) > maxPattern || len(flags) > maxPattern {
		return nil, sqlstate.New(sqlstate.InvalidRegularExpression, "invalid regular expression: it is longer than %d KiB", maxPattern>>10)
	}
	v, err := c.Memo("regexp "+flags+" "+pattern, func() (any, error) {
		goFlags := "s"
		literal := false
		for _, f := range flags {
			switch f {
			case 'i':
				goFlags += "i"
			case 'c':
				goFlags = strings.ReplaceAll(goFlags, "i", "")
			case 'e', 't', 'b':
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
		return compileGoRegexp(c, "(?"+goFlags+")"+pattern)
	})
	if err != nil {
		return nil, err
	}
	return v.(*regexp.Regexp), nil
}

// compileGoRegexp compiles a pattern in Go's syntax. As in PostgreSQL it prefers the longest match,
// unless the pattern has a non-greedy quantifier.
func compileGoRegexp(c *scalar.Context, pattern string) (*regexp.Regexp, error) {
	v, err := c.Memo("compiled "+pattern, func() (any, error) {
		re, err := regexp.Compile(pattern)
		if err != nil {
			problem := strings.TrimPrefix(err.Error(), "error parsing regexp: ")
			if unsupportedRegexp.MatchString(problem) {
				return nil, sqlstate.New(sqlstate.FeatureNotSupported, "back references and lookaround in regular expressions are not supported")
			}
			return nil, sqlstate.New(sqlstate.InvalidRegularExpression, "invalid regular expression: %s", problem)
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

// unsupportedRegexp matches Go's errors for back references, lookahead and lookbehind.
var unsupportedRegexp = regexp.MustCompile("^[^`]*`(\\\\[1-9]|\\(\\?<?[=!])")

// compileSimilar turns a pattern of SIMILAR TO into a regular expression for the whole text.
func compileSimilar(c *scalar.Context, pattern, escape string) (*regexp.Regexp, error) {
	var b strings.Builder
	b.WriteString("^(?:")
	classStart := -1 // where the bracket expression at i begins, if there is one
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
		case classStart >= 0:
			if end := strings.Index(pattern[i:], ":]"); end > 0 && strings.HasPrefix(pattern[i:], "[:") {
				n = end + 2
			} else if r == '\\' {
				b.WriteByte('\\')
			} else if r == ']' && strings.TrimPrefix(pattern[classStart+1:i], "^") != "" {
				classStart = -1
			}
			b.WriteString(pattern[i : i+n])
		case r == '[':
			classStart = i
			b.WriteByte('[')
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
