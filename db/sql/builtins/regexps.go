package builtins

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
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
			matched, err := matchRegexp(c, re, text(a[0]))
			return types.Bool(matched != op.negate), err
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
			matched, err := matchRegexp(c, re, text(a[0]))
			return types.Bool(matched != negate), err
		}
	}
	b.registerOperators([]def{{"SIMILAR TO(text, text) bool", similar(false)}, {"NOT SIMILAR TO(text, text) bool", similar(true)}})
	extract := func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
		re, err := compileRegexp(c, text(a[1]), "")
		if err != nil {
			return nil, err
		}
		m, err := findRegexp(c, re, text(a[0]))
		if m == nil {
			return nil, err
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
	matched, err := matchRegexp(c, re, text(a[0]))
	return types.Bool(matched), err
}

func regexpMatch(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	re, err := compileRegexp(c, text(a[1]), flagsAt(a, 2))
	if err != nil {
		return nil, err
	}
	m, err := findRegexp(c, re, text(a[0]))
	if m == nil {
		return nil, err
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

// compileRegexp compiles a regular expression. Back references and lookaround are refused, so that
// matching takes linear time.
func compileRegexp(c *scalar.Context, pattern, flags string) (*regexp.Regexp, error) {
	if len(pattern) > maxPattern || len(flags) > maxPattern {
		return nil, sqlstate.New(sqlstate.InvalidRegularExpression, "invalid regular expression: it is longer than %d KiB", maxPattern>>10)
	}
	v, err := c.Memo(fmt.Sprintf("regexp %t %q %s", postgresDialect(c), flags, pattern), func() (any, error) {
		translated, err := goSyntax(c, pattern, flags)
		if err != nil {
			return nil, err
		}
		return compileGoRegexp(c, translated)
	})
	if err != nil {
		return nil, err
	}
	return v.(*regexp.Regexp), nil
}

// goSyntax returns a pattern in Go's syntax. Without the PostgreSQL dialect the pattern already has
// that syntax, as in CockroachDB, but may also use PostgreSQL's escapes for word boundaries.
func goSyntax(c *scalar.Context, pattern, flags string) (string, error) {
	var o regexpOptions
	for _, f := range flags {
		if f == 'e' { // PostgreSQL's functions treat it as b, unlike the embedded option
			f = 'b'
		}
		if !o.set(f) {
			return "", sqlstate.New(sqlstate.InvalidParameterValue, "invalid regular expression option: \"%c\"", f)
		}
	}
	if postgresDialect(c) {
		return translateRegexp(pattern, o)
	}
	if o.expanded {
		pattern = strings.Join(strings.Fields(pattern), "")
	}
	if o.flavor == literalRegexp {
		return o.goFlags() + regexp.QuoteMeta(pattern), nil
	}
	return o.goFlags() + strings.NewReplacer(`\\`, `\\`, `\y`, `\b`, `\m`, `\b`, `\M`, `\b`, `\Y`, `\B`, `\Z`, `\z`, `[[:<:]]`, `\b`, `[[:>:]]`, `\b`).Replace(pattern), nil
}

func errUnsupportedRegexp() error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "back references and lookaround in regular expressions are not supported")
}

// compileGoRegexp compiles a pattern in Go's syntax. As in PostgreSQL it prefers the longest match,
// unless the pattern has a non-greedy quantifier.
func compileGoRegexp(c *scalar.Context, pattern string) (*regexp.Regexp, error) {
	v, err := c.Memo("compiled "+pattern, func() (any, error) {
		re, err := regexp.Compile(pattern)
		if err != nil {
			problem := strings.TrimPrefix(err.Error(), "error parsing regexp: ")
			if unsupportedRegexp.MatchString(problem) {
				return nil, errUnsupportedRegexp()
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

// compileSimilar compiles a pattern of SIMILAR TO, which must match the whole text.
func compileSimilar(c *scalar.Context, pattern, escape string) (*regexp.Regexp, error) {
	parts, err := similarParts(pattern, escape)
	if err != nil {
		return nil, err
	}
	return compileRegexp(c, "^(?:"+strings.Join(parts, ")(?:")+")$", "")
}

// similarParts splits a pattern of SIMILAR TO where the escape character precedes a double quote,
// and returns each part as a regular expression.
func similarParts(pattern, escape string) (parts []string, err error) {
	var b strings.Builder
	classStart, depth := -1, 0 // where the bracket expression at i begins, if there is one, and its open brackets
	for i := 0; i < len(pattern); {
		r, n := utf8.DecodeRuneInString(pattern[i:])
		switch {
		case escape != "" && strings.HasPrefix(pattern[i:], escape):
			i += len(escape)
			if i == len(pattern) {
				continue // PostgreSQL ignores an escape character at the end, where LIKE refuses it
			}
			r, n = utf8.DecodeRuneInString(pattern[i:])
			if r == '"' && classStart < 0 {
				parts = append(parts, b.String())
				b.Reset()
			} else if r < utf8.RuneSelf {
				b.WriteString(`\` + string(r)) // letters keep their meaning as escapes, such as \d and \A
			} else {
				b.WriteRune(r)
			}
		case classStart >= 0:
			if r == '[' { // as in PostgreSQL, also where it begins no class such as [:alpha:]
				depth++
			} else if r == '\\' {
				b.WriteByte('\\')
			} else if r == ']' && strings.TrimPrefix(pattern[classStart+1:i], "^") != "" {
				if depth--; depth == 0 {
					classStart = -1
				}
			}
			b.WriteString(pattern[i : i+n])
		case r == '[':
			classStart, depth = i, 1
			b.WriteByte('[')
		case r == '(':
			b.WriteString("(?:")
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
	if len(parts) > 2 {
		return nil, sqlstate.New("2200C", "SQL regular expression may not contain more than two escape-double-quote separators")
	}
	return append(parts, b.String()), nil
}

// similarPart is substring(s FROM pattern FOR escape): if the whole text is similar to the pattern, the part between the two places where
// the escape stands before a double quote. What comes before that part is as short as it can be.
func similarPart(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	escape := text(a[2])
	if utf8.RuneCountInString(escape) > 1 {
		return nil, sqlstate.New(sqlstate.InvalidEscapeSequence, "invalid escape string").WithHint("Escape string must be empty or one character.")
	}
	if _, err := compileSimilar(c, text(a[1]), escape); err != nil {
		return nil, err
	}
	parts, _ := similarParts(text(a[1]), escape)
	if len(parts) == 1 {
		parts = []string{"", parts[0]}
	}
	parts = append(parts, "")
	for i, p := range parts {
		var err error
		if parts[i], err = goSyntax(c, "(?:"+p+")", ""); err != nil {
			return nil, err
		}
	}
	re, err := regexp.Compile("^(?U:" + parts[0] + ")(?P<part>" + parts[1] + ")" + parts[2] + "$")
	if err != nil {
		return nil, sqlstate.New(sqlstate.InvalidRegularExpression, "invalid regular expression: %s", err)
	}
	m, err := findRegexp(c, re, text(a[0]))
	if m == nil {
		return nil, err
	}
	return group(text(a[0]), m[2*re.SubexpIndex("part"):]), nil
}
