package crash_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/crash"
	"simulacrum/simtest/program/testdata/portable"
)

// The processor is the one difference that a guest still shows.
const inSimulator = runtime.GOARCH == "wasm"

// fileStep is what a workload does between its write and its acknowledgement.
type fileStep func(*os.File) error

func bySide(simulated, native fileStep) fileStep {
	if inSimulator {
		return simulated
	}
	return native
}

// checkStep tests the first write to an empty file.
func checkStep(t testing.TB, step fileStep) {
	o := crash.Options{Survives: crash.PowerLoss, Errors: crash.NoErrors, Schedules: 1, States: 1}
	o.Setup = func(dir string) error { return os.WriteFile(filepath.Join(dir, "file"), nil, 0o644) }
	work := func(p *crash.Process) error {
		f, err := os.OpenFile(filepath.Join(p.Dir, "file"), os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = f.WriteString("x")
		err = errors.Join(err, step(f), f.Close())
		p.Ack("x")
		return err
	}
	crash.Check(t, o, work, func(p *crash.Process) error {
		text, err := os.ReadFile(filepath.Join(p.Dir, "file"))
		if len(p.Acked()) > 0 && string(text) != "x" {
			return errors.New("lost")
		}
		return err
	})
}

func TestComparisonWithLinux(t *testing.T) {
	soak.Slow(t)
	const same, unknown, violation = "on Linux: the workload makes the same syncs", "crash test: unknown", "crash test: violation"
	sync := (*os.File).Sync
	hint := func(f *os.File) error { return syscall.SyncFileRange(int(f.Fd()), 0, 0, 0) }
	fail := func(*os.File) error { return os.ErrInvalid }
	lock := func(f *os.File) error { return errors.Join(syscall.Flock(int(f.Fd()), syscall.LOCK_EX), f.Sync()) }
	substitute := func(*os.File) error {
		_ = portable.MakeQueue()
		return nil
	}
	for _, c := range []struct {
		name string
		step fileStep
		want []string
	}{
		{"GOOS", map[string]fileStep{"linux": lock}[runtime.GOOS], []string{ok, same}},
		{"bug on both", hint, []string{violation, "confirmed that the recovery fails on this state", same}},
		{"bug on Linux", bySide(sync, hint), []string{unknown, "only the simulator makes the call sync data/file"}},
		{"bug in the simulator", bySide(hint, sync), []string{unknown, "only Linux makes the call sync data/file"}},
		{"lock on Linux", bySide(sync, lock), []string{unknown, "only Linux makes the call lock data/file"}},
		{"fails in the simulator", bySide(fail, sync), []string{unknown, "natively: it passes"}},
		{"portable code", bySide(substitute, hint), []string{unknown, "portable has portable code in place of queue_linux.go"}},
		{"fails on Linux", bySide(sync, fail), []string{unknown, "work fails there without any crash"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			result := &capture{TB: t}
			checkStep(result, c.step)
			if strings.Contains(result.report, "nothing was compared: this machine cannot") {
				t.Skip("this machine cannot record system calls")
			}
			matchReport(t, result.report, c.want...)
		})
	}
}
