package history

import (
	"fmt"
	"strconv"
)

// The kinds of operations that change which keys a consumer polls, in the shape Logs.
const (
	Assign    = "assign"
	Subscribe = "subscribe"
)

// logActions reads an event of Jepsen's and Maelstrom's kafka workload. A send becomes an Append
// whose Result is the offset. A poll becomes a Scan with one row [offset message] for each message.
func (r *reader) logActions(v *event, done bool) ([]Action, error) {
	r.buf = r.buf[:0]
	switch string(v.f) {
	case Assign, Subscribe:
		return nil, nil
	case "send", "poll", "txn":
	default:
		return nil, fmt.Errorf(":f is %s; this model supports :send, :poll, :txn, :assign and :subscribe; use -rename for other names", v.fForm)
	}
	if v.value.kind() != listNode {
		return nil, fmt.Errorf(":value is %s; expected steps such as [[:send key message]] or [[:poll]]", v.value)
	}
	for rest := v.value.parts(); len(rest) > 0; {
		var step form
		step, rest = rest.cut()
		a, err := r.logStep(step, done)
		if err != nil {
			return nil, err
		}
		r.buf = append(r.buf, a)
	}
	return r.buf, nil
}

func (r *reader) logStep(step form, done bool) (a Action, err error) {
	var name, args form
	if step.kind() == listNode && step.len() > 0 {
		name, args = step.parts().cut()
		name.use()
	}
	switch {
	case string(name.name()) == "poll" && step.len() <= 2:
		if a.F = Scan; done {
			a.Result, err = r.polled(args)
		}
		return a, err
	case string(name.name()) != "send" || step.len() != 3:
		return a, fmt.Errorf("a step is %s; expected [:send key message] or [:poll]", step)
	}
	key, message := args.cut()
	a.F, a.Key = Append, r.logKey(key)
	if done {
		offset, sent, ok := message.pair()
		if n, isInt := offset.use().int(); isInt {
			a.Result = Int(n)
		} else if !ok || !offset.isNil() {
			return a, fmt.Errorf("a send returned %s; expected [offset message]", message)
		}
		message = sent
	}
	a.Arg, err = r.element(message)
	return a, err
}

// logKey returns the name of a log. The number 1 and the string "1" are the same log, since JSON
// has only strings as the keys of a poll's result.
func (r *reader) logKey(f form) string {
	f.use()
	r.hasKey = true
	if n, ok := f.int(); ok {
		return r.names.of(strconv.FormatInt(n, 10))
	}
	if name := f.name(); name != nil {
		return r.names.bytes(name)
	}
	return r.names.bytes(f.appendTo(nil))
}

// polled reads {key [[offset message] …] …}.
func (r *reader) polled(f form) (Value, error) {
	malformed := func() error { return fmt.Errorf("a poll returned %s; expected {key [[offset message] …] …}", f) }
	if f.kind() != mapNode && !f.isNil() {
		return Value{}, malformed()
	}
	rows := []Row{}
	for rest := f.parts(); len(rest) > 0; {
		var key, pairs form
		key, rest = rest.cut()
		key.use()
		if pairs, rest = rest.cut(); pairs.kind() != listNode && !pairs.isNil() {
			return Value{}, malformed()
		}
		for pairs = pairs.parts(); len(pairs) > 0; {
			var pair form
			pair, pairs = pairs.cut()
			first, second, _ := pair.pair()
			offset, ok := first.use().int()
			message, err := r.element(second)
			if !ok || err != nil {
				return Value{}, malformed()
			}
			n, _ := message.Int()
			rows = append(rows, Row{Key: r.logKey(key), Value: List(offset, n)})
		}
	}
	return Rows(rows...), nil
}
