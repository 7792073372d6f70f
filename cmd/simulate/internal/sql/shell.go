package sql

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/base/textfile"
	"simulacrum/simtest/run"
)

// shell reads lines, runs what they say and prints the results.
type shell struct {
	world  *world
	out    io.Writer
	style  style
	timing bool
	// wall shows wall time beside virtual time: on a terminal only, so that the output of a script is always the same.
	wall   func() time.Time
	buffer string // of a statement that has not ended
	// nextLine returns the next line of the current script or terminal, for the data of COPY.
	nextLine func() (line string, ok bool)
	failed   bool // a statement has failed
	quit     bool
	// inBrowser disables the commands that use files. Any local user can reach the viewer's port.
	inBrowser bool
	checks    checks
	depth     int // of files that include files
	watched   []always.Invariant
	said      map[hlc.Timestamp]string // statements of the session's commits; looked up only
	saying    []string                 // those of the open transaction
	spoken    hlc.Timestamp            // the last commit that said knows
}

// maxDepth is how deep files may include each other.
const maxDepth = 16

// prompt is what a terminal shows before a line.
func (s *shell) prompt() string {
	database, mark := "?", "!"
	if s.world.replayed && s.world.server == nil { // not connected yet
		return fmt.Sprintf("%s> ", s.world.stage.Sim.Now())
	}
	if c := s.world.conn; c != nil {
		database, _ = c.Setting("database")
		switch {
		case s.buffer != "":
			mark = "-"
		default:
			mark = "="
		}
		mark = map[conn.Status]string{conn.Idle: "", conn.InTxn: "*", conn.Failed: "!"}[c.Status()] + mark
	}
	return fmt.Sprintf("%s %s%s> ", s.world.gateway.Name(), database, mark)
}

// line takes one line: of a statement, or a command if no statement is open.
func (s *shell) line(line string) {
	word := strings.TrimSpace(line)
	if s.buffer == "" {
		switch {
		case word == "" || strings.HasPrefix(word, "--"):
			return
		case word[0] == '\\' || word[0] == '.' || word == "exit" || word == "quit" || word == "help":
			s.command(word)
			return
		}
	}
	s.buffer += line + "\n"
	if !strings.Contains(line, ";") {
		return
	}
	complete, rest := parser.Split(s.buffer)
	s.buffer = rest
	if strings.TrimSpace(rest) == "" {
		s.buffer = ""
	}
	for _, sql := range complete {
		s.run(strings.TrimSpace(sql))
	}
}

// end runs what is left without a semicolon.
func (s *shell) end() {
	if rest := strings.TrimSpace(s.buffer); rest != "" {
		s.buffer = ""
		s.run(rest)
	}
}

// run runs statements and prints their results.
func (s *shell) run(sql string) {
	out := &copySink{sink: sink{done: s.print, notice: s.notice}, in: strings.NewReader(""), out: s.out}
	if c := parseCopy(sql); c != nil && c.To {
		out.done = func(*result) {} // as in psql, the tag is not mixed into the data
	} else if c != nil {
		out.in = s.inlineData()
	}
	s.runWith(sql, out)
}

