package main

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"
)

// Paths relative to the module's root.
const (
	dataFile   = "internal/tools/speed/figures.toml"
	docsFolder = "docs"
	pageFile   = docsFolder + "/performance.md"
)

// catalog is the content of the data file, whose first comment explains the keys.
type catalog struct {
	Intro    string
	Sections []section `toml:"section"`
}

type section struct {
	Title, Intro string
	Figures      []figure `toml:"figure"`
}

// figure is one row of the page.
type figure struct {
	Name, Text, Command string
	Patterns            map[string]string // by the name of a value
	Exit                []int
	Once                string
	Chart               string
	Code                []string
	Cost                time.Duration
	Measured            *measurement // nil if it has no value yet
}

type measurement struct {
	Values          values
	Commit, Machine string
}

// values holds a number, or the two ends of a range, for each name.
type values map[string][]float64

// The values that each command has without a pattern.
const (
	cpuValue    = "cpu"    // processor seconds
	memoryValue = "memory" // the peak of its largest process, in MB
)

var (
	figureName  = regexp.MustCompile(`^[a-z0-9-]+$`)
	commitHash  = regexp.MustCompile(`^[0-9a-f]{8,40}$`)
	placeholder = regexp.MustCompile(`\{([a-z]+)(?:/([a-z]+|[1-9][0-9]*))?\}`)
)

// parseCatalog decodes and validates the text of the data file.
func parseCatalog(text string) (*catalog, error) {
	c := &catalog{}
	meta, err := toml.Decode(text, c)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dataFile, err)
	}
	lines := strings.Split(text, "\n")
	if unknown := meta.Undecoded(); len(unknown) > 0 {
		key := unknown[0][len(unknown[0])-1]
		at := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, key+" =") })
		return nil, fmt.Errorf("%s:%d: unknown key %s; use those at the top of the file", dataFile, at+1, unknown[0])
	}
	seen := map[string]bool{}
	for _, f := range c.figures() {
		at := slices.Index(lines, nameLine(f.Name))
		if at < 0 || !figureName.MatchString(f.Name) {
			return nil, fmt.Errorf(`%s: the figure %q with the command %q needs a line such as name = "first-build"`, dataFile, f.Name, f.Command)
		}
		err := f.validate()
		if seen[f.Name] {
			err = errors.New("a later figure has the same name; rename one")
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: figure %s: %w", dataFile, at+1, f.Name, err)
		}
		seen[f.Name] = true
	}
	return c, nil
}

func nameLine(name string) string { return fmt.Sprintf("name = %q", name) }

func (c *catalog) figures() (all []figure) {
	for _, s := range c.Sections {
		all = append(all, s.Figures...)
	}
	return all
}

// valueNames returns the names of the values that the figure's text shows.
func (f figure) valueNames() (names []string) {
	for _, m := range placeholder.FindAllStringSubmatch(f.Text, -1) {
		names = append(names, m[1])
		if _, err := strconv.Atoi(m[2]); err != nil && m[2] != "" {
			names = append(names, m[2])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (f figure) validate() error {
	names := f.valueNames()
	switch {
	case f.Text == "" || f.Command == "" || len(f.Code) == 0:
		return errors.New("set text, command and code")
	case strings.Contains(f.Text+f.Command, "\n"):
		return errors.New("write text and command on one line each, since they are cells of a table")
	case f.Cost < time.Second:
		return errors.New(`set cost to an estimate of its processor time, such as "2m"`)
	case strings.ContainsAny(placeholder.ReplaceAllString(f.Text, ""), "{}"):
		return errors.New("the text has a malformed placeholder; write {name}, {name/other} or {name/1000}")
	case len(names) == 0 && f.Chart == "":
		return errors.New("it shows no result; add a placeholder such as {cpu} to its text, or a chart")
	}
	for _, name := range names {
		if f.Patterns[name] == "" && name != cpuValue && name != memoryValue {
			return fmt.Errorf("{%s} has no pattern; add patterns.%s", name, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(f.Patterns)) {
		if _, err := regexp.Compile(f.Patterns[name]); err != nil {
			return fmt.Errorf("correct patterns.%s: %w", name, err)
		}
		if !slices.Contains(names, name) {
			return fmt.Errorf("the text does not show patterns.%s; add {%s} or remove the pattern", name, name)
		}
	}
	if f.Measured == nil {
		return nil
	}
	if err := f.validateMeasurement(); err != nil {
		return fmt.Errorf("%w; delete the line measured, and measure the figure again", err)
	}
	return nil
}

func (f figure) validateMeasurement() error {
	m := f.Measured
	if !commitHash.MatchString(m.Commit) || m.Machine == "" {
		return errors.New("its measurement lacks a commit or a machine")
	}
	for _, name := range f.valueNames() {
		if n := len(m.Values[name]); n < 1 || n > 2 {
			return fmt.Errorf("its measurement has no number or range for {%s}", name)
		}
	}
	_, err := f.sentence()
	return err
}

// withMeasurement returns the text of the data file with a figure's new cost and measurement. It
// replaces only those two lines, since an encoder would drop the comments.
func withMeasurement(text, name string, m measurement, cost time.Duration) (string, error) {
	lines := strings.Split(text, "\n")
	at := slices.Index(lines, nameLine(name))
	if at < 0 {
		return "", fmt.Errorf("%s no longer has the figure %s", dataFile, name)
	}
	var fields []string
	for _, value := range slices.Sorted(maps.Keys(m.Values)) {
		var numbers []string
		for _, n := range m.Values[value] {
			numbers = append(numbers, strconv.FormatFloat(n, 'f', -1, 64))
		}
		fields = append(fields, fmt.Sprintf("%s = [%s]", value, strings.Join(numbers, ", ")))
	}
	end := at + 1
	for end < len(lines) && !strings.HasPrefix(lines[end], "[") {
		end++
	}
	own := slices.DeleteFunc(slices.Clone(lines[at:end]), func(line string) bool { return strings.HasPrefix(line, "measured =") })
	costAt := slices.IndexFunc(own, func(line string) bool { return strings.HasPrefix(line, "cost =") })
	if costAt < 0 {
		return "", fmt.Errorf(`%s:%d: figure %s: write its cost after its name, on a line that starts with "cost ="`, dataFile, at+1, name)
	}
	own = slices.Replace(own, costAt, costAt+1,
		fmt.Sprintf("cost = %q", max(cost.Round(time.Second), time.Second)),
		fmt.Sprintf("measured = { values = { %s }, commit = %q, machine = %q }", strings.Join(fields, ", "), m.Commit, m.Machine))
	return strings.Join(slices.Replace(lines, at, end, own...), "\n"), nil
}
