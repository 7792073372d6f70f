package history

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
)

func readEvents(r io.Reader, shape Shape, asJSON bool) (*History, error) {
	t, err := NewText(r)
	if err != nil {
		return nil, err
	}
	return t.readEvents(shape, asJSON)
}

func (t *Text) readEvents(shape Shape, asJSON bool) (*History, error) {
	return t.readKeyed(shape, asJSON, keyedPerhaps)
}

// readKeyed reads events of which is known, perhaps, whether each value is [key value].
func (t *Text) readKeyed(shape Shape, asJSON bool, known keyed) (*History, error) {
	j := newJepsen(shape, asJSON)
	if j.keyed = known; known == keyedPerhaps {
		j.look(t)
	}
	e := newEvents(t, asJSON)
	for {
		f, line, err := e.next()
		if err != nil {
			return nil, fmt.Errorf("history %w", err)
		}
		if f == nil {
			if e.skipped > 0 {
				j.ignored[nemesisEvents] += e.skipped
			}
			return j.finish()
		}
		v := eventOf(f)
		v.line = line
		t.renamer.event(&v)
		err = j.event(&v)
		if err == errDisorder {
			return t.readSorted(shape, asJSON, line)
		}
		if err == errNotKeyed {
			all, err := t.whole()
			if err != nil {
				return nil, fmt.Errorf("history line %d: %w", line, err)
			}
			return t.again(all).readKeyed(shape, asJSON, keyedNo)
		}
		if err != nil {
			return nil, fmt.Errorf("history line %d: %w, in %s", line, err, brief(e.raw, 80))
		}
	}
}

// errDisorder says that the events of one process are not in the order of :time, so
// that they can only be paired when they were sorted.
var errDisorder = errors.New("events are out of order")

// readSorted reads a history again, whose events must be sorted first, as line shows.
func (t *Text) readSorted(shape Shape, asJSON bool, line int) (*History, error) {
	text, err := t.whole()
	if err != nil {
		return nil, fmt.Errorf("history line %d: events of one process are not in the order of :time; %w", line, err)
	}
	type raw struct {
		time, index int64
		text        []byte
	}
	var all []raw
	e := newEvents(t.again(text), asJSON)
	for {
		f, _, err := e.next()
		if err != nil {
			return nil, fmt.Errorf("history %w", err)
		}
		if f == nil {
			break
		}
		v := eventOf(f)
		at, ok := v.time.int()
		if !ok && v.process.kind() != wordNode {
			return nil, fmt.Errorf("history line %d: events are not in the order of :time, and one has none: %s", line, brief(e.raw, 80))
		}
		index, _ := v.index.int()
		all = append(all, raw{at, index, e.raw})
	}
	slices.SortStableFunc(all, func(a, b raw) int { return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.index, b.index)) })
	sorted := make([]byte, 0, t.length+len(all))
	for _, r := range all {
		sorted = append(append(sorted, r.text...), '\n')
	}
	h, err := t.again(sorted).readEvents(shape, asJSON)
	if err == nil {
		h.Warnings = append(h.Warnings, outOfOrder(line))
		h.Lines = nil // they are those of the sorted text
		if e.skipped > 0 {
			h.Ignored = append(h.Ignored, Ignored{"unreadable " + nemesisEvents: e.skipped}.List()...)
		}
	}
	return h, err
}

// whole is the text from its beginning, for whom must read it again.
func (t *Text) whole() ([]byte, error) {
	for !t.last && t.kept != nil {
		t.buf = nil
		if err := t.fill(); err != nil {
			return nil, err
		}
	}
	if t.kept == nil {
		return nil, fmt.Errorf("the file must be read twice and is too large for that (%d MB); split it by keys, or sort it", maxKept>>20)
	}
	return bytes.Join(t.kept, nil), nil
}

// again returns a Text that reads bytes which t has already read, with the same renaming.
func (t *Text) again(text []byte) *Text {
	return &Text{buf: text, last: true, line: 1, kept: [][]byte{text}, length: len(text), renamer: t.renamer}
}

// errNotKeyed says that values which were read as [key value] are none.
var errNotKeyed = errors.New("values are not pairs of key and value")

func outOfOrder(line int) string {
	return fmt.Sprintf("from line %d on events are not in the order of :time; they were sorted by it", line)
}

// event is what one event says. Forms that it lacks are nil.
type event struct {
	line                                int
	typ, f                              []byte
	process, time, index, value, error  form
	id, client, node, stale, result, ts form
	text, sort, final, timing           form
	typForm, fForm, more, key           form
	hasValue                            bool
	// fields are all keys and values.
	fields form
}

// eventOf returns the event that a map describes.
func eventOf(f form) (v event) {
	v.fields = f.parts()
	for rest := f.parts(); len(rest) > 0; {
		var k, x form
		k, rest = rest.cut()
		x, rest = rest.cut()
		switch string(k.name()) {
		case "type":
			v.typ, v.typForm = x.name(), x
		case "f":
			v.f, v.fForm = x.name(), x
		case "value":
			v.value, v.hasValue = x, true
		case "process":
			v.process = x
		case "time":
			v.time = x
		case "index":
			v.index = x
		case "error":
			v.error = x
		case "id":
			v.id = x
		case "client":
			v.client = x
		case "node":
			v.node = x
		case "kind":
			v.sort = x
		case "text":
			v.text = x
		case "final?", "final":
			v.final = x
		case "stale":
			v.stale = x
		case "timing":
			v.timing = x
		case "result":
			v.result = x
		case "ts":
			v.ts = x
		case "more":
			v.more = x
		case "key":
			v.key = x
		}
	}
	return v
}

// ownFields reads what WriteEDN adds to Jepsen's events.
func (j *jepsen) ownFields(op *Op, v *event) error {
	if j.ours {
		j.ids++
		n, isInt := v.id.use().int()
		if !isInt || n < 0 || n > 1<<40 {
			return fmt.Errorf(":id is %s; expected an integer from 0", v.id)
		}
		op.ID = int(n)
	}
	if v.client != nil && j.ours {
		if v.client.kind() != textNode {
			return fmt.Errorf(":client is %s; expected a string", v.client)
		}
		op.Client = j.names.of(string(v.client.use()[0].text))
	}
	if v.node.name() != nil {
		if v.node.kind() == textNode {
			op.Gateway = j.names.of(string(v.node.use()[0].text))
		} else {
			op.Gateway = j.names.of(string(v.node.use().name()))
		}
	}
	if v.sort != nil && v.sort.kind() == textNode && j.ours {
		op.Kind = string(v.sort.use()[0].text)
	}
	if v.text != nil && v.text.kind() == textNode && j.ours {
		op.Text = string(v.text.use()[0].text)
	}
	op.Stale = v.stale.useBool()
	if v.timing == nil || !j.ours {
		return nil
	}
	var err error
	op.Timing, err = parseTiming(v.timing.use())
	return err
}
