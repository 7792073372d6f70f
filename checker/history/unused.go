package history

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A reader marks each form that it takes into the history. Whatever is unmarked afterwards is
// named as ignored or refused, so a reader that overlooks a field cannot drop it silently.

// use marks the form with all its parts, and returns it.
func (f form) use() form {
	if len(f) > 0 {
		f[0].used = true
	}
	return f
}

// unuse removes the marks of a form that was only inspected.
func (f form) unuse() {
	for i := range f {
		f[i].used = false
	}
}

// eachUnused calls visit for each largest part of f that has content and no mark. name is the key
// of the innermost map entry that contains the part.
func (f form) eachUnused(name form, visit func(name, part form)) {
	if f.isNil() || f[0].used || f.kind() >= listNode && f.len() == 0 {
		return
	}
	if !slices.ContainsFunc(f, func(n node) bool { return n.used }) {
		visit(name, f)
		return
	}
	for rest := f.parts(); len(rest) > 0; {
		var part form
		if f.kind() == mapNode {
			name, rest = rest.cut()
		}
		part, rest = rest.cut()
		part.eachUnused(name, visit)
	}
}

// useBool returns the value of true or false, and marks it. Any other form stays unused.
func (f form) useBool() bool {
	if f.kind() != selfNode || string(f[0].text) != "true" && string(f[0].text) != "false" {
		return false
	}
	return string(f.use()[0].text) == "true"
}

// checkUniqueFields returns an error if a field of a map occurs twice.
func (f form) checkUniqueFields() error {
	for rest := f.parts(); len(rest) > 0; {
		var name, value form
		name, rest = rest.cut()
		value, rest = rest.cut()
		if value.isNil() {
			continue
		}
		if first, _ := f.get(string(name.name())); &first[0] != &value[0] {
			return fmt.Errorf("the field %s occurs twice; remove one", name)
		}
	}
	return nil
}

// valueField is the name of an event's value in formats that have no names.
var valueField = form{{kind: wordNode, size: 1, text: []byte("value")}}

// account names the parts of an event that the reader has not used. It returns an error if one of
// them could change the verdict.
func (j *jepsen) account(v *event) error {
	if v.fields == nil {
		if !v.fForm.isNil() && !v.fForm[0].used {
			j.ignored.add("field :f")
		}
		if v.error != nil && !v.error[0].used {
			j.ignored.add("text after the value of an invocation")
		}
		return j.accountField(v, valueField, v.value)
	}
	for rest := v.fields; len(rest) > 0; {
		var name, value form
		name, rest = rest.cut()
		value, rest = rest.cut()
		if value[0].used {
			continue
		}
		if err := j.accountField(v, name, value); err != nil {
			return err
		}
	}
	return nil
}

func (j *jepsen) accountField(v *event, name, value form) (err error) {
	value.eachUnused(nil, func(inner, part form) {
		what := "field " + name.String()
		switch {
		case inner != nil:
			what = fmt.Sprintf("field %s in %s", inner, name)
		case len(part) < len(value):
			what = "part of the " + what
		}
		if string(name.name()) == "value" && inner == nil && v.f != nil {
			what += fmt.Sprintf(" of %s %s", v.typForm, v.fForm)
		}
		j.ignored.add(what)
		if remedy := j.remedyIfDecisive(v, string(name.name()), value); remedy != "" {
			err = fmt.Errorf("the %s would be ignored, but could change the verdict; %s", what, remedy)
		}
	})
	return err
}

