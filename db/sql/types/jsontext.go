package types

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"simulacrum/db/sql/sqlstate"
)

func (j *JSON) appendText(b []byte) []byte {
	switch j.Kind {
	case JSONNull:
		return append(b, "null"...)
	case JSONFalse:
		return append(b, "false"...)
	case JSONTrue:
		return append(b, "true"...)
	case JSONString:
		return AppendJSONString(b, j.Str)
	case JSONNumber:
		return AppendDecimal(b, j.Num)
	}
	open, end := byte('['), byte(']')
	if j.Kind == JSONObject {
		open, end = '{', '}'
	}
	b = append(b, open)
	for i, it := range j.Items {
		if i > 0 {
			b = append(b, ", "...)
		}
		if j.Kind == JSONObject {
			b = append(AppendJSONString(b, j.Keys[i]), ": "...)
		}
		b = it.appendText(b)
	}
	return append(b, end)
}

// String is the text of the JSON value, with a space after each comma and colon.
func (j *JSON) String() string { return string(j.appendText(nil)) }

// AppendJSONString appends s in quotes, as JSON wants it.
func AppendJSONString(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c == '\n':
			b = append(b, `\n`...)
		case c == '\r':
			b = append(b, `\r`...)
		case c == '\t':
			b = append(b, `\t`...)
		case c == '\b':
			b = append(b, `\b`...)
		case c == '\f':
			b = append(b, `\f`...)
		case c < 0x20:
			b = append(b, `\u00`...)
			b = append(b, "0123456789abcdef"[c>>4], "0123456789abcdef"[c&15])
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}

// ParseJSON reads JSON text; the error is 22P02 with the reason as its detail.
func ParseJSON(s string) (*JSON, error) { return (&jsonParser{s: s}).parse() }

func (p *jsonParser) parse() (*JSON, error) {
	j := p.value(0)
	p.space()
	if p.err == "" && p.at < len(p.s) {
		p.fail("Expected end of input, but found \"%s\".", p.token())
	}
	if p.cause != nil {
		return nil, p.cause
	}
	if p.err != "" {
		return nil, invalidText("json", "").WithDetail("%s", p.err)
	}
	return j, nil
}

// jsonParser reads JSON. It keeps its first error and goes to the end of the input then.
type jsonParser struct {
	s   string
	at  int
	err string
	// cause is set if the text is valid JSON that cannot be stored.
	cause error
	size  int64 // of the values so far, as CheckSize counts it
	// syntaxOnly is set if the result is not needed, so numbers and escapes need not be representable.
	syntaxOnly bool
}

// refuse stops parsing with an error other than a syntax error.
func (p *jsonParser) refuse(err error) *JSON {
	if p.err == "" {
		p.err, p.cause = err.Error(), err
	}
	p.at = len(p.s)
	return NullJSON
}

func (p *jsonParser) fail(format string, token string) {
	if p.err == "" {
		p.err = strings.Replace(format, "%s", token, 1)
		if p.at >= len(p.s) {
			p.err = "The input string ended unexpectedly."
		}
	}
	p.at = len(p.s)
}

func (p *jsonParser) space() {
	for p.at < len(p.s) && strings.IndexByte(" \t\n\r", p.s[p.at]) >= 0 {
		p.at++
	}
}

// token is what stands at the current place, for messages.
func (p *jsonParser) token() string {
	end := p.at
	for end < len(p.s) && (isDigit(p.s[end]) || p.s[end]|0x20 >= 'a' && p.s[end]|0x20 <= 'z' || p.s[end] >= 0x80) {
		end++
	}
	if end == p.at && end < len(p.s) {
		end++
	}
	return p.s[p.at:end]
}

func (p *jsonParser) peek() byte {
	p.space()
	if p.at < len(p.s) {
		return p.s[p.at]
	}
	return 0
}

func (p *jsonParser) value(depth int) *JSON {
	c := p.peek()
	if depth > maxDepth {
		return p.refuse(errTooDeep())
	}
	if p.size += jsonNodeSize; p.size > MaxValueSize && !p.syntaxOnly {
		return p.refuse(ErrValueTooLarge())
	}
	switch {
	case c == '{':
		return p.object(depth)
	case c == '[':
		return p.array(depth)
	case c == '"':
		return StringJSON(p.str())
	case c == '-' || isDigit(c):
		return p.number()
	}
	for _, w := range []struct {
		text string
		j    *JSON
	}{{"null", NullJSON}, {"true", TrueJSON}, {"false", FalseJSON}} {
		if p.token() == w.text {
			p.at += len(w.text)
			return w.j
		}
	}
	p.fail(`Token "%s" is invalid.`, p.token())
	return NullJSON
}

