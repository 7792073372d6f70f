package crashcheck

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"simulacrum/simtest/internal/crashfs"
	"simulacrum/simtest/internal/filetrace"
	"simulacrum/simtest/internal/guest"
)

// observations is what the comparison with Linux needs to know of a guest besides its history.
type observations struct {
	locks      map[int][]string // the locked files, by the index of the next operation
	goroutine  uint64           // the first that has made a file call
	concurrent bool             // another has made one too
}

// observeGuest makes a guest's configuration fill in p.seen, and report its substitutes.
func (c *checker) observeGuest(p *process, cfg *guest.Config, recorder *crashfs.Recorder) {
	seen, control := &p.seen, cfg.Control
	noteGoroutine := func() {
		id := control.RunningGoroutine()
		seen.goroutine = cmp.Or(seen.goroutine, id)
		seen.concurrent = seen.concurrent || id != 0 && id != seen.goroutine
	}
	stack := recorder.Stack
	recorder.Stack = func() []string {
		noteGoroutine()
		return stack()
	}
	seen.locks = map[int][]string{}
	cfg.Locked = func(name string) {
		if relative, ok := below(guestRoot, name); ok && recorder.Recording {
			noteGoroutine()
			next := len(p.history.Ops)
			seen.locks[next] = append(seen.locks[next], relative)
		}
	}
	cfg.Substitute = func(s guest.Substitute) {
		p.limited = p.limited || s.Kind == guest.SubstituteActs
		if !slices.Contains(c.linux.substitutes, s.Text) {
			c.linux.substitutes = append(c.linux.substitutes, s.Text)
		}
	}
}

// below returns a name relative to a root, and reports whether it is in that root.
func below(root, name string) (string, bool) {
	if name == root {
		return ".", true
	}
	return strings.CutPrefix(name, root+"/")
}

// callKind returns the kind of call that makes an operation, or "" if none is recorded on Linux.
func callKind(op *crashfs.Op) filetrace.Kind {
	switch op.Kind {
	case crashfs.Create, crashfs.Mkdir, crashfs.Link:
		return filetrace.Create
	case crashfs.Write, crashfs.Truncate:
		return filetrace.Write
	case crashfs.Remove:
		return filetrace.Remove
	case crashfs.Rename:
		return filetrace.Rename
	case crashfs.Sync:
		return filetrace.Sync
	}
	return ""
}

// guestCalls returns the calls of consecutive guests.
func guestCalls(processes []*process) (calls callTrace) {
	step := 0
	for _, p := range processes {
		for i := p.first; i < len(p.history.Ops); i++ {
			for _, name := range p.seen.locks[i] {
				calls = append(calls, fileCall{kind: filetrace.Lock, path: name, step: step})
			}
			op := &p.history.Ops[i]
			if op.Kind == crashfs.Mark {
				step++
			} else if kind := callKind(op); kind != "" && !path.IsAbs(op.Path) {
				calls = append(calls, fileCall{kind, op.Path, step, stackOf(op)})
			}
		}
	}
	return calls
}

// nativeCalls collects the calls of consecutive native processes.
type nativeCalls struct {
	calls callTrace
	step  int
}

// add adds the calls of a process between its first and its last event, as they are recorded for a guest.
func (n *nativeCalls) add(traced []filetrace.Call, root, eventsFile string) {
	event := filetrace.Call{Kind: filetrace.Write, Path: eventsFile}
	var pending callTrace
	for _, call := range traced[slices.Index(traced, event)+1:] {
		relative, inRoot := below(root, call.Path)
		switch {
		case call == event:
			n.calls = append(n.calls, pending...)
			n.step++
			pending = nil
		case inRoot || call.Path == filetrace.AllFiles:
			pending = append(pending, fileCall{kind: call.Kind, path: relative, step: n.step})
		}
	}
}
