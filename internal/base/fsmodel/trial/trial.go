package trial

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Step is one call of a program.
type Step struct {
	Verb, Name, NewName string
	Offset, Length      int64 // a truncation has its size in Offset
	letter              byte
}

// Data returns what the step writes.
func (s Step) Data() []byte { return bytes.Repeat([]byte{s.letter}, int(s.Length)) }

// IsSync reports whether the step promises that something is durable.
func (s Step) IsSync() bool { return strings.HasSuffix(s.Verb, "sync") }

// State is what a power loss has left.
type State struct {
	// Synced is the number of steps up to the last sync that had returned.
	Synced int
	Files  string
}

// Program is a sequence of calls with its observed states.
type Program struct {
	Comment, Text string
	Setup, Steps  []Step
	States        []State
}

// ParseProgram parses the line of a program.
func ParseProgram(text string) (p Program, err error) {
	p.Text = text
	setup, _, found := strings.Cut(text, "|")
	if !found {
		return p, fmt.Errorf("%q: put | after the set-up", text)
	}
	var steps []Step
	letter := byte('a')
	for stepText := range strings.SplitSeq(strings.Replace(text, "|", ";", 1), ";") {
		s := Step{letter: letter}
		switch verb, _, _ := strings.Cut(strings.TrimSpace(stepText), " "); verb {
		case "commit":
			s.Verb = verb
		case "create", "mkdir", "remove", "fsync", "fdatasync", "writeback":
			_, err = fmt.Sscan(stepText, &s.Verb, &s.Name)
		case "rename", "link":
			_, err = fmt.Sscan(stepText, &s.Verb, &s.Name, &s.NewName)
		case "truncate":
			_, err = fmt.Sscan(stepText, &s.Verb, &s.Name, &s.Offset)
		case "write", "osync", "store", "msync":
			_, err = fmt.Sscan(stepText, &s.Verb, &s.Name, &s.Offset, &s.Length)
			letter++
		default:
			err = fmt.Errorf("unknown verb %q", verb)
		}
		if err != nil {
			return p, fmt.Errorf("step %q: %w; go doc ./internal/base/fsmodel/trial lists the steps", stepText, err)
		}
		steps = append(steps, s)
	}
	first := strings.Count(setup, ";") + 1
	p.Setup, p.Steps = steps[:first], steps[first:]
	return p, nil
}

// Parse parses a file of programs and states.
func Parse(text string) (programs []Program, err error) {
	comment := ""
	for i, line := range strings.Split(text, "\n") {
		switch {
		case line == "" || line[0] == '#':
			comment += line + "\n"
		case line[0] == '\t' && len(programs) > 0:
			number, files, _ := strings.Cut(line[1:], " ")
			s := State{Files: files}
			s.Synced, err = strconv.Atoi(number)
			programs[len(programs)-1].Add(s)
		default:
			var p Program
			p, err = ParseProgram(line)
			p.Comment, comment = comment, ""
			programs = append(programs, p)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return programs, nil
}

// Add adds a state unless the program has it.
func (p *Program) Add(s State) {
	if !slices.Contains(p.States, s) {
		p.States = append(p.States, s)
	}
}

// String returns the program and its states as Parse reads them.
func (p *Program) String() string {
	var lines []string
	for _, s := range p.States {
		lines = append(lines, "\t"+strings.TrimSpace(fmt.Sprint(s.Synced, " ", s.Files))+"\n")
	}
	slices.Sort(lines)
	return p.Comment + p.Text + "\n" + strings.Join(lines, "")
}

// Listing builds the text of State.Files.
type Listing []string

// AddDir adds a directory.
func (l *Listing) AddDir(name string) { *l = append(*l, name+"/") }

// AddFile adds a file.
func (l *Listing) AddFile(name string, content []byte) {
	var runs []string
	for len(content) > 0 {
		n := 1
		for n < len(content) && content[n] == content[0] {
			n++
		}
		letter := content[0]
		if letter == 0 {
			letter = '_'
		} else if letter < 'a' || letter > 'z' {
			letter = '?'
		}
		runs = append(runs, strconv.Itoa(n)+string(letter))
		content = content[n:]
	}
	*l = append(*l, name+"="+strings.Join(runs, "+"))
}

// String returns the entries in order.
func (l *Listing) String() string { return strings.Join(slices.Sorted(slices.Values(*l)), " ") }
