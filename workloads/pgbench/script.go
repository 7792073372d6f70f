package pgbench

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Error is an error at a line of a script.
type Error struct {
	File string
	Line int
	Err  error
}

func (e *Error) Error() string { return fmt.Sprintf("%s:%d: %v", e.File, e.Line, e.Err) }

// Unwrap returns the error without its position.
func (e *Error) Unwrap() error { return e.Err }

// script is a parsed file.
type script struct {
	name     string
	commands []command
}

type commandKind uint8

const (
	commandSQL commandKind = iota
	commandSet
	commandSleep
	commandIf   // continues at target unless expr is true
	commandJump // continues at target
)

type command struct {
	kind commandKind
	line int

	sql     string
	capture string // "gset" or "aset" if one follows the SQL
	name    string // the variable of \set, or the prefix of \gset and \aset
	expr    *expr
	unit    time.Duration // of \sleep
	target  int

	succeeded, jumped bool // in some run of the script
}

// conditional is an \if whose \endif has not been read.
type conditional struct {
	line  int
	test  int   // the commandIf of the current branch; -1 after \else
	exits []int // the commandJump at the end of each earlier branch
}

type scriptParser struct {
	script
	open     []conditional
	afterSQL bool // the previous item was a SQL command
}

// Validate returns an *Error if a text is not a script that the workload can run. It does not check
// the SQL.
func Validate(file, text string) error {
	_, err := parseScript(file, text)
	return err
}

func parseScript(file, text string) (*script, error) {
	p, l := &scriptParser{script: script{name: file}}, &lexer{rest: text, line: 1}
	for {
		it, ok, err := l.next()
		if err == nil && !ok {
			break
		}
		if err == nil {
			err = p.add(it)
		}
		if err != nil {
			return nil, &Error{file, it.line, err}
		}
		p.afterSQL = it.meta == ""
	}
	if n := len(p.open); n > 0 {
		return nil, &Error{file, p.open[n-1].line, errors.New(`\if without \endif`)}
	}
	if len(p.commands) == 0 {
		return nil, &Error{file, 1, errors.New("the script has no commands")}
	}
	return &p.script, nil
}

var copyWithClient = regexp.MustCompile(`(?is)^COPY\b.*\b(FROM\s+STDIN|TO\s+STDOUT)\b`)

func (p *scriptParser) add(it item) (err error) {
	c := command{line: it.line}
	switch name := strings.ToLower(it.meta); name {
	case "":
		if c.sql = it.text; copyWithClient.MatchString(c.sql) {
			return errors.New("COPY from or to the client is not supported: use INSERT or SELECT")
		}
	case "set":
		var text string
		if c.name, text = cutWord(it.text); !validName.MatchString(c.name) {
			return fmt.Errorf(`invalid variable name %q: write \set NAME EXPRESSION`, c.name)
		}
		c.kind = commandSet
		c.expr, err = parseExpr(text)
	case "sleep":
		c.kind = commandSleep
		c.expr, c.unit, err = parseSleep(it.text)
	case "gset", "aset":
		return p.addCapture(name, it.text)
	case "if", "elif", "else", "endif":
		return p.addBranch(name, it)
	case "shell", "setshell":
		return fmt.Errorf(`\%s is not supported, because a run must depend only on its seed: use \set or \gset`, name)
	case "startpipeline", "syncpipeline", "endpipeline":
		return fmt.Errorf(`\%s is not supported: join statements with \; to send them in one request`, name)
	default:
		return fmt.Errorf(`unknown meta-command \%s: use \set, \gset, \aset, \if, \elif, \else, \endif or \sleep`, it.meta)
	}
	p.commands = append(p.commands, c)
	return err
}

func (p *scriptParser) addCapture(name, prefix string) error {
	if !p.afterSQL {
		return fmt.Errorf(`\%s must follow a SQL command`, name)
	}
	if prefix != "" && !validName.MatchString(prefix) {
		return fmt.Errorf("invalid prefix %q for variable names", prefix)
	}
	last := &p.commands[len(p.commands)-1]
	last.capture, last.name = name, prefix
	return nil
}

// addBranch translates \if, \elif, \else and \endif to jumps.
func (p *scriptParser) addBranch(name string, it item) error {
	if name == "if" {
		p.open = append(p.open, conditional{line: it.line})
	} else if len(p.open) == 0 {
		return fmt.Errorf(`\%s without \if`, name)
	}
	c := &p.open[len(p.open)-1]
	if name == "elif" || name == "else" {
		if c.test < 0 {
			return fmt.Errorf(`\%s after \else`, name)
		}
		c.exits = append(c.exits, len(p.commands))
		p.commands = append(p.commands, command{kind: commandJump, line: it.line})
	}
	if name != "if" && c.test >= 0 {
		p.commands[c.test].target, c.test = len(p.commands), -1
	}
	switch {
	case name == "if" || name == "elif":
		condition, err := parseExpr(it.text)
		c.test = len(p.commands)
		p.commands = append(p.commands, command{kind: commandIf, line: it.line, expr: condition})
		return err
	case it.text != "":
		return fmt.Errorf(`\%s takes no argument`, name)
	case name == "endif":
		for _, exit := range c.exits {
			p.commands[exit].target = len(p.commands)
		}
		p.open = p.open[:len(p.open)-1]
	}
	return nil
}

var sleepPattern = regexp.MustCompile(`(?i)^(?:([-+]?\d+)\s*|:(` + namePattern + `)(?:\s+|$))(us|ms|s)?$`)

func parseSleep(text string) (amount *expr, unit time.Duration, err error) {
	m := sleepPattern.FindStringSubmatch(text)
	if m == nil {
		return nil, 0, fmt.Errorf(`invalid \sleep %s: write an integer or a variable, and then us, ms or s`, text)
	}
	unit = map[string]time.Duration{"us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "": time.Second}[strings.ToLower(m[3])]
	if m[2] != "" {
		return &expr{variable: m[2]}, unit, nil
	}
	n, err := strconv.ParseInt(m[1], 10, 64)
	if err != nil {
		return nil, 0, fmt.Errorf("the constant %s is out of range", m[1])
	}
	return &expr{constant: intValue(n)}, unit, nil
}
