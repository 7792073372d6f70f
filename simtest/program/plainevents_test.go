package program

import (
	"reflect"
	"testing"
)

var plainLines = []string{
	`{"begin":7,"node":"n1","kind":"k","actions":[{"f":"cas","key":"x","arg":-3,"expect":null},{}]}`,
	`{"end":10,"outcome":"ok","error":"no","results":[0,[],{"rows":[["a",[1,2]]]}]}`,
}

// checkPlainEvent fails if plainEvent accepts a line and package json has another result.
func checkPlainEvent(t *testing.T, line string) {
	got, ok := plainEvent(line)
	if !ok {
		return
	}
	if want, err := new(events).decode(line); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("%s: got %+v, want %+v, %v", line, got, want, err)
	}
}

func FuzzPlainEvent(f *testing.F) {
	for _, line := range plainLines {
		f.Add(line)
	}
	f.Fuzz(checkPlainEvent)
}

func TestPlainEventsEqualDecodedEvents(t *testing.T) {
	edits := []string{
		"", " ", "0", "-", ".", "e", ",", ":", `"`, `\`, "\t", "\xff", "[", "]", "{", "}", "null", "99999999999999999999",
		`,"actions":[{"f":"r"}]`, `,"results":[1]`, `,"end":2`, `,"arg":4`, `,"other":1`,
	}
	for _, line := range plainLines {
		if _, ok := plainEvent(line); !ok {
			t.Errorf("%s is not plain", line)
		}
		for at := range len(line) {
			for _, edit := range edits {
				for _, rest := range []string{line[at:], line[at+1:], ""} {
					checkPlainEvent(t, line[:at]+edit+rest)
				}
			}
		}
	}
}
