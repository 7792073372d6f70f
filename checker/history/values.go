package history

import (
	"fmt"
	"slices"
	"strconv"
)

// reader turns forms into keys and values.
type reader struct {
	shape Shape
	json  bool
	ours  bool // every event so far has an id: the history was written by WriteEDN
	keyed keyed
	// paired: some value was taken for [key value], and nothing had told.
	paired  bool
	names   interner
	words   *Words
	ignored Ignored
	// Keys by what the file calls them: the number 9 and the string "9" are two keys.
	byInt  map[int64]*key
	byText map[string]*key
	taken  map[string]*key // by name
	// group is the independent key of the current event's keys, and hasKey is set if it names any key.
	group  *key
	hasKey bool
	buf    []Action // scratch
	ints   []int64  // scratch
}

// key is one key of a history. Reads of a list mostly find the beginning of what later
// reads find, so that they share the longest.
type key struct {
	name    string
	long    []int64
	first   []*rest       // of the lists that are the first n of long
	members map[*key]*key // of an independent key
}

func newReader(shape Shape, asJSON bool) reader {
	return reader{shape: shape, json: asJSON, names: interner{}, words: &Words{}, ignored: Ignored{}, byInt: map[int64]*key{}, byText: map[string]*key{}, taken: map[string]*key{}}
}

// keyed says whether each value of a history is [key value], as with Jepsen's
// independent keys.
type keyed uint8

const (
	keyedPerhaps keyed = iota // nothing in the file tells
	keyedNo
	keyedYes
)

// look reads ahead for what tells whether values are [key value]: an invocation that is
// to find something has the value nil, or [key nil].
func (r *reader) look(t *Text) {
	if r.shape == Transactions {
		return
	}
	e := newEvents(&Text{buf: t.buf, last: t.last, src: nothing{}, line: 1}, r.json)
	for {
		f, _, err := e.next()
		if f == nil || err != nil {
			return
		}
		v := eventOf(f)
		t.renamer.event(&v)
		r.note(&v)
		if r.keyed != keyedPerhaps {
			return
		}
	}
}

// nothing is what follows the text at hand, for somebody who looks ahead.
type nothing struct{}

// Read implements io.Reader.
func (nothing) Read([]byte) (int, error) { return 0, errMore }

// note learns from one event whether values are [key value].
func (r *reader) note(v *event) {
	finds := false
	switch string(v.f) {
	case "read", "r", "get", "dequeue", "drain", "acquire", "release", "lock", "unlock", "generate":
		finds = true
	}
	if !finds || micro(v.value) || string(v.process.name()) == "nemesis" {
		return
	}
	_, inner, pair := v.value.pair()
	switch {
	case string(v.typ) == "invoke" && pair && inner.isNil():
		r.keyed = keyedYes
	case string(v.typ) == "invoke", !pair && !v.value.isNil():
		r.keyed = keyedNo
	}
}

// independent reports whether the value of an event is [key value].
func (r *reader) independent(f string, v form) bool {
	k, inner, pair := v.pair()
	if !pair || r.keyed != keyedPerhaps {
		return pair && r.keyed == keyedYes
	}
	is := true
	switch {
	case f == "cas" || f == "compare-and-set":
		_, _, is = inner.pair()
	case f == "read" && r.shape == Accounts: // two numbers are balances
		is = inner.kind() != intNode
	case f == "read" && r.shape == Sets: // two elements are a set, unless the second is itself a set
		is = inner.kind() >= listNode || k.kind() != intNode
	}
	r.paired = r.paired || is
	return is
}

// key names a key.
func (r *reader) key(f form) (string, error) {
	k, err := r.keyOf(f)
	if err != nil {
		return "", err
	}
	return k.name, nil
}

// plainKey returns the key of a form. Any form can be one. Different keys never share a name: the second
// of 9 and "9" is called as EDN writes it.
func (r *reader) plainKey(f form) (*key, error) {
	n, isInt := f.int()
	if isInt {
		if k := r.byInt[n]; k != nil {
			return k, nil
		}
	}
	if f.kind() == textNode && r.json { // there the keys of maps are strings, and 9 and "9" are one
		if m, err := strconv.ParseInt(string(f[0].text), 10, 64); err == nil && strconv.FormatInt(m, 10) == string(f[0].text) {
			n, isInt = m, true
			if k := r.byInt[n]; k != nil {
				return k, nil
			}
		}
	}
	if isInt {
		k := r.newKey(strconv.FormatInt(n, 10), strconv.FormatInt(n, 10))
		r.byInt[n] = k
		return k, nil
	}
	var id []byte
	switch f.kind() {
	case textNode:
		id = append(append(r.scratch(), '"'), f[0].text...)
	case wordNode:
		id = append(append(r.scratch(), ':'), f[0].text...)
	default:
		id = f.appendTo(r.scratch())
	}
	if k := r.byText[string(id)]; k != nil {
		return k, nil
	}
	plain := string(id)
	if f.kind() == textNode || f.kind() == wordNode {
		plain = string(f[0].text)
	}
	k := r.newKey(plain, string(f.appendTo(nil)))
	r.byText[string(id)] = k
	return k, nil
}

// scratch is room for the name of a key.
func (r *reader) scratch() []byte { return make([]byte, 0, 32) }

