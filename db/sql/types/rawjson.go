package types

import "strings"

// RawJSONFamily is the family of PostgreSQL's type json. Like CITextFamily it follows NumFamilies.
const RawJSONFamily = CITextFamily + 1

// RawJSONType is PostgreSQL's type json. Named does not return it, because the name means JSONB
// outside the PostgreSQL dialect.
var RawJSONType = &Type{Family: RawJSONFamily, OID: OIDJSON}

// RawJSON is a value of the type json: valid JSON text that keeps its white space, the order of its
// keys and its duplicate keys. SQL cannot compare such values; Compare orders them by their text.
type RawJSON string

// Family implements Datum.
func (RawJSON) Family() Family { return RawJSONFamily }

// ParseRawJSON checks the syntax of s. Unlike ParseJSON it accepts any number and any \u escape.
func ParseRawJSON(s string) (RawJSON, error) {
	_, err := (&jsonParser{s: s, syntaxOnly: true}).parse()
	return RawJSON(s), err
}

const jsonSpace = " \t\n\r"

// Trimmed returns j without the white space around it.
func (j RawJSON) Trimmed() RawJSON { return RawJSON(strings.Trim(string(j), jsonSpace)) }

// Kind returns the kind of the outermost value.
func (j RawJSON) Kind() JSONKind {
	switch byteAt(string(j.Trimmed()), 0) {
	case '{':
		return JSONObject
	case '[':
		return JSONArray
	case '"':
		return JSONString
	case 't':
		return JSONTrue
	case 'f':
		return JSONFalse
	case 'n':
		return JSONNull
	}
	return JSONNumber
}

// Text returns the content of a string, and the JSON text of other values. It fails for an escape
// that text cannot represent.
func (j RawJSON) Text() (string, error) {
	if j.Kind() != JSONString {
		return string(j.Trimmed()), nil
	}
	s, err := ParseJSON(string(j))
	if err != nil {
		return "", err
	}
	return s.Str, nil
}

// Items returns the elements of an array, or the keys and values of an object in turn. It returns
// nil for a scalar.
func (j RawJSON) Items() (items []RawJSON) {
	j = j.Trimmed()
	depth, start := 0, 1
	emit := func(end int) {
		if item := j[start:end].Trimmed(); item != "" {
			items = append(items, item)
		}
		start = end + 1
	}
	for i := 0; i < len(j); i++ {
		switch j[i] {
		case '"':
			for i++; i < len(j) && j[i] != '"'; i++ {
				if j[i] == '\\' {
					i++
				}
			}
		case '[', '{':
			depth++
		case ']', '}':
			if depth--; depth == 0 {
				emit(i)
			}
		case ',', ':':
			if depth == 1 {
				emit(i)
			}
		}
	}
	return items
}

// Field returns the last value of a key in an object, or "" if there is none.
func (j RawJSON) Field(key string) (value RawJSON, err error) {
	if j.Kind() != JSONObject {
		return "", nil
	}
	items := j.Items()
	for i := 0; i+1 < len(items); i += 2 {
		name, err := items[i].Text()
		if err != nil {
			return "", err
		}
		if name == key {
			value = items[i+1]
		}
	}
	return value, nil
}

// At returns an element of an array, or "" if there is none. Negative indexes count from the end.
func (j RawJSON) At(i int) RawJSON {
	if j.Kind() != JSONArray {
		return ""
	}
	items := j.Items()
	if i < 0 {
		i += len(items)
	}
	if i < 0 || i >= len(items) {
		return ""
	}
	return items[i]
}
