package history

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
)

// ReadJSONL reads what WriteJSONL wrote. Ids must rise from line to line; empty
// lines are skipped. An error names the line, what is wrong, and what would be
// right.
func ReadJSONL(r io.Reader) (*History, error) {
	t, err := NewText(r)
	if err != nil {
		return nil, err
	}
	return t.readJSONL()
}

func (t *Text) readJSONL() (*History, error) {
	j := &jsonl{reader: newReader(Transactions, true), parser: parser{json: true, last: true, nodes: make(form, 0, 256)}}
	j.ours, j.renamer = true, t.renamer
	h := &History{Words: j.words, Lines: map[int]int{}}
	last := -1
	for {
		text, line, ok, err := t.nextLine()
		if err != nil {
			return nil, fmt.Errorf("history %w", err)
		}
		if !ok {
			h.Ignored = j.ignored.List()
			return h, nil
		}
		if text = bytes.TrimSpace(text); len(text) == 0 {
			continue
		}
		op, err := j.op(text)
		if err == nil && op.ID <= last {
			err = fmt.Errorf("id %d does not follow id %d; operations are ordered by id, each once", op.ID, last)
		}
		if err != nil {
			return nil, fmt.Errorf("history line %d: %w", line, err)
		}
		last = op.ID
		h.Lines[op.ID] = line
		h.Ops = append(h.Ops, op)
	}
}

// jsonl reads lines of our own.
type jsonl struct {
	reader
	parser  parser
	slab    []Action
	renamer *renamer
}

// op reads one line.
func (j *jsonl) op(text []byte) (op Op, err error) {
	p := &j.parser
	p.text, p.at, p.line, p.nodes = text, 0, 0, p.nodes[:0]
	if err := p.form(0); err != nil {
		what := err.Error()
		if at, ok := err.(*lineError); ok {
			what = at.what
		}
		return op, fmt.Errorf("%s; expected one JSON object per line, as in a run's history.jsonl", what)
	}
	if p.nodes.kind() != mapNode {
		return op, fmt.Errorf("the line is %s; expected one JSON object per line, as in a run's history.jsonl", p.nodes)
	}
	if err := p.space(0); err != nil || p.at < len(text) {
		return op, errors.New("text follows the object; put one operation on a line")
	}
	op = Op{ID: -1, Return: Never}
	called, outcome := false, ""
	for rest := p.nodes.parts(); len(rest) > 0; {
		var k, v form
		k, rest = rest.cut()
		v, rest = rest.cut()
		name := string(k.name())
		n, isInt := v.int()
		switch {
		case v.isNil() && name != "actions": // as if it were not there
			continue
		case name == "id" || name == "call" || name == "return" || name == "queued":
			if !isInt {
				return op, fmt.Errorf("%s is %s; expected an integer", name, v)
			}
		case name == "client" || name == "gateway" || name == "outcome" || name == "err" || name == "ts" || name == "kind" || name == "text":
			if v.kind() != textNode {
				return op, fmt.Errorf("%s is %s; expected a string", name, v)
			}
		}
		switch name {
		case "id":
			op.ID = int(n)
		case "call":
			op.Call, called = n, true
		case "return":
			op.Return = n
		case "queued":
			op.Queued = n
		case "purpose":
			i := slices.Index(purposeNames[:], string(v.name()))
			if op.Purpose = Purpose(i); i <= 0 {
				return op, fmt.Errorf(`purpose is %s; expected "setup", "probe" or "final-check"`, v)
			}
		case "breaks":
			if op.Breaks, err = parseBreaks(v); err != nil {
				return op, err
			}
		case "client":
			op.Client = j.names.bytes(v[0].text)
		case "gateway":
			op.Gateway = j.names.bytes(v[0].text)
		case "err":
			op.Err = j.names.bytes(v[0].text)
		case "kind":
			op.Kind = j.names.bytes(v[0].text)
		case "text":
			op.Text = j.names.bytes(v[0].text)
		case "outcome":
			outcome = string(v[0].text)
		case "ts":
			if op.TS, err = ParseTimestamp(string(v[0].text)); err != nil {
				return op, err
			}
		case "stale":
			op.Stale = string(v[0].text) == "true"
			if !op.Stale && string(v[0].text) != "false" {
				return op, fmt.Errorf("stale is %s; expected true or false", v)
			}
		case "timing":
			if op.Timing, err = parseTiming(v); err != nil {
				return op, err
			}
		case "actions":
			if op.Actions, err = j.steps(v); err != nil {
				return op, err
			}
		default:
			return op, fmt.Errorf("field %q is unknown; the fields are id client gateway call return outcome stale timing err ts kind purpose queued breaks text actions", name)
		}
	}
	if !called || op.ID < 0 {
		return op, errors.New("id (from 0) and call (ns) are required")
	}
	if op.Outcome, err = ParseOutcome(outcome); err != nil {
		return op, err
	}
	if op.Return < op.Call {
		return op, fmt.Errorf("return %d is before call %d; both are virtual nanoseconds", op.Return, op.Call)
	}
	if op.Outcome != Info && op.Return == Never {
		return op, fmt.Errorf("outcome %s needs a return; without a response the outcome is info", op.Outcome)
	}
	return op, p.nodes.checkUniqueFields()
}