func (p *jsonParser) object(depth int) *JSON {
	p.at++
	var keys []string
	var values []*JSON
	for c := p.peek(); c != '}'; c = p.peek() {
		if len(keys) > 0 {
			if c != ',' {
				p.fail(`Expected "," or "}", but found "%s".`, p.token())
				return NullJSON
			}
			p.at++
		}
		if p.peek() != '"' {
			p.fail(`Expected string, but found "%s".`, p.token())
			return NullJSON
		}
		keys = append(keys, p.str())
		if p.peek() != ':' {
			p.fail(`Expected ":", but found "%s".`, p.token())
			return NullJSON
		}
		p.at++
		values = append(values, p.value(depth+1))
	}
	if p.at++; p.syntaxOnly {
		return NullJSON
	}
	return ObjectJSON(keys, values)
}

func (p *jsonParser) array(depth int) *JSON {
	p.at++
	items := []*JSON{}
	for c := p.peek(); c != ']'; c = p.peek() {
		if len(items) > 0 {
			if c != ',' {
				p.fail(`Expected "," or "]", but found "%s".`, p.token())
				return NullJSON
			}
			p.at++
		}
		items = append(items, p.value(depth+1))
		if p.err != "" {
			return NullJSON
		}
	}
	if p.at++; p.syntaxOnly {
		return NullJSON
	}
	return ArrayJSON(items)
}

func (p *jsonParser) number() *JSON {
	start := p.at
	if p.s[p.at] == '-' {
		p.at++
	}
	digits := func() bool {
		from := p.at
		for p.at < len(p.s) && isDigit(p.s[p.at]) {
			p.at++
		}
		return p.at > from
	}
	from := p.at
	ok := digits() && !(p.s[from] == '0' && p.at > from+1)
	if p.at < len(p.s) && p.s[p.at] == '.' {
		p.at++
		ok = digits() && ok
	}
	if p.at < len(p.s) && p.s[p.at]|0x20 == 'e' {
		p.at++
		if p.at < len(p.s) && (p.s[p.at] == '+' || p.s[p.at] == '-') {
			p.at++
		}
		ok = digits() && ok
	}
	if !ok || p.at < len(p.s) && len(p.token()) > 0 && (p.s[p.at]|0x20 >= 'a' && p.s[p.at]|0x20 <= 'z') {
		text := p.s[start:p.at] + p.token()
		p.at = start
		p.fail(`Token "%s" is invalid.`, text)
		return NullJSON
	}
	if p.syntaxOnly {
		return NullJSON
	}
	d, err := parseDecimal(p.s[start:p.at])
	if err != nil {
		return p.refuse(err)
	}
	p.size += decimalSize(d.(Decimal).Decimal)
	return NumberJSON(d.(Decimal).Decimal)
}

// str reads a string; the current byte is its quote.
func (p *jsonParser) str() string {
	p.at++
	start := p.at
	for p.at < len(p.s) && p.s[p.at] != '"' && p.s[p.at] != '\\' && p.s[p.at] >= 0x20 {
		p.at++
	}
	if p.at < len(p.s) && p.s[p.at] == '"' {
		p.at++
		return p.s[start : p.at-1]
	}
	b := []byte(p.s[start:p.at])
	for p.at < len(p.s) {
		c := p.s[p.at]
		p.at++
		switch {
		case c == '"':
			return string(b)
		case c < 0x20:
			p.at--
			p.err = "Character with value 0x" + strconv.FormatUint(uint64(c)|0x100, 16)[1:] + " must be escaped."
			p.at = len(p.s)
			return ""
		case c != '\\':
			b = append(b, c)
		default:
			b = p.escape(b)
		}
	}
	p.fail("", "")
	return ""
}

func (p *jsonParser) escape(b []byte) []byte {
	if p.at == len(p.s) {
		return b
	}
	c := p.s[p.at]
	p.at++
	switch c {
	case '"', '\\', '/':
		return append(b, c)
	case 'b':
		return append(b, '\b')
	case 'f':
		return append(b, '\f')
	case 'n':
		return append(b, '\n')
	case 'r':
		return append(b, '\r')
	case 't':
		return append(b, '\t')
	case 'u':
		r := p.hex4()
		if p.syntaxOnly {
			return b
		}
		paired := utf16.IsSurrogate(r) && strings.HasPrefix(p.s[p.at:], `\u`)
		if paired {
			p.at += 2
			r = utf16.DecodeRune(r, p.hex4())
		}
		if utf16.IsSurrogate(r) || r == utf8.RuneError && paired {
			p.fail("Unicode surrogates must come in pairs.", "")
		}
		if r == 0 {
			p.refuse(sqlstate.New("22P05", "unsupported Unicode escape sequence").WithDetail(`\u0000 cannot be converted to text.`))
		}
		return utf8.AppendRune(b, r)
	}
	p.at--
	p.fail(`Escape sequence "\%s" is invalid.`, string(c))
	return b
}

func (p *jsonParser) hex4() rune {
	if p.at+4 > len(p.s) {
		p.at = len(p.s)
		return -1
	}
	n, err := strconv.ParseUint(p.s[p.at:p.at+4], 16, 16)
	if err != nil {
		p.err = `"\u" must be followed by four hexadecimal digits.`
		p.at = len(p.s)
		return -1
	}
	p.at += 4
	return rune(n)
}
