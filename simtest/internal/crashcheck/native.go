package crashcheck

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/simtest/internal/crashwire"
	"simulacrum/simtest/run"
)

const (
	// A native process hangs if it takes hangFactor times as long as without a crash, and minPatience more.
	minPatience = 5 * time.Second
	maxPatience = 2 * time.Minute
)

// nativeRunner runs the test binary as an ordinary program, on real files.
type nativeRunner struct {
	*checker
	executable, scratch string
	patience            time.Duration
}

// newNativeRunner builds the binary if necessary. It returns an error unless a state without a crash
// passes, since a failure would then confirm nothing.
func (c *checker) newNativeRunner(scratch string) (*nativeRunner, error) {
	n := &nativeRunner{c, c.Executable, scratch, maxPatience}
	if n.executable == "" {
		n.executable = filepath.Join(scratch, "native.test")
		build := exec.Command("go", "test", "-c", "-vet=off", "-tags="+c.Tags, "-o", n.executable, ".")
		build.Dir = c.Dir
		if output, err := build.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("go test -c: %w\n%s", err, output)
		}
	}
	start := time.Now()
	o, err := n.tryState(c.runs[0].end(), crashwire.Recover)
	if err == nil && o.message != "" {
		err = fmt.Errorf("%s fails there without any crash: %s", o.stage(), o.message)
	}
	n.patience = minPatience + hangFactor*time.Since(start)
	return n, err
}

// tryState runs the processes that follow a state, and returns the outcome of the last.
func (n *nativeRunner) tryState(s state, role crashwire.Role) (*outcome, error) {
	root, err := os.MkdirTemp(n.scratch, "state")
	if err != nil {
		return nil, err
	}
	if err := s.tree().Export(root); err != nil {
		return nil, err
	}
	request := s.nextRequest(role)
	o, err := n.runProcess(root, &request)
	if err != nil || o.message != "" {
		return o, err
	}
	request.Role = crashwire.Verify
	request.Round++
	return n.runProcess(root, &request)
}

// runProcess runs one process, and adds to the request's journal.
func (n *nativeRunner) runProcess(root string, request *crashwire.Request) (*outcome, error) {
	requestFile, eventsFile := filepath.Join(n.scratch, "request"), filepath.Join(n.scratch, "events")
	if err := errors.Join(os.WriteFile(requestFile, request.Encode(), 0o666), os.WriteFile(eventsFile, nil, 0o666)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), n.patience)
	defer cancel()
	o := &outcome{role: request.Role, root: root}
	cmd := exec.CommandContext(ctx, n.executable, n.args(n.call.Test)...)
	cmd.Dir = n.Dir
	cmd.Env = slices.Concat(cmd.Environ(), n.Env, protocolEnv(requestFile, eventsFile, root), []string{"TMPDIR=" + n.scratch})
	cmd.Stdout, cmd.Stderr = o, o
	cmd.WaitDelay = time.Second
	if err := cmd.Run(); cmd.ProcessState == nil {
		return nil, err
	}
	events, err := os.ReadFile(eventsFile)
	for line := range strings.Lines(string(events)) {
		e := crashwire.ParseEvent(line)
		o.observe(e)
		if e.InJournal() {
			request.Journal = append(request.Journal, e)
		}
	}
	if ctx.Err() != nil {
		o.fail(hangMessage)
	}
	o.failWithOutput(cmd.ProcessState.String())
	return o, err
}

// confirm reports whether an example fails natively too, with the line for the report.
func (n *nativeRunner) confirm(e example) (confirmed bool, text string) {
	o, err := n.tryState(e.state, e.entry)
	switch {
	case err != nil:
		return false, "NOT TRIED: " + err.Error()
	case o.message == "":
		return false, "NOT CONFIRMED: the store recovers and continues; the failure may need a certain schedule"
	case !o.started, o.message == hangMessage && !strings.HasPrefix(e.message, hangMessage):
		return false, "NOT CONFIRMED: " + o.message
	case o.symptom() == e.symptom():
		return true, "confirmed, it fails in the same way"
	}
	return true, fmt.Sprintf("confirmed, but differently: %s fails: %s", o.stage(), o.message)
}

var unsafeInName = regexp.MustCompile(`\W+`)

// save writes the state of an example to a folder, and returns the command that recovers from it.
func (c *checker) save(e example) (command string, err error) {
	key, request := e.key(), e.nextRequest(e.entry)
	id := uint32(key.files ^ key.journal ^ request.Seed + uint64(c.call.Index))
	dir, err := filepath.Abs(filepath.Join(c.OutDir, "simulate-out", "crash", fmt.Sprintf("%.100s-%08x", unsafeInName.ReplaceAllString(c.call.Test, "-"), id)))
	if err != nil {
		return "", err
	}
	words := []string{crashwire.StateVariable + "=" + run.Quote(dir), "go", "test", "-C", run.Quote(c.Dir), "-run", run.Quote(runPattern(c.call.Test))}
	if c.Tags != "" {
		words = append(words, run.Quote("-tags="+c.Tags))
	}
	for _, arg := range c.userArgs() {
		words = append(words, run.Quote(arg))
	}
	err = errors.Join(os.RemoveAll(dir), e.tree().Export(dir), os.WriteFile(filepath.Join(dir, crashwire.RequestFile), request.Encode(), 0o666))
	return strings.Join(words, " "), err
}
