package spec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"
)

// outline lists the keys of a file and the elements of its lists, and finds their lines.
//
// The decoder reports no positions for valid input, so line searches for the shortest prefix of the
// file that has the key. That decodes the file several times, but only to report an error.
type outline struct {
	text  string
	cuts  []cut
	paths [][]string // an element's part of a path is its number, as in "#0"
}

// cut is the end of a line that is not inside a string. The text before it, followed by closers,
// is TOML again.
type cut struct {
	offset  int
	line    int    // on which the text after the previous cut begins
	closers string // for the lists and inline tables that are open
}

// outlineOf returns the outline of a file that checkNesting accepts. If the file is not valid TOML,
// the outline ends before the error, which is left for the decoder to report.
func outlineOf(text string) *outline {
	o := &outline{text: text}
	o.cuts, _ = findCuts(text)
	var err error
	if o.paths, err = decodePaths(text); err != nil {
		o.cuts = o.cuts[:sort.Search(len(o.cuts), func(i int) bool {
			_, err := o.pathsBefore(o.cuts[i])
			return err != nil
		})]
		if len(o.cuts) > 0 {
			o.paths, _ = o.pathsBefore(o.cuts[len(o.cuts)-1])
		}
	}
	return o
}

func (o *outline) pathsBefore(c cut) ([][]string, error) {
	return decodePaths(o.text[:c.offset] + c.closers)
}

// decodePaths returns the paths of all keys and elements of a TOML text, parents first.
func decodePaths(text string) ([][]string, error) {
	var root map[string]any
	if _, err := toml.Decode(text, &root); err != nil {
		return nil, err
	}
	return appendPaths(nil, nil, root), nil
}

// appendPaths appends the paths of everything inside the value at parent.
func appendPaths(paths [][]string, parent []string, value any) [][]string {
	add := func(name string, child any) {
		path := append(slices.Clip(parent), name)
		paths = appendPaths(append(paths, path), path, child)
	}
	switch v := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			add(key, v[key])
		}
	case []map[string]any:
		for i, table := range v {
			add(Element(i), table)
		}
	case []any:
		for i, element := range v {
			add(Element(i), element)
		}
	}
	return paths
}

// Element returns the part of a toml.Key that stands for the i-th element of a list.
func Element(i int) string { return "#" + strconv.Itoa(i) }

// line returns the line that sets a key, or else that of the table that would hold it, or 1. A key
// without the numbers of elements means the first that fits.
func (o *outline) line(key toml.Key) int {
	for n := len(key); n > 0; n-- {
		if o.has(key[:n]...) {
			return o.firstLine(func(path []string) bool { return fits(path, key[:n]) })
		}
	}
	return 1
}

// exactLine returns the line of one of the outline's paths, distinguishing upper and lower case.
func (o *outline) exactLine(path []string) int {
	return o.firstLine(func(other []string) bool { return slices.Equal(other, path) })
}

// firstLine returns the first line that sets a matching path. The outline must have one.
func (o *outline) firstLine(matches func(path []string) bool) int {
	i := sort.Search(len(o.cuts)-1, func(i int) bool {
		paths, _ := o.pathsBefore(o.cuts[i])
		return slices.ContainsFunc(paths, matches)
	})
	return o.cuts[i].line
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
	return slices.ContainsFunc(o.paths, func(path []string) bool { return fits(path, key) })
}

// checkSpelling finds keys that the decoder would misread: two spellings of one key, of which it
// takes either, and a map key with dots but no quotes, such as the name of a knob. mapKey returns
// the index of the part of a path that is the key of a map, or -1.
func (o *outline) checkSpelling(mapKey func(path []string) int) error {
	written := map[string][]string{}
	for _, path := range o.paths {
		if strings.HasPrefix(path[len(path)-1], "#") {
			continue
		}
		if at := mapKey(path); at >= 0 && at < len(path)-1 {
			return &Error{Line: o.exactLine(path), Err: fmt.Errorf("quote the key: %q", strings.Join(path[at:], "."))}
		} else if at >= 0 {
			continue // map keys are case-sensitive
		}
		id := strings.ToLower(strings.Join(path, "\x00"))
		if other, ok := written[id]; ok {
			return o.givenTwice(other, path)
		}
		written[id] = path
	}
	return nil
}

// givenTwice returns the error for two spellings of one key, at the later of the two.
func (o *outline) givenTwice(first, second []string) error {
	if o.exactLine(second) < o.exactLine(first) {
		first, second = second, first
	}
	err := fmt.Errorf("%s is given twice, in line %d as %s: keep one", second[len(second)-1], o.exactLine(first), first[len(first)-1])
	return &Error{Line: o.exactLine(second), Err: err}
}

// maxNesting is how deep tables and lists may lie in each other: those of scenarios
// need four levels.
const maxNesting = 50

// checkNesting returns an error for a file that would exhaust the decoder's stack.
func checkNesting(text string) error {
	_, err := findCuts(text)
	return err
}

// findCuts returns the cuts of a text, the last of which is its end. It fails if the text is nested
// more than maxNesting deep.
func findCuts(text string) (cuts []cut, err error) {
	closers, line, firstLine := "", 1, 1
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\n':
			cuts = append(cuts, cut{i + 1, firstLine, closers})
			line++
			firstLine = line
		case '[':
			closers = "]" + closers
		case '{':
			closers = "}" + closers
		case ']', '}':
			closers = closers[min(1, len(closers)):]
		case '#':
			comment, _, _ := strings.Cut(text[i:], "\n")
			i += len(comment) - 1
		case '"', '\'':
			end := quoted(text[i:])
			line += strings.Count(text[i:i+end], "\n")
			i += end - 1
		}
		if len(closers) > maxNesting {
			return nil, &Error{Line: line, Err: fmt.Errorf("lists and tables are nested %d deep: the limit is %d", len(closers), maxNesting)}
		}
	}
	return append(cuts, cut{len(text), firstLine, closers}), nil
}

// quoted returns the length of the string with which a text begins. A string that does not end
// extends to the end of its line, or of the text if it is a multi-line string.
func quoted(text string) int {
	quote, from := text[:1], 1
	if strings.HasPrefix(text, strings.Repeat(quote, 3)) {
		quote, from = text[:3], 3
	}
	for i := from; i < len(text); i++ {
		switch {
		case text[i] == '\\' && quote[0] == '"':
			i++
		case from == 3 && strings.HasPrefix(text[i:], quote): // its content may end with quotes
			return len(text) - len(strings.TrimLeft(text[i:], quote))
		case strings.HasPrefix(text[i:], quote):
			return i + 1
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
	if at, ok := errors.AsType[toml.ParseError](err); ok {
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
