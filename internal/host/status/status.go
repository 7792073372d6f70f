package status

import (
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/term"
)

const (
	// interval is the time between redraws. A shorter step shows nothing.
	interval = 500 * time.Millisecond
	// maxWidth keeps the line on one row of 80 columns, since a carriage return cannot undo a wrap.
	maxWidth = 78
)

// IsTerminal reports whether f is a terminal that can show colours and redraw a line.
func IsTerminal(f *os.File) bool {
	return term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb"
}

// Draw replaces the current line of a terminal. It cuts the middle out of a long text.
func Draw(terminal io.Writer, format string, args ...any) {
	text := []rune(fmt.Sprintf(format, args...))
	if len(text) > maxWidth {
		const head = maxWidth / 3
		text = slices.Concat(text[:head-1], []rune{'…'}, text[len(text)-(maxWidth-head):])
	}
	fmt.Fprintf(terminal, "\r%s \x1b[K", string(text))
}

// Erase clears the current line of a terminal.
func Erase(terminal io.Writer) { fmt.Fprint(terminal, "\r\x1b[K") }

// line shows the newest of the steps in progress.
type line struct {
	mu       sync.Mutex
	terminal io.Writer // nil: disabled
	steps    []*Step
	drawn    bool
	midLine  bool // other output has begun a line, which a redraw would overwrite
}

var stderr line

// Enable shows later steps on standard error, if that is a terminal.
func Enable() {
	stderr.mu.Lock()
	defer stderr.mu.Unlock()
	if IsTerminal(os.Stderr) {
		stderr.terminal = os.Stderr
	}
}

// Step is work in progress. Steps may nest and overlap.
type Step struct {
	line  *line
	text  string
	start time.Time
}

// Begin shows text and the elapsed time until the step ends. Meanwhile, other output to the
// terminal must pass through [Writer].
func Begin(text string) *Step { return stderr.begin(text) }

func (l *line) begin(text string) *Step {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := &Step{line: l, text: text, start: time.Now()}
	if l.terminal != nil {
		l.steps = append(l.steps, s)
		time.AfterFunc(interval, s.redraw)
	}
	return s
}

func (s *Step) redraw() {
	l := s.line
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(l.steps, s) {
		return
	}
	if s == l.steps[len(l.steps)-1] && !l.midLine {
		Draw(l.terminal, "%s, %v", s.text, time.Since(s.start).Truncate(time.Second))
		l.drawn = true
	}
	time.AfterFunc(interval, s.redraw)
}

// SetText changes what the next redraw shows.
func (s *Step) SetText(text string) {
	s.line.mu.Lock()
	defer s.line.mu.Unlock()
	s.text = text
}

// End removes the step from the terminal.
func (s *Step) End() {
	l := s.line
	l.mu.Lock()
	defer l.mu.Unlock()
	l.steps = slices.DeleteFunc(l.steps, func(other *Step) bool { return other == s })
	l.erase()
}

func (l *line) erase() {
	if l.drawn {
		Erase(l.terminal)
		l.drawn = false
	}
}

// Writer returns a writer that erases the line of the current step before each write to w.
func Writer(w io.Writer) io.Writer {
	if _, wrapped := w.(erasingWriter); wrapped {
		return w // a second wrapper would take the lock twice
	}
	return erasingWriter{&stderr, w}
}

type erasingWriter struct {
	line *line
	w    io.Writer
}

func (e erasingWriter) Write(p []byte) (int, error) {
	e.line.mu.Lock()
	defer e.line.mu.Unlock()
	if len(p) > 0 {
		e.line.erase()
		e.line.midLine = p[len(p)-1] != '\n'
	}
	return e.w.Write(p)
}
