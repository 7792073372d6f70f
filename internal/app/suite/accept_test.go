package suite

import (
	"testing"

	"simulacrum/internal/app/inject"
)

func TestPartlyAcceptedDuplicate(t *testing.T) {
	d := inject.Duplicate{Name: "INSERT log; INSERT payments #123456"}
	for pattern, want := range map[string]bool{"twice: INSERT log": false, "twice": true, "INSERT log; INSERT payments": true, "other": false} {
		if got := (&Config{Accept: []string{pattern}}).acceptsDuplicate(d); got != want {
			t.Errorf("%q: got %v", pattern, got)
		}
	}
}
