package jsonpath

import (
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"simulacrum/db/sql/sqlstate"
)

type tokenKind uint8

const (
	endToken tokenKind = iota
	symbolToken
	wordToken
	stringToken
	numberToken
	variableToken
)

type token struct {
	kind tokenKind
	text string // without quotes and escapes
}

// lexer has one token of lookahead. After an error it is at the end.
type lexer struct {
	rest string
	tok  token
	err  error
}

// delimiters end a word.
const (
	spaces     = " \t\n\r\f"
	delimiters = "?%$.[]{}()|&!=<>@#,*:-+/\"" + spaces
)

var (
	numberPattern = regexp.MustCompile(`^(?:(?:0|[1-9]\d*)(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?`)
	symbolPattern = regexp.MustCompile(`^(?:&&|\|\||\*\*|[<>=!]=|<>|(?s:.))`)
	escapePattern = regexp.MustCompile(`^\\(?:x([[:xdigit:]]{2})|u([[:xdigit:]]{4})|u\{([[:xdigit:]]{1,6})\})`)
)

func (l *lexer) fail(code sqlstate.Code, format string, args ...any) {
	if l.err == nil {
		l.err = sqlstate.New(code, format, args...)
	}
	l.rest, l.tok = "", token{}
}

func (l *lexer) unexpected() {
	if l.tok.kind == endToken {
		l.fail(sqlstate.SyntaxError, "syntax error at end of jsonpath input")
	} else {
		l.fail(sqlstate.SyntaxError, "syntax error at or near %q of jsonpath input", l.tok.text)
	}
}

// next returns the current token and reads the following one.
func (l *lexer) next() token {
	current := l.tok
	if l.tok = l.scan(); l.err != nil {
		l.tok = token{}
	}
	return current
}

func (l *lexer) scan() token {
	for l.rest = strings.TrimLeft(l.rest, spaces); strings.HasPrefix(l.rest, "/*"); l.rest = strings.TrimLeft(l.rest, spaces) {
		var closed bool
		if _, l.rest, closed = strings.Cut(l.rest[2:], "*/"); !closed {
			l.fail(sqlstate.SyntaxError, "unexpected end of comment in jsonpath input")
		}
	}
	startsWord := func(s string) bool { return s != "" && strings.IndexByte(delimiters, s[0]) < 0 }
	switch number := numberPattern.FindString(l.rest); {
	case l.rest == "":
		return token{}
	case number != "":
		if l.rest = l.rest[len(number):]; startsWord(l.rest) {
			l.fail(sqlstate.SyntaxError, "trailing junk after numeric literal at or near %q of jsonpath input", number)
		}
		return token{numberToken, number}
	case l.rest[0] == '"':
		return token{stringToken, l.name()}
	case startsWord(l.rest):
		return token{wordToken, l.name()}
	case strings.HasPrefix(l.rest, `$"`) || l.rest[0] == '$' && startsWord(l.rest[1:]):
		l.rest = l.rest[1:]
		return token{variableToken, l.name()}
	}
	symbol := symbolPattern.FindString(l.rest)
	l.rest = l.rest[len(symbol):]
	return token{symbolToken, strings.Replace(symbol, "<>", "!=", 1)}
}

// name reads a word or a quoted string.
func (l *lexer) name() string {
	var b []byte
	ends, quoted := delimiters, false
	if l.rest, quoted = strings.CutPrefix(l.rest, `"`); quoted {
		ends = `"`
	}
	for l.rest != "" && strings.IndexByte(ends, l.rest[0]) < 0 {
		if l.rest[0] != '\\' {
			b, l.rest = append(b, l.rest[0]), l.rest[1:]
			continue
		}
		r := l.escape()
		if utf16.IsSurrogate(r) && strings.HasPrefix(l.rest, `\u`) {
			r = utf16.DecodeRune(r, l.escape())
		}
		if r == 0 || !utf8.ValidRune(r) {
			l.fail(sqlstate.InvalidTextRepresentation, "invalid Unicode escape in jsonpath input")
		}
		b = utf8.AppendRune(b, r)
	}
	if quoted {
		if l.rest, quoted = strings.CutPrefix(l.rest, `"`); !quoted {
			l.fail(sqlstate.SyntaxError, "unexpected end of quoted string in jsonpath input")
		}
	}
	return string(b)
}

// escape reads a backslash and the characters that belong to it.
func (l *lexer) escape() rune {
	if m := escapePattern.FindStringSubmatch(l.rest); m != nil {
		l.rest = l.rest[len(m[0]):]
		n, _ := strconv.ParseInt(m[1]+m[2]+m[3], 16, 32) // at most six digits
		return rune(n)
	}
	r, size := utf8.DecodeRuneInString(l.rest[1:])
	if l.rest = l.rest[1+size:]; size == 0 || r == 'u' || r == 'x' {
		l.fail(sqlstate.SyntaxError, "invalid escape sequence in jsonpath input")
	}
	if at := strings.IndexRune("bfnrtv", r); at >= 0 {
		return rune("\b\f\n\r\t\v"[at])
	}
	return r
}

// is reports whether the current token is a symbol or, in any case, a keyword.
func (l *lexer) is(text string) bool {
	return (l.tok.kind == symbolToken || l.tok.kind == wordToken) && strings.EqualFold(l.tok.text, text)
}

func (l *lexer) accept(text string) bool {
	if !l.is(text) {
		return false
	}
	l.next()
	return true
}

func (l *lexer) expect(text string) {
	if !l.accept(text) {
		l.unexpected()
	}
}

// take returns the text of the current token, which must be of the given kind.
func (l *lexer) take(kind tokenKind) string {
	if l.tok.kind != kind {
		l.unexpected()
	}
	return l.next().text
}
