package smith

import "testing"

func TestUnsupportedValue(t *testing.T) {
	for message, want := range map[string]bool{
		"removing elements is not supported for multidimensional arrays": true,
		`unit "hour" not supported for type date`:                        true,
		"function ts_rank is not supported":                              false,
	} {
		if got := UnsupportedValue("0A000", message); got != want || UnsupportedValue("XX000", message) {
			t.Errorf("%q: got %v", message, got)
		}
	}
}
