// Package sqlname quotes SQL names for workloads, and draws names that need quoting: mixed case,
// keywords, spaces, quotes, punctuation and letters outside ASCII.
//
// A name has two forms. The identifier is what a statement contains, such as "a""b". The stored
// name is what the catalog, a result or a startup message contains, such as a"b.
//
// Workloads do not import the database, so this package shares no code with tree.Quote, whose
// results the generated statements test.
package sqlname

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/sqltext"
)

// keywords are the keywords that are drawn as names. None is the name of a built-in type, function
// or index, and none is common in error messages, which Mentions searches.
func keywords() []string {
	return strings.Fields(`select order group where limit offset desc union having grant window end case both analyze join between
		over distinct returning into lateral fetch loop`)
}

// decorations are formats that turn a stem into a stored name. They contain no $ and no %, which
// generators use for placeholders.
func decorations() []string {
	return []string{`%s X`, `%s"q`, `%s'o`, `%s-Ü`, `%s.名`, `%s, (2`, `%s@;`, `%s\ é`}
}

// Pattern is a regular expression for one identifier.
const Pattern = `(?:"(?:[^"]|"")*"|[\pL_][\pL\w]*)`

var plainName = regexp.MustCompile(`^[a-z_][a-z0-9_]*$`)

// Quote returns the identifier for a stored name that is a stem, a drawn name or derived from them.
func Quote(stored string) string {
	if plainName.MatchString(stored) && !slices.Contains(keywords(), stored) {
		return stored
	}
	return `"` + strings.ReplaceAll(stored, `"`, `""`) + `"`
}

// Stored returns the stored name for an identifier.
func Stored(identifier string) string {
	if len(identifier) < 2 || identifier[0] != '"' {
		return identifier
	}
	return strings.ReplaceAll(identifier[1:len(identifier)-1], `""`, `"`)
}

// Literal returns the stored name for an identifier as a string constant.
func Literal(identifier string) string { return sqltext.Literal(Stored(identifier)) }

func escape(text string) string { return strings.ReplaceAll(text, "'", "''") }

// Variants returns stored names that start with the first letter of stem. Only keywords can also
// be variants of another stem.
func Variants(stem string) []string {
	all := slices.DeleteFunc(keywords(), func(k string) bool { return k[0] != stem[0] })
	for _, format := range decorations() {
		all = append(all, fmt.Sprintf(format, stem))
	}
	return all
}

// Role returns an identifier for a role. It needs quotes, although the name of a role can contain
// only letters, digits, dashes and underscores.
func Role(stem string) string { return Quote(stem + "-é") }

// Names assigns identifiers to stems, which are lower-case words. Different stems get different
// names, and a third of them stay as they are. A nil *Names leaves all stems as they are.
type Names struct {
	rand     *rand.Rand
	keywords []string          // not yet used
	drawn    map[string]string // by stem; only looked up
}

// New returns names that depend only on the seed and on the order of calls, and draws those of the
// given stems. It has its own random stream, so it does not change a generator's other choices.
func New(seed uint64, stems ...string) *Names {
	n := &Names{rand: rand.New(rand.NewPCG(seed, 0x4e616d6573)), keywords: keywords(), drawn: map[string]string{}}
	for _, stem := range stems {
		n.Of(stem)
	}
	return n
}

// Of returns the identifier for a stem. It may be a keyword.
func (n *Names) Of(stem string) string {
	if n != nil && n.drawn[stem] == "" && len(n.keywords) > 0 && n.rand.IntN(6) == 0 {
		i := n.rand.IntN(len(n.keywords))
		n.drawn[stem] = Quote(n.keywords[i])
		n.keywords = slices.Delete(n.keywords, i, i+1)
	}
	return n.Containing(stem)
}

// Containing is like Of, but a new name contains its stem. Use it in a namespace that is shared
// with another Names.
func (n *Names) Containing(stem string) string {
	if n == nil {
		return stem
	}
	if n.drawn[stem] == "" {
		stored := stem
		switch n.rand.IntN(6) {
		case 0, 1:
		case 2:
			stored = strings.ToUpper(stem[:1]) + stem[1:]
		default:
			formats := decorations()
			stored = fmt.Sprintf(formats[n.rand.IntN(len(formats))], stem)
		}
		n.drawn[stem] = Quote(stored)
	}
	return n.drawn[stem]
}

var (
	token = regexp.MustCompile(`'(?:[^']|'')*'|` + Pattern)
	// These match the text around a string constant that holds SQL: a routine's body, a dynamic
	// statement, or a name that a function or a cast parses.
	beforeSQL = regexp.MustCompile(`(?i)(?:\b(?:AS|EXECUTE) +|\b(?:nextval|currval|setval|to_reg\w+)\(|\bhas_table_privilege\('(?:[^']|'')*', )$`)
	afterSQL  = regexp.MustCompile(`(?i)^::reg`)
)

// Rename replaces the stems that have been drawn in a statement, for generators whose statements
// are fixed texts. It also renames inside string constants that hold SQL. Any other constant that
// equals a stem becomes the stored name.
func (n *Names) Rename(sql string) string {
	if n == nil {
		return sql
	}
	const maxContext = 120
	var b strings.Builder
	copied := 0
	for _, at := range token.FindAllStringIndex(sql, -1) {
		text := sql[at[0]:at[1]]
		renamed := n.drawn[text]
		if text[0] == '\'' {
			content := strings.ReplaceAll(text[1:len(text)-1], "''", "'")
			if beforeSQL.MatchString(sql[max(0, at[0]-maxContext):at[0]]) || afterSQL.MatchString(sql[at[1]:]) {
				renamed = sqltext.Literal(n.Rename(content))
			} else if name := n.drawn[content]; name != "" {
				renamed = Literal(name)
			}
		}
		if renamed != "" {
			b.WriteString(sql[copied:at[0]] + renamed)
			copied = at[1]
		}
	}
	return b.String() + sql[copied:]
}

// Mentions reports whether a statement or an error message contains a name in either form, also
// inside a string constant.
func Mentions(text, identifier string) bool {
	stored := Stored(identifier)
	if stored == identifier {
		return containsWord(text, identifier)
	}
	return slices.ContainsFunc([]string{identifier, stored, escape(identifier), escape(stored)}, func(form string) bool { return containsWord(text, form) })
}

// Replace replaces an identifier in a statement, also inside string constants.
func Replace(sql, old, replacement string) string {
	return token.ReplaceAllStringFunc(sql, func(text string) string {
		switch {
		case text == old:
			return replacement
		case text[0] == '\'' && Mentions(text, old):
			return sqltext.Literal(Replace(strings.ReplaceAll(text[1:len(text)-1], "''", "'"), old, replacement))
		}
		return text
	})
}

// containsWord reports whether word occurs in text other than as part of a longer word.
func containsWord(text, word string) bool {
	for from := 0; word != ""; from++ {
		i := strings.Index(text[from:], word)
		if i < 0 {
			break
		}
		from += i
		if end := from + len(word); (from == 0 || !isWordByte(text[from-1])) && (end == len(text) || !isWordByte(text[end])) {
			return true
		}
	}
	return false
}

func isWordByte(b byte) bool {
	return b == '_' || b >= 0x80 || '0' <= b && b <= '9' || 'a' <= b|0x20 && b|0x20 <= 'z'
}
