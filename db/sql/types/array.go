package types

import (
	"math"
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// maxDims is how many dimensions an array has at most.
const maxDims = 6

// NewArray returns a one-dimensional array that counts from 1.
func NewArray(elem *Type, items []Datum) *Array { return &Array{Elem: elem, Items: items} }

// NewTuple returns a row value.
func NewTuple(items ...Datum) *Tuple { return &Tuple{Items: items} }

// Dimensions returns the bounds of the array; an empty array has none.
func (a *Array) Dimensions() []Dim {
	switch {
	case len(a.Items) == 0:
		return nil
	case a.Dims == nil:
		return []Dim{{Lower: 1, Length: int32(len(a.Items))}}
	}
	return a.Dims
}

// Nest makes one array of arrays, whose dimensions must be the same.
func Nest(elem *Type, arrays []Datum) (*Array, error) {
	if err := CheckSize(arrays...); err != nil {
		return nil, err
	}
	out := &Array{Elem: elem}
	if !slices.ContainsFunc(arrays, func(d Datum) bool { a, ok := d.(*Array); return ok && len(a.Items) > 0 }) {
		return out, nil // NULL and empty arrays alone make an empty array
	}
	var inner []Dim
	for i, d := range arrays {
		a, ok := d.(*Array)
		if !ok {
			return nil, sqlstate.New(sqlstate.ArraySubscriptError, "multidimensional arrays must have array expressions with matching dimensions")
		}
		dims := a.Dimensions()
		if i > 0 && !slices.Equal(dims, inner) {
			return nil, sqlstate.New(sqlstate.ArraySubscriptError, "multidimensional arrays must have array expressions with matching dimensions")
		}
		inner = dims
		out.Items = append(out.Items, a.Items...)
	}
	if len(inner) > 0 {
		out.Dims = append([]Dim{{Lower: 1, Length: int32(len(arrays))}}, inner...)
	}
	if len(inner) >= maxDims {
		return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "number of array dimensions (%d) exceeds the maximum allowed (%d)", len(inner)+1, maxDims)
	}
	return out, nil
}

func sorted(s []string) []string {
	slices.Sort(s)
	return s
}

// arrayParser reads {1,"b c",{...}}.
type arrayParser struct {
	s     string
	at    int
	elem  *Type
	f     *Format
	items []Datum
	dims  []Dim
	size  Sizer
	err   error
	// elemErr is the first error of an element. An error in the structure takes precedence.
	elemErr error
}

func parseArray(s string, t *Type, f *Format) (Datum, error) {
	if t.OID == OIDInt2Vector || t.OID == OIDOIDVector {
		a := &Array{Elem: t.Elem}
		var size Sizer
		for w := range strings.FieldsSeq(s) {
			d, err := ParseText(w, t.Elem, f)
			if err == nil {
				err = size.Add(d)
			}
			if err != nil {
				return nil, err
			}
			a.Items = append(a.Items, d)
		}
		return a, nil
	}
	p := &arrayParser{s: s, elem: t.Elem, f: f}
	p.space()
	lowers := p.bounds()
	if p.err != nil {
		return nil, p.err
	}
	if p.peek() != '{' {
		return nil, malformedArray(s, `Array value must start with "{" or dimension information.`)
	}
	p.level(0)
	p.space()
	if p.err == nil && p.at < len(s) {
		p.fail("Junk after closing right brace.")
	}
	if p.err != nil {
		return nil, p.err
	}
	a := &Array{Elem: t.Elem, Items: p.items}
	if len(p.items) == 0 && lowers == nil {
		return a, nil
	}
	if lowers != nil {
		if len(lowers) != len(p.dims) {
			return nil, malformedArray(s, "Specified array dimensions do not match array contents.")
		}
		for i, l := range lowers {
			if l.Length != p.dims[i].Length {
				return nil, malformedArray(s, "Specified array dimensions do not match array contents.")
			}
		}
		p.dims = lowers
	}
	if len(p.dims) > 1 || !allFromOne(p.dims) {
		a.Dims = p.dims
	}
	return a, p.elemErr
}

