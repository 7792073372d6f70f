package recheck

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

var (
	// labelKeys do not describe the system or its test.
	labelKeys = []string{"name", "doc", "seed", "origin", "faults.marks-drawn", "faults.original-plan"}
	// provokingKeys set the load and the faults. An edit of them can hide a bug but not fix it, so a
	// reduced form never follows it.
	provokingKeys = []string{"duration", "faults", "topology.region", "clocks.offsets", "clocks.spread", "network", "vary", "workload.think", "require", "slo"}
)

// difference is a key with other values in a stored scenario and in its original.
type difference struct {
	key              string
	stored, original reflect.Value
}

// differences compares two scenarios. The values refer to their fields.
func differences(stored, original *spec.Scenario) []difference {
	all := compare("", reflect.ValueOf(stored), reflect.ValueOf(original))
	for _, a := range stored.Sections {
		for _, b := range original.Sections {
			if reflect.TypeOf(a) == reflect.TypeOf(b) {
				all = append(all, compare("", reflect.ValueOf(a), reflect.ValueOf(b))...)
			}
		}
	}
	return slices.DeleteFunc(all, func(d difference) bool { return isBelow(d.key, labelKeys) })
}

// compare returns the differences below a key. A list or a map counts as one value.
func compare(key string, stored, original reflect.Value) (all []difference) {
	a, b := reflect.Indirect(stored), reflect.Indirect(original)
	if a.Kind() != reflect.Struct || b.Kind() != reflect.Struct {
		if hashOf(stored) == hashOf(original) {
			return nil
		}
		return []difference{{key, stored, original}}
	}
	for i := range a.NumField() {
		field := a.Type().Field(i)
		name, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		if field.IsExported() && name != "-" {
			path := strings.TrimPrefix(key+"."+cmp.Or(name, strings.ToLower(field.Name)), ".")
			all = append(all, compare(path, a.Field(i), b.Field(i))...)
		}
	}
	return all
}

// hashOf returns a short hash of a value, or "" if the value is empty.
func hashOf(v reflect.Value) string {
	isCollection := v.Kind() == reflect.Slice || v.Kind() == reflect.Map
	if v.IsZero() || isCollection && v.Len() == 0 {
		return ""
	}
	text, err := json.Marshal(v.Interface())
	if err != nil { // JSON lacks some numbers of TOML, such as inf
		text = fmt.Append(nil, v)
	}
	return fmt.Sprintf("%.4x", sha256.Sum256(text))
}

// isBelow reports whether a key is one of the given keys, or in one of those tables.
func isBelow(key string, tables []string) bool {
	return slices.ContainsFunc(tables, func(table string) bool { return strings.HasPrefix(key+".", table+".") })
}

// pinsOf returns spec.Original.Pinned for a reduced form.
func (o *original) pinsOf(reduced *scenario) map[string]string {
	pins := map[string]string{}
	for _, d := range differences(reduced.spec, o.written) {
		pins[d.key] = hashOf(d.original)
	}
	return pins
}

// followEdits copies the edited settings of the original to a kept scenario, since a fix may
// be such an edit. It records the keys that stay pinned, and notes the edits that it ignores.
func (c *Case) followEdits(o *original) {
	stored, pins := c.Subject.(*scenario), c.Origin.Original.Pinned
	edited := stored.with(func(*spec.Scenario) {})
	if c.hasOwnScripts {
		o = o.withScriptsOf(stored)
	}
	var applied, ignored []string
	for _, d := range differences(edited.spec, o.written.Clone()) {
		former, isPinned := pins[d.key]
		isUnedited := isPinned && former == hashOf(d.original)
		mayBeDrawn := pins == nil && d.key == "checks.liveness"
		if !isUnedited && !mayBeDrawn {
			c.tolerances = append(c.tolerances, d.tolerances(checksOf(c.Origin))...)
		}
		switch {
		case pins == nil, isUnedited:
			// Only keep records the former values. Without them, an edit looks like a draw.
			c.Pinned = append(c.Pinned, d.key)
		case isPinned || isBelow(d.key, provokingKeys):
			ignored = append(ignored, d.key)
		default:
			d.stored.Set(d.original)
			applied = append(applied, d.key)
		}
	}
	if len(applied) > 0 {
		edited.system = o.system // a system of guests contains their settings
		edited.scriptsChanged = len(edited.spec.Scripts()) > 0
		if edited.isValid() {
			c.Subject = edited
			c.notes = append(c.notes, fmt.Sprintf("These settings differ in %s, and all runs use its values: %s.", c.originalName(), strings.Join(applied, ", ")))
		} else {
			ignored = append(ignored, applied...)
		}
	}
	if len(ignored) > 0 {
		c.Pinned = append(c.Pinned, ignored...)
		c.notes = append(c.notes, fmt.Sprintf("The reduced form ignores these edits of %s: %s.", c.originalName(), strings.Join(ignored, ", ")))
	}
}

// toleranceKeys lists the settings that can make a check accept a failure.
var toleranceKeys = map[string][]string{
	"panics":         {"program.allow-exit", "program.allow-exit-after", "program.allow-panic"},
	"goroutines":     {"program.allow-leak"},
	"data-races":     {"program.allow-race"},
	"scripts":        {"workload.pgbench.allow-errors"},
	"races":          {"races.accept"},
	"liveness":       {"checks.liveness"},
	"unserved":       {"checks.liveness"},
	"watch-delivery": {"checks.grace"},
	"lease-expiry":   {"checks.grace"},
	"lease-ttl":      {"checks.drift"},
	"register":       {"client.no-effect"},
	"porcupine":      {"client.no-effect"},
}

// tolerances returns the keys of a difference that set a tolerance of one of the checks.
func (d difference) tolerances(checks []string) (keys []string) {
	if d.original.Kind() == reflect.Slice && d.original.Type().Elem().Kind() == reflect.Struct { // such as [[program]]
		for i := range min(d.stored.Len(), d.original.Len()) {
			for _, inner := range compare(d.key, d.stored.Index(i), d.original.Index(i)) {
				keys = append(keys, inner.tolerances(checks)...)
			}
		}
		return keys
	}
	applies := func(check string) bool { return slices.Contains(toleranceKeys[check], d.key) }
	if hashOf(d.original) != "" && slices.ContainsFunc(checks, applies) {
		return []string{d.key}
	}
	return nil
}

// isValid reports whether the system accepts a changed scenario.
func (s *scenario) isValid() bool {
	if _, err := s.spec.Validate(); err != nil {
		return false
	}
	_, err := s.system.Prepare(s.spec.Clone(), run.Request{Scenario: s.spec.Name, Seed: s.spec.Seed})
	return err == nil
}

// describePins returns the line that names pinned keys. The keys of a table that is pinned as a whole
// appear as that table.
func describePins(keys []string) string {
	var names []string
	for _, key := range keys {
		if table, _, _ := strings.Cut(key, "."); slices.Contains(provokingKeys, table) {
			key = table
		}
		names = append(names, key)
	}
	slices.Sort(names)
	return "Pinned in the stored file, whatever the original says: " + strings.Join(slices.Compact(names), ", ") + "."
}
