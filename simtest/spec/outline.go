package spec

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"
	"github.com/pelletier/go-toml/v2/unstable"
)

// outline is where a file gives what: its keys, and the elements of its lists, in
// their order. The decoder of values keeps no lines.
type outline struct {
	spots  []spot
	breaks []int          // offsets of the ends of lines
	counts map[string]int // elements of lists of tables, by path
}

// spot is a key or an element. An element's part of the path is its number, as in "#0".
type spot struct {
	path []string
	line int
}

// outlineOf reads the keys of a file. What is no TOML is for the decoder to explain:
// then there is only what comes before.
func outlineOf(text string) *outline {
	o := &outline{counts: map[string]int{}}
	for i := range len(text) {
		if text[i] == '\n' {
			o.breaks = append(o.breaks, i)
		}
	}
	var p unstable.Parser
	p.Reset([]byte(text))
	var table []string
	for p.NextExpression() {
		e := p.Expression()
		switch e.Kind {
		case unstable.Table:
			table = o.names(nil, e.Key())
		case unstable.ArrayTable:
			table = o.names(nil, e.Key())
			id := strings.Join(table, "\x00")
			table = append(table, Element(o.counts[id]))
			o.counts[id]++
			o.spots = append(o.spots, spot{slices.Clone(table), o.spots[len(o.spots)-1].line})
		case unstable.KeyValue:
			o.keyValue(table, e)
		}
	}
	return o
}

// Element returns the part of a toml.Key that stands for the i-th element of a list.
func Element(i int) string { return "#" + strconv.Itoa(i) }

// names is a dotted key below a table. A list of tables stands for its last element.
func (o *outline) names(table []string, key unstable.Iterator) []string {
	path := slices.Clone(table)
	for key.Next() {
		k := key.Node()
		path = append(path, string(k.Data))
		line, _ := slices.BinarySearch(o.breaks, int(k.Raw.Offset))
		o.spots = append(o.spots, spot{slices.Clone(path), line + 1})
		if n := o.counts[strings.Join(path, "\x00")]; n > 0 && !key.IsLast() {
			path = append(path, Element(n-1))
		}
	}
	return path
}

func (o *outline) keyValue(table []string, e *unstable.Node) {
	o.value(o.names(table, e.Key()), e.Value())
}

func (o *outline) value(path []string, v *unstable.Node) {
	each := v.Children()
	switch v.Kind {
	case unstable.InlineTable:
		for each.Next() {
			o.keyValue(path, each.Node())
		}
	case unstable.Array:
		for i := 0; each.Next(); i++ {
			at, line := append(slices.Clone(path), Element(i)), o.spots[len(o.spots)-1].line
			if raw := each.Node().Raw; raw.Length > 0 {
				line, _ = slices.BinarySearch(o.breaks, int(raw.Offset))
				line++
			}
			o.spots = append(o.spots, spot{at, line})
			o.value(at, each.Node())
		}
	}
}

// line is where a key is given, or else the table that would hold it, or 1. A key
// without the numbers of elements means the first that fits.
func (o *outline) line(key toml.Key) int {
	for n := len(key); n > 0; n-- {
		for _, s := range o.spots {
			if fits(s.path, key[:n]) {
				return s.line
			}
		}
	}
	return 1
}

func fits(path, key []string) bool {
	for len(path) > 0 && len(key) > 0 {
		switch {
		case strings.EqualFold(path[0], key[0]):
			key = key[1:]
		case !strings.HasPrefix(path[0], "#") || strings.HasPrefix(key[0], "#"):
			return false
		}
		path = path[1:]
	}
	return len(path) == 0 && len(key) == 0
}

// has reports whether the file sets a key or has a table.
func (o *outline) has(key ...string) bool {
	return slices.ContainsFunc(o.spots, func(s spot) bool { return fits(s.path, key) })
}

