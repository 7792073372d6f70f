package suites

import (
	"os"
	"path/filepath"
	"testing"
)

// outcome stands in for a test, and ends Path at its first skip or failure.
type outcome struct{ testing.TB }

func (outcome) Skipf(string, ...any) { panic("skipped") }
func (outcome) Fatal(...any)         { panic("failed") }

func TestPath(t *testing.T) {
	root := t.TempDir()
	suite := filepath.Join(root, "data", "sql")
	if err := os.MkdirAll(suite, 0o777); err != nil {
		t.Fatal(err)
	}
	t.Chdir(root)
	for _, c := range []struct{ variable, name, want string }{
		{root, "sql", suite},
		{root, "histories", "skipped"},
		{"", "sql", "skipped"},
		{suite, "sql", "failed"},
		{".", "sql", "failed"}, // each package's tests run in another folder
	} {
		t.Setenv(Variable, c.variable)
		got := func() (result string) {
			defer func() {
				if ended, ok := recover().(string); ok {
					result = ended
				}
			}()
			return Path(outcome{t}, c.name)
		}()
		if got != c.want {
			t.Errorf("%s=%s, suite %s: %s, want %s", Variable, c.variable, c.name, got, c.want)
		}
	}
}
