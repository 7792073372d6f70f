package spec

import (
	"reflect"
	"slices"
	"strings"
)

// Key is a key of a scenario file that is not a table.
type Key struct {
	// Path has the names of its tables and its own. A list of tables adds no element.
	Path []string
	// Value has the key's Go type. It is that of the first table in a list, and zero if its table is
	// omitted.
	Value reflect.Value
	// Condition states why a change of the key may leave a run as it is. It is "" for a key that
	// changes every run, or else causes a warning.
	Condition string
}

// Name returns the key as a file can write it, such as "faults.max-down".
func (k Key) Name() string { return strings.Join(k.Path, ".") }

// conditionOf returns the meaning of a field's tag "effect". The tag of a table applies to all its keys.
func conditionOf(tag string) string {
	switch tag {
	case "":
		return ""
	case "limit":
		return "is a limit, which matters only to a run that reaches it"
	case "draw":
		return "steers random draws, and some seeds draw the same"
	case "event":
		return "matters only if the event that it is about occurs"
	case "file":
		return "is only a name if the scenario contains the text"
	case "program":
		return "matters only if the system under test uses it"
	case "speed":
		return "changes only the speed of the simulator"
	case "sweep":
		return "changes only the verdict of a sweep, and which finding is shrunk or explained"
	case "verdict":
		return "changes only the verdict of a run that leaves something unjudged"
	case "label":
		return "only labels the run"
	}
	panic("spec: unknown effect " + tag)
}

// Keys returns all keys that a file of the scenario's system can set, except the record in [origin].
func (s *Scenario) Keys() []Key {
	keys := appendKeys(nil, Key{Value: newDocument(s, s.Sections).value})
	return slices.DeleteFunc(keys, func(k Key) bool { return k.Path[0] == "origin" })
}

func appendKeys(keys []Key, k Key) []Key {
	table, t := k.Value, k.Value.Type()
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || len(keyFields(t)) == 0 {
		return append(keys, k)
	}
	switch {
	case table.Kind() == reflect.Pointer && !table.IsNil():
		table = table.Elem()
	case table.Kind() == reflect.Slice && table.Len() > 0:
		table = table.Index(0)
	case table.Kind() != reflect.Struct:
		table = reflect.Zero(t)
	}
	for _, f := range keyFields(t) {
		child := Key{Path: append(slices.Clip(k.Path), keyOf(f)), Value: table.FieldByIndex(f.Index), Condition: k.Condition}
		if tag, ok := f.Tag.Lookup("effect"); ok {
			child.Condition = conditionOf(tag)
		}
		keys = appendKeys(keys, child)
	}
	return keys
}

// Defaulter is implemented by the Section that knows the defaults of its system.
type Defaulter interface {
	// Defaults returns the scenario of an empty file.
	Defaults() *Scenario
}

// ChangedKeys returns the keys whose values differ from the system's defaults. A key that the defaults
// lack has the default zero.
func (s *Scenario) ChangedKeys() []Key {
	defaults := map[string]reflect.Value{}
	if d := SectionOf[Defaulter](s); d != nil {
		for _, k := range d.Defaults().Keys() {
			defaults[k.Name()] = k.Value
		}
	}
	return slices.DeleteFunc(s.Keys(), func(k Key) bool {
		usual, ok := defaults[k.Name()]
		if !ok || isEmpty(usual) {
			return isEmpty(k.Value)
		}
		return reflect.DeepEqual(usual.Interface(), k.Value.Interface())
	})
}

func isEmpty(v reflect.Value) bool {
	return v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
}