// checkSpelling finds keys that the decoder would misread: two spellings of one key, of which it
// takes either, and a map key with dots but no quotes, such as the name of a knob. mapKey returns
// the index of the part of a path that is the key of a map, or -1.
func (o *outline) checkSpelling(mapKey func(path []string) int) error {
	written := map[string]spot{}
	for _, s := range o.spots {
		last := s.path[len(s.path)-1]
		if strings.HasPrefix(last, "#") {
			continue
		}
		if at := mapKey(s.path); at >= 0 && at < len(s.path)-1 {
			return &Error{Line: s.line, Err: fmt.Errorf("quote the key: %q", strings.Join(s.path[at:], "."))}
		} else if at >= 0 {
			continue // map keys are case-sensitive
		}
		id := strings.ToLower(strings.Join(s.path, "\x00"))
		if first, ok := written[id]; ok && first.path[len(first.path)-1] != last {
			return &Error{Line: s.line, Err: fmt.Errorf("%s is given twice, in line %d as %s: keep one", last, first.line, first.path[len(first.path)-1])}
		}
		written[id] = s
	}
	return nil
}

// maxNesting is how deep tables and lists may lie in each other: those of scenarios
// need four levels.
const maxNesting = 50

// checkNesting refuses a file that would exhaust the decoder's stack.
func checkNesting(text string) error {
	depth, line := 0, 1
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '\n':
			line++
		case '[', '{':
			if depth++; depth > maxNesting {
				return &Error{Line: line, Err: fmt.Errorf("lists and tables are nested %d deep: the limit is %d", depth, maxNesting)}
			}
		case ']', '}':
			depth = max(0, depth-1)
		case '#':
			if n := strings.IndexByte(text[i:], '\n'); n > 0 {
				i += n - 1
			} else {
				return nil
			}
		case '"', '\'':
			end := quoted(text[i:])
			line += strings.Count(text[i:i+end], "\n")
			i += end - 1
		}
	}
	return nil
}

// quoted is the length of the string with which a text begins, or all of it if the string
// does not end.
func quoted(text string) int {
	quote, from := text[:1], 1
	if strings.HasPrefix(text, strings.Repeat(quote, 3)) {
		quote, from = text[:3], 3
	}
	for i := from; i < len(text); i++ {
		switch {
		case text[i] == '\\' && quote[0] == '"':
			i++
		case strings.HasPrefix(text[i:], quote):
			return i + len(quote)
		case text[i] == '\n' && from == 1:
			return i
		}
	}
	return len(text)
}

// decoderError matches an error of the decoder that is not a toml.ParseError, and typeMismatch its
// message for a value of the wrong type.
var (
	decoderError = regexp.MustCompile(`(?s)^(?:toml: )?line (\d+) \(last key "([^"]*)"\): (.*)`)
	typeMismatch = regexp.MustCompile(`^incompatible types: TOML value has type (\S+(?: \{\})?); destination has type (\w+)`)
)

// syntaxError converts an error of the decoder to an *Error.
func syntaxError(err error) error {
	var at toml.ParseError
	if errors.As(err, &at) {
		message := strings.TrimPrefix(cmp.Or(at.Message, at.Error()), "toml: ")
		return &Error{Line: max(1, at.Position.Line), Err: errors.New(message)}
	}
	m := decoderError.FindStringSubmatch(err.Error())
	if m == nil {
		return &Error{Err: err}
	}
	line, _ := strconv.Atoi(m[1])
	if types := typeMismatch.FindStringSubmatch(m[3]); types != nil {
		return &Error{Line: line, Err: fmt.Errorf("%s must be %s, not %s", m[2], typeName(types[2]), typeName(types[1]))}
	}
	if strings.HasPrefix(m[3], "type mismatch") { // the message would print the merged struct
		return &Error{Line: line, Err: fmt.Errorf("%s must be a table", m[2])}
	}
	return &Error{Line: line, Err: fmt.Errorf("%s: %s", m[2], m[3])}
}

// typeName describes a Go type in the terms of TOML.
func typeName(goType string) string {
	switch {
	case goType == "string":
		return "a quoted string"
	case strings.HasPrefix(goType, "int"):
		return "an integer"
	case strings.HasPrefix(goType, "float"):
		return "a decimal number"
	case strings.HasPrefix(goType, "bool"):
		return "true or false"
	case goType == "slice", goType == "array", strings.HasPrefix(goType, "[]"):
		return "a list"
	case strings.HasPrefix(goType, "map"):
		return "a table"
	}
	return goType
}
