package history

import (
	"fmt"
	"slices"
)

// useIfInvoked marks the value of an unsuccessful response as far as it repeats the invocation.
func (j *jepsen) useIfInvoked(op *Op, v *event) {
	v.unuseActions()
	told, err := j.actions(v, false)
	if err != nil || j.namesOtherBank(op) || !slices.EqualFunc(op.Actions, told, func(a, b Action) bool {
		return a.F == b.F && a.Key == b.Key && a.Arg.Equal(b.Arg) && a.Expect.Equal(b.Expect)
	}) {
		v.unuseActions()
	}
}

// hasActions reports whether an event describes an operation. Tools also use :info for notes.
func (j *jepsen) hasActions(v *event) bool {
	actions, err := j.actions(v, false)
	v.unuseActions()
	return err == nil && len(actions) > 0
}

// unuseActions removes the marks that reader.actions has set.
func (v *event) unuseActions() {
	for _, f := range [...]form{v.fForm, v.value, v.key, v.result, v.more} {
		f.unuse()
	}
}

// complete replaces the invoked actions by those of the response. Either event may leave an
// argument nil, but they must not contradict each other.
func complete(op *Op, told []Action) error {
	if err := sameActions(op.Actions, told); err != nil {
		return err
	}
	for i, was := range op.Actions {
		arg, argAgrees := mergeArgument(was.Arg, told[i].Arg)
		expect, expectAgrees := mergeArgument(was.Expect, told[i].Expect)
		if !argAgrees || !expectAgrees {
			return fmt.Errorf("the response is %s, but %s was invoked; give both events the same arguments, and a returned value as :result", told[i], was)
		}
		op.Actions[i] = Action{F: was.F, Key: was.Key, Arg: arg, Expect: expect, Result: told[i].Result}
	}
	return nil
}

func mergeArgument(invoked, returned Value) (v Value, agree bool) {
	switch {
	case returned.IsNone(), returned.IsAbsent() && !invoked.IsNone():
		return invoked, true
	case invoked.IsNone() || invoked.IsAbsent():
		return returned, true
	}
	return returned, invoked.Equal(returned)
}

// useRepeated marks the fields of a response that agree with the invocation.
func (j *jepsen) useRepeated(op *Op, p *process, v *event) {
	if string(v.f) == p.f {
		v.fForm.use()
	}
	if id, ok := v.id.int(); ok && j.ours && int(id) == op.ID {
		v.id.use()
		j.ids++
	}
	if v.node.name() != nil && string(v.node.name()) == op.Gateway {
		v.node.use()
	}
	if v.stale.useBool() != op.Stale {
		v.stale.unuse()
	}
	if v.key != nil && !v.key[0].used && len(op.Actions) == 1 {
		if k, err := j.plainKey(v.key); err == nil && k.name == op.Actions[0].Key {
			v.key.use()
		}
	}
}

// refusesLock reports whether an acquire or a release returned false, as a try-lock does.
func (j *jepsen) refusesLock(op *Op, v *event) bool {
	if j.defaultKey(string(v.f)) != LockKey || op.Text == LockValue+"false" {
		return false // a value that the invocation has too is no result
	}
	result := v.value
	if _, inner, ok := result.pair(); ok {
		result = inner
	}
	if result.kind() != selfNode || string(result[0].text) != "false" {
		return false
	}
	result.use()
	return true
}
