package tsearch

import (
	"slices"
	"strings"
	"unicode"

	"simulacrum/db/sql/sqlstate"
)

// Config is the name of a text search configuration.
type Config string

// The configurations.
const (
	Simple  Config = "simple"  // only folds case
	English Config = "english" // also drops stop words, and stems
)

// String returns the name.
func (c Config) String() string { return string(c) }

// otherLanguages are the configurations of PostgreSQL that do not exist here.
var otherLanguages = strings.Fields(`arabic armenian basque catalan danish dutch finnish french german greek hindi
	hungarian indonesian irish italian lithuanian nepali norwegian portuguese romanian russian serbian spanish
	swedish tamil turkish yiddish`)

// ParseConfig returns the configuration with a name. PostgreSQL also takes an OID, and "-" for none.
func ParseConfig(name string) (Config, error) {
	switch c := Config(strings.Trim(strings.TrimPrefix(strings.ToLower(name), "pg_catalog."), `"`)); {
	case c == Simple || c == English:
		return c, nil
	case slices.Contains(otherLanguages, string(c)), c != "" && strings.Trim(string(c), "-0123456789") == "":
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "text search configuration %q is not supported", c).WithHint("Use english or simple.")
	}
	return "", sqlstate.New(sqlstate.UndefinedObject, "text search configuration %q does not exist", name)
}

// words returns the lexeme at each position of a text, with "" for stop words.
func (c Config) words(text string) (list []string) {
	tokenize(text, func(token string, alphabetic bool) {
		word := strings.ToLower(token)
		switch {
		case len(token) > maxWord || len(word) > maxWord:
			return
		case c != English || !alphabetic:
		case isStopWord(word):
			word = ""
		default:
			word = stem(word)
		}
		list = append(list, word)
	})
	return list
}

// Vector returns the document that consists of the texts. A phrase does not span two of them.
func (c Config) Vector(texts ...string) (Vector, error) {
	var list []Lexeme
	at := 0
	for _, text := range texts {
		before := len(list)
		for _, word := range c.words(text) {
			if at++; word != "" {
				list = append(list, Lexeme{word, []Position{{At: at}}})
			}
		}
		if len(list) > before {
			at++
		}
	}
	return NewVector(list)
}

// expand replaces an operand by its lexemes, joined with op.
func (c Config) expand(operand *Query, op Op) (*Query, error) {
	words := c.words(operand.Word)
	if len(words) > maxNodes {
		return nil, errQueryTooLarge()
	}
	var q *Query
	gap := 0
	for _, word := range words {
		if op == Phrase {
			gap++
		}
		if word != "" {
			q, gap = Combine(op, q, &Query{Op: Operand, Word: word, Prefix: operand.Prefix, Weights: operand.Weights}, gap), 0
		}
	}
	if q == nil {
		q = &Query{Op: stopWord}
	}
	return q, nil
}

// finish removes the stop words of a query, and checks its size.
func finish(q *Query, err error) (*Query, error) {
	if err != nil {
		return nil, err
	}
	if q, _, _ = q.withoutStopWords(); q.Size() > maxNodes {
		return nil, errQueryTooLarge()
	}
	return q, nil
}

// Query implements to_tsquery: it parses a query and normalizes its operands.
func (c Config) Query(text string) (*Query, error) {
	return finish(parseQuery(text, func(operand *Query) (*Query, error) { return c.expand(operand, Phrase) }))
}

// PlainQuery implements plainto_tsquery: all words must occur.
func (c Config) PlainQuery(text string) (*Query, error) {
	return finish(c.expand(&Query{Word: text}, And))
}

// PhraseQuery implements phraseto_tsquery: the words must occur in order.
func (c Config) PhraseQuery(text string) (*Query, error) {
	return finish(c.expand(&Query{Word: text}, Phrase))
}

// WebQuery implements websearch_to_tsquery, which knows "phrases", -word and or, and has no syntax errors.
func (c Config) WebQuery(text string) (*Query, error) {
	separator := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(operatorCharacters+":", r) }
	var alternatives, current *Query
	negations := 0
	for nodes := 0; ; nodes++ {
		if text = strings.TrimLeftFunc(text, separator); text == "" {
			return finish(Combine(Or, alternatives, current, 0), nil)
		}
		if nodes > maxNodes {
			return nil, errQueryTooLarge()
		}
		var term string
		switch end := strings.IndexFunc(text+" ", func(r rune) bool { return separator(r) || r == '"' }); {
		case text[0] == '-':
			text, negations = text[1:], negations+1
			continue
		case text[0] == '"':
			term, text, _ = strings.Cut(text[1:], `"`)
		case strings.EqualFold(text[:end], "or") && current != nil && negations == 0 && strings.TrimSpace(text[end:]) != "":
			alternatives, current, text = Combine(Or, alternatives, current, 0), nil, text[end:]
			continue
		default:
			term, text = text[:end], text[end:]
		}
		q, err := c.expand(&Query{Word: term}, Phrase)
		if err != nil {
			return nil, err
		}
		for ; negations > 0; negations-- {
			q = &Query{Op: Not, Right: q}
		}
		current = Combine(And, current, q, 0)
	}
}
