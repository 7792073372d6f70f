package history

// IndependentBank begins the Kind of an operation on one of several independent banks. The bank's
// key follows.
const IndependentBank = "independent bank "

// LockValue begins the Text of an acquire or release whose invocation has a value but no key. The
// value follows. The file does not say whether it names the lock, its holder or the request.
const LockValue = ":value "

// transaction splits the value of an event into its steps and the independent key that they belong
// to, which may be nil. It reports whether the event is a transaction.
func (v *event) transaction() (group, steps form, ok bool) {
	if micro(v.value) {
		return v.key, v.value, true
	}
	named := string(v.f) == "txn" || len(v.f) == 0
	if k, inner, pair := v.value.pair(); pair && (micro(inner) || named && k.kind() < listNode && inner.kind() == listNode) {
		return k, inner, true
	}
	return v.key, v.value, named
}

// enterGroup makes the keys that follow in this event members of an independent key, if there is one.
func (r *reader) enterGroup(f form) (err error) {
	if !f.isNil() {
		r.group, err = r.keyOf(f)
	}
	return err
}

// keyOf returns the key that a form names. Within the independent key 5, the key 0 is "5/0".
func (r *reader) keyOf(f form) (*key, error) {
	r.hasKey = true
	k, err := r.plainKey(f.use())
	if err != nil || r.group == nil {
		return k, err
	}
	if r.group.members == nil {
		r.group.members = map[*key]*key{}
	}
	if r.group.members[k] == nil {
		name := r.group.name + "/" + k.name
		r.group.members[k] = r.newKey(name, name)
	}
	return r.group.members[k], nil
}

// namesOtherBank reports whether the current event has the key of a bank other than that of op.
// The actions of a read do not show it.
func (r *reader) namesOtherBank(op *Op) bool {
	return r.shape == Accounts && r.group != nil && op.Kind != IndependentBank+r.group.name
}
