package history

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
)

// Shape says what the values of a Jepsen history mean, which the history itself
// does not: [1 2] is what a set held, or the value 2 of register 1.
type Shape uint8

const (
	// Registers: :read v, :write v, :cas [from to]. With several registers (what
	// Jepsen calls independent keys), each value is [key value]. A lock is one too:
	// :acquire, :release.
	Registers Shape = iota
	// Transactions: the value is a vector of micro-operations [:r k v], [:w k v],
	// [:append k v], whatever :f is. These are understood in every shape, together
	// with those that WriteEDN adds: :cas, :inc, :add, :del, :scan. An operation on
	// one key may also be written as of a register.
	Transactions
	// Accounts: :read {account balance, …}, a scan of all; :transfer {:from a, :to
	// b, :amount n}, two increments.
	Accounts
	// Sets: :add element (also :broadcast), :read [element …].
	Sets
	// Counters: :add n (also :increment, :decrement), :read n.
	Counters
	// Queues: :enqueue element, :dequeue element, :drain [element …].
	Queues
	// Sequences: :write k writes the parts of k in order; :read [k [part nil …]] shows
	// those found, the last first.
	Sequences
	// Strings are registers whose values are strings, to which others can be appended:
	// :put "a", :append "b", :get "ab".
	Strings
	// Rising: :add n, :read [{:val n, :sts timestamp} …] in the order of timestamps.
	Rising
	// Logs: [[:send key message]] returns [[:send key [offset message]]], and [[:poll]] returns
	// [[:poll {key [[offset message] …]}]]; :assign and :subscribe choose the keys to poll.
	Logs
)

// The keys of histories whose values name none. An etcd log's is EtcdKey, which
// is that of registers as well.
const (
	SetKey     = "set"
	CounterKey = "counter"
	LockKey    = "lock"
	QueueKey   = "queue"
)

// noneWord is how WriteEDN writes None where nil would mean Absent.
const noneWord = "unknown"

// valueNames are those of an action's values: in JSONL, and in the map at the end
// of a micro-operation.
var valueNames = [...]string{"arg", "expect", "result"}

// microF finds the action of a micro-operation. Knossos writes names out.
func microF(name []byte) (F, bool) {
	switch string(name) {
	case "r", "read":
		return Read, true
	case "w", "write":
		return Write, true
	case "append":
		return Append, true
	}
	for i, n := range fNames {
		if i > 0 && n == string(name) {
			return F(i), true
		}
	}
	return 0, false
}

// actions returns the actions of an event, which are valid until the next call. done is set for a
// response, where nil means an absent value. In an invocation nil means that it is not yet known.
func (r *reader) actions(v *event, done bool) ([]Action, error) {
	r.group, r.hasKey = nil, false
	if group, steps, ok := v.transaction(); ok && r.shape != Logs {
		if f := string(v.f); f == "txn" || f == "read" || f == "write" {
			v.fForm.use() // any other name says something that the steps do not
		}
		if err := r.enterGroup(group); err != nil {
			return nil, err
		}
		as, err := r.micros(steps, done)
		if v.more == nil || !r.ours || err != nil {
			return as, err
		}
		return r.merge(v.more, done)
	}
	v.fForm.use()
	f := string(v.f)
	switch {
	case r.shape == Logs:
		return r.logActions(v, done)
	case r.shape == Sequences || r.shape == Rising:
		a, err := r.ordered(f, v, done)
		r.buf = append(r.buf[:0], a)
		return r.buf, err
	case r.shape == Sets && f == "broadcast":
		f = "add"
	}
	return r.single(f, v, done)
}

// single returns the actions of an event that is no transaction.
func (r *reader) single(f string, v *event, done bool) (_ []Action, err error) {
	value, key := v.value, v.key
	if key == nil && r.independent(f, value) {
		key, value, _ = value.pair()
	}
	r.buf = r.buf[:0]
	a := Action{Key: r.defaultKey(f)}
	if f == "transfer" || r.shape == Accounts && (f == "read" || f == "r" || f == "get") {
		err = r.enterGroup(key)
	} else if key != nil {
		a.Key, err = r.key(key)
	}
	if err != nil {
		return nil, err
	}
	switch f {
	case "read", "r", "get":
		err = r.read(&a, value, done)
	case "write", "w", "put":
		a.F = Write
		a.Arg, err = r.value(value)
	case "append":
		a.F = Append
		a.Arg, err = r.value(value)
	case "delete", "del":
		a.F = Delete
		if key == nil && !value.isNil() {
			a.Key, err = r.key(value)
		}
	case "cas", "compare-and-set":
		err = r.cas(&a, value)
	case "transfer":
		return r.transfer(value)
	case "add", "inc", "increment", "decrement":
		err = r.add(&a, f, value)
	case "acquire", "lock":
		a.F, a.Expect, a.Arg = CAS, NoKey(), r.words.Word("held")
	case "release", "unlock":
		a.F, a.Expect, a.Arg = CAS, r.words.Word("held"), NoKey()
	case "generate":
		if a.F = Read; done {
			a.Result, err = r.element(value)
		}
	case "enqueue", "dequeue", "drain":
		err = r.queue(&a, f, value, done)
	default:
		return nil, fmt.Errorf(":f is %s, which no model supports; expected read, write, cas, add, transfer, acquire, enqueue, generate or txn, or map it to one with -rename", v.fForm)
	}
	if v.result != nil && done && err == nil {
		err = r.override(&a.Result, "result", v.result)
	}
	r.buf = append(r.buf, a)
	return r.buf, err
}

