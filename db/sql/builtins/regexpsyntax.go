package builtins

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"simulacrum/db/sql/sqlstate"
)

// regexpFlavor is one of PostgreSQL's syntaxes for regular expressions.
type regexpFlavor uint8

const (
	advancedRegexp regexpFlavor = iota
	extendedRegexp
	basicRegexp
	literalRegexp
)

// regexpOptions holds the flags of a regular expression.
type regexpOptions struct {
	flavor   regexpFlavor
	fold     bool
	expanded bool // white space and comments are ignored
	// With stopAtNewline, . and [^x] do not match a newline. With anchorAtNewline, ^ and $ do.
	stopAtNewline, anchorAtNewline bool
}

// set applies a flag and reports whether it exists.
func (o *regexpOptions) set(flag rune) bool {
	switch flag {
	case 'i', 'c':
		o.fold = flag == 'i'
	case 'x', 't':
		o.expanded = flag == 'x'
	case 'n', 'm', 'p', 'w', 's':
		o.stopAtNewline, o.anchorAtNewline = flag != 'w' && flag != 's', flag != 'p' && flag != 's'
	case 'b':
		o.flavor = basicRegexp
	case 'e':
		o.flavor = extendedRegexp
	case 'q':
		o.flavor = literalRegexp
	default:
		return false
	}
	return true
}

// goFlags returns the flag group that starts the expression in Go's syntax.
func (o regexpOptions) goFlags() string {
	flags := ""
	if o.fold {
		flags += "i"
	}
	if !o.stopAtNewline {
		flags += "s"
	}
	if o.anchorAtNewline {
		flags += "m"
	}
	return "(?" + flags + ")"
}

// characterClasses maps the names of classes to their members in a UTF-8 locale.
var characterClasses = map[string]string{
	"alpha": `\pL\p{Nl}`, "digit": `0-9`, "alnum": `\pL\p{Nl}0-9`, "word": `\pL\p{Nl}0-9_`, "upper": `\p{Lu}`, "lower": `\p{Ll}`,
	"space": `\t-\r \x{1680}\x{2000}-\x{2006}\x{2008}-\x{200a}\x{2028}\x{2029}\x{205f}\x{3000}`, "blank": `\t `,
	"punct": `\pP\pS\pM`, "cntrl": `\p{Cc}`, "xdigit": `0-9A-Fa-f`, "ascii": `\x00-\x7f`,
	"graph": `\pL\pM\pN\pP\pS`, "print": `\pL\pM\pN\pP\pS\p{Zs}`,
}

var classEscapes = map[rune]string{'d': "digit", 's': "space", 'w': "word"}

// regexpTranslator rewrites a regular expression from PostgreSQL's syntax to Go's.
type regexpTranslator struct {
	regexpOptions
	rest string
	err  error
	// atoms are the translated pieces. A quantifier is applied to the last one.
	atoms        []string
	quantifiers  []regexpQuantifier
	groups       []int // the indexes in atoms of the open parentheses
	quantifiable bool
	alternation  bool // the top level has several branches
}

type regexpQuantifier struct {
	from, at int // the atoms that it repeats are [from, at)
	lazy     bool
}

// translateRegexp returns a pattern of PostgreSQL in Go's syntax.
func translateRegexp(pattern string, o regexpOptions) (string, error) {
	t := &regexpTranslator{regexpOptions: o, rest: pattern}
	t.readPrefixes()
	lastAtom := 0
	for t.skipBlanks(); t.rest != "" && t.err == nil; t.skipBlanks() {
		if bounds := t.quantifier(); bounds != "" {
			t.repeat(lastAtom, bounds)
		} else if t.err == nil {
			lastAtom = t.atom()
		}
	}
	if len(t.groups) > 0 {
		t.fail("parentheses () not balanced")
	}
	t.applyPreference()
	t.resolveWordEdges()
	t.fold = false // literals and brackets have been folded
	return t.goFlags() + strings.Join(t.atoms, ""), t.err
}

