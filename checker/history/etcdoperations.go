package history

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// etcd's robustness tests keep operations.json: what Porcupine was given, an object a
// line, with requests of etcd as Input and its answers as Output.
//
//	{"ClientId":1,"Input":{"Type":"txn","Txn":{…}},"Call":100,"Output":{"Txn":{…},"Revision":2},"Return":200}
//
// Puts, deletes and ranges become actions; a transaction is one operation of the branch
// that it took, and a condition that held is a read of what it expects, as far as the
// file tells which value had that revision. A lease that is revoked may delete the keys
// that were put under it.
func (t *Text) readEtcdOperations() (*History, error) {
	o := newEtcdOperations()
	if err := o.read(t); err != nil {
		return nil, err
	}
	return o.finish()
}

// ReadEtcdReport reads the files of several clients as one history. open returns the text of a file.
func ReadEtcdReport(files []string, open func(file string) (*Text, error)) (*History, error) {
	o := newEtcdOperations()
	for _, file := range files {
		t, err := open(file)
		if err == nil {
			err = o.read(t)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return o.finish()
}

func newEtcdOperations() *etcdOperations {
	return &etcdOperations{reader: newReader(Registers, true), leased: map[int64][]Action{}, values: map[revised]Value{}, named: map[string]bool{}}
}

func (o *etcdOperations) read(t *Text) error {
	for e := newEvents(t, true); ; {
		f, line, err := e.next()
		if err == nil && f != nil {
			if err = o.operation(f); err != nil {
				err = fmt.Errorf("line %d: %w, in %s", line, err, brief(e.raw, 80))
			}
		}
		if err != nil {
			return fmt.Errorf("history %w", err)
		}
		if f == nil {
			return nil
		}
	}
}

type etcdOperations struct {
	reader
	ops    []Op
	named  map[string]bool    // the keys
	leased map[int64][]Action // what was put under each lease
	// values are those that a key had from a revision on.
	values      map[revised]Value
	conditions  []condition
	revocations []Op
	scans       []scan
}

type revised struct {
	key      string
	revision int64
}

// condition is one that held when operation op began its branch.
type condition struct {
	op int
	revised
}

// scan is a range of several keys, whose names are known at the end.
type scan struct {
	op, action int
	start, end string
}

// at follows names into nested objects. It marks the form that it finds as used, unless that is a
// collection.
func (f form) at(names ...string) form {
	for _, name := range names {
		f, _ = f.get(name)
	}
	if f.kind() < listNode {
		f.use()
	}
	return f
}

func (f form) text() string {
	if f.kind() != textNode {
		return ""
	}
	return string(f[0].text)
}

func (o *etcdOperations) operation(f form) error {
	in, out := f.at("Input"), f.at("Output")
	kind := in.at("Type").text()
	if kind == "" {
		return errors.New("the Input has no Type; expected an etcd request")
	}
	call, ok1 := f.at("Call").int()
	ret, ok2 := f.at("Return").int()
	if !ok1 {
		return fmt.Errorf("the Call is %s; expected an integer", f.at("Call"))
	}
	op := Op{ID: len(o.ops), Client: o.names.of("c" + f.at("ClientId").String()), Call: call, Return: Never}
	answered := !out.isNil() && out.at("Error").text() == "" && string(out.at("Persisted").String()) != "true"
	if ok2 && ret < Never && answered {
		op.Return, op.Outcome = ret, OK
		if ret < call {
			return fmt.Errorf("the Return %d is before Call %d", ret, call)
		}
	}
	if op.Return == Never {
		f.at("Return").unuse()
	}
	if out.at("ClientError").text() != "" {
		op.Outcome, op.Err = Fail, o.names.of(out.at("ClientError").text())
		if op.Return == Never {
			op.Outcome = Info
		}
	}
	revision, _ := out.at("Revision").int()
	if kind == "range" || kind == "txn" {
		op.Revision = max(revision, 0)
	}
	op.Etcd = o.etcdRequest(kind, in, out, op.Outcome == OK)
	o.ops = append(o.ops, op)
	defer o.ignoreUnused(f)
	switch kind {
	case "range":
		if err := o.rangeOf(in.at("Range"), out.at("Range"), op.Outcome == OK); err != nil {
			return err
		}
		if at, _ := in.at("Range", "Revision").int(); at > 0 || revision < 0 {
			o.ops[op.ID].Stale = true
		}
	case "txn":
		return o.txn(in.at("Txn"), out.at("Txn"), revision)
	case "leaseRevoke":
		o.revocations = append(o.revocations, op)
	case "leaseGrant", "defragment", "compact":
		o.ignored.add("requests of the type " + kind)
	default:
		return fmt.Errorf("unknown request type %q; expected range, txn, leaseGrant, leaseRevoke, defragment or compact", kind)
	}
	return nil
}

// ignoreUnused names the unused fields of an operation, except those that hold only zero values.
func (o *etcdOperations) ignoreUnused(f form) {
	f.eachUnused(nil, func(name, part form) {
		if !part.isZero() {
			o.ignored.add("field " + name.String())
		}
	})
}

// isZero reports whether f is the JSON of a zero value of Go.
func (f form) isZero() bool {
	for rest := f.parts(); len(rest) > 0; {
		var part form
		if f.kind() == mapNode {
			_, rest = rest.cut()
		}
		part, rest = rest.cut()
		if !part.isZero() {
			return false
		}
	}
	return f.kind() >= listNode || slices.Contains([]string{"nil", "0", "false", `""`}, f.String())
}

// txn takes the branch that the answer names. Without an answer it may have been
// either: then only a transaction that has no other than the first is known.
func (o *etcdOperations) txn(in, out form, revision int64) error {
	op := &o.ops[len(o.ops)-1]
	branch := in.at("OperationsOnSuccess")
	held := in.at("Conditions")
	if string(out.at("Failure").String()) == "true" {
		branch, held = in.at("OperationsOnFailure"), nil
	}
	for rest := held.parts(); len(rest) > 0; {
		var c form
		c, rest = rest.cut()
		version, versioned := c.at("ExpectedVersion").int()
		at, _ := c.at("ExpectedRevision").int()
		if key := o.keyName(c.at("Key")); !versioned || version == 0 {
			o.conditions = append(o.conditions, condition{op.ID, revised{key, at}})
		}
	}
	results := out.at("Results").parts()
	for rest := branch.parts(); len(rest) > 0; {
		var step, result form
		step, rest = rest.cut()
		if len(results) > 0 {
			result, results = results.cut()
		}
		switch kind := step.at("Type").text(); kind {
		case "range-operation":
			if err := o.rangeOf(step.at("Range"), result, op.Outcome == OK); err != nil {
				return err
			}
		case "put-operation":
			put := Action{F: Write, Key: o.keyName(step.at("Put", "Key")), Arg: o.valueOrHash(step.at("Put", "Value"))}
			if lease, _ := step.at("Put", "LeaseID").int(); lease != 0 {
				o.leased[lease] = append(o.leased[lease], put)
			}
			if op.Outcome == OK {
				o.values[revised{put.Key, revision}] = put.Arg
			}
			op.Actions = append(op.Actions, put)
		case "delete-operation":
			op.Actions = append(op.Actions, Action{F: Delete, Key: o.keyName(step.at("Delete", "Key"))})
		default:
			return fmt.Errorf("unknown step type %q; expected range-operation, put-operation or delete-operation", kind)
		}
	}
	return nil
}

// keyName is the name of a key, which is noted.
func (o *etcdOperations) keyName(f form) string {
	name := o.names.of(f.text())
	o.named[name] = true
	return name
}

// valueOrHash is a value; of long ones the file keeps a hash.
func (o *etcdOperations) valueOrHash(f form) Value {
	if hash, _ := f.at("Hash").int(); hash != 0 {
		return o.words.Word(fmt.Sprintf("#%d", hash))
	}
	return o.words.Word(string(appendEDNString(nil, f.at("Value").text())))
}

// rangeOf adds a range of one key or of several.
func (o *etcdOperations) rangeOf(in, out form, ok bool) error {
	op := &o.ops[len(o.ops)-1]
	start, end := in.at("Start").text(), in.at("End").text()
	if in.at("KeysOnly").useBool() { // only Op.Etcd can say that a key has some value
		return nil
	}
	var rows []Row
	for rest := out.at("KVs").parts(); ok && len(rest) > 0; {
		var kv form
		kv, rest = rest.cut()
		rows = append(rows, Row{Key: o.keyName(kv.at("Key")), Value: o.valueOrHash(kv.at("Value"))})
	}
	if end == "" {
		a := Action{F: Read, Key: o.keyName(in.at("Start"))}
		if len(rows) > 1 || len(rows) == 1 && rows[0].Key != a.Key {
			return fmt.Errorf("a range of the single key %q returned the key %q; give a range of several keys an End", a.Key, rows[len(rows)-1].Key)
		}
		if ok && len(rows) > 0 {
			a.Result = rows[0].Value
		} else if ok {
			a.Result = NoKey()
		}
		op.Actions = append(op.Actions, a)
		return nil
	}
	if limit, _ := in.at("Limit").int(); limit > 0 && int64(len(rows)) >= limit {
		end = rows[len(rows)-1].Key + "\x00" // what lies behind was not asked for
	}
	a := Action{F: Scan, Key: start}
	if ok {
		a.Result = Rows(rows...)
	}
	o.scans = append(o.scans, scan{op.ID, len(op.Actions), start, end})
	op.Actions = append(op.Actions, a)
	return nil
}

// finish fills in what only the whole file tells.
func (o *etcdOperations) finish() (*History, error) {
	keys := slices.Sorted(maps.Keys(o.named))
	for _, s := range o.scans {
		var cover []Row
		for _, key := range keys {
			if key >= s.start && (key < s.end || s.end == "\x00") {
				cover = append(cover, Row{Key: key, Value: NoKey()})
			}
		}
		o.ops[s.op].Actions[s.action].Arg = Rows(cover...)
	}
	for _, op := range o.revocations { // the puts may be in a later file
		for _, put := range o.leased[op.Etcd.Revoked] {
			// The response does not say whether the key was still there.
			o.ops = append(o.ops, Op{Client: op.Client, Call: op.Call, Return: Never, Actions: []Action{{F: CAS, Key: put.Key, Expect: put.Arg, Arg: NoKey()}}})
		}
	}
	for _, c := range o.conditions {
		v, known := o.values[c.revised]
		if c.revision == 0 {
			v, known = NoKey(), true
		}
		if op := &o.ops[c.op]; known && op.Outcome == OK {
			op.Actions = slices.Insert(op.Actions, 0, Action{F: Read, Key: c.key, Result: v})
		} else if known && len(op.Actions) == 1 && op.Actions[0].F == Write && op.Actions[0].Key == c.key {
			op.Actions[0].F, op.Actions[0].Expect = CAS, v
		}
	}
	slices.SortStableFunc(o.ops, byCall)
	for i := range o.ops {
		o.ops[i].ID = i
	}
	return &History{Ops: o.ops, Words: o.words, Ignored: o.ignored.List()}, nil
}

// isEtcdOperation tells the format by how its first object begins.
func isEtcdOperation(text []byte) bool {
	return bytes.Contains(text, []byte(`"Input"`)) && bytes.Contains(text, []byte(`"Call"`))
}
