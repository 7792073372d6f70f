package formats

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/version"
)

const remedy = `Older builds exchange and store these formats, so recorded samples must keep passing.
To change or add a format, add a gate in db/version and write the new form only behind it.
Then record samples for the new version: run this test with FORMATS=add.
For a field that is never encoded, call Suite.Skip. See CONTRIBUTING.md and go doc ./internal/tools/formats.`

// Suite checks the samples of one package at one version.
type Suite struct {
	// Version is the active cluster version. Tests pass it to encoders that have a gate.
	Version version.Version
	// ExportedOnly leaves unexported fields out of the following samples, as JSON does.
	ExportedOnly bool

	newest, adding bool
	inherited, own map[string]string // the lines of earlier versions, and of this one
	added          []string
	checked        map[string]bool
	problems       []string

	skipped   []string
	only      map[string][]string
	adjusters map[reflect.Type]func(pointer any)
	filler    filler
}

// Run calls samples once for each version, and checks the results against the files name.txt.
func Run(t *testing.T, name string, samples func(*Suite)) {
	t.Helper()
	problems, err := run(Dir(t), name, version.Newest.Release(), os.Getenv("FORMATS") == "add", samples)
	if err != nil {
		t.Fatal(err)
	}
	const maxShown = 12
	if n := len(problems); n > maxShown {
		problems = append(problems[:maxShown], fmt.Sprintf("and %d more", n-maxShown))
	}
	if len(problems) > 0 {
		t.Errorf("%s\n\n%s", strings.Join(problems, "\n"), remedy)
	}
}

// run checks versions 1 to newest. It writes new samples only if all recorded ones pass.
func run(dir, name string, newest int, add bool, samples func(*Suite)) (problems []string, err error) {
	inherited := map[string]string{}
	for v := 1; ; v++ {
		s := &Suite{Version: version.OfRelease(v), newest: v == newest, adding: add, inherited: inherited,
			checked: map[string]bool{}, only: map[string][]string{}, adjusters: map[reflect.Type]func(any){}}
		path := filepath.Join(dir, fmt.Sprint("v", v), name+".txt")
		if s.own, err = ReadFile(path); err != nil {
			return nil, err
		}
		samples(s)
		complete := len(s.problems) == 0 // Check skips the variants of a failed sample
		for _, name := range slices.Sorted(maps.Keys(s.own)) {
			if !s.checked[name] && complete {
				s.failf(name, "is recorded, but this build does not produce it")
			}
		}
		if len(s.problems) > 0 {
			return s.problems, nil
		}
		if s.newest {
			return nil, appendLines(path, s.added)
		}
		maps.Copy(inherited, s.own)
	}
}

// Dir returns the folder of the samples.
func Dir(t *testing.T) string {
	for dir, _ := os.Getwd(); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, "internal", "tools", "formats", "testdata")
		}
	}
	t.Fatal("no go.mod in the working directory or above it")
	return ""
}

// ReadFile returns the lines of a sample file by name. A missing file has none.
func ReadFile(path string) (map[string]string, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	lines := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), "\t")
		if _, ok := lines[name]; ok {
			return nil, fmt.Errorf("%s has two lines for %q: remove the newer one", path, name)
		}
		if name != "" && name[0] != '#' {
			lines[name] = value
		}
	}
	return lines, nil
}

func appendLines(path string, lines []string) error {
	if len(lines) == 0 {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	slices.Sort(lines)
	_, err = f.WriteString(strings.Join(lines, "\n") + "\n")
	return errors.Join(err, f.Close())
}

func (s *Suite) failf(name, format string, args ...any) {
	problem := fmt.Sprintf("version %s: %q %s", s.Version, name, fmt.Sprintf(format, args...))
	if !slices.Contains(s.problems, problem) {
		s.problems = append(s.problems, problem)
	}
}

// recorded returns the latest line for name, up to the suite's version.
func (s *Suite) recorded(name string) (text string, ok bool) {
	if text, ok = s.own[name]; !ok {
		text, ok = s.inherited[name]
	}
	return text, ok
}

// compare checks text against the recorded line, or adds it if that is allowed. It returns the
// recorded line, or text if there is none.
func (s *Suite) compare(name, text string) string {
	s.checked[name] = true
	want, known := s.recorded(name)
	_, own := s.own[name]
	switch {
	case known && text == want, !known && !s.newest:
	case s.newest && s.adding && !own:
		s.own[name] = text
		s.added = append(s.added, strings.TrimSuffix(name+"\t"+text, "\t"))
	case !known:
		s.failf(name, "is new, and has no sample")
	default:
		s.failChanged(name, text, want)
		return want
	}
	return text
}

func (s *Suite) failChanged(name, got, want string) {
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	from := max(at-30, 0) &^ 1
	s.failf(name, "has changed at character %d:\n\trecorded %.80s\n\tnow      %.80s", at, want[from:], got[from:])
}

// Pin checks a value that no version may change, or a list that later versions may only extend.
func (s *Suite) Pin(name string, items ...string) {
	const separator = "; "
	text := strings.Join(items, separator)
	s.checked[name] = true
	if want, ok := s.recorded(name); ok && !strings.HasPrefix(text+separator, want+separator) {
		s.failChanged(name, text, want)
	} else if s.newest {
		s.compare(name, text)
	}
}

// Bytes checks that b equals the sample, and returns the sample's bytes.
func (s *Suite) Bytes(name string, b []byte) []byte {
	text := string(b)
	if !isJSONLine(text) {
		text = hex.EncodeToString(b)
	}
	return s.parse(name, s.compare(name, text))
}

// Recorded returns the sample's bytes, and uses b only to add a missing sample. It is for encodings
// that must stay readable but may vary, such as the output of a compressor.
func (s *Suite) Recorded(name string, b []byte) []byte {
	if text, ok := s.recorded(name); ok {
		b = s.parse(name, text)
	}
	return s.Bytes(name, b)
}

func (s *Suite) parse(name, text string) []byte {
	if isJSONLine(text) {
		return []byte(text)
	}
	b, err := hex.DecodeString(text)
	if err != nil {
		s.failf(name, "is neither JSON nor hexadecimal: restore the line")
	}
	return b
}

func isJSONLine(text string) bool {
	return strings.IndexAny(text, "{[") == 0 && !strings.ContainsAny(text, "\r\n") && json.Valid([]byte(text))
}
