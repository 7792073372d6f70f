package crash_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/crash"
)

var unwrapped = flag.Bool("unwrapped", false, "let the crash tests fail, instead of checking their reports")

func init() {
	crash.SetOutDir(func(t testing.TB) string {
		if *unwrapped { // the printed states must outlive the test
			return os.TempDir()
		}
		return t.TempDir()
	})
}

// capture keeps the report of a crash test.
type capture struct {
	testing.TB
	report string
	failed bool
}

func (c *capture) Log(args ...any) { c.report = fmt.Sprint(args...) }

func (c *capture) Error(args ...any) {
	c.Log(args...)
	c.failed = true
}

var savedState = regexp.MustCompile(`SIMULACRUM_CRASH_STATE='?(.*?)'? go test`)

// matchReport checks that a report has some texts in order.
func matchReport(t *testing.T, report string, want ...string) {
	t.Helper()
	rest, found := report, false
	for _, text := range want {
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("no %q in:\n%s", text, report)
		}
	}
}

// quick matches the cases that run by default. Each takes about half a second.
var quick = regexp.MustCompile(`^Test(Log/(no_sync|second_crash)$|FailedCalls/(read|stale_cache)$|OwnWorkload/correct|MappedFile/not|ReusedSpace/unsynced|OneFindingForEachBug/incidental|GroupCommit|NoWrongPass/(no_|outside|limit))`)

// expect runs a crash test as a subtest, and checks its report.
func expect(t *testing.T, name string, check func(testing.TB), want ...string) {
	t.Run(name, func(t *testing.T) {
		soak.Slow(t)
		if *unwrapped {
			check(t)
			return
		}
		if !quick.MatchString(t.Name()) {
			soak.Only(t)
		}
		c := &capture{TB: t}
		check(c)
		matchReport(t, c.report, want...)
		if c.failed == (want[0] == ok) {
			t.Errorf("failed = %t:\n%s", c.failed, c.report)
		}
	})
}

const ok, oneCause, confirmed = "crash test: ok", "from 1 cause", "natively: confirmed that the recovery fails on this state, in the same way"

func small(changes ...func(*crash.Options)) crash.Options {
	o := crash.Options{Survives: crash.PowerLoss, Operations: 2, MaxValueSize: 100, Schedules: 1, States: 60}
	for _, change := range changes {
		change(&o)
	}
	return o
}

func onlyKill(o *crash.Options) { o.Survives = crash.Kill }
func onlyExt4(o *crash.Options) { o.FileSystem = crash.Ext4 }
func restarts(o *crash.Options) { o.Errors = crash.RestartAfterError }
func longer(o *crash.Options)   { o.Operations, o.States = 10, 10 }
func ownWork(o *crash.Options)  { o.Operations, o.MaxValueSize = 0, 0 }
func defaults(o *crash.Options) { *o = crash.Options{Survives: crash.PowerLoss} }

func logWith(b bug, changes ...func(*crash.Options)) func(testing.TB) {
	return func(t testing.TB) { crash.CheckLog(t, small(changes...), b.openLog) }
}

func TestLog(t *testing.T) {
	expect(t, "correct", logWith(""), ok, "kill", "all 6")
	expect(t, "no sync", logWith("no sync", longer), oneCause, "after a power loss, on any file system", "LOST write data/log", "bytes at 0 ",
		"missing: a sync of data/log after the write at journal_test.go:", "before the acknowledgement", confirmed, "%)",
		"never ran", "j.file.Sync in crash.journal.add")
	expect(t, "no sync and only kills", logWith("no sync", onlyKill), ok, "not tested: a power loss")
	expect(t, "no directory sync", logWith("no directory sync"), oneCause, "only as POSIX permits", "a sync of the directory data", confirmed)
	expect(t, "no directory sync on ext4", logWith("no directory sync", onlyExt4), ok)
	expect(t, "torn tail", logWith("keeps a torn tail"), oneCause, "work after the recovery fails: after a restart", "TORN", confirmed)
	expect(t, "second crash", logWith("repairs in place"), "after a power loss and a kill", "truncate data/log to 0", confirmed)
	expect(t, "power loss after a kill", logWith("syncs only a new name"), "after a kill and a power loss", "or in the recovery", confirmed)
	expect(t, "failed sync", logWith("ignores a failed sync"), oneCause, "after a failed sync and a power loss", confirmed)
	expect(t, "short write", logWith("continues after an error", onlyKill), "after a short write", "RestartAfterError", confirmed)
	expect(t, "short write and restart", logWith("continues after an error", onlyKill, restarts), ok)
	expect(t, "panic", logWith("panics"), oneCause, "panic: torn", "in crash_test.openJournal", confirmed)
}

