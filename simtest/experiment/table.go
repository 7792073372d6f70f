package experiment

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// table is a decoded TOML table with the keys of a scenario. Only the system under test knows their
// types, and it validates each variant.
type table = map[string]any

// merge returns base with the values of changes. Tables are merged; all other values, including
// lists, are replaced. Neither argument is modified.
func merge(base, changes table) table {
	merged := table{}
	maps.Copy(merged, base)
	for key, value := range changes {
		old, wasTable := merged[key].(table)
		if changed, isTable := value.(table); wasTable && isTable {
			value = merge(old, changed)
		}
		merged[key] = value
	}
	return merged
}

// parseKey splits a dotted TOML key, such as knobs.set."gc.ttl".
func parseKey(text string) (toml.Key, error) {
	meta, err := toml.Decode(text+" = 0", new(table))
	if keys := meta.Keys(); err == nil && len(keys) > 0 && !strings.ContainsAny(text, "\n#") {
		return keys[len(keys)-1], nil
	}
	return nil, fmt.Errorf(`key = %q: write a key of the scenario, such as 'topology.replicas' or 'knobs.set."gc.ttl"'`, text)
}

// withKey returns a copy of t in which a key has the value. A key below a list of tables, such as
// topology.region.nodes, is set in every element.
func withKey(t table, key toml.Key, value any) (table, error) {
	changed := merge(t, nil)
	if len(key) == 1 {
		changed[key[0]] = value
		return changed, nil
	}
	var err error
	if list, ok := tablesOf(t[key[0]]); ok {
		for i := range list {
			if list[i], err = withKey(list[i], key[1:], value); err != nil {
				return nil, err
			}
		}
		changed[key[0]] = list
		return changed, nil
	}
	inner, ok := t[key[0]].(table)
	if !ok && t[key[0]] != nil {
		return nil, fmt.Errorf("%s is not a table, so it has no key %s", key[0], key[1:])
	}
	changed[key[0]], err = withKey(inner, key[1:], value)
	return changed, err
}

// tablesOf returns a copy of a value that is a non-empty list of tables, in either TOML syntax.
func tablesOf(value any) ([]table, bool) {
	if list, ok := value.([]table); ok {
		return slices.Clone(list), len(list) > 0
	}
	elements, _ := value.([]any)
	var list []table
	for _, e := range elements {
		t, ok := e.(table)
		if !ok {
			return nil, false
		}
		list = append(list, t)
	}
	return list, len(list) > 0
}

// flatten adds the values of a table to a map, as text and by their dotted keys.
func flatten(into map[string]string, path toml.Key, t table) {
	for name, value := range t {
		key := append(slices.Clip(path), name)
		if inner, ok := value.(table); ok {
			flatten(into, key, inner)
		} else {
			into[key.String()] = formatValue(value)
		}
	}
}

// formatValue returns a TOML value as text for people.
func formatValue(value any) string {
	var parts []string
	switch v := value.(type) {
	case table:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, key+" = "+formatValue(v[key]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case []table:
		for _, e := range v {
			parts = append(parts, formatValue(e))
		}
	case []any:
		for _, e := range v {
			parts = append(parts, formatValue(e))
		}
	default:
		return fmt.Sprint(v)
	}
	return "[" + strings.Join(parts, "; ") + "]"
}

// slug returns text in the alphabet of scenario names: lower-case letters, digits and dashes.
func slug(text string) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	return strings.Join(words, "-")
}
