package history

import (
	"cmp"
	"math/big"
	"strconv"
	"strings"
)

// Kind says which of its shapes a Value has.
type Kind uint8

const (
	// None: nothing was recorded. The zero Value. It is not Absent: a read that
	// never returned has Result None, a read that found no key has Absent.
	None Kind = iota
	// Absent: the key had no value.
	Absent
	// IntKind: one 64-bit integer, or a word, which counts as one.
	IntKind
	// ListKind: a list of integers or words (append workloads, sets).
	ListKind
	// RowsKind: keys with their values, in key order (scans).
	RowsKind
)

// Value is what an operation was given or what it saw: nothing recorded, an
// absent key, an integer, a list of integers or rows. It is small (16 bytes) so
// that a million operations stay cheap; lists and rows are shared, hence never
// to be modified after the Value was made. Compare with Equal, not with ==.
//
// Histories from elsewhere hold values of any type: strings, fractions, maps. Each
// of them is a word: an integer that Words gave it, equal for equal words alone.
// Checkers compare integers, and never see the difference; String shows the word.
type Value struct {
	n    int64
	rest *rest // nil for None
}

// rest is the part of a Value beside its integer. Equal ones are shared.
type rest struct {
	kind  Kind
	list  []int64
	text  string // shows a list that was a string; empty for others
	words *Words // that name the integers of this value; nil when there are none
	rows  []Row
}

// The values that need no more than their kind share these.
var (
	restAbsent = &rest{kind: Absent}
	restInt    = &rest{kind: IntKind}
)

// Row is one key of a scan with the value found there.
type Row struct {
	Key   string
	Value Value
}

// NoKey is the Value of a key that is not there.
func NoKey() Value { return Value{rest: restAbsent} }

// Int is an integer Value.
func Int(n int64) Value { return Value{n: n, rest: restInt} }

// List is a list Value. It keeps the slice: the caller gives it away.
func List(ns ...int64) Value { return Value{rest: &rest{kind: ListKind, list: ns}} }

// Rows is the result of a scan, in the order the database gave. It keeps the
// slice: the caller gives it away.
func Rows(rows ...Row) Value { return Value{rest: &rest{kind: RowsKind, rows: rows}} }

// Kind tells the shape.
func (v Value) Kind() Kind {
	if v.rest == nil {
		return None
	}
	return v.rest.kind
}

// IsNone reports whether nothing was recorded.
func (v Value) IsNone() bool { return v.rest == nil }

// IsAbsent reports whether this is the value of a missing key.
func (v Value) IsAbsent() bool { return v.Kind() == Absent }

// Int returns the integer and whether the value is one.
func (v Value) Int() (int64, bool) { return v.n, v.Kind() == IntKind }

// List returns the list, nil unless the value is one. Not to be modified.
func (v Value) List() []int64 {
	if v.Kind() != ListKind {
		return nil
	}
	return v.rest.list
}

// Rows returns the rows, nil unless the value holds rows. Not to be modified.
func (v Value) Rows() []Row {
	if v.Kind() != RowsKind {
		return nil
	}
	return v.rest.rows
}

// Equal reports whether two values have the same shape and content.
func (v Value) Equal(w Value) bool {
	kind := v.Kind()
	if kind != w.Kind() {
		return false
	}
	switch kind {
	case IntKind:
		return v.n == w.n
	case ListKind:
		a, b := v.List(), w.List()
		if len(a) != len(b) {
			return false
		}
		if len(a) > 0 && &a[0] == &b[0] {
			return true
		}
		for i := range a {
			if a[i] != b[i] {
				return false
			}
		}
	case RowsKind:
		a, b := v.Rows(), w.Rows()
		if len(a) != len(b) {
			return false
		}
		for i := range a {
			if a[i].Key != b[i].Key || !a[i].Value.Equal(b[i].Value) {
				return false
			}
		}
	}
	return true
}

