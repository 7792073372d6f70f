package textfile

import (
	"errors"
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	for _, raw := range []string{"a\né", "\ufeffa\r\né", "\xff\xfea\x00\r\x00\n\x00\xe9\x00", "\xfe\xff\x00a\x00\n\x00\xe9"} {
		if got, err := Decode([]byte(raw)); got != "a\né" || err != nil {
			t.Errorf("%q: got %q, %v", raw, got, err)
		}
	}
	for _, raw := range []string{"", "a", "a\r", "caf\xe9", "'a\rb'\nc\n"} {
		if got, err := Decode([]byte(raw)); got != raw || err != nil {
			t.Errorf("%q: got %q, %v", raw, got, err)
		}
	}
}

func TestDecodeDoesNotGuess(t *testing.T) {
	for _, c := range []struct {
		raw    string
		line   int
		remedy string
	}{
		{"a\n\xe9", 2, "UTF-8"},
		{"\ufeffa\n\xe9", 2, "UTF-8"},
		{"a\x00\n\x00", 1, "UTF-8"},
		{"# comment\rcrash n1\r", 1, "LF"},
		{"# comment\rcrash n1\n", 1, "LF"},
	} {
		_, err := DecodeValid([]byte(c.raw))
		if e, ok := errors.AsType[*Error](err); !ok || e.Line != c.line || !strings.Contains(e.Remedy, c.remedy) {
			t.Errorf("%q: got %v, want an error in line %d that suggests %s", c.raw, err, c.line, c.remedy)
		}
	}
}
