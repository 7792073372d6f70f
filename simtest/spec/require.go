package spec

import (
	"fmt"
	"maps"
	"slices"

	"github.com/BurntSushi/toml"
)

// KeyError reports a key of a valid scenario that the system under test rejects.
type KeyError struct {
	Key toml.Key
	Err error
}

// Error implements error.
func (e *KeyError) Error() string { return e.Err.Error() }

// Unwrap returns the error without its key.
func (e *KeyError) Unwrap() error { return e.Err }

// Line returns the line of the key in the scenario's text, or 0 if the text does not set it.
func (e *KeyError) Line(text string) int {
	if !HasKey(text, e.Key...) {
		return 0
	}
	return outlineOf(text).line(e.Key)
}

func (s *Scenario) validateRequire() (toml.Key, error) {
	for _, name := range slices.Sorted(maps.Keys(s.Require)) {
		if n := s.Require[name]; n < 1 {
			return toml.Key{"require", name}, fmt.Errorf("%q = %d: require at least 1, or omit it", name, n)
		}
	}
	return nil, nil
}