// String prints a value for people: "nothing" for an absent key, "?" for what
// was not recorded, 7, "a", [1 2], {a:1 b:2}.
func (v Value) String() string {
	switch v.Kind() {
	case None:
		return "?"
	case Absent:
		return "nothing"
	case IntKind:
		return string(v.rest.words.append(nil, v.n))
	case ListKind:
		if v.rest.text != "" {
			return v.rest.text
		}
		b := []byte{'['}
		for i, n := range v.List() {
			if i > 0 {
				b = append(b, ' ')
			}
			b = v.rest.words.append(b, n)
		}
		return string(append(b, ']'))
	default:
		var b strings.Builder
		b.WriteByte('{')
		for i, r := range v.Rows() {
			if i > 0 {
				b.WriteByte(' ')
			}
			b.WriteString(r.Key)
			b.WriteByte(':')
			b.WriteString(r.Value.String())
		}
		b.WriteByte('}')
		return b.String()
	}
}

// WithList returns a list of other elements, which may be words of v.
func (v Value) WithList(elements []int64) Value {
	list := List(elements...)
	if list.rest != nil && v.rest != nil && len(elements) > 0 {
		list.rest.words = v.rest.words
	}
	return list
}

// Number returns the value of an integer or a fraction of any size, and otherwise zero and false.
func (v Value) Number() (*big.Rat, bool) {
	n, ok := v.Int()
	if ok && v.rest != nil {
		if text, isWord := v.rest.words.text(n); isWord {
			number, ok := new(big.Rat).SetString(text)
			return cmp.Or(number, new(big.Rat)), ok
		}
	}
	return big.NewRat(n, 1), ok
}

// Words gives each value of a history that is no 64-bit integer an integer of its
// own, from firstWord on. The zero Words is empty; nil names nothing.
type Words struct {
	codes map[string]int64
	texts []string
	ints  *rest // of the values that are words
}

// firstWord is where the integers of words begin. An integer of a file that lies
// there becomes a word itself, so that nothing is taken for something else.
const firstWord = int64(0x7e57_0000_0000_0000)

// isWord reports whether an integer can stand for a word.
func isWord(n int64) bool { return n >= firstWord }

// code is the integer of a word, which is given as EDN text.
func (w *Words) code(text []byte) int64 {
	if n, ok := w.codes[string(text)]; ok {
		return n
	}
	if w.codes == nil {
		w.codes, w.ints = map[string]int64{}, &rest{kind: IntKind, words: w}
	}
	n := firstWord + int64(len(w.texts))
	w.texts = append(w.texts, string(text))
	w.codes[w.texts[len(w.texts)-1]] = n
	return n
}

// Word is the value of a word in EDN text, such as "\"a\"" or "1.5".
func (w *Words) Word(text string) Value { return Value{n: w.code([]byte(text)), rest: w.ints} }

// text is the word that an integer stands for, if it stands for one.
func (w *Words) text(n int64) (string, bool) {
	if w == nil || !isWord(n) || n-firstWord >= int64(len(w.texts)) {
		return "", false
	}
	return w.texts[n-firstWord], true
}

// append appends an integer, or the word that it stands for.
func (w *Words) append(b []byte, n int64) []byte {
	if text, ok := w.text(n); ok {
		return append(b, text...)
	}
	return strconv.AppendInt(b, n, 10)
}

// In puts words into a text of a checker, where their integers stand. What escape
// returns is written for each; nil leaves words as they are.
func (w *Words) In(text string, escape func(string) string) string {
	if w == nil || len(w.texts) == 0 {
		return text
	}
	const digits = 19 // of each integer from firstWord on
	var b strings.Builder
	from := 0
	for i := 0; i < len(text); {
		if text[i] < '0' || text[i] > '9' {
			i++
			continue
		}
		end := i
		for end < len(text) && text[end] >= '0' && text[end] <= '9' {
			end++
		}
		if end-i == digits {
			n, err := strconv.ParseInt(text[i:end], 10, 64)
			if word, ok := w.text(n); ok && err == nil {
				if escape != nil {
					word = escape(word)
				}
				b.WriteString(text[from:i] + word)
				from = end
			}
		}
		i = end
	}
	if from == 0 {
		return text
	}
	return b.String() + text[from:]
}
