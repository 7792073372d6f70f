package parser

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// hex is the value of a hexadecimal digit, or -1.
func hex(c byte) int {
	switch {
	case c >= '0' && c <= '9':
		return int(c - '0')
	case c >= 'a' && c <= 'f':
		return int(c-'a') + 10
	case c >= 'A' && c <= 'F':
		return int(c-'A') + 10
	}
	return -1
}

// continuesString reports whether the space between two literals joins them: it must have a line
// break and no block comment.
func continuesString(space string) bool {
	for line := range strings.Lines(space) {
		if before, _, _ := strings.Cut(line, "--"); strings.Contains(before, "/*") {
			return false
		}
	}
	return strings.ContainsAny(space, "\n\r")
}

// strings reads a literal at l.at, and those that continue it on later lines.
func (l *lexer) strings(escapes bool) string {
	start := l.at
	s := l.quote('\'', escapes)
	for l.err == nil {
		at := l.at
		l.space()
		if l.at >= len(l.src) || l.src[l.at] != '\'' || !continuesString(l.src[at:l.at]) {
			l.at = at
			break
		}
		s += l.quote('\'', escapes)
	}
	l.checkUTF8(start, s)
	return s
}

// quote reads text between quotes at l.at, where a doubled quote stands for one.
func (l *lexer) quote(q byte, escapes bool) string {
	start := l.at
	l.at++
	from := l.at
	var b strings.Builder
	for l.at < len(l.src) {
		c := l.src[l.at]
		switch {
		case c == q && l.at+1 < len(l.src) && l.src[l.at+1] == q:
			b.WriteString(l.src[from : l.at+1])
			l.at += 2
			from = l.at
		case c == q:
			s := l.src[from:l.at]
			l.at++
			if b.Len() == 0 {
				return s
			}
			b.WriteString(s)
			return b.String()
		case c == '\\' && escapes:
			b.WriteString(l.src[from:l.at])
			l.escape(&b)
			from = l.at
		default:
			l.at++
		}
	}
	if l.err == nil {
		what := "unterminated quoted string"
		if q == '"' {
			what = "unterminated quoted identifier"
		}
		l.fail(start, sqlstate.SyntaxError, "%s at or near %s", what, quoteNear(l.src[start:]))
	}
	return ""
}

// escape reads what follows a backslash in e'...' and b'...'.
func (l *lexer) escape(b *strings.Builder) {
	if l.at+1 >= len(l.src) {
		l.at++
		return
	}
	c := l.src[l.at+1]
	l.at += 2
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		b.WriteByte("\a\b\f\n\r\t\v"[i])
		return
	}
	digits, base := 0, 16
	switch c {
	case 'x', 'X':
		digits = 2
	case 'u':
		digits = 4
	case 'U':
		digits = 8
	case '0', '1', '2', '3', '4', '5', '6', '7':
		digits, base = 3, 8
		l.at--
	default:
		_, n := utf8.DecodeRuneInString(l.src[l.at-1:])
		b.WriteString(l.src[l.at-1 : l.at-1+n])
		l.at += n - 1
		return
	}
	n := 0
	for n < digits && l.at+n < len(l.src) && hex(l.src[l.at+n]) >= 0 && hex(l.src[l.at+n]) < base {
		n++
	}
	v, err := strconv.ParseUint(l.src[l.at:l.at+n], base, 32)
	switch {
	case (c == 'u' || c == 'U') && (n < digits || err != nil || !utf8.ValidRune(rune(v))):
		l.fail(l.at-2, sqlstate.SyntaxError, "invalid Unicode escape value at or near %s", quoteNear(l.src[l.at-2:l.at+n]))
		return
	case n == 0:
		b.WriteByte(c)
	case c == 'u' || c == 'U':
		b.WriteRune(rune(v))
	default:
		b.WriteByte(byte(v))
	}
	l.at += n
}

