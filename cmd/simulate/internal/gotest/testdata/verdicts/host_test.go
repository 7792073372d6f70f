package verdicts

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The tests in this file run in a module that testHost writes.

func TestHostCommand(*testing.T) { exec.Command("go").Run() }
func TestHostSelf(*testing.T)    { exec.Command("/"+os.Args[0], "-h").Run() }
func TestHostGlob(*testing.T)    { filepath.Glob("../fixtures/*") }

func init() {
	if os.Getenv("PROBE") != "" {
		exec.Command("go").Run()
	}
}

func TestHostSkips(t *testing.T) { t.Skip(exec.Command("go").Run()) }

func TestHostAbsent(*testing.T) {
	exec.LookPath("go")
	exec.Command("no-such-helper").Run()
	os.Stat("../no-such-file")
	os.Remove("old")
	os.Stat("old")
}

func TestHostOutside(t *testing.T) {
	name, _ := filepath.Abs("../fixtures/a")
	if _, err := os.ReadFile(name); err != nil {
		t.Fatal(err)
	}
}

func TestHostExecutable(t *testing.T) {
	name, _ := os.Executable()
	if _, err := os.Stat(name); err != nil {
		t.Fatal(err)
	}
}

func TestHostTimes(t *testing.T) {
	old, _ := os.Stat("old")
	if old.ModTime().Unix() != 1e9 {
		t.Fail()
	}
}

func TestHostBug(t *testing.T) {
	old, _ := os.Stat("old")
	t.Fatal(old.ModTime())
}
