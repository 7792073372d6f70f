package main

import (
	"fmt"
	"os"
	"path/filepath"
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

// parser adds the header of a mutant to the syntax of a patch.
type parser struct{ *patch.Parser }

// ParseMutant reads one patch file. Errors name the file and line.
func ParseMutant(file, text string) (Mutant, error) {
	p := &parser{patch.NewParser(file, text)}
	m := Mutant{File: file}
	if err := p.header(&m); err != nil {
		return m, err
	}
	for p.At < len(p.Lines) {
		line := p.Lines[p.At]
		switch {
		case strings.HasPrefix(line, "--- "):
			files, err := p.AppendFile(m.Files, false)
			if err != nil {
				return m, err
			}
			m.Files = files
		case strings.TrimSpace(line) == "", strings.HasPrefix(line, "diff "), strings.HasPrefix(line, "index "):
			p.At++
		default:
			return m, p.Errorf("%q is no part of a change to an existing file; files cannot be created, deleted, renamed or binary", strings.TrimSpace(line))
		}
	}
	if len(m.Files) == 0 {
		return m, p.Errorf("no diff follows the header")
	}
	if len(m.Scenarios) == 0 && len(m.Tests) == 0 && !m.changesDatabase() {
		return m, fmt.Errorf("%s: the header names no scenarios to sweep, nor tests, and the coverage table chooses scenarios only for db", file)
	}
	return m, nil
}

func (p *parser) header(m *Mutant) error {
	for ; p.At < len(p.Lines); p.At++ {
		line := strings.TrimSpace(p.Lines[p.At])
		if line == "" || strings.HasPrefix(line, "diff ") || strings.HasPrefix(line, "--- ") {
			break
		}
		key, value, ok := strings.Cut(line, ":")
		if !ok {
			return p.Errorf("the header has lines \"key: value\" and ends with a blank line; this is %q", line)
		}
		if err := p.field(m, key, strings.TrimSpace(value)); err != nil {
			return err
		}
	}
	switch {
	case m.ID == "":
		return p.Errorf("the header has no id")
	case m.Rule == "":
		return p.Errorf("the header has no rule: say what the patch removes")
	case m.Control && len(m.Tests) > 0:
		return p.Errorf("a control has no tests: what removes no safety rule may change what a test expects")
	}
	return nil
}

// field stores one line of the header in m.
func (p *parser) field(m *Mutant, key, value string) error {
	switch key {
	case "id":
		m.ID = value
	case "rule":
		m.Rule = value
	case "harms":
		if err := m.Harms.set(value); err != nil {
			return p.Errorf("%v", err)
		}
	case "probe":
		if err := m.Probe.Add(value); err != nil {
			return p.Errorf("%v", err)
		}
	case "scenarios":
		m.Scenarios = fields(value)
	case "checks":
		m.Checks = fields(value)
	case "tests":
		r, err := parseTestRun(value)
		if err != nil {
			return p.Errorf("%v", err)
		}
		m.Tests = append(m.Tests, r)
	case "control":
		var err error
		if m.Control, err = strconv.ParseBool(value); err != nil {
			return p.Errorf("control is true or false, not %q", value)
		}
	case "note":
	default:
		return p.Errorf("unknown key %q; known are id, rule, harms, probe, scenarios, checks, tests, control and note", key)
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
