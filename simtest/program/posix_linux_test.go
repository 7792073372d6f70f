package program

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

// One program prints the same on Linux and as a guest.
func TestGuestBehavesAsLinux(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "tool")
	if out, err := exec.Command("go", "build", "-o", binary, "./testdata/tool").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	native := exec.Command(binary, "posix")
	native.Dir, native.Env = t.TempDir(), []string{}
	out, err := native.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	line := regexp.MustCompile(`posix .*`)
	want, got := line.FindAllString(string(out), -1), line.FindAllString(output(t, once(t, alone(t, tool("posix")), 1)), -1)
	if !slices.Equal(got, want) || len(want) < 10 {
		t.Errorf("as a guest:\n%s\non Linux:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestLoopbackListenerRefusesRemoteClients(t *testing.T) {
	p := tool("fail")
	p.Env = []string{"LISTEN=127.0.0.1"}
	if v := verdictOf(t, runFile(t, failingFile(p)), "vacuity"); v.Exit() != run.ExitVacuous {
		t.Errorf("%+v", v)
	}
}
