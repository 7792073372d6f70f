//go:build unix

package serve

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"simulacrum/internal/app/outside"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/live"
	"simulacrum/simtest/run"
)

// terminator sends SIGTERM to the process when serve has printed its addresses.
type terminator struct{ strings.Builder }

func (w *terminator) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), "a fault") {
		if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
			return 0, err
		}
	}
	return w.Builder.Write(p)
}

func TestSIGTERMEndsSessionInNewFolder(t *testing.T) {
	dir := t.TempDir()
	earlier := filepath.Join(dir, "live-1", live.LogFile)
	if err := os.Mkdir(filepath.Dir(earlier), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(earlier, []byte("earlier"), 0o600); err != nil {
		t.Fatal(err)
	}
	out := &terminator{}
	if code := Main(&output.Console{Out: out, Err: out, Now: time.Now}, []string{"-listen", "127.0.0.1:0", "-out", dir}); code != run.ExitOK {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	if data, _ := os.ReadFile(earlier); string(data) != "earlier" {
		t.Errorf("the earlier recording now has %q", data)
	}
	inputs, err := outside.Read(filepath.Join(dir, "live-1.2", live.LogFile))
	if err != nil || len(inputs) != 1 || inputs[0].Kind != outside.End {
		t.Errorf("the new recording has %v, %v", inputs, err)
	}
}
