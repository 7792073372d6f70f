package tsearch

import (
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// scanner reads the text of a vector or a query.
type scanner struct {
	text string
	at   int
	what string // the name of the type, for errors
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

func (s *scanner) done() bool { return s.at >= len(s.text) }

// peek returns the next byte, or 0 at the end.
func (s *scanner) peek() byte {
	if s.done() {
		return 0
	}
	return s.text[s.at]
}

func (s *scanner) accept(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.at++
	return true
}

func (s *scanner) skipSpace() {
	for isSpace(s.peek()) {
		s.at++
	}
}

func (s *scanner) syntaxError() error {
	return sqlstate.New(sqlstate.SyntaxError, "syntax error in %s: \"%s\"", s.what, s.text)
}

// number reads digits. Large numbers saturate.
func (s *scanner) number() (n int, ok bool) {
	for ; s.peek() >= '0' && s.peek() <= '9'; s.at++ {
		n, ok = min(n*10+int(s.peek()-'0'), 1<<20), true
	}
	return n, ok
}

// word reads a quoted word, or one that ends at a space, a colon or one of the delimiters.
func (s *scanner) word(delimiters string) (string, error) {
	var b []byte
	quoted := s.accept('\'')
	for {
		switch c := s.peek(); {
		case s.accept('\\'):
			if s.done() {
				return "", s.syntaxError()
			}
		case quoted && s.done():
			return "", s.syntaxError()
		case quoted && s.accept('\'') && s.peek() != '\'',
			!quoted && (s.done() || isSpace(c) || c == ':' && len(b) > 0 || strings.IndexByte(delimiters, c) >= 0):
			if len(b) == 0 {
				return "", s.syntaxError()
			}
			return string(b), nil
		}
		b = append(b, s.peek())
		s.at++
	}
}

func appendQuoted(b []byte, word string) []byte {
	b = append(b, '\'')
	for i := range len(word) {
		if word[i] == '\'' || word[i] == '\\' {
			b = append(b, word[i])
		}
		b = append(b, word[i])
	}
	return append(b, '\'')
}
