package spec

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/sim"
)

// Fork derives all randomness of a run from another seed after a virtual time. Files write it as
// "T+12.5s:7".
type Fork struct {
	At   time.Duration
	Seed uint64
}

// MarshalText implements encoding.TextMarshaler.
func (f Fork) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "T+%v:%d", f.At, f.Seed), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (f *Fork) UnmarshalText(text []byte) error {
	rest, isTime := strings.CutPrefix(string(text), "T+")
	at, seed, _ := strings.Cut(rest, ":")
	var badTime, badSeed error
	f.At, badTime = time.ParseDuration(at)
	f.Seed, badSeed = strconv.ParseUint(seed, 10, 64)
	if !isTime || badTime != nil || badSeed != nil || f.At < 0 {
		return fmt.Errorf(`%q is not a fork: write a time and a seed, such as "T+12.5s:7"`, text)
	}
	return nil
}

func (s *Scenario) validateForks() (toml.Key, error) {
	for i, f := range s.Faults.Forks {
		if i > 0 && f.At < s.Faults.Forks[i-1].At {
			return toml.Key{"faults", "forks"}, fmt.Errorf("the fork at T+%v follows a later one: sort them by time", f.At)
		}
	}
	return nil, nil
}

func (f *Faults) simForks() (forks []sim.Fork) {
	for _, fork := range f.Forks {
		forks = append(forks, sim.Fork{At: sim.Time(fork.At), Seed: fork.Seed})
	}
	return forks
}
