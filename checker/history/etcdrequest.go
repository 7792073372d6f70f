package history

// EtcdRequest is a range, a transaction or the revocation of a lease, as etcd's robustness tests record it.
// Unlike the actions of its operation, it has the revisions.
type EtcdRequest struct {
	// Revision is that of the response, or 0.
	Revision   int64
	Conditions []EtcdCondition
	// Failed is set if some condition did not hold.
	Failed bool
	// Steps are those of the branch that was taken. Without a response, they are those of both.
	Steps []EtcdStep
	// Revoked is the lease that the request revokes, or 0.
	Revoked int64
}

// EtcdCondition requires that a key has a version or, if that is 0, a revision. A missing key has the revision 0.
type EtcdCondition struct {
	Key               string
	Revision, Version int64
}

// EtcdStep is a Write, a Delete, or the Scan of a range.
type EtcdStep struct {
	F   F
	Key string
	// Value and Lease are those of a Write.
	Value Value
	Lease int64
	// End is "" for a range of a single key, and "\x00" for one without an end.
	End string
	// At is the revision that a range asks for, or 0 for the current one.
	At, Limit int64
	Rows      []EtcdRow
	// Count is the number of keys in the range, or that were deleted. It is -1 if the response does not say.
	Count int64
}

// EtcdRow is a key that a range has returned. What the response lacks is None or 0.
type EtcdRow struct {
	Key               string
	Value             Value
	Revision, Version int64
}

// etcdRequest reads the request of an operation. answered says whether out is its response.
func (o *etcdOperations) etcdRequest(kind string, in, out form, answered bool) *EtcdRequest {
	r := &EtcdRequest{}
	if answered {
		r.Revision = max(out.integer("Revision"), 0)
	}
	switch kind {
	case "range":
		r.Steps = []EtcdStep{o.etcdRange(in.at("Range"), out.at("Range"))}
	case "leaseRevoke":
		r.Revoked = in.integer("LeaseRevoke", "LeaseID")
	case "txn":
		for _, c := range in.listAt("Txn", "Conditions") {
			r.Conditions = append(r.Conditions, EtcdCondition{c.at("Key").text(), c.integer("ExpectedRevision"), c.integer("ExpectedVersion")})
		}
		steps, otherwise := in.listAt("Txn", "OperationsOnSuccess"), in.listAt("Txn", "OperationsOnFailure")
		if r.Failed = answered && out.at("Txn", "Failure").String() == "true"; r.Failed {
			steps = otherwise
		} else if !answered {
			steps = append(steps, otherwise...)
		}
		results := append(out.listAt("Txn", "Results"), make([]form, len(steps))...)
		for i, step := range steps {
			r.Steps = append(r.Steps, o.etcdStep(step, results[i]))
		}
	default:
		return nil
	}
	return r
}

func (o *etcdOperations) etcdStep(in, out form) EtcdStep {
	switch in.at("Type").text() {
	case "put-operation":
		return EtcdStep{F: Write, Key: in.at("Put", "Key").text(), Value: o.valueOrHash(in.at("Put", "Value")), Lease: in.integer("Put", "LeaseID")}
	case "delete-operation":
		return EtcdStep{F: Delete, Key: in.at("Delete", "Key").text(), Count: out.count("Deleted")}
	}
	return o.etcdRange(in.at("Range"), out)
}

func (o *etcdOperations) etcdRange(in, out form) EtcdStep {
	s := EtcdStep{F: Scan, Key: in.at("Start").text(), End: in.at("End").text(), At: max(in.integer("Revision"), 0), Limit: in.integer("Limit"), Count: out.count("Count")}
	for _, kv := range out.listAt("KVs") {
		row := EtcdRow{Key: kv.at("Key").text(), Revision: kv.integer("ModRevision"), Version: kv.integer("Version")}
		if !in.at("KeysOnly").useBool() {
			row.Value = o.valueOrHash(kv.at("Value"))
		}
		s.Rows = append(s.Rows, row)
	}
	return s
}

// integer returns the number under a path of names, or 0.
func (f form) integer(names ...string) int64 {
	n, _ := f.at(names...).int()
	return n
}

// count returns the number under a name, or -1.
func (f form) count(name string) int64 {
	if n, ok := f.at(name).int(); ok {
		return n
	}
	return -1
}

// listAt returns the parts of the collection under a path of names.
func (f form) listAt(names ...string) (all []form) {
	for _, name := range names {
		f, _ = f.get(name)
	}
	for rest := f.parts(); len(rest) > 0; {
		var part form
		part, rest = rest.cut()
		all = append(all, part)
	}
	return all
}