func TestAtFullSize(t *testing.T) {
	expect(t, "log", logWith("", defaults), ok)
	expect(t, "queue", func(t testing.TB) { crash.CheckQueue(t, small(defaults), bug("").openQueue) }, ok)
	expect(t, "file", func(t testing.TB) { crash.CheckFile(t, small(defaults), crash.File{Write: bug("").replace}) }, ok)
	expect(t, "hang", logWith("hangs"), "the process hangs", "openJournal", confirmed)
}

func TestQueue(t *testing.T) {
	queue := func(redelivers bool) func(testing.TB) {
		return func(t testing.TB) {
			crash.CheckQueue(t, small(longer), func(dir string) (crash.Queue, error) {
				q, err := bug("no sync of a pop").openQueue(dir)
				q.Redelivers = redelivers
				return q, err
			})
		}
	}
	expect(t, "once", queue(false), "is back", confirmed)
	expect(t, "redelivers", queue(true), ok)
}

func TestFile(t *testing.T) {
	file := func(b bug, mayRevert bool) func(testing.TB) {
		return func(t testing.TB) {
			crash.CheckFile(t, small(func(o *crash.Options) { o.States = 10 }), crash.File{Write: b.replace, MayRevert: mayRevert})
		}
	}
	expect(t, "not durable", file("no directory sync", false), "on any file system", "LOST rename", confirmed)
	expect(t, "may revert", file("no directory sync", true), ok)
	expect(t, "removes first", file("removes first", true), oneCause, "after a kill", "the file is missing", confirmed)
	expect(t, "reuses a draft", file("reuses a draft", false), oneCause, "work after the recovery fails", confirmed)
}

// inJournal returns a callback that opens a journal.
func inJournal(b bug, use func(*crash.Process, *journal) error) func(*crash.Process) error {
	return func(p *crash.Process) error {
		j, err := openJournal(p.Dir, b)
		if err != nil {
			return err
		}
		return errors.Join(use(p, j), j.file.Close())
	}
}

func addOne(p *crash.Process, j *journal) error {
	entry := fmt.Sprint("round ", p.Round)
	if err := j.add([]byte(entry)); err != nil {
		return err
	}
	p.Ack(entry)
	return nil
}

func hasAcked(p *crash.Process, j *journal) error {
	for _, want := range p.Acked() {
		if !slices.ContainsFunc(j.entries, func(entry []byte) bool { return string(entry) == want }) {
			return fmt.Errorf("lost %q", want)
		}
	}
	return nil
}

func own(b bug, work, verify func(*crash.Process, *journal) error) func(testing.TB) {
	return func(t testing.TB) { crash.Check(t, small(ownWork), inJournal(b, work), inJournal(b, verify)) }
}

