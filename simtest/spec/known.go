package spec

import (
	"fmt"
	"strings"

	"github.com/BurntSushi/toml"
)

// Limits of the known findings. A short entry would match findings that the user has never seen.
const (
	maxKnown                       = 1000
	minKnownLength, maxKnownLength = 5, 1000
)

// ValidateKnown returns an error if a text cannot name a known finding.
func ValidateKnown(entry string) error {
	if len(strings.TrimSpace(entry)) < minKnownLength || len(entry) > maxKnownLength || strings.ContainsAny(entry, "\r\n") {
		return fmt.Errorf("%.60q cannot name a finding: copy %d to %d bytes from the line \"finding\" of a sweep", entry, minKnownLength, maxKnownLength)
	}
	return nil
}

func (s *Scenario) validateKnown() (toml.Key, error) {
	if err := s.Waive.Validate(); err != nil {
		return toml.Key{"waive"}, fmt.Errorf("waive: %w", err)
	}
	if len(s.Known) > maxKnown {
		return toml.Key{"known"}, fmt.Errorf("known has %d entries: use at most %d", len(s.Known), maxKnown)
	}
	for _, entry := range s.Known {
		if err := ValidateKnown(entry); err != nil {
			return toml.Key{"known"}, fmt.Errorf("known: %w", err)
		}
	}
	return nil, nil
}