func (t *regexpTranslator) fail(problem string) {
	if t.err == nil {
		t.err = sqlstate.New(sqlstate.InvalidRegularExpression, "invalid regular expression: %s", problem)
	}
}

func (t *regexpTranslator) accept(prefix string) (ok bool) {
	t.rest, ok = strings.CutPrefix(t.rest, prefix)
	return ok
}

func (t *regexpTranslator) next() rune {
	r, n := utf8.DecodeRuneInString(t.rest)
	t.rest = t.rest[n:]
	return r
}

var embeddedOptions = regexp.MustCompile(`^\(\?([a-zA-Z]+)(\)?)`)

// readPrefixes reads a director such as ***= and embedded options such as (?i).
func (t *regexpTranslator) readPrefixes() {
	switch {
	case t.flavor == literalRegexp:
		if t.expanded || t.stopAtNewline || t.anchorAtNewline {
			t.fail("invalid argument to regex function")
		}
	case t.accept("***="):
		t.flavor = literalRegexp
	case t.accept("***:"):
		t.flavor = advancedRegexp
	}
	if m := embeddedOptions.FindStringSubmatch(t.rest); m != nil && t.flavor == advancedRegexp {
		t.accept(m[0])
		for _, flag := range m[1] {
			if !t.set(flag) || m[2] == "" {
				t.fail("invalid embedded option")
			}
		}
	}
}

func (t *regexpTranslator) skipBlanks() {
	for t.flavor != literalRegexp {
		if t.expanded {
			t.rest = strings.TrimLeftFunc(t.rest, unicode.IsSpace)
		}
		switch {
		case t.expanded && t.accept("#"):
			_, t.rest, _ = strings.Cut(t.rest, "\n")
		case t.flavor == advancedRegexp && t.accept("(?#"):
			_, t.rest, _ = strings.Cut(t.rest, ")")
		default:
			return
		}
	}
}

var repetitionBounds = regexp.MustCompile(`^(\d+)(?:,(\d*))?`)

// quantifier reads a quantifier and returns it in Go's syntax, or returns "".
func (t *regexpTranslator) quantifier() string {
	end := "}"
	leading := len(t.atoms) == 0 || t.atoms[len(t.atoms)-1] == "(" || t.atoms[len(t.atoms)-1] == "^"
	switch {
	case t.flavor == literalRegexp, t.flavor == basicRegexp && leading && t.rest[0] == '*':
		return ""
	case t.rest[0] == '*', t.flavor != basicRegexp && (t.rest[0] == '+' || t.rest[0] == '?'):
		return string(t.next())
	case t.flavor == basicRegexp && t.accept(`\{`):
		end = `\}`
	case t.flavor != basicRegexp && t.rest[0] == '{' && len(t.rest) > 1 && isDigit(t.rest[1]):
		t.next()
	default:
		return ""
	}
	m := repetitionBounds.FindStringSubmatch(t.rest)
	if m == nil || !t.accept(m[0]+end) {
		t.fail("invalid repetition count(s)")
		return ""
	}
	low, _ := strconv.Atoi(m[1])
	if high, _ := strconv.Atoi(m[2]); max(low, high) > 255 {
		t.fail("invalid repetition count(s)")
	}
	return "{" + m[0] + "}"
}

// repeat applies a quantifier to the atoms from an index on.
func (t *regexpTranslator) repeat(from int, bounds string) {
	if !t.quantifiable {
		t.fail("quantifier operand invalid")
	}
	lazy := t.flavor == advancedRegexp && t.accept("?")
	if exactCount := bounds[0] == '{' && !strings.Contains(bounds, ","); !exactCount {
		t.quantifiers = append(t.quantifiers, regexpQuantifier{from, len(t.atoms), lazy})
	}
	t.atoms, t.quantifiable = append(t.atoms, bounds), false
}

