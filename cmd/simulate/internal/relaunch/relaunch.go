package relaunch

import (
	"fmt"
	"os"
	"sync"

	"simulacrum/cluster"
	"simulacrum/internal/host/status"
	"simulacrum/internal/host/twobuilds"
	"simulacrum/simtest/run"
)

// Linker implements scenarios.Linker. Commands check their scenarios before the first run, so nothing
// is done twice.
type Linker struct {
	mu     sync.Mutex
	linked string // a name of the linked commit; it stays valid if a branch moves during a sweep
}

// Link implements scenarios.Linker. It returns without an error only in an executable that has the commit.
func (l *Linker) Link(name string) (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	old := cluster.LinkedBuild()
	if name == l.linked {
		return old.Commit, nil
	}
	commit, err := twobuilds.Find(".", name)
	switch {
	case err != nil:
	case old == nil:
		err = l.relaunch(commit)
	case old.Commit != commit.Hash:
		err = fmt.Errorf("this command already runs commit %.8s: use one command for each commit", old.Commit)
	default:
		l.linked = name
		return commit.Hash, nil
	}
	return "", &run.UsageError{What: "-from " + run.Quote(name) + ": " + err.Error()}
}

// relaunch builds simulate with the commit and continues in it. It returns only with an error.
func (l *Linker) relaunch(commit twobuilds.Commit) error {
	step := status.Begin(fmt.Sprintf("building with commit %.8s (the first build takes a minute or two)", commit.Hash))
	executable, err := commit.BuildSimulate()
	step.End()
	if err != nil {
		return err
	}
	return replaceProcess(executable, os.Args)
}
