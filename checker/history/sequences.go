package history

import (
	"fmt"
	"strconv"
)

// ordered returns the action of an event in the shape Sequences or Rising.
func (r *reader) ordered(f string, v *event, done bool) (a Action, err error) {
	value := v.value
	a = Action{F: Read, Key: SetKey}
	reads := f == "read" || f == "r"
	if !reads && f != "write" && f != "add" && f != "insert" {
		return a, fmt.Errorf(":f is %s; this model supports :read, :write and :add", v.fForm)
	}
	if r.shape == Rising {
		key := v.key
		if k, inner, ok := value.pair(); ok && key == nil && (r.keyed == keyedYes || !reads || inner.kind() == listNode) {
			key, value = k, inner
		}
		if key != nil {
			if a.Key, err = r.key(key); err != nil {
				return a, err
			}
		}
		if !reads {
			a.F = Add
			if row, ok := value.get("val"); ok {
				value = row
			}
			if done || !value.isNil() {
				a.Arg, err = r.element(value)
			}
		} else if done {
			a.Result, err = r.rising(value)
		}
		return a, err
	}
	found := form(nil)
	if k, parts, ok := value.pair(); ok && parts.kind() == listNode {
		value, found = k, parts
	}
	if a.Key, err = r.key(value); err != nil {
		return a, err
	}
	if !reads {
		a.F, a.Arg = Write, Int(1)
		return a, nil
	}
	if !done {
		return a, nil
	}
	if found == nil {
		return a, fmt.Errorf("a read returned %s; expected [key [part …]], the last part first, with nil for an absent part", v.value)
	}
	var rows []Row
	for rest := found.parts(); len(rest) > 0; {
		var part form
		part, rest = rest.cut()
		row := Row{Key: strconv.Itoa(len(rows))}
		if row.Value, err = r.value(part); err != nil {
			return a, err
		}
		rows = append(rows, row)
	}
	a.Result = Rows(rows...)
	return a, nil
}

// rising reads values with their timestamps.
func (r *reader) rising(f form) (Value, error) {
	if f.kind() != listNode && !f.isNil() {
		return Value{}, fmt.Errorf("a read returned %s; expected a vector of {:val n, :sts timestamp}, or of numbers", f)
	}
	rows := []Row{}
	for rest := f.parts(); len(rest) > 0; {
		var x form
		x, rest = rest.cut()
		row := Row{}
		if val, ok := x.get("val"); ok {
			sts, _ := x.get("sts")
			row.Key, x = string(sts.use().appendTo(nil)), val
			if sts.kind() == textNode {
				row.Key = string(sts[0].text)
			}
		}
		n, ok := x.use().int()
		if !ok {
			return Value{}, fmt.Errorf("a read returned the value %s; expected an integer", x)
		}
		row.Value = Int(n)
		rows = append(rows, row)
	}
	return Rows(rows...), nil
}
