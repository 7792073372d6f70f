package sql

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/peterh/liner"

	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/watchdog"
)

// tty is the state that the prompt shares with the signal handler and the watchdog.
type tty struct {
	editor      atomic.Pointer[liner.State] // nil while the terminal is in its original mode
	interrupted atomic.Bool
}

// catchInterrupts records Ctrl-C until stop is called. A task that never yields cannot see the flag,
// so this also notifies the watchdog.
func (t *tty) catchInterrupts() (stop func()) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt)
	go func() {
		for range signals {
			watchdog.Interrupt()
			t.interrupted.Store(true)
		}
	}()
	return func() {
		signal.Stop(signals)
		close(signals)
	}
}

// restore returns the terminal to its original mode.
func (t *tty) restore() {
	if l := t.editor.Swap(nil); l != nil {
		l.Close()
	}
}

// exit ends the process because a task never yields.
func (t *tty) exit(r watchdog.Report) {
	t.restore()
	watchdog.Exit(r)
}

// interactive reads lines from a terminal, with history and editing. Control-C ends the statement that runs.
func (s *shell) interactive(c *output.Console, term *tty) error {
	s.wall = time.Now
	defer term.catchInterrupts()()
	s.world.interrupted = func() bool { return term.interrupted.CompareAndSwap(true, false) }
	l := liner.NewLiner()
	term.editor.Store(l)
	defer term.restore()
	l.SetCtrlCAborts(true)
	l.SetMultiLineMode(true)
	l.SetCompleter(complete)
	history := historyFile()
	if f, err := os.Open(history); err == nil {
		_, _ = l.ReadHistory(f) // a history that cannot be read is an empty one
		f.Close()
	}
	state := "You are connected to " + s.world.where()
	if s.world.replayed {
		state = fmt.Sprintf("The run is stopped at %s, and continues while a statement runs", s.world.stage.Sim.Now())
	}
	fmt.Fprintf(c.Out, "A simulated cluster: %s. %s.\n\\? lists the commands.\n\n", s.world.stage.Cluster, state)
	s.nextLine = func() (string, bool) {
		line, err := l.Prompt(">> ")
		return line, err == nil
	}
	for !s.quit {
		line, err := l.Prompt(s.prompt())
		switch {
		case errors.Is(err, liner.ErrPromptAborted):
			s.buffer = ""
			continue
		case errors.Is(err, io.EOF):
			fmt.Fprintln(c.Out)
			s.quit = true
			continue
		case err != nil:
			return err
		}
		if strings.TrimSpace(line) != "" {
			l.AppendHistory(line)
		}
		term.interrupted.Store(false) // it was meant for an earlier statement
		s.line(line)
	}
	if f, err := os.Create(history); err == nil {
		_, _ = l.WriteHistory(f)
		f.Close()
	}
	return nil
}

// historyFile is where the lines of earlier sessions are.
func historyFile() string {
	dir, err := os.UserHomeDir()
	if err != nil {
		dir = os.TempDir()
	}
	return filepath.Join(dir, ".simulate_sql_history")
}

// complete completes commands; SQL is not completed.
func complete(line string) (all []string) {
	for _, c := range commands {
		for _, name := range strings.Fields(c.name) {
			if line != "" && strings.HasPrefix(name, line) {
				all = append(all, name)
			}
		}
	}
	return all
}