// prefixed reads a literal with a letter before its quote: e'..', b'..', B'..', x'..', n'..'.
func (l *lexer) prefixed(t *token, prefix byte) {
	l.at++
	switch prefix {
	case 'n', 'N':
		t.kind, t.text = str, l.strings(false)
	case 'e', 'E':
		t.kind, t.text = str, l.strings(true)
	case 'b':
		t.kind, t.text = byteStr, l.quote('\'', true)
	case 'B':
		t.kind, t.text = bitStr, l.quote('\'', false)
		if i := strings.IndexFunc(t.text, func(r rune) bool { return r != '0' && r != '1' }); i >= 0 {
			l.fail(int(t.start), sqlstate.InvalidTextRepresentation, "%q is not a valid binary digit", t.text[i:i+1])
		}
	default:
		digits := l.quote('\'', false)
		t.kind, t.text = byteStr, l.hexBytes(int(t.start), digits+"0"[:len(digits)%2])
		if len(digits)%2 != 0 && t.text != "" { // half a byte can only mean bits
			t.kind, t.text = bitStr, (&tree.BytesLit{Value: t.text}).AsBits().Bits[:4*len(digits)]
		}
	}
}

func (l *lexer) hexBytes(start int, digits string) string {
	b := make([]byte, len(digits)/2)
	for i := range b {
		high, low := hex(digits[2*i]), hex(digits[2*i+1])
		if high < 0 || low < 0 {
			l.fail(start, sqlstate.SyntaxError, "%s is not a valid hexadecimal string", quoteNear(digits))
			return ""
		}
		b[i] = byte(high<<4 | low)
	}
	return string(b)
}

// unicode reads U&'...' and U&"...", where \0061 and \+000061 are characters.
func (l *lexer) unicode(t *token) {
	l.at += 2
	q := l.src[l.at]
	t.kind = quoted
	if q == '\'' {
		t.kind = str
	}
	s := l.quote(q, false)
	escape := l.unicodeEscape()
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != escape {
			b.WriteByte(s[i])
			continue
		}
		rest := s[i+1:]
		if rest != "" && rest[0] == escape {
			b.WriteByte(escape)
			i++
			continue
		}
		skip, n := 0, 4
		if strings.HasPrefix(rest, "+") {
			skip, n = 1, 6
		}
		if len(rest) < skip+n {
			l.fail(int(t.start), sqlstate.SyntaxError, "invalid Unicode escape")
			return
		}
		v, err := strconv.ParseUint(rest[skip:skip+n], 16, 32)
		if err != nil || !utf8.ValidRune(rune(v)) {
			l.fail(int(t.start), sqlstate.SyntaxError, "invalid Unicode escape")
			return
		}
		b.WriteRune(rune(v))
		i += skip + n
	}
	t.text = b.String()
}

// unicodeEscape reads UESCAPE 'c', if it follows, and returns the escape character.
func (l *lexer) unicodeEscape() byte {
	const keyword = "uescape"
	end := l.at
	l.space()
	if rest := l.src[l.at:]; len(rest) <= len(keyword) || lower(rest[:len(keyword)]) != keyword || letter(rest[len(keyword)]) {
		if l.err == nil {
			l.at = end
		}
		return '\\'
	}
	l.at += len(keyword)
	l.space()
	start, c := l.at, ""
	if strings.HasPrefix(l.src[l.at:], "'") {
		c = l.quote('\'', false)
	}
	if len(c) != 1 || hex(c[0]) >= 0 || strings.Contains("+'\" \t\n\r\f", c) {
		l.fail(start, sqlstate.SyntaxError, "invalid Unicode escape character")
		return '\\'
	}
	return c[0]
}

// dollar reads $$...$$ or $tag$...$tag$.
func (l *lexer) dollar(t *token) {
	end := l.at + 1
	for end < len(l.src) && (letter(l.src[end]) || digit(l.src[end])) {
		end++
	}
	if end >= len(l.src) || l.src[end] != '$' {
		l.fail(l.at, sqlstate.SyntaxError, "syntax error at or near %s", quoteNear("$"))
		return
	}
	tag := l.src[l.at : end+1]
	n := strings.Index(l.src[end+1:], tag)
	if n < 0 {
		l.fail(l.at, sqlstate.SyntaxError, "unterminated dollar-quoted string at or near %s", quoteNear(l.src[l.at:]))
		return
	}
	t.kind, t.text = str, l.src[end+1:end+1+n]
	l.at = end + 1 + n + len(tag)
}
