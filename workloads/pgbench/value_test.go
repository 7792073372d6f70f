package pgbench

import "testing"

func TestLargeVariablesAreDoublesOnlyIfSpelledSo(t *testing.T) {
	for text, isDouble := range map[string]bool{"99999999999999999999.5": true, "99999999999999999999e0": true, "99999999999999999999": false} {
		if got, ok := (value{kind: kindText, text: text}).typed(); ok != isDouble || ok && got != doubleValue(1e20) {
			t.Errorf("%s: got %v, %t", text, got, ok)
		}
	}
}
