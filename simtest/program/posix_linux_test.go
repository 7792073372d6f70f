package program

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// One program prints the same on Linux and as a guest.
func TestGuestBehavesAsLinux(t *testing.T) {
	soak.Slow(t)
	dir := sharedTempDir(t)
	binary := filepath.Join(dir, "tool")
	if out, err := exec.Command("go", "build", "-o", binary, "./testdata/tool").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	native := exec.Command(binary, "posix")
	native.Dir, native.Env = dir, []string{}
	if os.Geteuid() == 0 { // permissions do not bind root
		const nobody = 65534
		native.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	out, err := native.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	line := regexp.MustCompile(`posix .*`)
	log := output(t, once(t, alone(t, tool("posix")), 1))
	want, got := line.FindAllString(string(out), -1), line.FindAllString(log, -1)
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("after\n%s\nas a guest: %s\non Linux:   %s", strings.Join(want[max(0, i-50):i], "\n"), got[i], want[i])
		}
	}
	if len(got) != len(want) || len(want) < 10 {
		t.Errorf("%d lines as a guest, %d on Linux:\n%s", len(got), len(want), log[max(0, len(log)-4000):])
	}
}

// sharedTempDir returns a directory that any user can fill, also with unreadable directories.
func sharedTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "posix")
	if err == nil {
		err = os.Chmod(dir, 0o777)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				err = os.Chmod(name, 0o700)
			}
			return err
		})
		os.RemoveAll(dir)
	})
	return dir
}

func TestLoopbackListenerRefusesRemoteClients(t *testing.T) {
	soak.Slow(t)
	p := tool("fail")
	p.Env = []string{"LISTEN=127.0.0.1"}
	if v := verdictOf(t, runFile(t, failingFile(p)), "vacuity"); v.Exit() != run.ExitVacuous {
		t.Errorf("%+v", v)
	}
}
