package nemesis

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/sim/env"
)

// A trigger such as `log "became leader"` is a probe that the plan itself defines. Its name is the
// kind, patternMark and the pattern. The host of a program reaches it when Patterns returns it.
const (
	logPattern  = "log"  // a regular expression for a line of output
	syncPattern = "sync" // a shell pattern for the name of a file
	funcPattern = "func" // the name of a function
	waitPattern = "wait" // the label of a wait: see triggers.go
	patternMark = " matching "
)

func isPatternKind(word string) bool {
	return word == waitPattern || word == logPattern || word == syncPattern || word == funcPattern
}

// patternOf returns the kind and the pattern of a probe that a plan defines.
func patternOf(p env.Probe) (kind, pattern string, ok bool) {
	kind, pattern, _ = strings.Cut(string(p), patternMark)
	return kind, pattern, isPatternKind(kind) && checkPattern(kind, pattern) == nil
}

func checkPattern(kind, pattern string) (err error) {
	switch {
	case pattern == "":
		err = fmt.Errorf("the pattern is empty")
	case kind == waitPattern:
	case kind == logPattern:
		_, err = regexp.Compile(pattern)
	case kind == syncPattern:
		_, err = path.Match(pattern, "")
	}
	return err
}

// pattern reads the rest of a trigger at a log line, a sync or a function. The node and the count may be left out.
func (p *parser) pattern(kind string) error {
	w := p.next()
	pattern, err := strconv.Unquote(w)
	if err != nil || w[0] != '"' {
		return fmt.Errorf("%q is not a pattern: put it in double quotes", w)
	}
	if err := checkPattern(kind, pattern); err != nil {
		return fmt.Errorf("%s %s: %w", kind, w, err)
	}
	probe := env.Probe(kind + patternMark + pattern)
	if len(p.words) > 1 && strings.HasPrefix(p.words[1], "#") {
		return p.visit(probe)
	}
	p.f.At = Trigger{Probe: probe, Node: Any, Nth: 1}
	return nil
}

// Patterns are the log lines, syncs and functions that a plan waits for.
type Patterns struct {
	lines     []*regexp.Regexp
	files     []string
	functions []string
	probes    []env.Probe
}

// Patterns returns the patterns of the plan's triggers.
func (p *Plan) Patterns() (all Patterns) {
	for _, f := range p.Faults {
		kind, pattern, ok := patternOf(f.At.Probe)
		if !ok || kind == waitPattern || slices.Contains(all.probes, f.At.Probe) {
			continue
		}
		switch all.probes = append(all.probes, f.At.Probe); kind {
		case logPattern:
			all.lines = append(all.lines, regexp.MustCompile(pattern))
		case syncPattern:
			all.files = append(all.files, pattern)
		case funcPattern:
			all.functions = append(all.functions, pattern)
		}
	}
	return all
}

// Empty reports whether there are no patterns.
func (p Patterns) Empty() bool { return len(p.probes) == 0 }

// Probes returns the probes that the patterns define.
func (p Patterns) Probes() []env.Probe { return p.probes }

// Functions returns the names of the functions.
func (p Patterns) Functions() []string { return p.functions }

// Function returns the probe that a call of the i-th of Functions reaches.
func (p Patterns) Function(i int) env.Probe {
	return env.Probe(funcPattern + patternMark + p.functions[i])
}

// Line returns the probes that a line of output reaches.
func (p Patterns) Line(line []byte) (probes []env.Probe) {
	for _, pattern := range p.lines {
		if pattern.Match(line) {
			probes = append(probes, env.Probe(logPattern+patternMark+pattern.String()))
		}
	}
	return probes
}

// Sync returns the probes that the sync of a file reaches. A pattern without a slash is matched
// against the last element of the absolute name.
func (p Patterns) Sync(name string) (probes []env.Probe) {
	for _, pattern := range p.files {
		subject := name
		if !strings.Contains(pattern, "/") {
			subject = path.Base(name)
		}
		if matches, _ := path.Match(pattern, subject); matches {
			probes = append(probes, env.Probe(syncPattern+patternMark+pattern))
		}
	}
	return probes
}
