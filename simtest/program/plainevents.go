package program

import (
	"encoding/json"
	"strconv"
	"strings"
)

// maxPlainDepth is the nesting of a list in a row of {"rows": [...]}, which is the deepest value.
const maxPlainDepth = 4

// plainEvent parses the usual form of an event several times faster than package json: no spaces,
// escapes or repeated lists, and only ASCII. It reports false for any other line, valid or not.
func plainEvent(line string) (v event, ok bool) {
	p := plainParser{rest: line}
	p.object(func(name string) {
		switch {
		case name == "begin":
			v.Begin = new(p.integer())
		case name == "end":
			v.End = new(p.integer())
		case name == "node":
			v.Node = p.text()
		case name == "kind":
			v.Kind = p.text()
		case name == "outcome":
			v.Outcome = p.text()
		case name == "error":
			v.Error = p.text()
		case name == "actions" && v.Actions == nil:
			v.Actions = []eventAction{}
			p.list(func() { v.Actions = append(v.Actions, p.action()) })
		case name == "results" && v.Results == nil:
			v.Results = []json.RawMessage{}
			p.list(func() { v.Results = append(v.Results, p.rawValue()) })
		default:
			p.fail()
		}
	})
	return v, !p.failed && p.rest == ""
}

// plainParser reads the subset of JSON that plainEvent accepts.
type plainParser struct {
	rest   string
	failed bool
}

// fail drops the remaining input, which ends all loops.
func (p *plainParser) fail() { *p = plainParser{failed: true} }

// skip consumes a token if it comes next, and reports whether it did.
func (p *plainParser) skip(token string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, token)
	return found
}

func (p *plainParser) expect(token string) {
	if !p.skip(token) {
		p.fail()
	}
}

// sequence calls element for each of the elements between two brackets.
func (p *plainParser) sequence(opening, closing string, element func()) {
	p.expect(opening)
	if p.skip(closing) {
		return
	}
	for more := true; more; more = p.skip(",") {
		element()
	}
	p.expect(closing)
}

func (p *plainParser) list(element func()) { p.sequence("[", "]", element) }

// object calls field before each value, which field must consume.
func (p *plainParser) object(field func(name string)) {
	p.sequence("{", "}", func() {
		name := p.text()
		p.expect(":")
		field(name)
	})
}

func (p *plainParser) text() string {
	p.expect(`"`)
	text := p.takeWhile(func(c byte) bool {
		printable := ' ' <= c && c <= '~'
		return printable && c != '"' && c != '\\'
	})
	p.expect(`"`)
	return text
}

func (p *plainParser) integer() int64 {
	text := p.takeWhile(func(c byte) bool { return c == '-' || '0' <= c && c <= '9' })
	n, err := strconv.ParseInt(text, 10, 64)
	hasLeadingZero := len(text) > 1 && strings.TrimPrefix(text, "-")[0] == '0'
	if err != nil || hasLeadingZero {
		p.fail()
	}
	return n
}

func (p *plainParser) takeWhile(accepts func(byte) bool) string {
	rest, n := p.rest, 0
	for n < len(rest) && accepts(rest[n]) {
		n++
	}
	p.rest = rest[n:]
	return rest[:n]
}

func (p *plainParser) action() (a eventAction) {
	p.object(func(name string) {
		switch name {
		case "f":
			a.F = p.text()
		case "key":
			a.Key = p.text()
		case "arg":
			a.Arg = p.rawValue()
		case "expect":
			a.Expect = p.rawValue()
		default:
			p.fail()
		}
	})
	return a
}

// rawValue consumes a value and returns its text.
func (p *plainParser) rawValue() json.RawMessage {
	start := p.rest
	p.skipValue(0)
	return json.RawMessage(start[:len(start)-len(p.rest)])
}

func (p *plainParser) skipValue(depth int) {
	if p.rest == "" || depth > maxPlainDepth {
		p.fail()
		return
	}
	switch p.rest[0] {
	case '[':
		p.list(func() { p.skipValue(depth + 1) })
	case '{':
		p.object(func(string) { p.skipValue(depth + 1) })
	case '"':
		p.text()
	case 'n':
		p.expect("null")
	default:
		p.integer()
	}
}
