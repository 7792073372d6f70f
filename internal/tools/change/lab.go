package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"simulacrum/internal/host/source"
	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/change/hunks"
	"simulacrum/internal/tools/change/hunt"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
	simrun "simulacrum/simtest/run"
)

const (
	workerPackage = "./internal/tools/change/worker"
	tapFolder     = "internal/tools/change/tap"
)

// lab implements hunt.Lab. Each run has a process to itself, since changed code may crash or hang it.
type lab struct {
	change    *hunks.Change
	dir       string
	switches  bool
	scenarios []trial.Scenario

	mu       sync.Mutex
	programs map[string]func() (string, error) // the path of each, by its old hunks
	idle     map[string][]*worker              // by that path
}

// openLab builds the changed program, with the base's code in it if that is possible.
func openLab(change *hunks.Change) (*lab, error) {
	module, err := table.Output(".", "go", "list", "-m")
	if err != nil {
		return nil, err
	}
	tap := string(bytes.TrimSpace(module)) + "/" + tapFolder
	l := &lab{change: change, programs: map[string]func() (string, error){}, idle: map[string][]*worker{}}
	if l.dir, err = os.MkdirTemp("", "change"); err != nil {
		return nil, err
	}
	var program string
	if change.CanSwitch() {
		var sources hunks.Sources
		if sources, err = change.Switched(tap); err == nil {
			program, err = l.build(sources)
		}
		l.switches = err == nil
	}
	if !l.switches {
		if program, err = l.build(change.Counted(tap)); err != nil {
			l.close()
			return nil, usageError{err}
		}
	}
	w, err := startWorker(program)
	if err != nil {
		l.close()
		return nil, err
	}
	l.scenarios, l.switches, l.idle[program] = w.Scenarios, l.switches && !w.UsedEarly, []*worker{w}
	l.programs[fmt.Sprint([]int{})] = func() (string, error) { return program, nil }
	return l, nil
}

// build returns the path of a worker with some replaced sources.
func (l *lab) build(sources hunks.Sources) (string, error) {
	defer status.Begin("building").End()
	dir, err := os.MkdirTemp(l.dir, "")
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name, text := range sources {
		if replace[filepath.FromSlash(name)] = ""; text == "" {
			continue
		}
		written := filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(written, []byte(text), 0o666); err != nil {
			return "", err
		}
		replace[filepath.FromSlash(name)] = written
	}
	program := filepath.Join(dir, "worker")
	return program, patch.WithOverlay(dir, "worker", replace, func(flags []string) error {
		return source.BuildCommand(".", workerPackage, program, flags...)
	})
}

// Switches implements hunt.Lab.
func (l *lab) Switches() bool { return l.switches }

// programWithout returns the path of a program that has the base's version of some hunks.
func (l *lab) programWithout(old []int) (string, error) {
	key := fmt.Sprint(old)
	l.mu.Lock()
	if l.programs[key] == nil {
		l.programs[key] = sync.OnceValues(func() (program string, err error) {
			sources, err := l.change.Without(old)
			if err == nil {
				program, err = l.build(sources)
			}
			if err != nil && len(old) == len(l.change.Hunks) {
				return "", usageError{fmt.Errorf("the base does not build with today's tools, so choose a later one: %w", err)}
			} else if err != nil {
				return "", hunt.ErrNoProgram
			}
			return program, nil
		})
	}
	program := l.programs[key]
	l.mu.Unlock()
	return program()
}

// Run implements hunt.Lab.
func (l *lab) Run(q trial.Request) (*trial.Result, error) {
	var unswitched []int
	if !l.switches {
		unswitched, q.Old = q.Old, nil
	}
	program, err := l.programWithout(unswitched)
	if err != nil {
		return nil, err
	}
	var w *worker
	l.mu.Lock()
	if idle := l.idle[program]; len(idle) > 0 {
		w, l.idle[program] = idle[0], idle[1:]
	}
	l.mu.Unlock()
	if w == nil {
		if w, err = startWorker(program); err != nil {
			return nil, err
		}
	}
	r, start := &trial.Result{}, time.Now()
	if err = json.NewEncoder(w.in).Encode(q); err == nil {
		err = w.out.Decode(r)
	}
	if err != nil {
		return &trial.Result{Exit: simrun.ExitInternal, Problem: "the process has died: " + w.stop(), CPU: time.Since(start)}, nil
	}
	if r.Problem != "" { // a task that never yields would keep its processor
		w.stop()
		return r, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.idle[program] = append(l.idle[program], w)
	return r, nil
}

func (l *lab) close() {
	for _, workers := range l.idle {
		for _, w := range workers {
			w.stop()
		}
	}
	_ = os.RemoveAll(l.dir) // it is temporary
}

// worker is a process that makes runs.
type worker struct {
	trial.Hello
	cmd    *exec.Cmd
	in     io.Writer
	out    *json.Decoder
	stderr head
}

// head keeps the start of an output, where the runtime explains a crash.
type head struct{ text []byte }

// Write implements io.Writer.
func (h *head) Write(p []byte) (int, error) {
	const limit = 4 << 10
	h.text = append(h.text, p[:min(len(p), limit-len(h.text))]...)
	return len(p), nil
}

func startWorker(program string) (*worker, error) {
	w := &worker{cmd: exec.Command(program)}
	w.cmd.Stderr = &w.stderr
	in, inErr := w.cmd.StdinPipe()
	out, outErr := w.cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := w.cmd.Start(); err != nil {
		return nil, err
	}
	w.in, w.out = in, json.NewDecoder(out)
	if err := w.out.Decode(&w.Hello); err != nil {
		return nil, fmt.Errorf("the changed program does not start: %s", w.stop())
	}
	return w, nil
}

// stop ends the process, and returns the start of its error output.
func (w *worker) stop() string {
	_ = w.cmd.Process.Kill() // it may have ended
	_ = w.cmd.Wait()
	return strings.TrimSpace(string(w.stderr.text))
}
