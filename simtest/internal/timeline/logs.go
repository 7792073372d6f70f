package timeline

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/sim"
	"simulacrum/simtest/internal/pattern"
)

const (
	// maxPatterns limits the distinct lines that are remembered, for programs that log random words.
	maxPatterns = 20_000
	// minRepetitions is how often an error must occur to count as repeated.
	minRepetitions = 2
)

// Logs summarizes the log lines of several nodes by their patterns. The zero Logs is empty.
type Logs struct {
	lines   []*LogLine
	index   map[nodePattern]*LogLine // looked up only
	writers map[string][]string      // by pattern; looked up only
}

type nodePattern struct{ node, pattern string }

// LogLine is the last line that a node wrote with some pattern.
type LogLine struct {
	Node, Pattern, Text string
	At                  sim.Time
	Times               int
	// recent are the last different texts with that pattern, each with its own count.
	recent []LogLine
}

// maxRecent is how many different texts of one pattern a timeline can show.
const maxRecent = 3

// Add records a line.
func (l *Logs) Add(at sim.Time, node, text string) {
	key := nodePattern{node, pattern.OfLog(text)}
	line := l.index[key]
	if line == nil {
		if key.pattern == "" || len(l.lines) == maxPatterns {
			return
		}
		if l.index == nil {
			l.index, l.writers = map[nodePattern]*LogLine{}, map[string][]string{}
		}
		line = &LogLine{Node: node, Pattern: key.pattern}
		l.index[key] = line
		l.lines = append(l.lines, line)
		l.writers[key.pattern] = append(l.writers[key.pattern], node)
	}
	line.At, line.Text = at, text
	line.Times++
	equal := LogLine{Node: node, Text: withoutTimestamp(text)}
	if i := slices.IndexFunc(line.recent, func(other LogLine) bool { return other.Text == equal.Text }); i >= 0 {
		equal.Times, line.recent = line.recent[i].Times, slices.Delete(line.recent, i, i+1)
	}
	equal.At, equal.Times = at, equal.Times+1
	line.recent = append(line.recent[max(len(line.recent)-maxRecent+1, 0):], equal)
}

// AddLater records only that a node writes such a line too. A follower often does so a moment after its leader.
func (l *Logs) AddLater(node, text string) {
	p := pattern.OfLog(text)
	if writers := l.writers[p]; len(writers) > 0 && !slices.Contains(writers, node) {
		l.writers[p] = append(writers, node)
	}
}

// RepeatedError returns the last error of a node that it wrote several times, or nil.
func (l *Logs) RepeatedError(node string) *LogLine { return lastRepeatedError(l.lines, node) }

// OwnRepeatedError is like RepeatedError, but omits the errors that another node wrote too. Those, such as
// that a removed peer is down, do not say why this node fails.
func (l *Logs) OwnRepeatedError(node string) *LogLine {
	ofOthers := map[string]bool{} // looked up only
	for _, line := range l.lines {
		if line.Node != node && pattern.IsError(line.Text) {
			ofOthers[pattern.OfError(line.Text)] = true
		}
	}
	isShared := func(line *LogLine) bool { return ofOthers[pattern.OfError(line.Text)] }
	return lastRepeatedError(slices.DeleteFunc(slices.Clone(l.lines), isShared), node)
}

func lastRepeatedError(lines []*LogLine, node string) (last *LogLine) {
	for _, line := range lines {
		isRepeatedError := line.Node == node && line.Times >= minRepetitions && pattern.IsError(line.Text)
		if isRepeatedError && (last == nil || line.At >= last.At) {
			last = line
		}
	}
	return last
}

// timestamp matches the dates and times of common formats of logs. The timeline has times of its own.
var timestamp = regexp.MustCompile(`(?:"\w+":"|\w+=)?\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d[.\d]*(?:Z|[+-]\d\d:?\d\d)?(?:",|\s*)`)

func withoutTimestamp(text string) string {
	return strings.TrimSpace(timestamp.ReplaceAllString(text, ""))
}

// String returns the line without its timestamp, and how often that text was written.
func (line *LogLine) String() string {
	if n := len(line.recent); n > 0 && line.recent[n-1].Times < line.Times {
		return fmt.Sprintf("(after %d similar lines) %s", line.Times-1, withoutTimestamp(line.Text))
	}
	if line.Times > 1 {
		return fmt.Sprintf("(%d times) %s", line.Times, withoutTimestamp(line.Text))
	}
	return withoutTimestamp(line.Text)
}

// logEntries returns the lines that only one of the nodes wrote.
func (r *Recorder) logEntries(nodes []string) (entries []entry) {
	errors := r.lastErrors()
	for _, line := range r.logs.lines {
		if len(r.logs.writers[line.Pattern]) > 1 || !slices.Contains(nodes, line.Node) || slices.Contains(errors, line) {
			continue
		}
		for i, each := range line.recent {
			e := newEntry(each.At, 0, each.Node, kindLog, each.String())
			if pattern.IsError(each.Text) {
				e.weight += 2
			}
			if each.At >= r.LastCorrect {
				e.weight += 2
			}
			if i < len(line.recent)-1 { // other patterns come first
				e.weight -= 3
			}
			entries = append(entries, e)
		}
	}
	return entries
}

// lastErrors returns the repeated last error of each node, if the anomaly is an outage.
func (r *Recorder) lastErrors() (lines []*LogLine) {
	for _, node := range r.nodes {
		if line := r.logs.RepeatedError(node); line != nil && r.Stalled && r.At.Sub(line.At) <= stallWindow {
			lines = append(lines, line)
		}
	}
	return lines
}

func (r *Recorder) errorEntries() (entries []entry) {
	for _, line := range r.lastErrors() {
		entries = append(entries, newEntry(line.At, 0, line.Node, kindError, line.String()))
	}
	return entries
}
