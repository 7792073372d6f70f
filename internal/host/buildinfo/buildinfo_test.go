package buildinfo

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

func TestExecutableIsNotReadInFull(t *testing.T) {
	fast, err := Executable()
	whole, _ := HashFile(os.Args[0])
	if err != nil || len(fast) != len(whole) || fast == whole {
		t.Errorf("the hash %q does not come from the build ID: %v", fast, err)
	}
}

func TestConstantBuildIDIsNotTrusted(t *testing.T) {
	hashOf := func(code string) string {
		name := filepath.Join(t.TempDir(), "program")
		if err := os.WriteFile(name, []byte(`Go build ID: "redacted"`+code), 0o666); err != nil {
			t.Fatal(err)
		}
		hash, _ := HashExecutable(name)
		return hash
	}
	if hashOf("a") == hashOf("b") {
		t.Error("two programs have one hash")
	}
}

func TestCommitOf(t *testing.T) {
	soak.Needs(t, "git")
	// A hook sets these variables, with which git would commit to the checkout.
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "GIT_") {
			t.Setenv(name, "") // restores it after the test
			os.Unsetenv(name)
		}
	}
	for edit, modified := range map[string]bool{"echo >untracked": false, "echo b >>file": true} {
		cmd := exec.Command("sh", "-ec", "git init -q; echo a >file; git add file; git -c user.name=a -c user.email=a@example.com commit -qm a; git rev-parse HEAD; "+edit)
		cmd.Dir = t.TempDir()
		head, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		if c := CommitOf(cmd.Dir); c.Hash == "" || !strings.HasPrefix(string(head), c.Hash) || c.Modified != modified {
			t.Errorf("after %s: %+v, and the commit is %s", edit, c, head)
		}
	}
}
