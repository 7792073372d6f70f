package spec

import (
	"errors"
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
)

// Error is a mistake in a scenario, with its place.
type Error struct {
	File string // "" if the text came from no file
	Line int    // 0 if it concerns the whole file
	Err  error
}

func (e *Error) Error() string {
	switch {
	case e.File == "" && e.Line == 0:
		return e.Err.Error()
	case e.File == "":
		return fmt.Sprintf("line %d: %v", e.Line, e.Err)
	case e.Line == 0:
		return fmt.Sprintf("%s: %v", e.File, e.Err)
	}
	return fmt.Sprintf("%s:%d: %v", e.File, e.Line, e.Err)
}

// Unwrap returns the error without its place.
func (e *Error) Unwrap() error { return e.Err }

// InFile returns an error of Parse with the name of its file.
func InFile(file string, err error) error {
	if at, ok := errors.AsType[*Error](err); ok {
		return &Error{File: file, Line: at.Line, Err: at.Err}
	}
	return &Error{File: file, Err: err}
}

// Load reads a scenario file: see Parse.
func Load(file string, defaults *Scenario) (*Scenario, error) {
	text, err := nemesis.ReadText(file)
	if err != nil {
		return nil, err
	}
	s, err := Parse(text, defaults)
	if err != nil {
		return nil, InFile(file, err)
	}
	return s, nil
}

// Parse reads and validates a scenario. It returns a copy of defaults, whose sections say which
// keys exist besides the common ones, with the values of the text. The error is an *Error.
func Parse(text string, defaults *Scenario) (*Scenario, error) {
	if err := checkNesting(text); err != nil {
		return nil, err
	}
	lines := outlineOf(text)
	s := defaults.Clone()
	s.Warnings = nil
	s.Topology.Regions = nil // the decoder would mix the file's regions with these
	decode := s.decode
	if lines.has("clients") && lines.has("system") {
		decode = s.decodeLegacy
	}
	if err := decode(text, lines, defaults.Topology.Regions); err != nil {
		return nil, err
	}
	if key, err := s.Validate(); err != nil {
		return nil, &Error{Line: lines.line(key), Err: err}
	}
	s.warnOfUnusedKeys(defaults, lines.has)
	return s, nil
}

func (s *Scenario) decode(text string, lines *outline, defaultRegions []Region) error {
	err := newDocument(s, s.Sections).decode(text, lines)
	if err != nil {
		return err
	}
	s.completeRegions(defaultRegions)
	if len(s.Clocks.Offsets) == 0 {
		s.Clocks.Offsets = nil // an empty list is not printed
	}
	if len(s.Require) == 0 {
		s.Require = nil
	}
	for _, section := range s.Sections {
		section.Complete(s, lines.has)
	}
	s.recognizeStoredRun(lines.has)
	if !lines.has("faults", "to") {
		s.coverWrittenPlan(lines.has)
	}
	return nil
}

func (s *Scenario) completeRegions(defaults []Region) {
	if len(s.Topology.Regions) == 0 {
		s.Topology.Regions = slices.Clone(defaults)
	}
	for i := range s.Topology.Regions {
		if r := &s.Topology.Regions[i]; len(r.Zones) == 0 {
			r.Zones = []string{"a"}
		}
	}
}

// HasKey reports whether a scenario's text sets a key or has a table. It looks only as far as the
// text is valid TOML.
func HasKey(text string, key ...string) bool {
	return checkNesting(text) == nil && outlineOf(text).has(key...)
}

// IsList reports whether a top-level key of a scenario's text is a list, such as [[program]].
func IsList(text, key string) bool {
	return checkNesting(text) == nil && slices.ContainsFunc(outlineOf(text).paths, func(path []string) bool {
		return len(path) > 1 && path[0] == key && path[1] == Element(0)
	})
}

// SystemName returns the value of the key "system", or "" if the text has none or is not TOML.
func SystemName(text string) string {
	var head struct{ System string }
	if checkNesting(text) == nil {
		_, _ = toml.Decode(text, &head) // Parse reports what is wrong
	}
	return head.System
}