// steps reads the actions of an operation.
func (j *jsonl) steps(f form) ([]Action, error) {
	if f.isNil() || f.kind() == listNode && f.len() == 0 {
		return nil, nil
	}
	if f.kind() != listNode {
		return nil, fmt.Errorf("actions are %s; expected a list of objects", f)
	}
	if cap(j.slab)-len(j.slab) < f.len() {
		j.slab = make([]Action, 0, max(1024, f.len()))
	}
	from := len(j.slab)
	for rest := f.parts(); len(rest) > 0; {
		var m form
		m, rest = rest.cut()
		if name, _ := m.get("f"); j.renamer != nil && string(j.renamer.name(name.name())) == Skip {
			j.ignored.add("actions " + name.String())
			continue
		}
		a, err := j.step(m)
		if err != nil {
			return nil, err
		}
		j.slab = append(j.slab, a)
	}
	return j.slab[from:len(j.slab):len(j.slab)], nil
}

// step reads one action.
func (j *jsonl) step(f form) (a Action, err error) {
	if f.kind() != mapNode {
		return a, fmt.Errorf(`an action is %s; expected {"f":"r","key":"x",…}`, f)
	}
	var k *key
	var result form
	found := false
	for rest := f.parts(); len(rest) > 0 && err == nil; {
		var name, v form
		name, rest = rest.cut()
		v, rest = rest.cut()
		switch string(name.name()) {
		case "f":
			a.F, err = ParseF(string(j.renamer.name(v.name())))
		case "key":
			if v.kind() != textNode {
				return a, fmt.Errorf("a key is %s; expected a string", v)
			}
			k = j.named(v[0].text)
			a.Key = k.name
		case "arg":
			a.Arg, err = j.plain(v)
		case "expect":
			a.Expect, err = j.plain(v)
		case "result":
			result, found = v, true
		default:
			err = fmt.Errorf("field %s of an action is unknown; the fields are f key arg expect result", name)
		}
	}
	switch {
	case err != nil || !found:
	case result.kind() == listNode && k != nil:
		if err = integers(result); err == nil {
			a.Result, err = j.listOf(k, result)
		}
	default:
		a.Result, err = j.plain(result)
	}
	if err != nil {
		return a, err
	}
	return a, f.checkUniqueFields()
}

// named finds a key by its name, which is all that it has here.
func (j *jsonl) named(text []byte) *key {
	k := j.byText[string(text)]
	if k == nil {
		k = &key{name: string(text)}
		j.byText[k.name] = k
	}
	return k
}

// integers refuses a list of other things than integers and words.
func integers(f form) error {
	for rest := f.parts(); len(rest) > 0; {
		var x form
		if x, rest = rest.cut(); x.kind() != intNode && x.kind() != mapNode {
			return fmt.Errorf("a list holds integers only, not %s", x)
		}
	}
	return nil
}

// plain reads a value as WriteJSONL writes it.
func (j *jsonl) plain(f form) (Value, error) {
	switch f.kind() {
	case nilNode:
		return NoKey(), nil
	case intNode:
		return j.element(f)
	case listNode:
		if err := integers(f); err != nil {
			return Value{}, err
		}
		return j.list(f), nil
	case mapNode:
		if text, ok := f.get("edn"); ok && f.len() == 2 && text.kind() == textNode {
			return j.words.Word(string(text[0].text)), nil
		}
		if rows, ok := f.get("rows"); ok && f.len() == 2 {
			if rows.kind() != listNode && !rows.isNil() {
				return Value{}, fmt.Errorf("rows are %s; expected a list of [key, value]", rows)
			}
			return j.rows(rows)
		}
	}
	return Value{}, fmt.Errorf(`value %s is not null, a 64-bit integer, a list of integers or {"rows":…}`, f)
}

// interner keeps one copy of each name: a file of 100,000 operations has a few
// dozen clients and keys.
type interner map[string]string

func (n interner) of(s string) string {
	if v, ok := n[s]; ok {
		return v
	}
	n[s] = s
	return s
}

// bytes is of for a text that is not kept.
func (n interner) bytes(b []byte) string {
	if v, ok := n[string(b)]; ok {
		return v
	}
	return n.of(string(b))
}

// parseBreaks reads what appendBreaks wrote.
func parseBreaks(v form) (all []Break, err error) {
	for rest := v.parts(); len(rest) > 0; {
		var times [2]int64
		for i := range times {
			isInt := len(rest) > 0
			if isInt {
				var first form
				first, rest = rest.cut()
				times[i], isInt = first.int()
			}
			if !isInt {
				return nil, fmt.Errorf("breaks is %s; expected a list of integers, with a start and an end for each break", v)
			}
		}
		all = append(all, Break{times[0], times[1]})
	}
	return all, nil
}
