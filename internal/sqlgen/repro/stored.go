package repro

import (
	"errors"
	"fmt"
)

// MaxStoredBytes limits the SQL of a Stored.
const MaxStoredBytes = 128 << 10

// Stored is a failed comparison as text, which outlasts changes of the generator that drew it. It is
// the table [workload.comparison] of a scenario.
type Stored struct {
	// Oracle and Why describe the original failure.
	Oracle string `toml:"oracle"`
	Why    string `toml:"why"`
	// Region and BatchRows configure a database in memory.
	Region    string `toml:"region,omitempty"`
	BatchRows int    `toml:"batch-rows,omitzero"`

	Setup []string `toml:"setup,omitempty"`
	Steps []string `toml:"steps"`
	// Assertion calls the results of Steps step0, step1 and so on. If it is empty, only an internal error fails.
	Assertion string `toml:"assertion,omitempty"`
	// Codes are the SQLSTATEs that steps may return. Any other leaves the comparison unjudged.
	Codes []string `toml:"codes,omitempty"`
}

// StepName returns the name of a step's result in the assertion of a Stored.
func StepName(i int) string { return fmt.Sprint("step", i) }

// Validate returns an error if the comparison cannot run.
func (s *Stored) Validate() error {
	size, results := len(s.Assertion), map[string]Result{}
	for _, sql := range s.Setup {
		size += len(sql)
	}
	for i, sql := range s.Steps {
		size += len(sql)
		results[StepName(i)] = Result{}
	}
	switch {
	case len(s.Steps) == 0 || s.Oracle == "" || s.Why == "":
		return errors.New("oracle, why and steps are required")
	case s.BatchRows < 0:
		return errors.New("batch-rows is negative")
	case size > MaxStoredBytes:
		return fmt.Errorf("it has %d bytes of SQL, and the limit is %d", size, MaxStoredBytes)
	case s.Assertion == "":
		return nil
	}
	_, err := Assert(s.Assertion, results)
	return err
}