// applyPreference makes the first quantifier decide whether the whole match is the longest or the
// shortest, as in PostgreSQL. compileGoRegexp looks for the longest unless it sees a lazy suffix.
func (t *regexpTranslator) applyPreference() {
	if len(t.quantifiers) == 0 || t.err != nil {
		return
	}
	shortest := t.quantifiers[0].lazy && !t.alternation
	anchored := t.atoms[len(t.atoms)-1] == "$"
	for _, q := range t.quantifiers {
		if shortest && (q.lazy || !anchored) {
			t.atoms[q.at] += "?"
		} else if q.lazy && q.from == q.at-1 {
			t.atoms[q.from], t.atoms[q.at] = "(?U:"+t.atoms[q.from], t.atoms[q.at]+")"
		}
	}
}

// atom reads anything but a quantifier, and returns the index of the atom that it completes.
func (t *regexpTranslator) atom() int {
	start, s := len(t.atoms), ""
	special := func(op string) bool {
		if t.flavor == basicRegexp {
			return op != "|" && t.accept(`\`+op)
		}
		return t.accept(op)
	}
	first := start == 0 || t.atoms[start-1] == "("
	t.quantifiable = false
	switch {
	case t.flavor == literalRegexp:
		s = t.literal(t.next())
	case special("("):
		s, t.groups = t.openGroup(), append(t.groups, start)
	case (len(t.groups) > 0 || t.flavor != extendedRegexp) && special(")"):
		if len(t.groups) == 0 {
			t.fail("parentheses () not balanced")
			break
		}
		s, start, t.groups, t.quantifiable = ")", t.groups[len(t.groups)-1], t.groups[:len(t.groups)-1], true
	case special("|"):
		s, t.alternation = "|", t.alternation || len(t.groups) == 0
	case (t.flavor != basicRegexp || first) && t.accept("^"):
		s = "^"
	case (t.flavor != basicRegexp || t.rest == "$" || strings.HasPrefix(t.rest, `$\)`)) && t.accept("$"):
		s = "$"
	case t.accept("[[:<:]]"), t.flavor == basicRegexp && t.accept(`\<`):
		s = wordStart
	case t.accept("[[:>:]]"), t.flavor == basicRegexp && t.accept(`\>`):
		s = wordEnd
	case t.accept("."):
		s, t.quantifiable = ".", true
	case t.accept("["):
		s, t.quantifiable = t.bracket(), true
	case t.accept(`\`):
		s = t.escape()
	default:
		s, t.quantifiable = t.literal(t.next()), true
	}
	t.atoms = append(t.atoms, s)
	return start
}

func (t *regexpTranslator) openGroup() string {
	switch {
	case t.flavor != advancedRegexp:
	case t.accept("?:"):
		return "(?:"
	case t.accept("?="), t.accept("?!"), t.accept("?<="), t.accept("?<!"):
		t.err = errUnsupportedRegexp()
	}
	return "("
}

func quoteRune(r rune) string {
	if r < utf8.RuneSelf && !unicode.IsLetter(r) && !unicode.IsDigit(r) {
		return fmt.Sprintf(`\x%02x`, r)
	}
	return string(r)
}

func (t *regexpTranslator) literal(r rune) string {
	if lower, upper := unicode.ToLower(r), unicode.ToUpper(r); t.fold && lower != upper {
		return "[" + string(lower) + string(upper) + "]"
	}
	return quoteRune(r)
}

var constraintEscapes = map[rune]string{'A': `\A`, 'Z': `\z`, 'm': wordStart, 'M': wordEnd, 'y': `\b`, 'Y': `\B`}

// escape reads what follows a backslash outside of brackets.
func (t *regexpTranslator) escape() string {
	r, _ := utf8.DecodeRuneInString(t.rest)
	class := characterClasses[classEscapes[unicode.ToLower(r)]]
	t.quantifiable = true
	switch {
	case r >= '1' && r <= '9' && t.flavor != extendedRegexp:
		if strings.Count(strings.Join(t.atoms, " ")+" ", "( ")-len(t.groups) < int(r-'0') {
			t.fail("invalid backreference number")
		} else {
			t.err = errUnsupportedRegexp()
		}
		return ""
	case t.flavor != advancedRegexp && t.rest != "":
		return t.literal(t.next())
	case constraintEscapes[r] != "":
		t.quantifiable = false
		return constraintEscapes[t.next()]
	case class != "" && unicode.IsUpper(t.next()):
		return "[^" + class + "]"
	case class != "":
		return "[" + class + "]"
	}
	return t.literal(t.escapedRune())
}

var numericEscape = regexp.MustCompile(`^(?:u[[:xdigit:]]{4}|U[[:xdigit:]]{8}|x[[:xdigit:]]+|0[0-7]{0,2})`)

// escapedRune reads an escape that stands for one character.
func (t *regexpTranslator) escapedRune() rune {
	if m := numericEscape.FindString(t.rest); m != "" {
		t.accept(m)
		digits, base := m[1:], 16
		if m[0] == '0' {
			digits, base = m, 8
		}
		n, err := strconv.ParseInt(digits, base, 32)
		if err != nil {
			t.fail(`invalid escape \ sequence`)
		}
		return rune(n)
	}
	atEnd := t.rest == ""
	r := t.next()
	switch i := strings.IndexRune("abBefnrtv", r); {
	case i >= 0:
		return rune("\a\b\\\x1b\f\n\r\t\v"[i])
	case r == 'c' && t.rest != "":
		return t.next() & 037
	case atEnd || r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r)):
		t.fail(`invalid escape \ sequence`)
	}
	return r
}

// bracket reads a bracket expression after its "[".
func (t *regexpTranslator) bracket() string {
	negated := t.accept("^")
	members, complements := "", ""
	for first := true; t.err == nil && (first || !t.accept("]")); first = false {
		low, class, complement := t.bracketMember()
		isRange := strings.HasPrefix(t.rest, "-") && !strings.HasPrefix(t.rest, "-]")
		switch {
		case isRange:
			t.next()
			high, highClass, _ := t.bracketMember()
			if class+highClass != "" || high < low || strings.HasPrefix(t.rest, "-") && !strings.HasPrefix(t.rest, "-]") {
				t.fail("invalid character range")
			}
			members += quoteRune(low) + "-" + quoteRune(high)
		case complement:
			complements += "|[^" + class + "]"
		case class != "":
			members += class
		default:
			members += quoteRune(low)
		}
	}
	flags := "(?:"
	if t.fold {
		flags = "(?i:"
	}
	switch {
	case negated && complements != "":
		t.err = sqlstate.New(sqlstate.FeatureNotSupported, `\D, \S and \W are not supported within [^...]`)
	case negated && t.stopAtNewline:
		members = "^" + members + `\n`
	case negated:
		members = "^" + members
	case members == "" && complements != "":
		return flags + complements[1:] + ")"
	}
	return flags + "[" + members + "]" + complements + ")"
}

// bracketMember reads a character or a class.
func (t *regexpTranslator) bracketMember() (r rune, class string, complement bool) {
	switch {
	case t.rest == "":
		t.fail("brackets [] not balanced")
	case t.accept("[:"):
		name, rest, closed := strings.Cut(t.rest, ":]")
		if t.fold && (name == "upper" || name == "lower") {
			name = "alpha"
		}
		if t.rest, class = rest, characterClasses[name]; class == "" || !closed {
			t.fail("invalid character class")
		}
	case t.accept("[."), t.accept("[="):
		if r = t.next(); !t.accept(".]") && !t.accept("=]") {
			t.fail("invalid collating element")
		}
	case t.flavor == advancedRegexp && t.accept(`\`):
		r, _ = utf8.DecodeRuneInString(t.rest)
		if class = characterClasses[classEscapes[unicode.ToLower(r)]]; class != "" {
			return 0, class, unicode.IsUpper(t.next())
		}
		r = t.escapedRune()
	default:
		r = t.next()
	}
	return r, class, false
}