// override sets a value of an action from a named field, unless that would discard another value.
func (r *reader) override(to *Value, name string, f form) error {
	v, err := r.value(f)
	blank := to.IsNone() || to.IsAbsent() || to.Equal(List())
	if err == nil && !blank && !to.Equal(v) {
		return fmt.Errorf(":%s is %s, but the value says %s; remove one of them", name, f, to)
	}
	*to = v
	return err
}

// defaultKey is the key where values name none.
func (r *reader) defaultKey(f string) string {
	switch {
	case f == "acquire" || f == "release" || f == "lock" || f == "unlock":
		return LockKey
	case r.shape == Sets:
		return SetKey
	case r.shape == Queues:
		return QueueKey
	case r.shape == Counters, f == "add", f == "inc", f == "increment", f == "decrement":
		return CounterKey
	}
	return EtcdKey
}

// micro reports whether a value is a vector of micro-operations.
func micro(f form) bool {
	if f.kind() != listNode || f.len() == 0 {
		return false
	}
	for rest := f.parts(); len(rest) > 0; {
		var m form
		m, rest = rest.cut()
		if m.kind() != listNode || m.len() < 2 {
			return false
		}
		name, _ := m.parts().cut()
		if _, ok := microF(name.name()); !ok {
			return false
		}
	}
	return true
}

func (r *reader) micros(f form, done bool) ([]Action, error) {
	if f.kind() != listNode && !f.isNil() {
		return nil, fmt.Errorf(":value is %s; expected a vector of steps such as [[:r 8 nil] [:append 9 1]]", f)
	}
	r.buf = r.buf[:0]
	for rest := f.parts(); len(rest) > 0; {
		var m form
		m, rest = rest.cut()
		a, err := r.micro(m, done)
		if err != nil {
			return nil, err
		}
		r.buf = append(r.buf, a)
	}
	return r.buf, nil
}

// merge puts the steps that WriteEDN keeps apart back to their places.
func (r *reader) merge(f form, done bool) ([]Action, error) {
	for rest := f.parts(); len(rest) > 0; {
		var step form
		step, rest = rest.cut()
		place, m, _ := step.pair()
		at, ok := place.use().int()
		if !ok || at < 0 || at > int64(len(r.buf)) {
			return nil, fmt.Errorf("an entry of :more is %s; expected [position step]", step)
		}
		a, err := r.micro(m, done)
		if err != nil {
			return nil, err
		}
		r.buf = slices.Insert(r.buf, int(at), a)
	}
	return r.buf, nil
}

// micro reads one micro-operation: [f key value], and behind it a map with what
// has no place in those.
func (r *reader) micro(m form, done bool) (a Action, err error) {
	if m.kind() != listNode || m.len() < 2 || m.len() > 4 {
		return a, fmt.Errorf("a step is %s; expected [:r key value], [:w key value] or [:append key element]", m)
	}
	name, rest := m.parts().cut()
	key, rest := rest.cut()
	var ok bool
	if a.F, ok = microF(name.use().name()); !ok {
		return a, fmt.Errorf("a step does %s; use :r, :w or :append", name)
	}
	known, err := r.keyOf(key)
	if err != nil {
		return a, err
	}
	a.Key = known.name
	var main form
	given := len(rest) > 0
	if given {
		main, rest = rest.cut()
	}
	switch a.F {
	case Read, Scan:
		if done && given {
			a.Result, err = r.listOf(known, main)
		}
	case CAS:
		err = r.cas(&a, main)
	case Delete: // what is left behind is nothing
	default:
		if given {
			a.Arg, err = r.value(main)
		}
	}
	if len(rest) == 0 || err != nil {
		return a, err
	}
	if rest.kind() != mapNode {
		return a, fmt.Errorf("a step ends with %s; after the value only a map with :arg, :expect or :result may follow", rest)
	}
	for i, to := range [...]*Value{&a.Arg, &a.Expect, &a.Result} {
		if x, ok := rest.get(valueNames[i]); ok && err == nil && (done || to != &a.Result) {
			err = r.override(to, valueNames[i], x)
		}
	}
	return a, err
}

