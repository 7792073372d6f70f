package spec

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// Setting is the value of a knob. Files write a time as "500ms"; the number of its nanoseconds
// is taken as well, as for all other knobs.
type Setting struct {
	N    int64
	Time bool // N is in ns, and prints as a time
}

// SettingOf is a value of a knob, a time if the knob holds one.
func SettingOf(k *env.Knob, n int64) Setting { return Setting{n, k.Time} }

// String is the value for a person.
func (s Setting) String() string {
	if s.Time {
		return time.Duration(s.N).String()
	}
	return strconv.FormatInt(s.N, 10)
}

// file is the form in files.
func (s Setting) file() string {
	if s.Time {
		return strconv.Quote(s.String())
	}
	return s.String()
}

// MarshalTOML implements toml.Marshaler.
func (s Setting) MarshalTOML() ([]byte, error) { return []byte(s.file()), nil }

// UnmarshalTOML implements toml.Unmarshaler.
func (s *Setting) UnmarshalTOML(value any) error {
	switch v := value.(type) {
	case int64:
		*s = Setting{N: v}
		return nil
	case string:
		if d, err := time.ParseDuration(v); err == nil {
			*s = Setting{int64(d), true}
			return nil
		}
		return fmt.Errorf("%q is not a knob value: write an integer without quotes, or a time such as \"500ms\"", v)
	}
	return fmt.Errorf("%v is not a knob value: write an integer, or a time such as \"500ms\"", value)
}

// ParseKnob parses NAME=VALUE, and checks the value against the knob of that name.
func ParseKnob(text string, known []*env.Knob) (KnobValue, error) {
	name, value, _ := strings.Cut(text, "=")
	i := slices.IndexFunc(known, func(k *env.Knob) bool { return k.Name == name })
	if i < 0 {
		return KnobValue{}, errors.New("unknown knob: simulate -list knobs shows all")
	}
	n, err := strconv.ParseInt(value, 10, 64)
	s := Setting{N: n}
	if err != nil && s.UnmarshalTOML(value) != nil {
		return KnobValue{}, errors.New("write NAME=VALUE, with an integer or a time such as 500ms")
	}
	if problem := s.check(known[i], false); problem != "" {
		return KnobValue{}, errors.New(problem)
	}
	return KnobValue{name, s}, nil
}

// leastBare is the least time, in ns, that a person may give a knob without a unit: people
// mean seconds or milliseconds, and not so few nanoseconds.
const leastBare = 1_000_000

// check returns what is wrong with a file's value for a knob, or "". Old recorded runs have times
// without units, so recorded runs may omit them.
func (s Setting) check(k *env.Knob, recorded bool) string {
	lo, hi := SettingOf(k, k.Min), SettingOf(k, k.Max)
	switch {
	case k.Time && !s.Time && !recorded && 0 < s.N && s.N < leastBare:
		return fmt.Sprintf("%d has no unit: write the time in quotes, such as \"%ds\" or \"%dms\"", s.N, s.N, s.N)
	case s.Time && !lo.Time:
		return fmt.Sprintf("%s is a time, but the knob is a number: use %s to %s", s, lo, hi)
	case s.N != k.Default && (s.N < k.Min || s.N > k.Max):
		return fmt.Sprintf("%s is out of bounds: use %s to %s", SettingOf(k, s.N), lo.file(), hi.file())
	}
	return ""
}
