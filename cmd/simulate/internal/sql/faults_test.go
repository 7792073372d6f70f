package sql

import (
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// TestKnownFaults runs the inputs that earlier versions got wrong.
func TestKnownFaults(t *testing.T) {
	soak.Slow(t)
	files, _ := filepath.Glob("testdata/faults/*.test")
	if len(files) == 0 {
		t.Fatal("testdata/faults has no tests")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			got, code := simulate("", "-test", "-nodes", "1", file)
			if code != 0 || !strings.HasSuffix(got, " 0 failed, 0 unsupported\n") {
				t.Errorf("exit code %d\n%s", code, got)
			}
		})
	}
}