func TestOwnWorkload(t *testing.T) {
	expect(t, "correct", own("", addOne, hasAcked), ok)
	expect(t, "work repairs", own("keeps its offset", addOne, hasAcked), "the restart after more work fails", confirmed)
	expect(t, "retries on a full disk", own("", func(p *crash.Process, j *journal) error {
		for tries := 0; os.WriteFile(filepath.Join(p.Dir, "scratch"), nil, 0o644) != nil; tries++ {
			time.Sleep(time.Millisecond)
			if tries == 100 {
				p.Ack("the host has let it retry for too long")
			}
		}
		return addOne(p, j)
	}, hasAcked), ok)
	expect(t, "second call", func(t testing.TB) {
		own("", addOne, hasAcked)(t)
		own("no sync", addOne, hasAcked)(t)
	}, oneCause)
	expect(t, "t.Fatal", func(t testing.TB) {
		own("no sync", addOne, func(p *crash.Process, j *journal) error {
			if err := hasAcked(p, j); err != nil {
				t.Fatal(err)
			}
			return nil
		})(t)
	}, `lost "round 0"`, confirmed)
	expect(t, "only simulated", own("no sync", addOne, func(p *crash.Process, j *journal) error {
		if runtime.GOARCH != "wasm" {
			return nil
		}
		return hasAcked(p, j)
	}), "NOT CONFIRMED")
}

// A write that arrives during another goroutine's sync is not covered by it.
func TestGroupCommit(t *testing.T) {
	work := func(p *crash.Process, j *journal) error {
		var syncing sync.WaitGroup
		syncing.Go(func() { _ = j.file.Sync() })
		for start := time.Now(); time.Since(start) < 20*time.Microsecond; {
			runtime.Gosched()
		}
		err := j.add([]byte("entry"))
		syncing.Wait()
		p.Ack("entry")
		return err
	}
	expect(t, "late write", func(t testing.TB) {
		o := crash.Options{Survives: crash.PowerLoss, Errors: crash.NoErrors, Schedules: 8, States: 1}
		crash.Check(t, o, inJournal("no sync", work), inJournal("", hasAcked))
	}, "LOST write data/log", confirmed)
}

func TestNoWrongPass(t *testing.T) {
	nothing := func(*crash.Process, *journal) error { return nil }
	after := func(step func() error) func(*crash.Process, *journal) error {
		return func(p *crash.Process, j *journal) error { return errors.Join(step(), addOne(p, j)) }
	}
	subprocess := func() error { return exec.Command("true").Run() }
	expect(t, "no ack", own("", nothing, hasAcked), "vacuous: nothing was acknowledged")
	expect(t, "no verification", own("", addOne, nothing), "vacuous: verify accepts")
	expect(t, "no files", func(t testing.TB) {
		ack := func(p *crash.Process) error {
			p.Ack("x")
			return nil
		}
		crash.Check(t, small(ownWork), ack, ack)
	}, "vacuous: the workload leaves the folder")
	expect(t, "outside", func(t testing.TB) {
		name := filepath.Join(t.TempDir(), "elsewhere")
		own("", after(func() error { return os.WriteFile(name, []byte("x"), 0o644) }), hasAcked)(t)
	}, "unknown", "outside of it", "elsewhere")
	expect(t, "reads its sources", own("", after(func() error { return syncPath("doc.go") }), hasAcked), ok)
	expect(t, "limit", own("", after(subprocess), hasAcked), "unknown", "a subprocess")
	expect(t, "ignored limit", own("no sync", after(func() error {
		_ = subprocess()
		return nil
	}), hasAcked), "unknown", "a limit of the simulator may be the cause")
	expect(t, "broken", own("", after(func() error { return os.ErrInvalid }), hasAcked), "work fails without any crash")
	expect(t, "not reached", func(t testing.TB) {
		if runtime.GOARCH == "wasm" {
			t.Skip()
		}
		own("", addOne, hasAcked)(t)
	}, "unknown", "does not reach this call")
}

func TestSavedState(t *testing.T) {
	soak.Only(t)
	t.Setenv("TMPDIR", t.TempDir())
	const test = "-test.run=TestLog/torn_tail"
	report, _ := exec.Command(os.Args[0], test, "-unwrapped").CombinedOutput()
	matchReport(t, string(report), "repeat: ", "-unwrapped")
	repeat := exec.Command(os.Args[0], test, "-unwrapped")
	repeat.Env = append(os.Environ(), "SIMULACRUM_CRASH_STATE="+string(savedState.FindSubmatch(report)[1]))
	report, _ = repeat.CombinedOutput()
	matchReport(t, string(report), "--- FAIL", "crash: from ", "is missing")
}
