package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"

	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/internal/tools/patch"
)

// Mutant is one patch file: what it breaks, how to notice it, and the change.
type Mutant struct {
	File      string // where it was read from
	ID, Rule  string
	Harms     harm
	Scenarios []string // swept in turn, seed by seed; "all": those of the binary
	CaughtIn  []string // the scenarios of the last recorded catch
	Checks    []string // those expected to notice; empty: any
	Tests     []TestRun
	Control   bool // removes no safety rule
	Probe     decision.Probe
	Files     []patch.FileDiff

	byCoverage bool       // the coverage table adds to Scenarios
	generated  *generated // nil unless -auto made the mutant
}

// ReadMutants parses every *.patch file of a folder, in order of name.
func ReadMutants(dir string) ([]Mutant, error) {
	names, err := filepath.Glob(filepath.Join(dir, "*.patch"))
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%s: no *.patch file", dir)
	}
	sort.Strings(names)
	var out []Mutant
	ids := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		m, err := ParseMutant(name, string(text))
		if err != nil {
			return nil, err
		}
		if ids[m.ID] != "" {
			return nil, fmt.Errorf("%s: id %s is taken by %s", name, m.ID, ids[m.ID])
		}
		ids[m.ID] = name
		out = append(out, m)
	}
	return out, nil
}

// ParseMutant reads one patch file. Errors name the file, and the line or the hunk.
func ParseMutant(file, text string) (m Mutant, err error) {
	m.File = file
	if err := m.parseHeader(text); err != nil {
		return m, err
	}
	if m.Files, err = patch.Parse(file, text); err != nil {
		return m, err
	}
	// Parse leaves out a file without hunks, such as a binary one.
	changesNames := slices.ContainsFunc(m.Files, func(d patch.FileDiff) bool { return d.OldName != d.Name })
	if changesNames || strings.Count(text, "\ndiff ") > len(m.Files) {
		return m, fmt.Errorf("%s: files cannot be created, deleted, renamed or binary", file)
	}
	switch {
	case len(m.Files) == 0:
		return m, fmt.Errorf("%s: no diff follows the header", file)
	case len(m.Scenarios) == 0 && len(m.Tests) == 0 && !m.changesDatabase():
		return m, fmt.Errorf("%s: the header names no scenarios to sweep, nor tests, and the coverage table chooses scenarios only for db", file)
	}
	return m, nil
}

// splitHeader returns the lines of a patch file's header, with their line ends, and the remaining text.
func splitHeader(text string) (header []string, rest string) {
	rest = text
	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "diff ") || strings.HasPrefix(line, "--- ") {
			break
		}
		header, rest = append(header, line), rest[len(line):]
	}
	return header, rest
}

func (m *Mutant) parseHeader(text string) error {
	header, _ := splitHeader(text)
	for i, line := range header {
		if err := m.setField(strings.TrimSpace(line)); err != nil {
			return fmt.Errorf("%s:%d: %w", m.File, i+1, err)
		}
	}
	switch {
	case m.ID == "":
		return fmt.Errorf("%s: the header has no id", m.File)
	case m.Rule == "":
		return fmt.Errorf("%s: the header has no rule: say what the patch removes", m.File)
	case m.Control && len(m.Tests) > 0:
		return fmt.Errorf("%s: a control has no tests: what removes no safety rule may change what a test expects", m.File)
	}
	return nil
}

// setField stores one line of the header in m.
func (m *Mutant) setField(line string) (err error) {
	key, value, ok := strings.Cut(line, ":")
	if !ok {
		return fmt.Errorf("the header has lines \"key: value\" and ends with a blank line; this is %q", line)
	}
	value = strings.TrimSpace(value)
	switch key {
	case "id":
		m.ID = value
	case "rule":
		m.Rule = value
	case "harms":
		return m.Harms.set(value)
	case "probe":
		return m.Probe.Add(value)
	case "scenarios":
		m.Scenarios = fields(value)
	case "caught-in":
		m.CaughtIn = fields(value)
	case "checks":
		m.Checks = fields(value)
	case "tests":
		r, err := parseTestRun(value)
		if err != nil {
			return err
		}
		m.Tests = append(m.Tests, r)
	case "control":
		if m.Control, err = strconv.ParseBool(value); err != nil {
			return fmt.Errorf("control is true or false, not %q", value)
		}
	case "note":
	default:
		return fmt.Errorf("unknown key %q; known are id, rule, harms, probe, scenarios, caught-in, checks, tests, control and note", key)
	}
	return nil
}

// fields splits a list at commas and spaces.
func fields(s string) []string {
	return strings.FieldsFunc(s, func(r rune) bool { return r == ',' || r == ' ' || r == '\t' })
}

// Overlay writes the patched files into dir, and returns which file of the module at root each replaces.
func (m Mutant) Overlay(root, dir string) (replace map[string]string, notes []string, err error) {
	return patch.Overlay(m.File, m.Files, root, dir)
}
