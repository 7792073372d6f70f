package program

import (
	"reflect"
	"testing"
)

func TestPlainEventsEqualDecodedEvents(t *testing.T) {
	edits := []string{
		"", " ", "0", "-", ".", "e", ",", ":", `"`, `\`, "\t", "\xff", "[", "]", "{", "}", "null", "99999999999999999999",
		`,"actions":[{"f":"r"}]`, `,"results":[1]`, `,"end":2`, `,"arg":4`, `,"other":1`,
	}
	for _, line := range []string{
		`{"begin":7,"node":"n1","kind":"k","actions":[{"f":"cas","key":"x","arg":-3,"expect":null},{}]}`,
		`{"end":10,"outcome":"ok","error":"no","results":[0,[],{"rows":[["a",[1,2]]]}]}`,
	} {
		if _, ok := plainEvent(line); !ok {
			t.Errorf("%s is not plain", line)
		}
		for at := range len(line) {
			for _, edit := range edits {
				for _, rest := range []string{line[at:], line[at+1:], ""} {
					edited := line[:at] + edit + rest
					got, ok := plainEvent(edited)
					if !ok {
						continue
					}
					if want, err := new(events).decode(edited); err != nil || !reflect.DeepEqual(got, want) {
						t.Fatalf("%s: got %+v, want %+v, %v", edited, got, want, err)
					}
				}
			}
		}
	}
}
