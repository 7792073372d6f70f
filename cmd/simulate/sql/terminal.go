package sql

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"time"

	"github.com/peterh/liner"

	"simulacrum/simtest/cli/output"
)

// interactive reads lines from a terminal, with history and editing. Control-C ends the statement that runs.
func (s *shell) interactive(c *output.Console) error {
	s.wall = time.Now
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	s.world.interrupted = func() bool {
		select {
		case <-interrupts:
			return true
		default:
			return false
		}
	}
	l := liner.NewLiner()
	defer l.Close()
	l.SetCtrlCAborts(true)
	l.SetMultiLineMode(true)
	l.SetCompleter(complete)
	history := historyFile()
	if f, err := os.Open(history); err == nil {
		_, _ = l.ReadHistory(f) // a history that cannot be read is an empty one
		f.Close()
	}
	fmt.Fprintf(c.Out, "A simulated cluster: %s. You are connected to %s.\n\\? lists the commands.\n\n", s.world.stage.Cluster, s.world.where())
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
