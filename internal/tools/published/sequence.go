package main

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// sequence ties a symptom to its cause by order, time and node. A run has so many faults that the
// line of a cause alone, somewhere in its output, proves little.
type sequence struct {
	// Lines must match in order. In them and in Unless, {node} stands for one machine.
	Lines []*regexp.Regexp
	// Unless, if not nil, must match no line in between.
	Unless *regexp.Regexp
	// Within limits the time from the first line to the last.
	Within time.Duration
}

// logLine is a line of output, whose text begins with "MACHINE: ".
type logLine struct {
	at   time.Duration
	text string
}

// mergeLogs returns the lines of all machines that have a time, in its order.
func mergeLogs(output map[string]string) (lines []logLine) {
	for _, machine := range slices.Sorted(maps.Keys(output)) {
		for line := range strings.Lines(output[machine]) {
			stamp, text, _ := strings.Cut(line, " ")
			if at, err := time.ParseDuration(strings.TrimPrefix(stamp, "T+")); err == nil {
				lines = append(lines, logLine{at, machine + ": " + strings.TrimSpace(text)})
			}
		}
	}
	slices.SortStableFunc(lines, func(a, b logLine) int { return cmp.Compare(a.at, b.at) })
	return lines
}

// occursIn reports whether the output of a run, by machine, has the sequence for some node.
func (s *sequence) occursIn(output map[string]string) bool {
	lines := mergeLogs(output)
	for node := range output {
		bound := s.forNode(node)
		for i := range lines {
			if bound.matchesFrom(lines[i], lines[i+1:]) {
				return true
			}
		}
	}
	return false
}

// forNode returns the sequence with a name in place of {node}.
func (s *sequence) forNode(node string) *sequence {
	bind := func(r *regexp.Regexp) *regexp.Regexp {
		return regexp.MustCompile(strings.ReplaceAll(r.String(), "{node}", regexp.QuoteMeta(node)))
	}
	bound := &sequence{Within: s.Within}
	for _, r := range s.Lines {
		bound.Lines = append(bound.Lines, bind(r))
	}
	if s.Unless != nil {
		bound.Unless = bind(s.Unless)
	}
	return bound
}

// matchesFrom reports whether the sequence begins with the first line, and ends among the later ones.
func (s *sequence) matchesFrom(first logLine, later []logLine) bool {
	if !s.Lines[0].MatchString(first.text) {
		return false
	}
	missing := s.Lines[1:]
	for _, line := range later {
		if len(missing) == 0 || line.at-first.at > s.Within {
			break
		}
		if missing[0].MatchString(line.text) {
			missing = missing[1:]
		} else if s.Unless != nil && s.Unless.MatchString(line.text) {
			return false
		}
	}
	return len(missing) == 0
}