func malformedArray(s, detail string) error {
	return sqlstate.New(sqlstate.InvalidTextRepresentation, "malformed array literal: \"%s\"", s).WithDetail("%s", detail)
}

func (p *arrayParser) fail(detail string) {
	if p.err == nil {
		p.err = malformedArray(p.s, detail)
	}
	p.at = len(p.s)
}

func (p *arrayParser) space() {
	for p.at < len(p.s) && isSpace(p.s[p.at]) {
		p.at++
	}
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

func (p *arrayParser) peek() byte {
	p.space()
	if p.at < len(p.s) {
		return p.s[p.at]
	}
	return 0
}

// bounds reads [1:2][0:3]= if it is there.
func (p *arrayParser) bounds() (dims []Dim) {
	for p.peek() == '[' && len(dims) <= maxDims {
		low, high := int64(1), p.bound()
		if byteAt(p.s, p.at) == ':' {
			low, high = high, p.bound()
		}
		switch {
		case byteAt(p.s, p.at) != ']':
			p.fail(`Missing "]" after array dimensions.`)
			return nil
		case high < low:
			p.err = sqlstate.New(sqlstate.ArraySubscriptError, "upper bound cannot be less than lower bound")
			return nil
		case high-low >= math.MaxInt32 || high == math.MaxInt32:
			p.fail("Array bound is out of range.")
			return nil
		}
		p.at++
		dims = append(dims, Dim{Lower: int32(low), Length: int32(high - low + 1)})
	}
	if dims != nil {
		if p.peek() != '=' {
			p.fail(`Missing "=" after array dimensions.`)
			return nil
		}
		p.at++
	}
	return dims
}

// bound reads the number after a "[" or a ":". Like PostgreSQL, it ignores surplus signs.
func (p *arrayParser) bound() int64 {
	start := min(p.at+1, len(p.s))
	p.at = skip(p.s, start, "+-"+digitChars)
	n, _, err := leadingInt(p.s[start:p.at], 32)
	if err != nil || p.at == start {
		p.fail(`"[" must introduce explicitly-specified array dimensions.`)
	}
	return n
}

// level reads one pair of braces. All levels of one depth must be of the same length.
func (p *arrayParser) level(depth int) {
	if depth == maxDims {
		p.err = sqlstate.New(sqlstate.ProgramLimitExceeded, "number of array dimensions (%d) exceeds the maximum allowed (%d)", depth+1, maxDims)
		p.at = len(p.s)
		return
	}
	p.at++ // {
	first := depth == len(p.dims)
	if first {
		p.dims = append(p.dims, Dim{Lower: 1, Length: -1})
	}
	var n int32
	for p.peek() != '}' {
		if p.at >= len(p.s) {
			p.fail("Unexpected end of input.")
			return
		}
		if n > 0 {
			if p.peek() != p.elem.Delimiter() {
				p.fail("Unexpected array element.")
				return
			}
			p.at++
		}
		nested := p.peek() == '{'
		if nested != (depth+1 < len(p.dims)) && !(first && n == 0) {
			p.fail("Multidimensional arrays must have sub-arrays with matching dimensions.")
			return
		}
		if nested {
			p.level(depth + 1)
		} else {
			p.element()
		}
		n++
	}
	p.at++
	if n == 0 && depth > 0 {
		p.fail(`Unexpected "}" character.`)
		return
	}
	if p.err == nil && p.dims[depth].Length >= 0 && p.dims[depth].Length != n {
		p.fail("Multidimensional arrays must have sub-arrays with matching dimensions.")
	}
	p.dims[depth].Length = n
}

func (p *arrayParser) element() {
	c := p.peek()
	if c == p.elem.Delimiter() || c == '}' || p.at >= len(p.s) {
		p.fail(`Unexpected "` + string(rune(c)) + `" character.`)
		return
	}
	var b []byte
	quoted, closed, solid := false, false, 0 // solid is the length without trailing white space
	for ; p.at < len(p.s); p.at++ {
		c = p.s[p.at]
		if c == '"' {
			if solid > 0 || quoted {
				p.fail("Incorrectly quoted array element.")
				return
			}
			quoted = true
			p.quoted(&b)
			solid, closed = len(b), true
			continue
		}
		if c == p.elem.Delimiter() || c == '}' {
			break
		}
		if closed && !isSpace(c) {
			p.fail("Incorrectly quoted array element.")
			return
		}
		if c == '{' {
			p.fail(`Unexpected "{" character.`)
			return
		}
		if c == '\\' && p.at+1 < len(p.s) {
			p.at++
			c, quoted, solid = p.s[p.at], true, len(b)+1
		}
		b = append(b, c)
		if !isSpace(c) {
			solid = len(b)
		}
	}
	s := string(b[:solid])
	if !quoted && strings.EqualFold(s, "NULL") {
		p.add(nil, nil)
		return
	}
	p.add(parseText(s, p.elem, p.f)) // the whole array is fitted afterwards
}

// add appends an element, or records the error of parsing it.
func (p *arrayParser) add(d Datum, err error) {
	if p.elemErr == nil {
		p.elemErr = err
	}
	if err := p.size.Add(d); err != nil && p.err == nil {
		p.err = err
		p.at = len(p.s)
	}
	p.items = append(p.items, d)
}

// quoted reads a quoted part; the place is left at its closing quote.
func (p *arrayParser) quoted(b *[]byte) {
	for p.at++; p.at < len(p.s) && p.s[p.at] != '"'; p.at++ {
		if p.s[p.at] == '\\' && p.at+1 < len(p.s) {
			p.at++
		}
		*b = append(*b, p.s[p.at])
	}
}

// parseTuple reads (a,"b c",).
func parseTuple(s string, t *Type, f *Format) (Datum, error) {
	bad := func(detail string) error {
		return sqlstate.New(sqlstate.InvalidTextRepresentation, "malformed record literal: \"%s\"", s).WithDetail("%s", detail)
	}
	if len(t.Fields) == 0 && (f.strict() || strings.TrimSpace(s) != "()") {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "input of anonymous composite types is not implemented")
	}
	in := strings.TrimSpace(s)
	if !strings.HasPrefix(in, "(") {
		return nil, bad("Missing left parenthesis.")
	}
	if !strings.HasSuffix(in, ")") || len(in) < 2 {
		return nil, bad("Unexpected end of input.")
	}
	in = in[1 : len(in)-1]
	out := &Tuple{}
	var b []byte
	quoted, inside := false, false
	add := func() error {
		if len(out.Items) >= len(t.Fields) {
			return bad("Too many columns.")
		}
		if len(b) == 0 && !quoted {
			out.Items = append(out.Items, nil)
			return nil
		}
		d, err := ParseText(string(b), t.Fields[len(out.Items)], f)
		out.Items = append(out.Items, d)
		b, quoted = nil, false
		return err
	}
	for i := 0; i < len(in); i++ {
		switch c := in[i]; {
		case c == '"' && inside && i+1 < len(in) && in[i+1] == '"':
			b = append(b, '"')
			i++
		case c == '"':
			inside, quoted = !inside, true
		case c == '\\' && i+1 < len(in):
			i++
			b = append(b, in[i])
		case c == ',' && !inside:
			if err := add(); err != nil {
				return nil, err
			}
		default:
			b = append(b, c)
		}
	}
	if len(t.Fields) > 0 {
		if err := add(); err != nil {
			return nil, err
		}
	}
	if len(out.Items) < len(t.Fields) {
		return nil, bad("Too few columns.")
	}
	return out, nil
}
