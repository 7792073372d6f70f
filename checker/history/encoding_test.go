package history

import (
	"strings"
	"testing"
)

// Read as one line, such a log would be a history of one operation, and pass every check.
func TestOtherEncodingsAreRefused(t *testing.T) {
	const log = "INFO jepsen.util: 0\t:invoke\t:write\t3\nINFO jepsen.util: 0\t:ok\t:write\t3\n"
	for text, remedy := range map[string]string{
		strings.ReplaceAll(log, "\n", "\r"):          "with LF or CR LF",
		strings.Join(strings.Split(log, ""), "\x00"): "as UTF-8",
	} {
		if _, err := NewText(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), remedy) {
			t.Errorf("%q: got %v, want the advice to save it %s", text, err, remedy)
		}
	}
}