// remedyIfDecisive returns what to do about an unused field that could change the verdict, or ""
// for a field that is only an annotation.
func (j *jepsen) remedyIfDecisive(v *event, name string, value form) string {
	for _, f := range [...]struct {
		name  string
		value form
	}{{"type", v.typForm}, {"f", v.fForm}, {"value", v.value}, {"process", v.process}, {"time", v.time}, {"key", v.key}} {
		if name == f.name && &f.value[0] != &value[0] {
			return "it occurs twice, so remove one"
		}
	}
	if typ := string(v.typ); typ == "fail" || typ == "info" {
		return "" // the invocation says what may have happened
	}
	switch lower := strings.ToLower(strings.TrimSpace(name)); {
	case name == "stale":
		return "write :stale true or false in the invocation"
	case (name == "final?" || name == "final") && (j.shape == Counters || j.shape == Sets):
		return "write true or false"
	case !v.hasValue && slices.Contains([]string{"value", "values", "val", "v"}, lower):
		return "rename it to :value"
	case v.process == nil && slices.Contains([]string{"process", "proc", "pid", "thread", "worker", "client"}, lower) && j.varies(name, value):
		return "rename it to :process"
	case name == "key" && j.varies(name, value):
		return "this model takes its keys from :value, so remove the field, or check each key's events in a file of their own"
	case !j.hasKey && slices.Contains([]string{"key", "k", "register", "lock", "queue", "set", "counter", "object"}, lower) && j.varies(name, value):
		return "rename it to :key if it names independent objects, or else remove it"
	}
	return ""
}

// varies reports whether a field has had another value before.
func (j *jepsen) varies(name string, value form) bool {
	text := string(value.appendTo(nil))
	if j.firstValues[name] == "" {
		j.firstValues[name] = text
	}
	return j.firstValues[name] != text
}

// ordering tracks a field that can order the events: :time or :index.
type ordering struct {
	present, numeric int // events
	last             int64
	// back is the first line where the field decreases, or 0.
	back int
}

func (o *ordering) add(field form, n int64, numeric bool, line int) {
	if !field.use().isNil() {
		o.present++
	}
	if !numeric {
		n, numeric = orderOfText(field.text())
	}
	if !numeric {
		return
	}
	if o.numeric > 0 && n < o.last && o.back == 0 {
		o.back = line
	}
	o.numeric++
	o.last = n
}

// orderOfText returns the position of a string that holds an integer or an RFC 3339 time.
func orderOfText(text string) (n int64, ok bool) {
	if text == "" {
		return 0, false
	}
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return t.UnixNano(), true
	}
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil
}

const overruledTime = "field :time where it contradicts :index"

// accountOrder accounts for the fields whose use depends on the whole file. followsIndex says whether
// :index overrules :time.
func (j *jepsen) accountOrder(followsIndex bool) error {
	switch {
	case !j.timed && !j.indexed && j.times.back > 0:
		return fmt.Errorf("history line %d: :time contradicts the order of the file, but would be ignored because some events have no number in it; give every event a number as its :time, or none", j.times.back)
	case !j.timed && j.times.present > 0:
		j.ignored["field :time, because some events have no number in it"] = j.times.present
	case j.timed && followsIndex && !j.ours && j.times.back > 0:
		j.ignored[overruledTime] += j.overruledTimes()
	}
	if !j.timed && j.indexes.back > 0 && j.indexes.numeric == len(j.moments) && !j.indexFallsInProcess {
		return fmt.Errorf("history line %d: :index contradicts the order of the file, and would be ignored; sort the events by :index, or remove it", j.indexes.back)
	}
	if !j.indexed && j.indexes.present > 0 {
		j.ignored["field :index, because it does not rise with every event"] = j.indexes.present
	}
	if j.indexed && j.uninvoked == j.count && j.indexes.present > 0 {
		j.ignored["field :index, because no operation has an invocation"] = j.indexes.present
	}
	if !j.ours && j.ids > 0 {
		j.ignored["field :id"] += j.ids
	}
	return nil
}

// overruledTimes counts the events whose time is before that of an earlier event.
func (j *jepsen) overruledTimes() (n int) {
	latest := int64(-maxTime)
	for _, m := range j.moments {
		if m.time < latest {
			n++
		}
		latest = max(latest, m.time)
	}
	return n
}