// newKey gives a key the plain name if that is free, and otherwise the full one.
func (r *reader) newKey(plain, full string) *key {
	k := &key{name: plain}
	for r.taken[k.name] != nil {
		k.name = full
		full += "'"
	}
	r.taken[k.name] = k
	return k
}

// number is the integer of a form that is an element of a list: its own or a word's.
func (r *reader) number(f form) int64 {
	if n, ok := f.int(); ok && !isWord(n) {
		return n
	}
	if r.ours && f.kind() == mapNode && f.len() == 2 {
		if text, ok := f.get("edn"); ok && text.kind() == textNode {
			return r.words.code(text[0].text)
		}
	}
	return r.words.code(f.appendTo(nil))
}

// element is a value that is no collection to anybody: a list is a word as well.
func (r *reader) element(f form) (Value, error) {
	f.use()
	if f.isNil() {
		return Value{}, fmt.Errorf("expected an element, but found nil")
	}
	if n, ok := f.int(); ok && !isWord(n) {
		return Int(n), nil
	}
	return Value{n: r.words.code(f.appendTo(nil)), rest: r.words.ints}, nil
}

// value reads a value: nil for an absent key, a list, or anything else.
func (r *reader) value(f form) (Value, error) {
	f.use()
	switch f.kind() {
	case nilNode:
		return NoKey(), nil
	case listNode, setNode:
		return r.list(f), nil
	case wordNode:
		if r.ours && string(f[0].text) == noneWord {
			return Value{}, nil
		}
	case textNode:
		if r.shape == Strings {
			return text(string(f[0].text)), nil
		}
	case mapNode:
		if rows, ok := f.get("rows"); ok && r.ours && f.len() == 2 {
			return r.rows(rows)
		}
	}
	return r.element(f)
}

// ParseValue parses one EDN value, such as 0, nil, :free or "text", as a history of the shape would
// hold it. It adds a value that is not an integer to words.
func ParseValue(text string, shape Shape, words *Words) (Value, error) {
	p := &parser{last: true, text: []byte(text)}
	if err := p.form(0); err != nil || p.space(0) != nil || p.at < len(text) {
		return Value{}, fmt.Errorf(`%q is not one EDN value, such as 0, nil, :free or "text"`, text)
	}
	r := newReader(shape, false)
	r.words = words
	return r.value(p.nodes)
}

// text is a string as the list of its characters: what is appended to it goes behind them.
func text(s string) Value {
	ns := make([]int64, 0, len(s))
	for _, c := range s {
		ns = append(ns, int64(c))
	}
	return Value{rest: &rest{kind: ListKind, list: ns, text: strconv.Quote(s)}}
}

// numbers are the elements of a list, good until the next call.
func (r *reader) numbers(f form) []int64 {
	f.use()
	r.ints = r.ints[:0]
	for rest := f.parts(); len(rest) > 0; {
		if rest[0].kind == intNode && !isWord(rest[0].n) {
			r.ints, rest = append(r.ints, rest[0].n), rest[1:]
			continue
		}
		var x form
		x, rest = rest.cut()
		r.ints = append(r.ints, r.number(x))
	}
	if f.kind() == setNode {
		slices.Sort(r.ints)
	}
	return r.ints
}

// list is a list of its own.
func (r *reader) list(f form) Value {
	return Value{rest: r.listRest(slices.Clone(r.numbers(f)))}
}

func (r *reader) listRest(ns []int64) *rest {
	v := &rest{kind: ListKind, list: ns}
	if len(r.words.texts) > 0 {
		v.words = r.words
	}
	return v
}

// listOf is what a read of a key found. Lists share what they have in common with
// others of the key.
func (r *reader) listOf(k *key, f form) (Value, error) {
	if f.kind() != listNode {
		return r.value(f)
	}
	ns := r.numbers(f)
	common := min(len(ns), len(k.long))
	if !slices.Equal(ns[:common], k.long[:common]) {
		return Value{rest: r.listRest(slices.Clone(ns))}, nil
	}
	if len(ns) > common {
		k.long = append(k.long, ns[common:]...)
		k.first = append(k.first, make([]*rest, len(k.long)+1-len(k.first))...)
	} else if k.first == nil {
		k.first = make([]*rest, 1)
	}
	if k.first[len(ns)] == nil {
		k.first[len(ns)] = r.listRest(k.long[:len(ns):len(ns)])
	}
	return Value{rest: k.first[len(ns)]}, nil
}

// rows reads the rows of a scan as WriteEDN writes them.
func (r *reader) rows(f form) (Value, error) {
	var rows []Row
	for rest := f.parts(); len(rest) > 0; {
		var row form
		row, rest = rest.cut()
		k, x, ok := row.pair()
		if !ok {
			return Value{}, fmt.Errorf("a row is %s; expected [key, value]", row)
		}
		if k.kind() != textNode {
			return Value{}, fmt.Errorf("a row has the key %s; expected a string", k)
		}
		v, err := r.value(x)
		if err != nil {
			return Value{}, err
		}
		if v.Kind() == RowsKind {
			return Value{}, fmt.Errorf("a row contains rows; expected nil, a number or a list")
		}
		rows = append(rows, Row{Key: r.names.of(string(k[0].text)), Value: v})
	}
	return Rows(rows...), nil
}