func (s *shell) runWith(sql string, out *copySink) {
	virtual := s.world.now()
	var wall time.Time
	if s.wall != nil {
		wall = s.wall()
	}
	if !s.connected() {
		return
	}
	out.conn = s.world.conn
	s.checks.observe(out)
	err := s.world.query(sql, out)
	if err != nil {
		s.fail(sql, err)
	} else {
		s.remember(sql)
	}
	if s.timing {
		text := fmt.Sprintf("Time: %s virtual", milliseconds(s.world.now()-virtual))
		if s.wall != nil {
			text += fmt.Sprintf(", %s wall", milliseconds(s.wall().Sub(wall)))
		}
		fmt.Fprintln(s.out, text)
	}
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.3f ms", float64(d)/1e6) }

func (s *shell) print(r *result) { s.style.write(s.out, r) }

func (s *shell) notice(n *sqlstate.Error) {
	level := "WARNING"
	if n.Code == sqlstate.Successful {
		level = "NOTICE"
	}
	s.message(level, "", n)
}

// fail prints an error as psql does. If the node is gone, another one takes the next statement.
func (s *shell) fail(sql string, err error) {
	s.failed = !s.checks.noteError(err) || s.failed
	if errors.Is(err, errLost) {
		fmt.Fprintf(s.out, "%s: %v\nWhat the last statement did is not known.\n", s.world.where(), err)
		s.reconnect()
		return
	}
	var e *sqlstate.Error
	if !errors.As(err, &e) {
		fmt.Fprintln(s.out, "simulate:", err)
		s.quit = true
		return
	}
	s.message("ERROR", sql, e)
}

// connected makes sure that there is a connection before a statement is sent. If the node was lost meanwhile, another one
// runs the statement, unless it belongs to a transaction: that is lost as well.
func (s *shell) connected() bool {
	c := s.world.conn
	if c != nil && s.world.gateway.Server() == s.world.server {
		return true
	}
	if c != nil {
		fmt.Fprintf(s.out, "%s: %v\n", s.world.where(), errLost)
	}
	if !s.reconnect() {
		return false
	}
	if c != nil && c.Status() != conn.Idle {
		s.failed = true
		fmt.Fprintln(s.out, "The open transaction is lost, and the statement was not sent.")
		return false
	}
	return true
}

func (s *shell) reconnect() bool {
	if err := s.world.connect(); err != nil {
		s.failed = true
		fmt.Fprintf(s.out, "No connection: %v\n", err)
		return false
	}
	fmt.Fprintf(s.out, "Connected to %s.\n", s.world.where())
	return true
}

func (s *shell) message(level, sql string, e *sqlstate.Error) {
	fmt.Fprintf(s.out, "%s:  %s\n", level, e.Message)
	if e.Position > 0 && sql != "" {
		s.place(sql, e.Position)
	}
	if e.Detail != "" {
		fmt.Fprintf(s.out, "DETAIL:  %s\n", e.Detail)
	}
	if e.Hint != "" {
		fmt.Fprintf(s.out, "HINT:  %s\n", e.Hint)
	}
}

// place shows the line of a statement in which a position is, and points at it.
func (s *shell) place(sql string, position int) {
	number, column := 1, position-1
	for {
		line, rest, more := strings.Cut(sql, "\n")
		n := utf8.RuneCountInString(line)
		if column <= n || !more {
			line = strings.ReplaceAll(line, "\t", " ")
			head := fmt.Sprintf("LINE %d: ", number)
			runes := []rune(line)
			before := ""
			if from := column - 50; from > 0 && len(runes) > 70 {
				before, runes, column = "...", runes[from:], 50
			}
			after := ""
			if len(runes) > 70 {
				runes, after = runes[:70], "..."
			}
			fmt.Fprintf(s.out, "%s%s%s%s\n", head, before, string(runes), after)
			fmt.Fprintf(s.out, "%*s^\n", len(head)+len(before)+width(string(runes[:min(column, len(runes))])), "")
			return
		}
		sql, column, number = rest, column-n-1, number+1
	}
}

// file runs the lines of a file.
func (s *shell) file(name string) error {
	if s.depth++; s.depth > maxDepth {
		return fmt.Errorf("%s: files include each other deeper than %d levels", name, maxDepth)
	}
	defer func() { s.depth-- }()
	text, err := readScript(name)
	if err != nil {
		return err
	}
	s.text(text)
	return nil
}

// readScript returns the text of a file. Its errors are usage errors.
func readScript(name string) (string, error) {
	raw, err := os.ReadFile(name)
	if err != nil {
		return "", &run.UsageError{What: err.Error()}
	}
	return decodeScript(name, raw)
}

func decodeScript(name string, raw []byte) (string, error) {
	text, err := textfile.Decode(raw)
	if err != nil {
		return "", &run.UsageError{File: name, What: err.Error()}
	}
	return text, nil
}

// text runs the lines of a script.
func (s *shell) text(text string) {
	lines, outer := strings.Split(strings.TrimSuffix(text, "\n"), "\n"), s.nextLine
	defer func() { s.nextLine = outer }()
	s.nextLine = func() (line string, ok bool) {
		if ok = len(lines) > 0; ok {
			line, lines = lines[0], lines[1:]
		}
		return line, ok
	}
	for line, ok := s.nextLine(); ok; line, ok = s.nextLine() {
		if s.line(line); s.quit {
			return
		}
	}
	s.end()
	if s.depth <= 1 && len(s.watched) > 0 && !s.quit {
		s.checkAlways()
	}
}