// read is a read in the shape of the history.
func (r *reader) read(a *Action, f form, done bool) (err error) {
	a.F = Read
	if r.shape == Accounts {
		a.F, a.Key = Scan, ""
		switch {
		case f.kind() == listNode: // balances of the accounts 0, 1 …
			var rows []Row
			for rest := f.parts(); len(rest) > 0 && err == nil && done; {
				var x form
				x, rest = rest.cut()
				row := Row{Key: strconv.Itoa(len(rows))}
				if r.group != nil {
					row.Key = r.group.name + "/" + row.Key
				}
				row.Value, err = r.value(x)
				rows = append(rows, row)
			}
			a.Result = Rows(rows...)
			return err
		case f.kind() != mapNode && !f.isNil():
			return fmt.Errorf("a read returned %s; expected a map of accounts to balances", f)
		case done && !f.isNil():
			a.Result, err = r.balances(f)
		}
		return err
	}
	if !done {
		return nil
	}
	a.Result, err = r.value(f)
	if (r.shape == Sets || r.shape == Strings) && a.Result.IsAbsent() {
		a.Result = List()
	}
	return err
}

// balances are the accounts of a bank, in the order of their names.
func (r *reader) balances(f form) (Value, error) {
	rows := make([]Row, 0, f.len()/2)
	for rest := f.parts(); len(rest) > 0; {
		var k, x form
		k, rest = rest.cut()
		x, rest = rest.cut()
		name, err := r.key(k)
		if err != nil {
			return Value{}, err
		}
		v, err := r.value(x)
		if err != nil {
			return Value{}, fmt.Errorf("account %s: %w", name, err)
		}
		rows = append(rows, Row{Key: name, Value: v})
	}
	slices.SortStableFunc(rows, func(a, b Row) int {
		x, err1 := strconv.ParseInt(a.Key, 10, 64)
		y, err2 := strconv.ParseInt(b.Key, 10, 64)
		if err1 == nil && err2 == nil && x != y {
			return int(min(max(x-y, -1), 1))
		}
		return bytes.Compare([]byte(a.Key), []byte(b.Key))
	})
	return Rows(rows...), nil
}

func (r *reader) transfer(f form) ([]Action, error) {
	from, ok1 := f.get("from")
	to, ok2 := f.get("to")
	amount, _ := f.get("amount")
	n, ok3 := amount.use().int()
	if !ok1 || !ok2 || !ok3 {
		return nil, fmt.Errorf("a transfer is %s; expected {:from a, :to b, :amount n}", f)
	}
	a, err1 := r.key(from)
	b, err2 := r.key(to)
	r.buf = append(r.buf[:0], Action{F: Increment, Key: a, Arg: Int(-n)}, Action{F: Increment, Key: b, Arg: Int(n)})
	return r.buf, errors.Join(err1, err2)
}

// cas is [from to].
func (r *reader) cas(a *Action, f form) (err error) {
	a.F = CAS
	from, to, ok := f.pair()
	if !ok {
		return fmt.Errorf("a cas has the value %s; expected [from to], or [key [from to]]", f)
	}
	if a.Expect, err = r.value(from); err == nil {
		a.Arg, err = r.value(to)
	}
	return err
}

// add puts an element into a set or an amount onto a counter.
func (r *reader) add(a *Action, f string, v form) (err error) {
	if r.shape == Sets {
		a.F = Add
		if v.isNil() {
			return errors.New(":add has no value; expected the element")
		}
		a.Arg, err = r.element(v)
		return err
	}
	a.F = Increment
	n, ok := v.use().int()
	if !v.isNil() && (!ok || isWord(n)) {
		large, err := r.element(v)
		if number, isNumber := large.Number(); err == nil && isNumber && number.IsInt() {
			a.Arg = large
			return nil
		}
	}
	if !ok && v.isNil() && f != "add" {
		n, ok = 1, true
	}
	if !ok {
		return fmt.Errorf(":%s has the value %s; expected an integer, or [key integer]", f, v)
	}
	if f == "decrement" {
		n = -n
	}
	a.Arg = Int(n)
	return nil
}

// queue reads what is done to a queue.
func (r *reader) queue(a *Action, f string, v form, done bool) (err error) {
	switch f {
	case "enqueue":
		a.F = Append
		a.Arg, err = r.element(v)
		return err
	case "drain":
		a.F = Dequeue
		if !done {
			return nil
		}
		if v.kind() != listNode && v.kind() != setNode && !v.isNil() {
			return fmt.Errorf(":drain returned %s; expected a vector of the remaining elements", v)
		}
		if a.Result, err = r.value(v); a.Result.IsAbsent() {
			a.Result = List()
		}
		return err
	}
	if a.F = Dequeue; done && !v.isNil() {
		a.Result, err = r.element(v)
	} else if done {
		a.Result = NoKey()
	}
	return err
}
